/* See sign_quotient.h. */
#include "common/model/rewrite/sign_quotient.h"

#include "common/expr/node_map.h"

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

/* Returns the node, or abs(a) abs(b) for abs(a b), and likewise for a quotient. */
static struct expr_node split_magnitude(struct expr_graph *g, node_id n)
{
    const node_id inner = find_signed(g, n);
    struct expr_node x = g->node[inner != NODE_NONE ? inner : n];
    if (inner == NODE_NONE || (x.op != NODE_MUL && x.op != NODE_DIV && x.op != NODE_NEG))
        return g->node[n];
    x.a = node_call(g, NODE_ABS, x.a);
    x.b = x.op == NODE_NEG ? node_constant(g, 1) : node_call(g, NODE_ABS, x.b);
    x.op = x.op == NODE_NEG ? NODE_MUL : x.op;
    return x;
}

/* Applies the operation unless there is no first operand. */
static node_id combine(struct expr_graph *g, enum node_op op, node_id first, node_id second)
{
    return first != NODE_NONE ? node_apply(g, op, first, second) : NODE_NONE;
}

/* Returns n / divisor if a factor of each differs from the other only by a sign; otherwise
 * NODE_NONE. */
static node_id cancel(struct expr_graph *g, node_id n, node_id divisor, int depth)
{
    const struct expr_node x = split_magnitude(g, n), y = split_magnitude(g, divisor);
    const bool is_signed = find_signed(g, divisor) == n;
    node_id rest = NODE_NONE;
    if (is_signed || find_signed(g, n) == divisor)
        return node_call(g, NODE_SIGN, is_signed ? n : divisor);
    if (depth == FACTOR_DEPTH_MAX)
        return NODE_NONE;
    if (x.op == NODE_NEG || x.op == NODE_MUL || x.op == NODE_DIV)
        rest = combine(g, x.op, cancel(g, x.a, divisor, depth + 1), x.b);
    if (rest == NODE_NONE && x.op == NODE_MUL)
        rest = combine(g, NODE_MUL, cancel(g, x.b, divisor, depth + 1), x.a);
    if (rest == NODE_NONE && (y.op == NODE_MUL || y.op == NODE_DIV))
        rest =
            combine(g, y.op == NODE_MUL ? NODE_DIV : NODE_MUL, cancel(g, n, y.a, depth + 1), y.b);
    if (rest == NODE_NONE && y.op == NODE_NEG)
        rest = combine(g, NODE_NEG, cancel(g, n, y.a, depth + 1), NODE_NONE);
    if (rest == NODE_NONE && y.op == NODE_MUL)
        rest = combine(g, NODE_DIV, cancel(g, n, y.b, depth + 1), y.a);
    return rest;
}

static bool is_reciprocal(const struct expr_graph *g, node_id n)
{
    return g->node[n].op == NODE_POWI && node_is(g, g->node[n].b, -1);
}

/* The same for a node that is a / b or a b^-1. */
static node_id cancel_quotient(struct expr_graph *g, struct expr_node x)
{
    if (x.op == NODE_MUL && is_reciprocal(g, x.b))
        return cancel(g, x.a, g->node[x.b].a, 0);
    if (x.op == NODE_MUL && is_reciprocal(g, x.a))
        return cancel(g, x.b, g->node[x.a].a, 0);
    return x.op == NODE_DIV ? cancel(g, x.a, x.b, 0) : NODE_NONE;
}

bool sign_quotient_may_apply(const struct expr_graph *g)
{
    return expr_graph_contains(g, NODE_ABS) || expr_graph_contains(g, NODE_SQRT) ||
           expr_graph_contains(g, NODE_HYPOT);
}

node_id sign_quotient_rewrite(struct expr_graph *g, node_id root)
{
    const size_t end = g->count;
    bool *is_used AUTO_FREE = node_reachable(g, &root, 1);
    for (node_id n = (node_id)end; n-- > 0;) { /* outer ones first, so that inner ones remain */
        const node_id product = is_used[n] ? cancel_quotient(g, g->node[n]) : NODE_NONE;
        if (product != NODE_NONE)
            root = node_replace(g, root, n, product);
    }
    return root;
}

void sign_quotient_rewrite_all(struct expr_graph *g, node_id *roots, size_t count)
{
    struct node_map map = {0};
    FOR_REACHABLE (n, g, roots, count)
        if ((g->node[n].uses & USES_STATE) != 0)
            node_map_add(&map, n, cancel_quotient(g, g->node[n]));
    node_map_apply(&map, g, roots, count);
}
