#ifndef COMMON_EXPR_OP_TRAITS_H
#define COMMON_EXPR_OP_TRAITS_H

#include "common/expr/graph.h"

/* The mathematical properties of each operation, in one table. Every analysis reads them here, so
 * that log1p(x) is treated as log(1 + x) is. The values and the slopes are in op.c. */

struct value_range {
    double low, high;
};

struct op_traits {
    struct value_range domain; /* of the first operand, with its ends; of pow, for any exponent */
    struct value_range range;  /* likewise */
    bool is_positive;          /* it never reaches 0, except by underflow */
    bool has_poles;            /* it may be infinite for finite operands */
    int parity;                /* 1 for an even function of one operand, -1 for an odd one, or 0 */
    /* For each operand: 1 if the value never falls as the operand rises, -1 if it never rises, and
     * otherwise 0. */
    int direction[2];
    /* The function of one operand that undoes it, and is undefined outside its range. */
    bool has_inverse;
    enum node_op inverse;
};

/* Nothing is claimed for the nodes from NODE_WHERE on. */
const struct op_traits *op_traits(enum node_op op);

static inline bool op_traits_has_limited_domain(enum node_op op)
{
    return op_traits(op)->domain.low > -__builtin_inf();
}

/* Whether a function of one operand has the sign of that operand, on the whole real line. */
bool op_traits_keeps_sign(enum node_op op);

/* Returns the direction of a node in its operand 0 or 1. The other operand, if it is a constant,
 * also decides that of a product, a quotient or a power. */
int op_traits_find_direction(const struct expr_graph *g, const struct expr_node *x, int operand);

#endif
