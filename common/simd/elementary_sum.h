#ifndef COMMON_SIMD_ELEMENTARY_SUM_H
#define COMMON_SIMD_ELEMENTARY_SUM_H

#include <stddef.h>

/* As elementary.h, for double-double arguments high + low. Each function has two results. */
typedef void elementary_sum_fn(size_t n, const double *high, const double *low,
                               double *restrict first, double *restrict second);

/* Beyond this angle, the reduction to a quadrant is no longer exact. */
constexpr double ELEMENTARY_ANGLE_MAX = 3e6;

/* The sine and the cosine, each within 2^-53, up to ELEMENTARY_ANGLE_MAX. */
elementary_sum_fn elementary_sin_cos_of_sum;

/* The exponential as first * 2^second, which cannot overflow. `first` is within [0.7, 1.42]. Beyond
 * |high| = 1.4e6, its relative error may be that of one rounding of `high`. */
elementary_sum_fn elementary_split_exp;

#endif
