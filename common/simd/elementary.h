#ifndef COMMON_SIMD_ELEMENTARY_H
#define COMMON_SIMD_ELEMENTARY_H

#include <stddef.h>

/* The functions of scalar.h over n values, with the same bits. f may be x. */

typedef void elementary_fn(size_t n, const double *x, double *f);

elementary_fn elementary_exp, elementary_expm1, elementary_log, elementary_log1p, elementary_sinh,
    elementary_cosh, elementary_tanh, elementary_atan, elementary_asin, elementary_acos,
    elementary_asinh, elementary_acosh, elementary_atanh, elementary_erf, elementary_erfc;

/* The results of the following must not overlap the arguments. sin and cos are within 0.8 ulp. */
elementary_fn elementary_sin, elementary_cos, elementary_tan;
void elementary_sin_cos(size_t n, const double *x, double *restrict s, double *restrict c);
void elementary_power(size_t n, const double *x, const double *y, double *restrict f); /* x^y */

/* Functions of double-double arguments high + low, with two results. */
typedef void elementary_sum_fn(size_t n, const double *high, const double *low,
                               double *restrict first, double *restrict second);

#define ELEMENTARY_ANGLE_MAX 3e6

/* The sine and the cosine, each within 2^-53, up to ELEMENTARY_ANGLE_MAX. */
elementary_sum_fn elementary_sin_cos_of_sum;
/* The exponential as first * 2^second, which cannot overflow. `first` is within [0.7, 1.42]. Beyond
 * |high| = 1.4e6, its relative error may be that of one rounding of `high`. */
elementary_sum_fn elementary_split_exp;

#endif
