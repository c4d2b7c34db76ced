#ifndef COMMON_MODEL_REWRITE_SIGN_QUOTIENT_H
#define COMMON_MODEL_REWRITE_SIGN_QUOTIENT_H

#include "common/expr/graph.h"

/* Whether the graph has a function that can be a magnitude. Otherwise there is nothing to rewrite.
 */
bool sign_quotient_may_apply(const struct expr_graph *g);

/* Returns the root with each quotient of an expression and its magnitude, such as k x / abs(x),
 * written with sign. The derivative of such a quotient is 0, and does not show its jump. */
node_id sign_quotient_rewrite(struct expr_graph *g, node_id root);

/* The same in place, in one pass for all roots. It omits quotients within such quotients. */
void sign_quotient_rewrite_all(struct expr_graph *g, node_id *roots, size_t count);

#endif
