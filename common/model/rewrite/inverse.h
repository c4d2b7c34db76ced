#ifndef COMMON_MODEL_REWRITE_INVERSE_H
#define COMMON_MODEL_REWRITE_INVERSE_H

#include "common/expr/graph.h"

/* Solves residual = 0 for a variable that occurs only within a chain of invertible functions. These
 * are the functions with an inverse in expr/op_traits.h, powers of a positive base, and odd powers
 * in any spelling, such as k q abs(q) or sign(q) abs(q)^1.85. Returns NODE_NONE for any other
 * equation. The solution is NaN where the equation has none. */
node_id inverse_solve(struct expr_graph *g, node_id residual, node_id variable);

#endif
