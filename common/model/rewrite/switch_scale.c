/* See switch_scale.h. A node whose magnitude is also used stays as it is, so that sign(x / p) and
 * abs(x / p) keep their common switch. */
#include "common/model/rewrite/switch_scale.h"

#include "common/expr/node_map.h"

/* Returns u for -u, c u and u / c, where u varies and c does not; otherwise NODE_NONE. */
static node_id find_scaled(const struct expr_graph *g, const struct expr_node *x)
{
    if (x->op != NODE_NEG && x->op != NODE_MUL && x->op != NODE_DIV)
        return NODE_NONE;
    if (node_varies(g, x->a))
        return x->op == NODE_NEG || !node_varies(g, x->b) ? x->a : NODE_NONE;
    return x->op == NODE_MUL && node_varies(g, x->b) ? x->b : NODE_NONE;
}

/* Returns an owned flag for each node: whether its magnitude affects the roots. */
static bool *find_magnitudes(const struct expr_graph *g, const node_id *roots, size_t values,
                             const bool *is_used)
{
    bool *matters = mem_alloc(g->count + 1, sizeof *matters);
    for (size_t i = 0; i < values; i++)
        matters[roots[i]] = true;
    for (size_t n = g->count; n-- > 0;) {
        const struct expr_node *x = &g->node[n];
        if (!is_used[n] || x->op == NODE_SIGN || x->op == NODE_STEP ||
            (!matters[n] && find_scaled(g, x) != NODE_NONE))
            continue;
        const node_id operand[] = {x->a, x->b, x->c};
        for (size_t i = 0; i < 3; i++)
            if (operand[i] != NODE_NONE)
                matters[operand[i]] = true;
    }
    return matters;
}

/* Returns the sign of the factor or the divisor by which x scales its other operand. */
static node_id find_sign(struct expr_graph *g, struct expr_node x, node_id scaled)
{
    node_id factor = scaled == x.a ? x.b : x.a;
    if (x.op == NODE_DIV) /* x / 0 has the sign of x */
        factor = node_where(g, factor, factor, node_constant(g, 1));
    return node_call(g, NODE_SIGN, factor);
}

/* Returns the node with a factor of magnitude 1 or 0, or NODE_NONE if it has no such factor. */
static node_id remove_factor(struct expr_graph *g, struct expr_node x)
{
    const node_id scaled = find_scaled(g, &x);
    if (scaled == NODE_NONE || x.op == NODE_NEG ||
        g->node[scaled == x.a ? x.b : x.a].op == NODE_CONSTANT)
        return NODE_NONE;
    return node_mul(g, find_sign(g, x, scaled), scaled);
}

node_id switch_scale_strip(const struct expr_graph *g, node_id n)
{
    while (find_scaled(g, &g->node[n]) != NODE_NONE)
        n = find_scaled(g, &g->node[n]);
    return n;
}

void switch_scale_remove(struct expr_graph *g, node_id *roots, size_t values, size_t conditions)
{
    bool *is_used AUTO_FREE = node_reachable(g, roots, values + conditions);
    bool *matters AUTO_FREE = find_magnitudes(g, roots, values, is_used);
    /* Outer nodes come first, so that inner ones keep their ids. */
    for (node_id n = (node_id)g->count; n-- > 0;) {
        const node_id plain = is_used[n] && !matters[n] ? remove_factor(g, g->node[n]) : NODE_NONE;
        if (plain != NODE_NONE)
            node_substitute(g, roots, values + conditions, &n, &plain, 1, roots);
    }
}

/* ---- jumps with a common function ---- */

/* Returns the node with each of its outer factors replaced by its sign. */
static node_id keep_signs(struct expr_graph *g, node_id n)
{
    const node_id core = switch_scale_strip(g, n);
    node_id sign = node_constant(g, 1);
    while (n != core) {
        const struct expr_node x = g->node[n];
        n = find_scaled(g, &x);
        sign = x.op == NODE_NEG ? node_neg(g, sign) : node_mul(g, sign, find_sign(g, x, n));
    }
    return node_mul(g, sign, core);
}

/* Whether a node is a function or its negative. */
static bool is_unscaled(const struct expr_graph *g, node_id n)
{
    return find_scaled(g, &g->node[g->node[n].op == NODE_NEG ? g->node[n].a : n]) == NODE_NONE;
}

void switch_scale_unify(struct expr_graph *g, node_id *roots, size_t count)
{
    struct node_map map = {0};
    FOR_REACHABLE (n, g, roots, count) {
        const struct expr_node x = g->node[n];
        if ((x.op == NODE_SIGN || x.op == NODE_STEP) && !is_unscaled(g, x.a))
            node_map_add(&map, n, node_call(g, x.op, keep_signs(g, x.a)));
    }
    node_map_apply(&map, g, roots, count);
}
