/* The functions of exponential.h over arrays, compiled once per instruction set. */
#include "common/simd/exponential.h"

#include "common/simd/elementary_kernel.h"
#include "common/simd/loop.h"
#include "common/simd/scalar.h"

#define LOOP(name)                                                                                 \
    static void run_##name(size_t n, const double *x, double *f)                                   \
    {                                                                                              \
        INDEPENDENT_ITERATIONS                                                                     \
        for (size_t i = 0; i < n; i++)                                                             \
            f[i] = find_##name(x[i]);                                                              \
    }

LOOP(exp)
LOOP(expm1)
LOOP(log)
LOOP(log1p)
LOOP(sinh)
LOOP(cosh)
LOOP(tanh)
LOOP(asinh)
LOOP(acosh)
LOOP(atanh)

static void run_power(size_t n, const double *x, const double *y, double *restrict f)
{
    for (size_t i = 0; i < n; i++)
        f[i] = find_positive_power(x[i], (struct sum){y[i], 0});
    for (size_t i = 0; i < n; i++)
        if (!(x[i] > 0 && x[i] < INFINITY && fabs(y[i]) < INFINITY))
            f[i] = scalar_pow(x[i], y[i]);
}

static void run_split_exp(size_t n, const double *high, const double *low,
                          double *restrict mantissa, double *restrict exponent)
{
    for (size_t i = 0; i < n; i++) {
        double shifted;
        struct sum p = reduce_exponent((struct sum){high[i], low[i]}, &shifted);
        struct sum e = add_ordered(1, p.high);
        mantissa[i] = e.high + (e.low + p.low);
        exponent[i] = shifted - ROUND;
    }
}

ISA_DEFINE(exponential_kernel) = {run_exp,   run_expm1, run_log,   run_log1p,
                                  run_sinh,  run_cosh,  run_tanh,  run_asinh,
                                  run_acosh, run_atanh, run_power, run_split_exp};
