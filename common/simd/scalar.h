#ifndef COMMON_SIMD_SCALAR_H
#define COMMON_SIMD_SCALAR_H

/* The functions of <math.h> that IEEE 754 does not require to be correctly rounded, computed from
 * + - * / and sqrt so that they have the same bits on every machine. The solver calls them by their
 * standard names (include/math.h). elementary.h has the same functions over arrays.
 *
 * The relative error of a normal result is below 4 * 2^-53, and below 10 * 2^-53 for erfc.
 * Infinities, NaN and arguments outside the domain give the results of C23, Annex F; errno is not
 * set. exp2, log2, log10, pow and cbrt are exact where the result is representable. */

double scalar_exp(double x);
double scalar_exp2(double x);
double scalar_expm1(double x);
double scalar_log(double x);
double scalar_log2(double x);
double scalar_log10(double x);
double scalar_log1p(double x);
double scalar_pow(double x, double y);
double scalar_cbrt(double x);
double scalar_hypot(double x, double y);
double scalar_sin(double x);
double scalar_cos(double x);
double scalar_tan(double x);
double scalar_asin(double x);
double scalar_acos(double x);
double scalar_atan(double x);
double scalar_atan2(double y, double x);
double scalar_sinh(double x);
double scalar_cosh(double x);
double scalar_tanh(double x);
double scalar_asinh(double x);
double scalar_acosh(double x);
double scalar_atanh(double x);
double scalar_erf(double x);
double scalar_erfc(double x);

/* C leaves the result for +0 and -0 open. These return y. */
static inline double scalar_fmin(double x, double y)
{
    return y != y ? x : x < y ? x : y;
}

static inline double scalar_fmax(double x, double y)
{
    return y != y ? x : x > y ? x : y;
}

#endif
