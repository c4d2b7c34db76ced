#ifndef COMMON_SOLVER_NOISE_STATISTICS_QUANTILE_H
#define COMMON_SOLVER_NOISE_STATISTICS_QUANTILE_H

#include "common/solver/noise/statistics/tally.h"

/* A quantile over the paths. Its value is an order statistic: the least value that the fraction p
 * of the paths does not exceed. Two other order statistics form a confidence interval that holds
 * for every distribution (Thompson 1936). The bias is treated as in tally.h. */

struct quantile {
    double value; /* NaN if it lies among the infinite values */
    double error; /* infinite if too few paths lie beyond the quantile */
    /* Those of a mean with the same sampling error and bias, or zeros. */
    struct moments moments;
};

/* The values may be infinite, but not NaN. `coarse` may be `fine`. `scratch` has room for `paths`
 * numbers. */
struct quantile quantile_estimate(const double *fine, const double *coarse, size_t paths, double p,
                                  double share, double *scratch);

#endif
