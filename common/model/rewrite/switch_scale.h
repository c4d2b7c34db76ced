#ifndef COMMON_MODEL_REWRITE_SWITCH_SCALE_H
#define COMMON_MODEL_REWRITE_SWITCH_SCALE_H

#include "common/expr/graph.h"

/* Returns a varying node without its sign and its outer factors and divisors that do not vary. */
node_id switch_scale_strip(const struct expr_graph *g, node_id n);

/* Where only the sign of a product or a quotient is used, as in sign(x / p), replaces the factor
 * that depends on the parameters by its sign. The series of x / p overflows for a tiny p, which
 * would hide its zeros. The roots are `values` expressions, followed by `conditions` of which only
 * the sign is used. */
void switch_scale_remove(struct expr_graph *g, node_id *roots, size_t values, size_t conditions);

/* Replaces the factors in the arguments of jumps, as in sign(p u) and step(-2 u), by their signs.
 * Jumps of one function of the states then have equal or opposite arguments, even in their rounding
 * errors, and no extreme factor makes an argument underflow. */
void switch_scale_unify(struct expr_graph *g, node_id *roots, size_t count);

#endif
