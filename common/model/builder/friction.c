/* See friction.h. */
#include "common/model/builder/friction.h"

#include "common/model/analysis/discrete.h"
#include <math.h>

enum { SIGNS_MAX = 16 }; /* that are examined, because each takes several passes */

/* Any spelling of v == 0 compares v in both directions. */
static bool has_both_comparisons(struct expr_graph *g, node_id margin, size_t count)
{
    size_t comparisons = 0;
    for (size_t n = 0; n < count; n++)
        comparisons += g->node[n].op == NODE_STEP && truth_share_threshold(g, g->node[n].a, margin);
    return comparisons > 1;
}

/* A constant may appear with either sign. */
static bool has_leaf(const struct expr_graph *g, const bool *is_used, struct expr_node leaf)
{
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        if (is_used[n] && x->op == leaf.op &&
            (x->op == NODE_CONSTANT ? fabs(x->value) == fabs(leaf.value) : x->index == leaf.index))
            return true;
    }
    return false;
}

/* Whether a parameter or a constant enters the rates only where the margin is 0. */
static bool has_own_number(struct model *m, node_id margin)
{
    struct expr_graph *g = &m->graph;
    node_id rates = node_constant(g, 0);
    for (size_t i = 0; i < m->state_count; i++)
        rates = node_add(g, rates, m->state[i].rhs);
    const node_id on = truth_assume_sign(g, rates, margin, 0);
    const node_id beside[] = {truth_assume_sign(g, rates, margin, -1),
                              truth_assume_sign(g, rates, margin, 1), node_constant(g, 0),
                              node_constant(g, 1)};
    bool *is_on AUTO_FREE = node_reachable(g, &on, 1), has = false;
    bool *is_beside AUTO_FREE = node_reachable(g, beside, sizeof beside / sizeof *beside);
    for (size_t n = 0; n < g->count && !has; n++) {
        const struct expr_node x = g->node[n];
        has = is_on[n] && !is_beside[n] && (x.op == NODE_CONSTANT || x.op == NODE_PARAMETER) &&
              !has_leaf(g, is_beside, x);
    }
    return has;
}

void friction_check(struct builder *b)
{
    struct expr_graph *g = &b->m->graph;
    const size_t count = g->count;
    for (size_t n = 0, examined = 0; n < count && examined < SIGNS_MAX; n++) {
        if (g->node[n].op != NODE_SIGN || (g->node[n].uses & USES_STATE) == 0)
            continue;
        const node_id margin = g->node[n].a;
        examined++;
        if (has_both_comparisons(g, margin, count) && !discrete_is_node(b->m, margin) &&
            has_own_number(b->m, margin))
            err_hint(build_note_ambiguity(b, b->d->equations.list,
                                          "the equations have sign(v) and a separate case for "
                                          "v == 0, which cannot decide whether the mass sticks"),
                     "for a static friction Fs and a kinetic one Fk, write (Fk + (Fs - Fk)*"
                     "exp(-abs(v)/0.001))*sign(v); Fk*sign(v) alone sticks below the force Fk");
    }
}
