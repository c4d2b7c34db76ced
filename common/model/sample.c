/* See sample.h. */
#include "common/model/sample.h"

#include "common/expr/node_map.h"
#include "common/expr/supplied.h"

static node_id observe_node(struct model *m, struct observable o, node_id node)
{
    o.node = node;
    return model_add_observable(m, &o);
}

static node_id observe_delayed_terms(struct model *m, node_id node, struct observable o)
{
    struct expr_graph *g = &m->graph;
    if ((g->node[node].uses & USES_DELAY) == 0)
        return node;
    struct node_map map = {0};
    FOR_REACHABLE (n, g, &node, 1)
        if (supplied_is_delayed(g, n))
            node_map_add(&map, n, observe_node(m, o, n));
    node_map_apply(&map, g, &node, 1);
    return node;
}

/* Replaces each state and each delayed term in the node by an observable like o, and the time by
 * `time`. */
static node_id observe_states(struct model *m, node_id node, struct observable o, node_id time)
{
    struct expr_graph *g = &m->graph;
    if (g->node[node].op == NODE_STATE || supplied_is_delayed(g, node))
        return observe_node(m, o, node);
    node = observe_delayed_terms(m, node, o);
    node_id *from AUTO_FREE = mem_alloc(2 * (m->state_count + 1), sizeof *from);
    node_id *to = from + m->state_count + 1;
    for (size_t i = 0; i < m->state_count; i++)
        from[i] = node_variable(g, NODE_STATE, i);
    bool *reached AUTO_FREE = node_reachable(g, &node, 1);
    for (size_t i = 0; i < m->state_count; i++)
        to[i] = reached[from[i]] ? observe_node(m, o, from[i]) : from[i];
    from[m->state_count] = node_variable(g, NODE_TIME, 0);
    to[m->state_count] = time;
    node_substitute(g, &node, 1, from, to, m->state_count + 1, &node);
    return node;
}

bool sample_is_smooth(const struct expr_graph *g, const struct expr_node *n, bool is_in_long_sum)
{
    if ((n->uses & (USES_STATE | USES_TIME)) == 0)
        return true;
    if (n->op == NODE_DIV)
        return !node_varies(g, n->b);
    if (n->op == NODE_POWI)
        return g->node[n->b].value >= 0;
    if (n->op == NODE_SIN || n->op == NODE_COS || n->op == NODE_TANH)
        return is_in_long_sum;
    return n->op <= NODE_MUL || n->op == NODE_STATE;
}

node_id sample_at(struct model *m, node_id node, node_id time)
{
    bool is_found = sample_is_found_time(m, time);
    struct observable o = observable_of(is_found ? OBSERVE_VALUE_AT : OBSERVE_VALUE);
    if (is_found && sample_observable(m, time)->kind == OBSERVE_VALUE_AT)
        o.index = sample_observable(m, time)->index;
    else if (is_found)
        o.index = m->graph.node[time].index;
    else
        o.time = time;
    return observe_states(m, node, o, time);
}

node_id sample_series(struct model *m, node_id node)
{
    struct observable o = observable_of(OBSERVE_SERIES);
    o.length = m->times.count;
    return observe_states(m, node, o, node_variable(&m->graph, NODE_TIME, 0));
}

node_id sample_like(struct model *m, node_id node, struct observable o)
{
    node_id time = node_variable(&m->graph, NODE_TIME, 0);
    if (m->graph.node[node].uses & USES_TIME)
        time = observe_node(m, o, time);
    return observe_states(m, node, o, time);
}

bool sample_end_is_fixed(const struct model *m)
{
    for (size_t i = 0; i < m->event_count; i++)
        if (m->event[i].stops)
            return false;
    return true;
}

node_id sample_end(struct model *m)
{
    const struct observable o = observable_of(OBSERVE_END);
    return sample_end_is_fixed(m) ? m->times.to : model_add_observable(m, &o);
}

void sample_find_window(struct model *m, const struct observable *o, node_id bound[2])
{
    struct expr_graph *g = &m->graph;
    const node_id given[] = {o->from, o->to};
    node_id end = sample_end(m);
    if (o->passes_final_time) { /* the times are constants */
        const node_id far = given[g->node[m->times.to].value > g->node[m->times.from].value];
        end = end == m->times.to ? far : node_where(g, node_sub(g, end, m->times.to), end, far);
    }
    for (int i = 0; i < 2; i++) {
        bound[i] = node_apply(g, i == 0 ? NODE_MIN : NODE_MAX, m->times.from, end);
        if (given[i] != NODE_NONE)
            bound[i] = node_apply(g, i == 0 ? NODE_MAX : NODE_MIN, given[i], bound[i]);
    }
}

const struct observable *sample_observable(const struct model *m, node_id node)
{
    const struct expr_node *x = &m->graph.node[node];
    return x->op == NODE_OBSERVABLE ? &m->observable[x->index] : NULL;
}

bool sample_is_found_time(const struct model *m, node_id node)
{
    const struct observable *o = sample_observable(m, node);
    if (o != NULL && o->kind == OBSERVE_VALUE_AT) /* argmax or argmin */
        return m->graph.node[o->node].op == NODE_TIME;
    return o != NULL &&
           (o->kind == OBSERVE_FIRST || o->kind == OBSERVE_LAST || o->kind == OBSERVE_END);
}

bool *sample_find_observables(const struct model *m, const node_id *roots, size_t count)
{
    bool *is_used = mem_alloc(m->observable_count + 1, sizeof *is_used);
    node_mark_variables(&m->graph, roots, count, NODE_OBSERVABLE, is_used);
    return is_used;
}

bool sample_is_point_node(const struct model *m, node_id node)
{
    unsigned uses = m->graph.node[node].uses;
    bool is_point = (uses & (USES_TIME | USES_STATE)) == 0;
    if (!is_point || (uses & USES_OBSERVABLE) == 0)
        return is_point;
    bool *is_used AUTO_FREE = sample_find_observables(m, &node, 1);
    for (size_t i = 0; i < m->observable_count; i++)
        is_point &= !is_used[i] || m->observable[i].kind == OBSERVE_PERIOD;
    return is_point;
}
