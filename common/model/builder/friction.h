#ifndef COMMON_MODEL_BUILDER_FRICTION_H
#define COMMON_MODEL_BUILDER_FRICTION_H

#include "common/model/builder/builder.h"

/* Whether a mass sticks follows from the forces on the two sides of v = 0 (Filippov's convention).
 * The static force Fs in where(v == 0, Fs, Fk)*sign(v) thus has no effect.
 *
 * Notes an ambiguity if the equations have both sign(v) and v == 0, and some number matters only
 * where the latter holds. */
void friction_check(struct builder *b);

#endif
