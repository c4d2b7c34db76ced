#ifndef COMMON_MODEL_BUILDER_DIAGONAL_MASS_H
#define COMMON_MODEL_BUILDER_DIAGONAL_MASS_H

#include "common/base/buf.h"
#include "common/expr/graph.h"

/* Equations that each contain the highest derivative of only one variable, as those of networks and
 * lattices do. They are recognised and solved in a time proportional to their size, whereas
 * mass_matrix.h needs a pass over the graph for each unknown. */

enum { OWNER_NONE = -1, OWNER_SEVERAL = -2 };

/* The variable whose unknowns each node contains. Zeros are a valid start. */
struct owners {
    struct buf of_node; /* int32_t */
};

/* Declares an unknown of a variable. All are declared first, in the order of their ids. */
void diagonal_mass_declare(struct owners *o, const struct expr_graph *g, node_id unknown,
                           size_t variable);

/* Returns the only variable whose unknowns the nodes contain, if they are evidently affine in them.
 * Nodes may be NODE_NONE. */
int32_t diagonal_mass_find_owner(struct owners *o, const struct expr_graph *g, const node_id *nodes,
                                 size_t count);

/* Consecutive real equations and unknowns: one of each, or two for a complex variable. */
struct mass_block {
    size_t equation, unknown, size;
};

/* Solves the n equations residual = 0, where `right` is minus the residual if all unknowns are 0.
 * Returns false if a block is evidently singular. */
bool diagonal_mass_solve(struct expr_graph *g, const struct mass_block *block, size_t block_count,
                         const node_id *residual, const node_id *right, const node_id *unknown,
                         size_t n, node_id *solution);

#endif
