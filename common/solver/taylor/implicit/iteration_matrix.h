#ifndef COMMON_SOLVER_TAYLOR_IMPLICIT_ITERATION_MATRIX_H
#define COMMON_SOLVER_TAYLOR_IMPLICIT_ITERATION_MATRIX_H

#include "common/simd/isa.h"
#include "common/solver/taylor/implicit/iteration_pattern.h"

/* The matrix D - h J of Newton's method for a Radau step (collocation.h), as a sparse LU
 * factorisation. The matrix has a block of STAGES x STAGES for each entry of the Jacobian J. That
 * block is diagonal, with the entry's values at the nodes; the blocks on the diagonal also have D.
 *
 * Within a block there is no pivoting, which D plus a positive diagonal matrix does not need. If a
 * pivot vanishes by chance, solutions are not finite; a shorter step then has another matrix. */

struct iteration_matrix {
    const struct collocation *collocation;
    const struct iteration_pattern *usual, *pattern; /* the latter is the former, or `own` */
    struct iteration_pattern own;
    const struct iteration_kernel *kernel;
    void *factors;   /* [capacity] blocks */
    size_t capacity; /* at least the block_count of the pattern */
};

struct iteration_kernel {
    size_t block_bytes;
    void (*factor)(const struct iteration_matrix *m, const struct stage_values *jacobian);
    /* Multiplies x[state][count] by the inverse of the matrix. */
    void (*solve)(const struct iteration_matrix *m, struct stage_values *x, size_t count);
    /* Subtracts D Z from rate[state]. */
    void (*subtract_derivative)(const struct iteration_matrix *m,
                                const struct stage_values *increment, struct stage_values *rate);
};

ISA_DECLARE(iteration_kernel)

/* Borrows the collocation and the pattern, which serves until its pivots are too small. */
void iteration_matrix_init(struct iteration_matrix *m, const struct collocation *collocation,
                           const struct iteration_pattern *usual, enum isa isa);
void iteration_matrix_fini(struct iteration_matrix *m);

/* Returns to the usual pattern, so that later results do not depend on earlier matrices. */
void iteration_matrix_restart(struct iteration_matrix *m);

/* Factorises the matrix for h J as jacobian[entry]. */
void iteration_matrix_factor(struct iteration_matrix *m, const struct stage_values *jacobian);

#endif
