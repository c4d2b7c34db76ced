#ifndef COMMON_SOLVER_NOISE_SCHEME_ALGEBRA_H
#define COMMON_SOLVER_NOISE_SCHEME_ALGEBRA_H

#include "common/solver/stepping/node_list.h"
#include <math.h>

/* Shorthand for the files that write formulas as nodes. The macros use the graph `g`.
 *
 * The C compiler chooses the order of nested calls, and with it the ids of the new nodes. No result
 * may depend on those ids; the interpreter's code depends only on the structure of a formula. */

#define NUMBER(c)      node_constant(g, c)
#define ROW(i)         node_variable(g, NODE_STATE, i)
#define NEG(a)         node_neg(g, a)
#define ADD(a, b)      node_add(g, a, b)
#define SUB(a, b)      node_sub(g, a, b)
#define MUL(a, b)      node_mul(g, a, b)
#define DIV(a, b)      node_div(g, a, b)
#define SCALE(c, a)    node_mul(g, NUMBER(c), a)
#define LARGER(a, b)   node_apply(g, NODE_MAX, a, b)
#define SMALLER(a, b)  node_apply(g, NODE_MIN, a, b)
#define CALL(op, a)    node_call(g, op, a)
#define WHERE(c, a, b) node_where(g, c, a, b)
#define AT_LEAST(a, b) CALL(NODE_STEP, SUB(a, b))
#define EXCEEDS(a, b)  SUB(NUMBER(1), AT_LEAST(b, a))

/* Added to a divisor that may be 0 together with its dividend. */
#define TINY 1e-200

static inline bool uses_states(const struct expr_graph *g, node_id n)
{
    return (g->node[n].uses & USES_STATE) != 0;
}

/* If the node has a jump or a kink where some function changes its sign, returns that function.
 * Otherwise returns NODE_NONE. */
static inline node_id find_switching_function(struct expr_graph *g, node_id n)
{
    const struct expr_node x = g->node[n];
    if (x.op == NODE_STEP || x.op == NODE_SIGN || x.op == NODE_ABS || x.op == NODE_ATAN2)
        return x.a;
    return x.op == NODE_MIN || x.op == NODE_MAX ? SUB(x.a, x.b) : NODE_NONE;
}

/* Also returns such a function for the jumps of mod and of the rounding functions. */
static inline node_id find_jump_function(struct expr_graph *g, node_id n)
{
    const struct expr_node x = g->node[n];
    const node_id function = find_switching_function(g, n);
    if (function != NODE_NONE || !node_op_jumps(x.op))
        return function;
    const node_id rounded = x.op == NODE_MOD ? DIV(x.a, x.b) : x.a;
    return CALL(x.op == NODE_ROUND ? NODE_COS : NODE_SIN, SCALE(M_PI, rounded));
}

/* Whether the operation can make a function constant on a part of its domain only. */
static inline bool has_plateaus(enum node_op op)
{
    return node_op_jumps(op) || op == NODE_MIN || op == NODE_MAX;
}

/* Whether the roots apply such an operation to variables with one of the USES_ flags. */
static inline bool contains_operation(const struct expr_graph *g, const node_id *roots,
                                      size_t count, bool (*matches)(enum node_op), unsigned uses)
{
    return ANY_REACHABLE(n, g, roots, count,
                         (g->node[n].uses & uses) != 0 && matches(g->node[n].op));
}

#endif
