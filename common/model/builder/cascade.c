/* See cascade.h. */
#include "common/model/builder/cascade.h"

#include "common/model/analysis/discrete.h"

static bool is_reset_by_another(const struct model *m, size_t state, const struct model_event *own)
{
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        if (e != own && !e->stops && model_find_reset(e, state) != NODE_NONE)
            return true;
    return false;
}

/* An event within a rounding error of its threshold crosses it, as it would from the exact one. */
static bool may_start_inside(const struct variational *v, const struct model_event *e)
{
    const size_t k = (size_t)(e - v->model->event);
    return e->start.occurs != NODE_NONE && !node_is(&v->model->graph, e->start.occurs, 0) &&
           (k >= 8 * sizeof v->waiting_events || ((v->waiting_events >> k) & 1) == 0);
}

bool cascade_may_change(const struct variational *v, node_id condition,
                        const struct model_event *own)
{
    const struct model *m = v->model;
    const struct expr_graph *g = &m->graph;
    if (own != NULL && may_start_inside(v, own) && !discrete_is_node(m, condition))
        return true;
    return ANY_REACHABLE(n, g, &condition, 1,
                         g->node[n].op == NODE_STATE &&
                             is_reset_by_another(m, g->node[n].index, own));
}

node_id cascade_add_clock(struct variational *v)
{
    struct model *m = v->model;
    if (v->clock == 0) {
        v->clock = m->state_count;
        model_add_state(m, "time of the last reset");
        m->state[v->clock].rhs = node_constant(&m->graph, 0);
        m->state[v->clock].initial = m->times.from;
        m->state[v->clock].is_auxiliary = true;
        for (struct model_event *e = m->event; e < m->event + m->event_count; e++)
            if (e->reset != NULL && !e->is_auxiliary)
                e->reset[v->clock] = node_variable(&m->graph, NODE_TIME, 0);
    }
    return node_variable(&m->graph, NODE_STATE, v->clock);
}

static node_id find_time_since_reset(struct variational *v)
{
    const node_id clock = cascade_add_clock(v);
    return node_sub(&v->model->graph, node_variable(&v->model->graph, NODE_TIME, 0), clock);
}

/* Positive if the zero of g, at the distance g / g', is nearer than the last reset. This is the
 * sign of (elapsed g')^2 - g^2, in factors, because the squares may underflow or overflow. */
static node_id compare_distances(struct variational *v, node_id g)
{
    struct expr_graph *graph = &v->model->graph;
    const node_id elapsed = find_time_since_reset(v);
    const node_id change = node_mul(graph, elapsed, model_find_rate(v->model, g));
    return node_mul(graph, node_call(graph, NODE_SIGN, node_sub(graph, change, g)),
                    node_call(graph, NODE_SIGN, node_add(graph, change, g)));
}

node_id cascade_find_surface(struct variational *v, node_id condition,
                             const struct model_event *own)
{
    struct expr_graph *g = &v->model->graph;
    if (!cascade_may_change(v, condition, own))
        return condition;
    if (discrete_is_node(v->model, condition))
        return find_time_since_reset(v);
    const node_id margin = node_neg(g, compare_distances(v, condition));
    const node_id is_cascade = node_call(g, NODE_STEP, margin);
    return node_where(g, is_cascade, find_time_since_reset(v), condition);
}

node_id cascade_find_reset_surface(struct variational *v, const struct model_event *e)
{
    for (const struct model_event *earlier = v->model->event; earlier < e; earlier++)
        if (model_is_same_trigger(earlier, e) && earlier->reset != NULL)
            return find_time_since_reset(v);
    return cascade_find_surface(v, e->condition, e);
}

node_id cascade_is_crossing(struct variational *v, node_id g)
{
    return node_call(&v->model->graph, NODE_STEP, compare_distances(v, g));
}
