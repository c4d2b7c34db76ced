/* See tie_guard.h. The term is a constant with an infinite error, times a sum with one term
 * where(margin, 0, effect) for each kink. */
#include "common/model/rewrite/tie_guard.h"

#include <math.h>

static bool is_unknown(const struct expr_node *x)
{
    return x->op == NODE_CONSTANT && isinf(x->rounding);
}

static bool has_only_state_ties(const struct expr_graph *g, node_id sum)
{
    const struct expr_node *x = &g->node[sum];
    if (x->op == NODE_ADD)
        return has_only_state_ties(g, x->a) && has_only_state_ties(g, x->b);
    return x->op == NODE_WHERE && (g->node[x->a].uses & USES_STATE) != 0;
}

static bool is_guard(const struct expr_graph *g, node_id n)
{
    const struct expr_node *x = &g->node[n];
    return x->op == NODE_MUL && ((is_unknown(&g->node[x->a]) && has_only_state_ties(g, x->b)) ||
                                 (is_unknown(&g->node[x->b]) && has_only_state_ties(g, x->a)));
}

node_id tie_guard_remove(struct expr_graph *g, node_id rate)
{
    const struct expr_node x = g->node[rate];
    if (x.op != NODE_ADD)
        return is_guard(g, rate) ? node_constant(g, 0) : rate;
    return is_guard(g, x.b) ? x.a : is_guard(g, x.a) ? x.b : rate;
}
