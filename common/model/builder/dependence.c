/* See dependence.h. */
#include "common/model/builder/dependence.h"

static bool is_flagged(const bool *flag, node_id n)
{
    return n != NODE_NONE && flag[n];
}

bool dependence_is_state_affected(const struct model *m, size_t i, const bool *is_affected)
{
    bool result = is_flagged(is_affected, m->state[i].rhs) ||
                  is_flagged(is_affected, m->state[i].initial) || is_affected[m->times.from];
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        result |= model_find_reset(e, i) != NODE_NONE &&
                  (is_affected[e->reset[i]] || is_affected[e->condition]);
    return result;
}

bool *dependence_find_affected(const struct variational *v)
{
    const struct model *m = v->model;
    bool *is_affected = mem_alloc(m->graph.count, sizeof *is_affected);
    is_affected[v->parameter] = true;
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (size_t n = 0; n < m->graph.count; n++) {
            const struct expr_node *x = &m->graph.node[n];
            if (is_affected[n] || (x->op == NODE_STATE && x->index >= m->state_count))
                continue;
            is_affected[n] = x->op == NODE_STATE
                                 ? dependence_is_state_affected(m, x->index, is_affected)
                                 : x->op == NODE_OBSERVABLE || is_flagged(is_affected, x->a) ||
                                       is_flagged(is_affected, x->b) ||
                                       is_flagged(is_affected, x->c);
            has_changed |= is_affected[n];
        }
    }
    return is_affected;
}

/* Sets the flags of the states that appear in the roots. Returns whether any was not set. */
static bool mark_states(const struct model *m, const node_id *roots, size_t count, bool *flag)
{
    bool *reached AUTO_FREE = node_reachable(&m->graph, roots, count), has_changed = false;
    for (size_t n = 0; n < m->graph.count; n++)
        if (reached[n] && m->graph.node[n].op == NODE_STATE) {
            has_changed |= !flag[m->graph.node[n].index];
            flag[m->graph.node[n].index] = true;
        }
    return has_changed;
}

bool *dependence_find_needed(const struct model *m, node_id g, const node_id *surface)
{
    bool *is_needed = mem_alloc(m->state_count, sizeof *is_needed);
    struct buf roots AUTO_FINI = {0};
    mark_states(m, &g, 1, is_needed);
    do {
        buf_clear(&roots);
        for (size_t i = 0; i < m->state_count; i++) {
            if (!is_needed[i])
                continue;
            buf_add(&roots, &m->state[i].rhs, sizeof(node_id));
            for (size_t e = 0; e < m->event_count; e++)
                if (model_find_reset(&m->event[e], i) != NODE_NONE)
                    buf_add(&roots, (node_id[]){m->event[e].reset[i], surface[e]},
                            2 * sizeof(node_id));
        }
    } while (mark_states(m, (const void *)roots.data, roots.len / sizeof(node_id), is_needed));
    return is_needed;
}

bool dependence_is_moved(const struct variational *v, node_id condition)
{
    bool *is_affected AUTO_FREE = dependence_find_affected(v);
    return is_affected[condition];
}

bool dependence_is_discrete(const struct variational *v, node_id n)
{
    const struct model *m = v->model;
    bool *is_used AUTO_FREE = mem_alloc(m->state_count, sizeof *is_used), result = true;
    struct buf roots AUTO_FINI = {0};
    buf_add(&roots, &n, sizeof n);
    while (result && mark_states(m, (const void *)roots.data, roots.len / sizeof n, is_used))
        for (size_t i = 0; i < m->state_count; i++) {
            if (!is_used[i])
                continue;
            result &= m->state[i].rhs != NODE_NONE && node_is(&m->graph, m->state[i].rhs, 0);
            buf_add(&roots, &m->state[i].initial, sizeof n);
            for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
                buf_add(&roots, (node_id[]){model_find_reset(e, i)}, sizeof n);
        }
    bool *reached AUTO_FREE =
        node_reachable(&m->graph, (const void *)roots.data, roots.len / sizeof n);
    for (size_t i = 0; i < m->graph.count; i++)
        result &= !reached[i] || ((node_id)i != v->parameter && m->graph.node[i].op != NODE_TIME);
    return result;
}
