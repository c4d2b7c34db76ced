#ifndef COMMON_SOLVER_INTERPOLATION_KERNEL_H
#define COMMON_SOLVER_INTERPOLATION_KERNEL_H

#include "common/solver/interpolation/runs.h"

/* The sums of an interpolant along one run, on vectors. */

/* One field. Each mask has a bit for each position. */
struct run_values {
    _Alignas(64) double value[RUN_LENGTH], error[RUN_LENGTH];
    double allowed[RUN_LENGTH];
    uint32_t inaccurate; /* the error is not within the allowed one */
    uint32_t small;      /* the error exceeds the tolerance, relative to the value itself */
};

struct run_nodes {
    size_t count;
    const double *value, *error; /* [count] */
    const double *weight;        /* [count][RUN_LENGTH], aligned for vectors */
    double tolerance;
};

struct interpolation_kernel {
    void (*sum)(const struct run_nodes *n, struct run_values *out); /* reads out->allowed */
};

ISA_DECLARE(interpolation_kernel)

#endif
