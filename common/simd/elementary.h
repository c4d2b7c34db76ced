#ifndef COMMON_SIMD_ELEMENTARY_H
#define COMMON_SIMD_ELEMENTARY_H

#include <stddef.h>

/* Elementary functions over n values, each within a few units in the last place and with the same
 * bits on every machine: + - * / and sqrt alone, for series that begin with them. What is outside
 * a function's domain is not a number. f may be x. */

typedef void elementary_fn(size_t n, const double *x, double *f);

elementary_fn elementary_exp, elementary_expm1, elementary_log, elementary_log1p, elementary_sinh,
    elementary_cosh, elementary_tanh, elementary_tan, elementary_atan, elementary_asin,
    elementary_acos, elementary_asinh, elementary_acosh, elementary_atanh, elementary_erf,
    elementary_erfc;

/* Within 0.8 ulp. The C library takes over, and bits may depend on it, for |x| > 1.6e6 and within
 * 2^-16 of a multiple of pi/2. The results must not overlap x. */
elementary_fn elementary_sin, elementary_cos;
void elementary_sin_cos(size_t n, const double *x, double *restrict s, double *restrict c);

/* f = x^y; 0^0 is 1, and a negative x needs a whole y. */
void elementary_power(size_t n, const double *x, const double *y, double *f);

#endif
