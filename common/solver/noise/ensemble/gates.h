#ifndef COMMON_SOLVER_NOISE_ENSEMBLE_GATES_H
#define COMMON_SOLVER_NOISE_ENSEMBLE_GATES_H

#include "common/solver/noise/scheme/sde.h"

/* A state that has been equal on all paths is usually free of noise. But it may wait behind a
 * *gate*: a threshold that only rare paths reach, and beyond which it may change by any amount. */

/* Returns an owned flag for each state of the model: whether it could be behind a gate. */
bool *gates_find_states(const struct sde *e);

#endif
