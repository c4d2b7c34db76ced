#ifndef COMMON_MODEL_BUILDER_MASS_MATRIX_H
#define COMMON_MODEL_BUILDER_MASS_MATRIX_H

#include "common/expr/graph.h"

/* The most unknowns that entries other than numbers may couple. The size of their solution is
 * cubic in this number. */
enum { MASS_BLOCK_MAX = 32 };

enum mass_matrix_status {
    MASS_MATRIX_SOLVED,
    MASS_MATRIX_SINGULAR, /* for all values of its variables */
    MASS_MATRIX_TOO_LARGE,
};

/* Writes the n rows of (M b) for residuals M x - b that are affine in the unknowns x. */
void mass_matrix_assemble(struct expr_graph *g, const node_id *residual, const node_id *unknown,
                          size_t n, node_id *system);

/* Solves M x = b symbolically. `system` holds the n rows of the augmented matrix (M b), and is
 * overwritten. The solution divides only by quantities that vanish where M is singular, so any
 * single entry of M may pass through zero. */
enum mass_matrix_status mass_matrix_solve(struct expr_graph *g, node_id *system, size_t n,
                                          node_id *x);

#endif
