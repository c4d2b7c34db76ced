#ifndef COMMON_NUMERIC_GAUSS_KERNEL_H
#define COMMON_NUMERIC_GAUSS_KERNEL_H

#include "common/simd/isa.h"
#include "common/numeric/gauss.h"

/* The loops of legendre_eval_batch and step_init (gauss.h), which dispatch here. */
struct gauss_kernel {
    void (*evaluate)(const double *coef, int n, size_t count, const double *x, double *out);
    int (*init_step)(struct step *s, const struct gauss *g, const double *k, const double *d);
};
ISA_DECLARE(gauss_kernel)

#endif
