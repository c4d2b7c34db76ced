#ifndef COMMON_MODEL_REWRITE_SWITCH_REDUCE_H
#define COMMON_MODEL_REWRITE_SWITCH_REDUCE_H

#include "common/expr/graph.h"

/* Returns a node with the same sign and the same domain, but without sign-preserving functions and
 * evidently positive factors that vary: u for tanh(u), u^3, u abs(u) and u (1 + x^2). */
node_id switch_reduce(struct expr_graph *g, node_id n);

#endif
