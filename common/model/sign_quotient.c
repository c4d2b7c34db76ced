/* See sign_quotient.h. */
#include "common/model/sign_quotient.h"

#include "common/base/buf.h"

enum { FACTOR_DEPTH_MAX = 6 };

/* Returns x for abs(x), sqrt(x^2) and hypot(x, 0); otherwise NODE_NONE. */
static node_id find_signed(const struct expr_graph *g, node_id n)
{
    const struct expr_node *x = &g->node[n];
    if (x->op == NODE_ABS || (x->op == NODE_HYPOT && node_is(g, x->b, 0)))
        return x->a;
    if (x->op != NODE_SQRT)
        return NODE_NONE;
    const struct expr_node *square = &g->node[x->a];
    const bool is_square = (square->op == NODE_MUL && square->a == square->b) ||
                           (square->op == NODE_POWI && node_is(g, square->b, 2));
    return is_square ? square->a : NODE_NONE;
}

/* Returns n / divisor if a factor of n and the divisor differ only by a sign; else NODE_NONE. */
static node_id cancel(struct expr_graph *g, node_id n, node_id divisor, int depth)
{
    const struct expr_node x = g->node[n];
    if (find_signed(g, divisor) == n || find_signed(g, n) == divisor)
        return node_apply(g, NODE_SIGN, find_signed(g, n) == divisor ? divisor : n, NODE_NONE);
    if (depth == FACTOR_DEPTH_MAX || (x.op != NODE_NEG && x.op != NODE_MUL && x.op != NODE_DIV))
        return NODE_NONE;
    node_id rest = cancel(g, x.a, divisor, depth + 1);
    if (rest != NODE_NONE)
        return node_apply(g, x.op, rest, x.b);
    rest = x.op == NODE_MUL ? cancel(g, x.b, divisor, depth + 1) : NODE_NONE;
    return rest != NODE_NONE ? node_mul(g, x.a, rest) : NODE_NONE;
}

node_id sign_quotient_rewrite(struct expr_graph *g, node_id root)
{
    const size_t end = g->count;
    bool *is_used = node_reachable(g, &root, 1);
    for (node_id n = (node_id)end; n-- > 0;) { /* outer ones first, so that inner ones remain */
        const struct expr_node x = g->node[n];
        const node_id sign = is_used[n] && x.op == NODE_DIV ? cancel(g, x.a, x.b, 0) : NODE_NONE;
        if (sign != NODE_NONE)
            node_substitute(g, &root, 1, &n, &sign, 1, &root);
    }
    mem_free(is_used);
    return root;
}
