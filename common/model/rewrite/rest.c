/* See rest.h. */
#include "common/model/rewrite/rest.h"

#include "common/base/arena.h"
#include "common/model/rewrite/one_sided.h"
#include <string.h>

static bool is_switch(const struct expr_node *x)
{
    return (x->op == NODE_SIGN || x->op == NODE_STEP) && (x->uses & USES_STATE) != 0;
}

static bool is_equality(const struct expr_graph *g, const struct expr_node *x)
{
    return x->op == NODE_MUL && g->node[x->a].op == NODE_STEP && g->node[x->b].op == NODE_STEP &&
           one_sided_compare_signs(g, g->node[x->a].a, g->node[x->b].a) < 0;
}

/* Takes the factors apart, so that the sliding motion keeps the velocity itself at exactly 0. */
static node_id find_sign(struct expr_graph *g, node_id n)
{
    const struct expr_node x = g->node[n];
    if (x.op == NODE_NEG)
        return node_neg(g, find_sign(g, x.a));
    if (x.op != NODE_MUL && x.op != NODE_DIV)
        return node_call(g, NODE_SIGN, n);
    const node_id first = find_sign(g, x.a);
    return node_mul(g, first, find_sign(g, x.b));
}

/* Returns the replacement of a switch, or NODE_NONE. */
static node_id rewrite_switch(struct model *m, const node_id *rhs, node_id n)
{
    struct expr_graph *g = &m->graph;
    const struct expr_node x = g->node[n];
    if (one_sided_limits_agree(g, rhs, m->state_count, x.a))
        return NODE_NONE;
    const node_id rate = model_find_rate(m, x.a);
    if ((g->node[rate].uses & USES_STATE) == 0 || !one_sided_limits_agree(g, &rate, 1, x.a))
        return NODE_NONE;
    const node_id above = node_call(g, NODE_STEP, x.a);
    const node_id on_level = node_mul(g, above, node_call(g, NODE_STEP, node_neg(g, x.a)));
    const node_id one = node_constant(g, 1), span = node_sub(g, m->times.to, m->times.from);
    const node_id forward = find_sign(g, rate), backward = node_neg(g, forward);
    node_id change = node_where(g, node_call(g, NODE_STEP, span), forward, backward);
    if (x.op == NODE_STEP)
        change = node_mul(g, node_sub(g, change, one), node_constant(g, 0.5));
    return node_add(g, n, node_mul(g, on_level, change));
}

void rest_rewrite(struct model *m, node_id *nodes, size_t count)
{
    struct expr_graph *g = &m->graph;
    const size_t states = m->state_count, end = g->count;
    node_id *root AUTO_FREE = model_list_rates(m, count + 2 * end);
    node_id *from = root + states + count, *to = from + end;
    memcpy(root + states, nodes, count * sizeof *nodes);
    size_t pairs = 0;
    FOR_REACHABLE (n, g, root, states + count) {
        if (!(is_switch(&g->node[n]) || is_equality(g, &g->node[n])))
            continue;
        from[pairs] = n;
        to[pairs] = is_switch(&g->node[n]) ? rewrite_switch(m, root, n) : n;
        pairs += to[pairs] != NODE_NONE;
        cancel_poll();
    }
    node_substitute(g, root, states + count, from, to, pairs, root);
    for (size_t i = 0; i < states; i++)
        m->state[i].rhs = root[i];
    memcpy(nodes, root + states, count * sizeof *nodes);
}
