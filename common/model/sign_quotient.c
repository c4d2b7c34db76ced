/* See sign_quotient.h. */
#include "common/model/sign_quotient.h"

#include "common/base/buf.h"

enum { FACTOR_DEPTH_MAX = 5 };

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

/* Applies the operation unless there is no first operand. */
static node_id combine(struct expr_graph *g, enum node_op op, node_id first, node_id second)
{
    return first != NODE_NONE ? node_apply(g, op, first, second) : NODE_NONE;
}

/* Returns n / divisor if a factor of each differs from the other only by a sign, which *sign
 * receives. Otherwise returns NODE_NONE. */
static node_id cancel(struct expr_graph *g, node_id n, node_id divisor, int depth, node_id *sign)
{
    const struct expr_node x = g->node[n], y = g->node[divisor];
    const bool is_signed = find_signed(g, divisor) == n;
    node_id rest = NODE_NONE;
    if (is_signed || find_signed(g, n) == divisor) {
        *sign = node_apply(g, NODE_SIGN, is_signed ? n : divisor, NODE_NONE);
        return *sign;
    }
    if (depth == FACTOR_DEPTH_MAX)
        return NODE_NONE;
    if (x.op == NODE_NEG || x.op == NODE_MUL || x.op == NODE_DIV)
        rest = combine(g, x.op, cancel(g, x.a, divisor, depth + 1, sign), x.b);
    if (rest == NODE_NONE && x.op == NODE_MUL)
        rest = combine(g, NODE_MUL, cancel(g, x.b, divisor, depth + 1, sign), x.a);
    if (rest == NODE_NONE && y.op == NODE_MUL)
        rest = combine(g, NODE_DIV, cancel(g, n, y.a, depth + 1, sign), y.b);
    if (rest == NODE_NONE && y.op == NODE_MUL)
        rest = combine(g, NODE_DIV, cancel(g, n, y.b, depth + 1, sign), y.a);
    return rest;
}

/* Whether the root evidently has one value on both sides of the sign, as sign(x) x^2 has. */
static bool is_continuous(struct expr_graph *g, node_id root, node_id sign)
{
    const node_id from[] = {sign, g->node[sign].a}, zero = node_constant(g, 0);
    node_id below, above;
    node_substitute(g, &root, 1, from, (node_id[]){node_constant(g, -1), zero}, 2, &below);
    node_substitute(g, &root, 1, from, (node_id[]){node_constant(g, 1), zero}, 2, &above);
    return below == above;
}

node_id sign_quotient_rewrite(struct expr_graph *g, node_id root)
{
    const size_t end = g->count;
    bool *is_used = node_reachable(g, &root, 1);
    for (node_id n = (node_id)end; n-- > 0;) { /* outer ones first, so that inner ones remain */
        const struct expr_node x = g->node[n];
        node_id sign, rewritten;
        const node_id product =
            is_used[n] && x.op == NODE_DIV ? cancel(g, x.a, x.b, 0, &sign) : NODE_NONE;
        if (product == NODE_NONE)
            continue;
        node_substitute(g, &root, 1, &n, &product, 1, &rewritten);
        root = is_continuous(g, rewritten, sign) ? root : rewritten;
    }
    mem_free(is_used);
    return root;
}
