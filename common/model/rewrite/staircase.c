/* See staircase.h. */
#include "common/model/rewrite/staircase.h"

#include "common/expr/interval.h"
#include <math.h>

/* A level that x only touches, as sin(v) touches 1, must not become a jump that could hold it. */
static node_id write_floor(struct expr_graph *g, node_id x)
{
    const struct value_range range = interval_find_touches(g, x);
    const double lowest = floor(range.low) + 1, highest = ceil(range.high) - 1;
    if (lowest > highest)
        return node_constant(g, floor(range.low));
    node_id nearest = node_call(g, NODE_ROUND, x);
    if (isfinite(lowest))
        nearest = node_apply(g, NODE_MAX, nearest, node_constant(g, lowest));
    if (isfinite(highest))
        nearest = node_apply(g, NODE_MIN, nearest, node_constant(g, highest));
    const node_id step = node_call(g, NODE_STEP, node_sub(g, x, nearest));
    return node_add(g, node_sub(g, nearest, node_constant(g, 1)), step);
}

/* The operands of x have been rewritten. */
static node_id write_operation(struct expr_graph *g, struct expr_node x)
{
    switch (x.op) {
    case NODE_FLOOR:
        return write_floor(g, x.a);
    case NODE_CEIL:
        return node_neg(g, write_floor(g, node_neg(g, x.a)));
    case NODE_ROUND:
        return write_floor(g, node_add(g, x.a, node_constant(g, 0.5)));
    case NODE_MOD:
        return node_sub(g, x.a, node_mul(g, x.b, write_floor(g, node_div(g, x.a, x.b))));
    case NODE_WHERE:
        return node_where(g, x.a, x.b, x.c);
    default:
        return node_apply(g, x.op, x.a, x.b);
    }
}

void staircase_rewrite(struct expr_graph *g, node_id *roots, size_t count)
{
    const node_id end = (node_id)g->count;
    bool *is_used AUTO_FREE = node_reachable(g, roots, count);
    node_id *image AUTO_FREE = mem_alloc(g->count, sizeof *image);
    for (node_id n = 0; n < end; n++) {
        struct expr_node x = g->node[n];
        image[n] = n;
        if (!is_used[n] || (x.uses & USES_STATE) == 0 || x.op > NODE_WHERE)
            continue;
        node_id *const operand[] = {&x.a, &x.b, &x.c};
        for (size_t i = 0; i < 3; i++)
            *operand[i] = *operand[i] != NODE_NONE ? image[*operand[i]] : NODE_NONE;
        image[n] = write_operation(g, x);
    }
    for (size_t i = 0; i < count; i++)
        roots[i] = image[roots[i]];
}
