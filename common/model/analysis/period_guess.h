#ifndef COMMON_MODEL_ANALYSIS_PERIOD_GUESS_H
#define COMMON_MODEL_ANALYSIS_PERIOD_GUESS_H

#include "common/model/model.h"

/* Periods that the form of the terms does not prove. The caller must verify them. */

/* Returns the largest small n for which samples of the roots repeat after period / n, as those of
 * sin(t)^4 + cos(t)^4 do for n = 2. States count as constants. `parameter` may be NULL. */
unsigned period_guess_divisor(const struct model *m, const node_id *roots, size_t count,
                              const double *parameter, double from, double period);

#endif
