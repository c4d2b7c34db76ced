#ifndef COMMON_HILL_METHODS_PROPAGATOR_PRODUCT_KERNEL_H
#define COMMON_HILL_METHODS_PROPAGATOR_PRODUCT_KERNEL_H

#include "common/hill/methods/propagator/propagator.h"
#include "common/solver/method/transition.h"

/* Multiplies the matrices of the parts, and bounds the errors of the products. These are the passes
 * of kernel.h for both columns and both rows at once. Arrays over lanes are as there. */

struct product_pass {
    const struct parts *parts;
    size_t lanes;
    double *matrix;  /* [count][4][32] the input */
    double *product; /* [count + 1][4][32] from the start to each node */
    double *scale;   /* [count / every + 1][32] the powers of two that keep those in range */
    double *q;       /* [32] the input */
};

struct product_reading {
    size_t node;
    /* The errors of the first and the last time, multiplied by a bound on the rates. */
    double start_error, end_error;
    double unit;     /* of the second component, p, in terms of the model's momentum */
    bool is_swapped; /* the momentum is the first state */
    bool counts_zeros;
};

struct product_kernel {
    void (*multiply)(const struct product_pass *pass);
    void (*read)(const struct product_pass *pass, const struct product_reading *reading,
                 struct transition_matrices *out);
};

ISA_DECLARE(product_kernel)

#endif
