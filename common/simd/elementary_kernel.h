#ifndef COMMON_SIMD_ELEMENTARY_KERNEL_H
#define COMMON_SIMD_ELEMENTARY_KERNEL_H

#include "common/simd/elementary.h"
#include "common/simd/isa.h"

/* The elementary functions whose loops vectorise. Callers use elementary.h, which dispatches here.
 */

struct trig_kernel {
    elementary_fn *sin, *cos;
    void (*sin_cos)(size_t n, const double *x, double *restrict s, double *restrict c);
};
ISA_DECLARE(trig_kernel)

struct exponential_kernel {
    elementary_fn *exp, *expm1, *log, *log1p;
};
ISA_DECLARE(exponential_kernel)

/* ln 2 in two parts. The product of the high part with an exponent of a double is exact. */
#define LN2_HIGH  6.93147180369123816490e-01
#define LN2_LOW   1.90821492927058770002e-10
#define ROOT_HALF 0.70710678118654752440

#endif
