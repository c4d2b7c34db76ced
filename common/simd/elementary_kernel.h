#ifndef COMMON_SIMD_ELEMENTARY_KERNEL_H
#define COMMON_SIMD_ELEMENTARY_KERNEL_H

#include "common/simd/elementary.h"
#include "common/simd/elementary_sum.h"
#include "common/simd/isa.h"

/* The elementary functions whose loops vectorise. Callers use elementary.h, which dispatches here.
 */

struct trig_kernel {
    elementary_fn *sin, *cos, *tan;
    void (*sin_cos)(size_t n, const double *x, double *restrict s, double *restrict c);
    elementary_sum_fn *sin_cos_of_sum;
};
ISA_DECLARE(trig_kernel)

struct exponential_kernel {
    elementary_fn *exp, *expm1, *log, *log1p, *sinh, *cosh, *tanh, *asinh, *acosh, *atanh;
    void (*power)(size_t n, const double *x, const double *y, double *restrict f);
    elementary_sum_fn *split_exp;
};
ISA_DECLARE(exponential_kernel)

#endif
