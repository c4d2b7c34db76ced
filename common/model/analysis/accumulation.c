/* See accumulation.h. The change of state i is the dependent number `nodes + i`. */
#include "common/model/analysis/accumulation.h"

#include "common/expr/dependents.h"

/* A reset such as n + 1 only adds to its state. Any other one erases or scales the old value. */
static bool is_erased(struct model *m, size_t state)
{
    const node_id x = node_variable(&m->graph, NODE_STATE, state);
    for (size_t k = 0; k < m->event_count; k++) {
        const node_id reset = model_find_reset(&m->event[k], state);
        if (reset != NODE_NONE && !node_is(&m->graph, node_derivative(&m->graph, reset, x), 1))
            return true;
    }
    return false;
}

/* Links the change of a state to what it reads. Returns whether the state changes at all. */
static bool link_change(struct dependents *d, const struct model *m, size_t state, int change)
{
    bool changes = !node_is(&m->graph, m->state[state].rhs, 0);
    dependents_link(d, m->state[state].rhs, change);
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        if (model_find_reset(e, state) != NODE_NONE) {
            dependents_link(d, e->condition, change);
            dependents_link(d, e->rate, change);
            changes = true;
        }
    return changes;
}

/* Searches breadth first. `visitor` has, for each state, 1 + the last one that has reached it. */
static bool affects_itself(struct dependents *d, const node_id *x, int nodes, size_t state,
                           size_t *queue, size_t *visitor)
{
    queue[0] = state;
    for (size_t next = 0, end = 1; next < end; next++) {
        const int *list;
        for (size_t k = dependents_list(d, x[queue[next]], &list); list[--k] >= nodes;) {
            const size_t i = (size_t)(list[k] - nodes);
            if (i == state)
                return true;
            if (visitor[i] != state + 1)
                queue[end++] = i;
            visitor[i] = state + 1;
        }
    }
    return false;
}

bool accumulation_occurs(struct model *m, size_t count)
{
    node_id *x AUTO_FREE = mem_alloc(count, sizeof *x);
    bool *may_accumulate AUTO_FREE = mem_alloc(count, sizeof *may_accumulate), occurs = false;
    for (size_t i = 0; i < count; i++) {
        x[i] = node_variable(&m->graph, NODE_STATE, i);
        may_accumulate[i] = !is_erased(m, i);
    }
    const int nodes = (int)m->graph.count;
    struct dependents *d = dependents_create((size_t)nodes + count);
    for (int n = 0; n < nodes; n++) {
        dependents_link(d, m->graph.node[n].a, n);
        dependents_link(d, m->graph.node[n].b, n);
        dependents_link(d, m->graph.node[n].c, n);
    }
    for (size_t i = 0; i < count; i++)
        may_accumulate[i] &= link_change(d, m, i, nodes + (int)i);
    size_t *queue AUTO_FREE = mem_alloc(2 * count, sizeof *queue);
    for (size_t i = 0; i < count && !occurs; i++)
        occurs = may_accumulate[i] && !affects_itself(d, x, nodes, i, queue, queue + count);
    dependents_destroy(d);
    return occurs;
}
