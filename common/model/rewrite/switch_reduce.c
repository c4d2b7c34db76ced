/* See switch_reduce.h. Interval arithmetic over all real values of the variables and parameters
 * shows that a factor is positive. A factor that may be undefined stays, since it may be NaN. */
#include "common/model/rewrite/switch_reduce.h"

#include "common/model/rewrite/one_sided.h"
#include "common/model/rewrite/switch_scale.h"
#include <float.h>
#include <math.h>

enum { DEPTH_MAX = 10 };

/* Both bounds are NaN if the function may be undefined. DBL_MIN stands for an open bound of 0. */
struct range {
    double low, high;
};

static struct range multiply_ranges(struct range a, struct range b)
{
    const double p[] = {a.low * b.low, a.low * b.high, a.high * b.low, a.high * b.high};
    return (struct range){fmin(fmin(p[0], p[1]), fmin(p[2], p[3])),
                          fmax(fmax(p[0], p[1]), fmax(p[2], p[3]))};
}

static struct range find_range(const struct expr_graph *g, node_id n, int depth)
{
    const struct range real = {-INFINITY, INFINITY}, undefined = {NAN, NAN};
    const struct range positive = {DBL_MIN, INFINITY}, nonnegative = {0, INFINITY};
    const struct expr_node *x = &g->node[n];
    if (x->op == NODE_CONSTANT)
        return isfinite(x->value) ? (struct range){x->value - x->rounding, x->value + x->rounding}
                                  : undefined;
    if (x->op > NODE_CONSTANT || depth == DEPTH_MAX)
        return x->op > NODE_CONSTANT ? real : undefined;
    const struct range a = find_range(g, x->a, depth + 1);
    const struct range b = x->b != NODE_NONE ? find_range(g, x->b, depth + 1) : a;
    if (isnan(a.low) || isnan(b.low))
        return undefined;
    switch (x->op) {
    case NODE_NEG:
        return (struct range){-a.high, -a.low};
    case NODE_ADD:
        return (struct range){a.low + b.low, a.high + b.high};
    case NODE_SUB:
        return (struct range){a.low - b.high, a.high - b.low};
    case NODE_MUL:
        return x->a == x->b && a.low < 0 ? nonnegative : multiply_ranges(a, b);
    case NODE_DIV:
        return b.low > 0 ? multiply_ranges(a, (struct range){1 / b.high, 1 / b.low}) : undefined;
    case NODE_POWI:
    case NODE_POW:
    case NODE_SQRT:
        if (a.low > 0)
            return positive;
        if (x->op == NODE_POWI && b.low > 0)
            return fmod(b.low, 2) == 0 ? nonnegative : real;
        return a.low == 0 && b.low >= 0 ? nonnegative : undefined;
    case NODE_ABS:
        return nonnegative;
    case NODE_EXP:
    case NODE_EXP2:
    case NODE_COSH:
    case NODE_SECH:
        return positive;
    case NODE_SIN:
    case NODE_COS:
    case NODE_TANH:
        return (struct range){-1, 1};
    default:
        return undefined;
    }
}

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
    if (find_range(g, n, depth).low > 0)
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
    case NODE_CBRT:
    case NODE_EXPM1:
    case NODE_ATAN:
    case NODE_SINH:
    case NODE_TANH:
    case NODE_ASINH:
    case NODE_ERF:
        return reduce_node(g, x.a, depth + 1);
    default:
        return n;
    }
}

node_id switch_reduce(struct expr_graph *g, node_id n)
{
    return reduce_node(g, n, 0);
}
