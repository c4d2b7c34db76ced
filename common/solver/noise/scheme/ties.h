#ifndef COMMON_SOLVER_NOISE_SCHEME_TIES_H
#define COMMON_SOLVER_NOISE_SCHEME_TIES_H

#include "common/model/model.h"

/* A variable that changes only by jumps, such as a sum of tenths, often lands exactly on a
 * threshold. Rounding errors would then decide the comparison, and paths have no errors that could
 * show this. This widens each comparison of such variables by a small share of their jumps, so that
 * ten jumps of 0.1 are equal to 1. Whole jumps are exact, so their comparisons are widened only by
 * the rounding error of a computed threshold, as in X >= 100*0.07. */
void ties_widen(struct model *m);

#endif
