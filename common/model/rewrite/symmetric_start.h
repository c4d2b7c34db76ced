#ifndef COMMON_MODEL_REWRITE_SYMMETRIC_START_H
#define COMMON_MODEL_REWRITE_SYMMETRIC_START_H

#include "common/model/model.h"

/* Identical units that start from equal values stay equal, even if that motion is unstable, unless
 * a rounding error happens to part them. A Lyapunov exponent must not depend on that accident.
 *
 * In a model with this observable, initial values that may have equal magnitudes are
 * therefore displaced, each by another few rounding errors, which count as its error. A state whose
 * rate depends on no state, such as a flag, a counter or a clock, stays exact. So does the whole
 * start if the displacement would pass a threshold or the edge of a function's domain.
 *
 * Zeros stay exact. Rounding also erases the displacement if the states grow from small values, or
 * if the units first approach each other. The rates are therefore scaled by the same factors, which
 * keep parting them.
 *
 * In a delay equation only the rates are scaled, because the start must join its history. */
void symmetric_start_displace(struct model *m);

#endif
