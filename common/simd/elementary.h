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

#endif
