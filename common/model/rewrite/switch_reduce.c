/* See switch_reduce.h. Interval arithmetic over all real values of the variables and parameters
 * shows that a factor is positive. A factor that may be undefined stays, since it may be NaN. */
#include "common/model/rewrite/switch_reduce.h"

#include "common/expr/interval.h"
#include "common/model/rewrite/one_sided.h"
#include "common/model/rewrite/switch_scale.h"
#include <math.h>

enum { DEPTH_MAX = 10 };

/* Returns c for a = c abs(u) if b is a multiple of u, and otherwise a itself. */
static node_id remove_magnitude(struct expr_graph *g, node_id a, node_id b)
{
    const node_id core = switch_scale_strip(g, a), one = node_constant(g, 1);
    if (g->node[core].op == NODE_ABS &&
        one_sided_compare_signs(g, g->node[core].a, switch_scale_strip(g, b)) != 0)
        a = node_replace(g, a, core, one);
    return a;
}

static node_id reduce_node(struct expr_graph *g, node_id n, int depth)
{
    const struct expr_node x = g->node[n];
    if (!node_varies(g, n) || depth == DEPTH_MAX)
        return n;
    const struct node_bounds bounds = interval_bound_node(g, n);
    if (bounds.is_positive && bounds.is_defined)
        return node_constant(g, 1);
    const double exponent =
        x.b != NODE_NONE && g->node[x.b].op == NODE_CONSTANT ? g->node[x.b].value : 0;
    switch (x.op) {
    case NODE_NEG:
    case NODE_ABS:
        return node_call(g, x.op, reduce_node(g, x.a, depth + 1));
    case NODE_MUL: {
        const node_id a = reduce_node(g, x.a, depth + 1), b = reduce_node(g, x.b, depth + 1);
        if (a == b)
            return node_call(g, NODE_ABS, a);
        const node_id left = remove_magnitude(g, a, b);
        return node_mul(g, left, remove_magnitude(g, b, left));
    }
    case NODE_DIV: {
        const node_id a = reduce_node(g, x.a, depth + 1);
        return node_div(g, a, reduce_node(g, x.b, depth + 1));
    }
    case NODE_POWI:
        if (exponent > 0 && fmod(exponent, 2) == 0)
            return node_call(g, NODE_ABS, reduce_node(g, x.a, depth + 1));
        return exponent > 0 ? reduce_node(g, x.a, depth + 1) : n;
    case NODE_POW:
    case NODE_SQRT:
        if (g->node[x.a].op != NODE_ABS || (x.op == NODE_POW && !(exponent > 0)))
            return n;
        return reduce_node(g, x.a, depth + 1);
    default:
        return op_traits_keeps_sign(x.op) ? reduce_node(g, x.a, depth + 1) : n;
    }
}

node_id switch_reduce(struct expr_graph *g, node_id n)
{
    return reduce_node(g, n, 0);
}
