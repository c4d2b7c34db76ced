/* See hill_terms.h. */
#include "common/model/rewrite/hill_terms.h"

#include "common/model/rewrite/forms.h"

#define SATURATED 0x1p200 /* y is limited to this, since a high power may overflow */

static bool is_power(const struct expr_node *x)
{
    return x->op == NODE_POW || x->op == NODE_POWI;
}

/* A swept exponent counts as negative if it is written as -n. */
static bool is_negative_power(const struct expr_graph *g, const struct expr_node *x)
{
    return is_power(x) && !node_varies(g, x->b) &&
           (g->node[x->b].value < 0 || g->node[x->b].op == NODE_NEG);
}

/* Returns 1/(c + 1/y). */
static node_id saturate(struct expr_graph *g, node_id c, node_id y)
{
    y = node_apply(g, NODE_MIN, y, node_constant(g, SATURATED));
    const node_id product = node_mul(g, c, y);
    return node_div(g, y, node_add(g, node_constant(g, 1), product));
}

/* If the node has a pole like that of K/x, returns its reciprocal in a form without that pole.
 * Otherwise returns NODE_NONE. */
static node_id invert(struct expr_graph *g, node_id n, int depth)
{
    const struct expr_node x = g->node[n];
    if (depth == 0 || !node_varies(g, n))
        return NODE_NONE;
    if (x.op == NODE_DIV && !node_varies(g, x.a))
        return node_div(g, x.b, x.a);
    if (is_negative_power(g, &x))
        return node_apply(g, x.op, x.a, node_neg(g, x.b));
    const bool is_symmetric = x.op == NODE_ADD || x.op == NODE_MUL;
    if (!is_symmetric && !is_power(&x) && x.op != NODE_SQRT)
        return NODE_NONE;
    const node_id a = invert(g, x.a, depth - 1);
    if (!is_symmetric)
        return a != NODE_NONE ? node_apply(g, x.op, a, x.b) : NODE_NONE;
    const node_id b = invert(g, x.b, depth - 1);
    if (a != NODE_NONE && b != NODE_NONE) {
        const node_id product = node_mul(g, a, b);
        return x.op == NODE_MUL ? product : node_div(g, product, node_add(g, a, b));
    }
    const node_id y = a != NODE_NONE ? a : b, other = a != NODE_NONE ? x.b : x.a;
    if (y == NODE_NONE || (x.op == NODE_MUL && node_varies(g, other))) /* it may start from 0 */
        return NODE_NONE;
    return x.op == NODE_MUL ? node_div(g, y, other) : saturate(g, other, y);
}

static node_id rewrite_term(struct expr_graph *g, struct expr_node x)
{
    enum { DEPTH_MAX = 6 };
    if (x.op != NODE_DIV && !is_negative_power(g, &x))
        return NODE_NONE;
    const node_id y = invert(g, x.op == NODE_DIV ? x.b : x.a, DEPTH_MAX);
    if (y == NODE_NONE)
        return NODE_NONE;
    return x.op == NODE_DIV ? node_mul(g, x.a, y) : node_apply(g, x.op, y, node_neg(g, x.b));
}

void hill_terms_rewrite(struct expr_graph *g, node_id *roots, size_t count)
{
    const size_t end = g->count;
    bool *is_used AUTO_FREE = node_reachable(g, roots, count);
    node_id *replacement AUTO_FREE = mem_alloc(end, sizeof *replacement);
    for (size_t n = 0; n < end; n++)
        replacement[n] = is_used[n] ? rewrite_term(g, g->node[n]) : NODE_NONE;
    forms_apply_replacements(g, roots, count, replacement, end);
}
