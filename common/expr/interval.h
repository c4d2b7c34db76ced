#ifndef COMMON_EXPR_INTERVAL_H
#define COMMON_EXPR_INTERVAL_H

#include "common/expr/op_traits.h"

/* Interval arithmetic with lower and upper bounds, and without directed rounding. The bounds of
 * enclosure.h have a midpoint and a radius. They are useless over long intervals, where they cannot
 * show that 1 + exp(u) is positive. */

/* Returns the range of an operation of NODE_OPERATIONS over the part of the operands at which it is
 * defined. Both ends are NaN if there is no such part. With one operand, b is [0, 0]. */
struct value_range interval_apply(enum node_op op, struct value_range a, struct value_range b);

/* Returns the range of a NODE_WHERE. */
struct value_range interval_select(struct value_range condition, struct value_range yes,
                                   struct value_range no);

/* What is evident about a node for all real values of its variables and parameters. */
struct node_bounds {
    struct value_range range; /* where it is defined; never NaN */
    bool is_positive;         /* there, even if the lower bound is 0 */
    bool is_defined;          /* and finite, everywhere */
};

/* Examines only the upper levels of a deep expression. */
struct node_bounds interval_bound_node(const struct expr_graph *g, node_id n);

/* Returns bounds that the node at most touches, as sin(x) touches 1. It does not return those at
 * which the node may stay, as min(x, 1) does. */
struct value_range interval_find_touches(const struct expr_graph *g, node_id n);

#endif
