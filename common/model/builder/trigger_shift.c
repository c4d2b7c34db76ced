/* See trigger_shift.h. */
#include "common/model/builder/trigger_shift.h"

#include "common/model/analysis/discrete.h"
#include "common/model/builder/cascade.h"
#include "common/model/builder/sensitivity.h"

/* The threshold is distance / speed away in time. The speed may be 0. */
struct threshold {
    node_id distance, speed, shift;
};

/* `own` is the part of an event whose condition the margin is, or NULL. */
static void keep_nearer(struct variational *v, struct threshold *nearest, node_id margin,
                        const struct model_event *own)
{
    struct model *m = v->model;
    struct expr_graph *g = &m->graph;
    if (discrete_is_node(m, margin) && !cascade_may_change(v, margin, own))
        return;
    const node_id surface = cascade_find_surface(v, margin, own);
    struct threshold t = {.shift = sensitivity_shift(v, margin, own)};
    t.distance = node_call(g, NODE_ABS, surface);
    t.speed = node_call(g, NODE_ABS, model_find_rate(m, surface));
    const node_id own_time = node_mul(g, t.distance, nearest->speed);
    const node_id lag = node_sub(g, own_time, node_mul(g, nearest->distance, t.speed));
    const node_id is_farther = node_call(g, NODE_STEP, lag);
    nearest->distance = node_where(g, is_farther, nearest->distance, t.distance);
    nearest->speed = node_where(g, is_farther, nearest->speed, t.speed);
    nearest->shift = node_where(g, is_farther, nearest->shift, t.shift);
}

node_id trigger_shift_find(struct variational *v, const struct observable *o)
{
    struct model *m = v->model;
    struct expr_graph *g = &m->graph;
    const node_id zero = node_constant(g, 0);
    struct threshold nearest = {node_constant(g, 1), zero, zero};
    if (o->trigger.kind == TRIGGER_EVENT) {
        const size_t first = o->trigger.event, end = m->event[first].end;
        if (end == first + 1)
            return sensitivity_shift(v, m->event[first].condition, &m->event[first]);
        for (size_t e = first; e < end; e++)
            keep_nearer(v, &nearest, m->event[e].condition, &m->event[e]);
        return nearest.shift;
    }
    if (!o->is_logical)
        return sensitivity_shift(v, o->trigger.node, NULL);
    size_t count;
    struct truth_comparison *list AUTO_FREE =
        truth_list_comparisons(g, g->node[o->trigger.node].a, &count);
    for (size_t i = 0; i < count; i++)
        keep_nearer(v, &nearest, list[i].margin, NULL);
    return nearest.shift;
}
