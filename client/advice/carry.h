#ifndef CLIENT_ADVICE_CARRY_H
#define CLIENT_ADVICE_CARRY_H

#include "common/job/job.h"

/* Whether a carried state meets its periodic drive at another phase, because the time span is no
 * multiple of the period. It tries the first, the middle and the last point of the grid. */
bool carry_shifts_phase(const struct job *job);

#endif
