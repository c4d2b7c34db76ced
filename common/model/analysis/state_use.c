/* See state_use.h. */
#include "common/model/analysis/state_use.h"

static void analyse_event(struct state_use *use, const struct model *m, size_t first)
{
    const size_t n = m->state_count, parts = m->event[first].end - first;
    node_id *roots AUTO_FREE = mem_alloc(parts + n, sizeof *roots);
    for (size_t i = 0; i < parts; i++)
        roots[i] = m->event[first + i].condition;
    node_mark_variables(&m->graph, roots, parts, NODE_STATE, use->condition + first * n);
    for (size_t i = 0; i < n; i++)
        roots[i] = use->condition[first * n + i] ? m->state[i].rhs : NODE_NONE;
    node_mark_variables(&m->graph, roots, n, NODE_STATE, use->rate + first * n);
    if (m->event[first].reset != NULL)
        node_mark_variables(&m->graph, m->event[first].reset, n, NODE_STATE,
                            use->reset + first * n);
}

void state_use_init(struct state_use *use, const struct model *m)
{
    const size_t n = m->state_count, size = m->event_count * n;
    use->condition = mem_alloc(3 * size + m->observable_count * n + 1, sizeof *use->condition);
    use->rate = use->condition + size;
    use->reset = use->rate + size;
    use->observable = use->reset + size;
    for (size_t first = 0; first < m->event_count; first = m->event[first].end)
        analyse_event(use, m, first);
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable *o = &m->observable[i], *timing = observable_timing(m, o);
        const node_id roots[] = {o->node, timing->node, timing->trigger.node};
        node_mark_variables(&m->graph, roots, sizeof roots / sizeof *roots, NODE_STATE,
                            use->observable + i * n);
    }
}

void state_use_fini(struct state_use *use)
{
    mem_free(use->condition);
}
