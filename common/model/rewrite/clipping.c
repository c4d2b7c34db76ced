/* See clipping.h. */
#include "common/model/rewrite/clipping.h"

node_id clipping_strip_factors(const struct expr_graph *g, node_id n, int *sign)
{
    for (;;) {
        const struct expr_node *x = &g->node[n];
        bool is_left = x->op == NODE_MUL && g->node[x->a].op == NODE_CONSTANT;
        bool is_right =
            (x->op == NODE_MUL || x->op == NODE_DIV) && g->node[x->b].op == NODE_CONSTANT;
        if (x->op != NODE_NEG && !is_left && !is_right)
            return n;
        if (x->op == NODE_NEG || g->node[is_left ? x->a : x->b].value < 0)
            *sign = -*sign;
        n = is_left ? x->b : x->a;
    }
}

/* An expression that has the sign where the core is positive, and is zero elsewhere. */
struct clipped {
    node_id core; /* NODE_NONE if the expression is not of that form */
    int sign;
};

static bool is_extremum(const struct expr_node *x)
{
    return x->op == NODE_MAX || x->op == NODE_MIN;
}

static bool is_positive_power(const struct expr_graph *g, const struct expr_node *x)
{
    const bool is_power = x->op == NODE_POW || x->op == NODE_POWI;
    return x->op == NODE_SQRT || (x->op == NODE_MUL && x->a == x->b) ||
           (is_power && g->node[x->b].op == NODE_CONSTANT && g->node[x->b].value > 0);
}

/* For a minimum or maximum less one of its operands. */
static struct clipped subtract_bound(struct expr_graph *g, node_id n, node_id bound, int sign)
{
    const struct expr_node x = g->node[n];
    if (!is_extremum(&x) || (x.a != bound && x.b != bound))
        return (struct clipped){NODE_NONE, 0};
    const node_id other = x.a == bound ? x.b : x.a;
    return x.op == NODE_MAX ? (struct clipped){node_sub(g, other, bound), sign}
                            : (struct clipped){node_sub(g, bound, other), -sign};
}

static struct clipped find_core(struct expr_graph *g, node_id n)
{
    int sign = 1;
    n = clipping_strip_factors(g, n, &sign);
    const struct expr_node x = g->node[n];
    if (is_positive_power(g, &x)) {
        const struct clipped base = find_core(g, x.a);
        return (struct clipped){base.sign > 0 ? base.core : NODE_NONE, sign};
    }
    if (x.op != NODE_SUB)
        return subtract_bound(g, n, node_constant(g, 0), sign);
    const struct clipped left = subtract_bound(g, x.a, x.b, sign);
    return left.core != NODE_NONE ? left : subtract_bound(g, x.b, x.a, -sign);
}

bool clipping_is_found(struct expr_graph *g, node_id n)
{
    return find_core(g, n).core != NODE_NONE;
}

static node_id replace_jump(struct expr_graph *g, enum node_op op, struct clipped c)
{
    const node_id one = node_constant(g, 1);
    const node_id is_zero = node_call(g, NODE_STEP, node_neg(g, c.core));
    if (op == NODE_STEP)
        return c.sign > 0 ? one : is_zero;
    return c.sign > 0 ? node_sub(g, one, is_zero) : node_sub(g, is_zero, one);
}

node_id clipping_remove(struct expr_graph *g, node_id root)
{
    const size_t end = g->count;
    bool *is_used AUTO_FREE = node_reachable(g, &root, 1);
    for (node_id n = (node_id)end; n-- > 0;) { /* outer ones first, so that inner ones remain */
        const struct expr_node x = g->node[n];
        if (!is_used[n] || (x.op != NODE_STEP && x.op != NODE_SIGN))
            continue;
        const struct clipped c = find_core(g, x.a);
        if (c.core != NODE_NONE)
            root = node_replace(g, root, n, replace_jump(g, x.op, c));
    }
    return root;
}
