#ifndef COMMON_SOLVER_DRIVE_LEGENDRE_KERNEL_H
#define COMMON_SOLVER_DRIVE_LEGENDRE_KERNEL_H

#include "common/simd/isa.h"
#include <stddef.h>

/* Callers use legendre_eval_batch (gauss.h), which dispatches here. */
struct legendre_kernel {
    void (*evaluate)(const double *coef, int n, size_t count, const double *x, double *out);
};
ISA_DECLARE(legendre_kernel)

#endif
