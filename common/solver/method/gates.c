/* See gates.h. */
#include "common/solver/method/gates.h"

#define GATED_STATES_MIN 8 /* smaller systems gain nothing from implicit steps in a transient */

bool gates_are_many(const struct model *m)
{
    const struct expr_graph *g = &m->graph;
    node_id *rhs AUTO_FREE = model_list_rates(m, 0);
    size_t count = 0;
    FOR_REACHABLE (n, g, rhs, m->state_count)
        count += (g->node[n].op == NODE_EXP || g->node[n].op == NODE_EXPM1) &&
                 (g->node[n].uses & USES_STATE) != 0;
    return m->state_count >= GATED_STATES_MIN && count >= GATED_STATES_MIN &&
           2 * count >= m->state_count;
}
