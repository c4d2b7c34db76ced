/* See jump_policy.h. A comparison is usually a cutoff or a threshold. Signs, and the conditions of
 * a mechanical system, usually describe dry friction, for which a first attempt without sliding
 * would be wasted. */
#include "common/solver/taylor/program/jump_policy.h"

#include "common/base/buf.h"

/* Whether every jump depends on a position or a velocity, that is, on x or v where x' = v. */
static bool are_mechanical(const struct model *m, const node_id *jump, size_t count)
{
    const struct expr_graph *g = &m->graph;
    bool *is_coordinate AUTO_FREE = mem_alloc(m->state_count, sizeof *is_coordinate);
    for (size_t i = 0; i < m->state_count; i++) {
        const struct expr_node *rate = &g->node[m->state[i].rhs];
        if (rate->op == NODE_STATE)
            is_coordinate[i] = is_coordinate[rate->index] = true;
    }
    bool *storage AUTO_FREE = mem_alloc(g->count + 1, sizeof *storage),
                  *uses_coordinate = storage + 1;
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        uses_coordinate[n] =
            (x->op == NODE_STATE && x->index < m->state_count && is_coordinate[x->index]) ||
            uses_coordinate[x->a] || uses_coordinate[x->b] || uses_coordinate[x->c];
    }
    bool are_all = true;
    for (size_t j = 0; j < count; j++)
        are_all &= uses_coordinate[jump[j]];
    return are_all;
}

/* For `diff` and `lyapunov`, only a trial of the sliding motion shows what a jump does to a
 * perturbation. */
static bool has_perturbation(const struct model *m)
{
    for (size_t i = 0; i < m->observable_count; i++)
        if (m->observable[i].kind == OBSERVE_LYAPUNOV)
            return true;
    return m->state[m->state_count - 1].is_auxiliary;
}

enum jump_policy jump_policy_choose(const struct model *m, const node_id *jump, size_t count)
{
    for (size_t j = 0; j < count; j++)
        if (m->graph.node[jump[j]].op != NODE_STEP)
            return JUMPS_SLIDE;
    return count == 0 || m->static_friction_count > 0 || has_perturbation(m) ||
                   are_mechanical(m, jump, count)
               ? JUMPS_SLIDE
               : JUMPS_PASS;
}
