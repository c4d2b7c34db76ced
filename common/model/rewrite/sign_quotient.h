#ifndef COMMON_MODEL_REWRITE_SIGN_QUOTIENT_H
#define COMMON_MODEL_REWRITE_SIGN_QUOTIENT_H

#include "common/expr/graph.h"

/* Returns the root with each quotient of an expression and its magnitude, such as k x / abs(x),
 * written with sign. The derivative of such a quotient is 0, and does not show its jump. */
node_id sign_quotient_rewrite(struct expr_graph *g, node_id root);

#endif
