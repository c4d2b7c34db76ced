/* Finds the series that only one side of a selection (GRAPH_HELD) needs. A run skips them if no
 * lane is on that side. Order 0 is always computed, because the conditions and the errors depend on
 * it. */
#include "common/solver/taylor/tape_plan.h"

/* Returns the set with one side of a selection. It is empty if there are too many conditions. */
static uint64_t find_branch(struct tape *t, const struct graph_node *selection, bool is_set)
{
    int i = 0;
    while (i < t->condition_count && t->condition[i] != (int)selection->value)
        i++;
    if (i == TAPE_CONDITIONS_MAX)
        return 0;
    if (i == t->condition_count)
        t->condition[t->condition_count++] = (int)selection->value;
    return (uint64_t)1 << (2 * i + is_set);
}

/* Notes that a node's series is needed on a lane that takes all these branches. */
static void require_series(struct tape *t, int n, uint64_t branches)
{
    if (n == GRAPH_NONE || (t->plan[n].branches & ~branches) == 0)
        return;
    const struct graph_node *x = node_of(t, n);
    if (x->degree == 0 && x->op != GRAPH_RATE) /* a constant rate is found at order 1 */
        return;
    t->plan[n].branches &= branches;
    tape_push_node(t, n);
}

static void require_operands(struct tape *t, int n)
{
    const struct graph_node *x = node_of(t, n);
    const bool selects = x->op == GRAPH_HELD && t->plan[n].read > TAPE_START;
    const uint64_t branches = t->plan[n].branches;
    require_series(t, x->a, branches | (selects ? find_branch(t, x, false) : 0));
    require_series(t, x->b, branches | (selects ? find_branch(t, x, true) : 0));
    require_series(t, x->slope, branches);
    require_series(t, t->plan[n].rate, branches);
}

void tape_plan_branches(struct tape *t)
{
    const struct tape_spec *spec = &t->spec;
    for (int n = 0; n < t->graph->count; n++)
        t->plan[n].branches = UINT64_MAX;
    for (size_t i = 0; i < spec->state_count; i++)
        require_series(t, spec->state[i].rhs, 0);
    for (size_t i = 0; i < spec->want_count; i++)
        if (spec->want[i].need > TAPE_START)
            require_series(t, spec->want[i].node, 0);
    tape_visit_pending(t, require_operands);
    for (int n = 0; n < t->graph->count; n++)
        t->plan[n].branches = t->plan[n].branches == UINT64_MAX ? 0 : t->plan[n].branches;
}

uint64_t tape_find_branches(const struct tape *t, uint64_t wanted)
{
    uint64_t taken = 0;
    for (int i = 0; i < t->condition_count; i++) {
        const double *row = t->plan[t->condition[i]].row;
        const uint64_t sides = wanted & (uint64_t)3 << 2 * i;
        for (uint32_t left = t->lanes; left != 0 && (sides & ~taken) != 0; left &= left - 1)
            taken |= (uint64_t)1 << (2 * i + (row[__builtin_ctz(left)] != 0));
    }
    return taken;
}
