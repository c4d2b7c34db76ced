/* See elementary.h. Functions that vectorise are kernels (elementary_kernel.h); the others are
 * loops over scalar.h. */
#include "common/simd/elementary.h"

#include "common/simd/elementary_kernel.h"
#include "common/simd/scalar.h"

#define DISPATCH(name, kernel)                                                                     \
    void elementary_##name(size_t n, const double *x, double *f)                                   \
    {                                                                                              \
        (kernel##_for(isa_default())->name)(n, x, f);                                              \
    }

DISPATCH(sin, trig_kernel)
DISPATCH(cos, trig_kernel)
DISPATCH(tan, trig_kernel)
DISPATCH(exp, exponential_kernel)
DISPATCH(expm1, exponential_kernel)
DISPATCH(log, exponential_kernel)
DISPATCH(log1p, exponential_kernel)
DISPATCH(sinh, exponential_kernel)
DISPATCH(cosh, exponential_kernel)
DISPATCH(tanh, exponential_kernel)
DISPATCH(asinh, exponential_kernel)
DISPATCH(acosh, exponential_kernel)
DISPATCH(atanh, exponential_kernel)

void elementary_sin_cos(size_t n, const double *x, double *restrict s, double *restrict c)
{
    trig_kernel_for(isa_default())->sin_cos(n, x, s, c);
}

void elementary_power(size_t n, const double *x, const double *y, double *restrict f)
{
    exponential_kernel_for(isa_default())->power(n, x, y, f);
}

void elementary_sin_cos_of_sum(size_t n, const double *high, const double *low,
                               double *restrict first, double *restrict second)
{
    trig_kernel_for(isa_default())->sin_cos_of_sum(n, high, low, first, second);
}

void elementary_split_exp(size_t n, const double *high, const double *low, double *restrict first,
                          double *restrict second)
{
    exponential_kernel_for(isa_default())->split_exp(n, high, low, first, second);
}

#define EACH(name)                                                                                 \
    void elementary_##name(size_t n, const double *x, double *f)                                   \
    {                                                                                              \
        for (size_t i = 0; i < n; i++)                                                             \
            f[i] = scalar_##name(x[i]);                                                            \
    }

EACH(atan)
EACH(asin)
EACH(acos)
EACH(erf)
EACH(erfc)
