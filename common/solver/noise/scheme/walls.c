/* See walls.h. */
#include "common/solver/noise/scheme/walls.h"

#include "common/solver/noise/scheme/mirror.h"

static bool is_recorded(const struct model *m, size_t event)
{
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++)
        if (o->trigger.kind == TRIGGER_EVENT && o->trigger.event == event)
            return true;
    return false;
}

/* Whether the event resets only states of its condition, and a noise drives one of those. */
static bool resets_noisy_margin(const struct sde *e, const struct model_event *event)
{
    const struct model *m = e->model;
    bool *is_read AUTO_FREE = node_reachable(e->graph, &event->condition, 1);
    bool is_confined = true, is_noisy = false;
    for (size_t i = 0; i < m->state_count; i++)
        is_confined &= event->reset[i] == NODE_NONE || is_read[e->variable[i]];
    for (size_t k = 0; k < m->noise->term_count; k++)
        is_noisy |= event->reset[m->noise->term[k].state] != NODE_NONE;
    return is_confined && is_noisy;
}

void walls_find(struct sde *e)
{
    const struct model *m = e->model;
    e->is_wall = mem_alloc(m->event_count, sizeof *e->is_wall);
    for (size_t k = 0; k < m->event_count; k++) {
        const struct model_event *event = &m->event[k];
        e->is_wall[k] = event->reset != NULL && !event->stops && event->whole == NODE_NONE &&
                        resets_noisy_margin(e, event) && !is_recorded(m, k) &&
                        mirror_is_event(e->model, event);
        e->has_walls |= e->is_wall[k];
    }
}

void walls_bound_state(const struct sde *e, size_t state, node_id *lower, node_id *upper)
{
    struct expr_graph *g = e->graph;
    const node_id x = e->variable[state], zero = NUMBER(0);
    for (size_t k = 0; k < e->model->event_count; k++) {
        node_id margin = e->model->event[k].condition;
        if (!e->is_wall[k] || e->model->event[k].reset[state] == NODE_NONE ||
            !node_is_affine(g, &margin, 1, &x, 1))
            continue;
        const node_id slope = node_derivative(g, margin, x);
        margin = node_replace(g, margin, x, zero);
        if (g->node[slope].op != NODE_CONSTANT || node_varies(g, margin))
            continue;
        const node_id level = SUB(zero, DIV(margin, slope));
        if (g->node[slope].value < 0)
            *lower = LARGER(level, *lower);
        else
            *upper = SMALLER(level, *upper);
    }
}
