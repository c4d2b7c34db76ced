#ifndef COMMON_SOLVER_NOISE_ALGEBRA_H
#define COMMON_SOLVER_NOISE_ALGEBRA_H

#include "common/base/buf.h"
#include "common/expr/graph.h"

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
#define CALL(op, a)    node_apply(g, op, a, NODE_NONE)
#define WHERE(c, a, b) node_where(g, c, a, b)
#define AT_LEAST(a, b) CALL(NODE_STEP, SUB(a, b))
#define EXCEEDS(a, b)  SUB(NUMBER(1), AT_LEAST(b, a))

/* Added to a divisor that may be 0 together with its dividend. */
#define TINY 1e-200

static inline bool uses_states(const struct expr_graph *g, node_id n)
{
    return (g->node[n].uses & USES_STATE) != 0;
}

/* A growing list of nodes, which owns its array. A list of zeros is empty. */
struct node_list {
    node_id *node;
    size_t count;
};

static inline void node_list_add(struct node_list *list, node_id n)
{
    if ((list->count & (list->count - 1)) == 0) /* the capacity is a power of 2 */
        list->node = mem_resize(list->node, 2 * list->count + 1, sizeof *list->node);
    list->node[list->count++] = n;
}

static inline void node_list_append(struct node_list *list, const node_id *node, size_t count)
{
    for (size_t i = 0; i < count; i++)
        node_list_add(list, node[i]);
}

/* Returns the place of a node, which is added unless the list has it. */
static inline size_t node_list_include(struct node_list *list, node_id n)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->node[i] == n)
            return i;
    node_list_add(list, n);
    return list->count - 1;
}

/* Returns an owned list of the roots and all their subexpressions, with operands first. */
static inline struct node_list node_list_expand(const struct expr_graph *g, const node_id *roots,
                                                size_t count)
{
    struct node_list list = {0};
    bool *is_used = node_reachable(g, roots, count);
    for (size_t n = 0; n < g->count; n++)
        if (is_used[n])
            node_list_add(&list, (node_id)n);
    mem_free(is_used);
    return list;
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

/* Whether the operation can make a function constant on a part of its domain only. */
static inline bool has_plateaus(enum node_op op)
{
    return node_op_jumps(op) || op == NODE_MIN || op == NODE_MAX;
}

/* Whether the roots apply such an operation to variables with one of the USES_ flags. */
static inline bool contains_operation(const struct expr_graph *g, const node_id *roots,
                                      size_t count, bool (*matches)(enum node_op), unsigned uses)
{
    bool *is_used = node_reachable(g, roots, count), is_found = false;
    for (size_t n = 0; n < g->count && !is_found; n++)
        is_found = is_used[n] && (g->node[n].uses & uses) != 0 && matches(g->node[n].op);
    mem_free(is_used);
    return is_found;
}

#endif
