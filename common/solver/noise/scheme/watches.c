/* See watches.h. */
#include "common/solver/noise/scheme/watches.h"

/* ---- watches ---- */

static void describe_watch(struct watches *w, const struct sde *e, size_t number)
{
    const struct model *m = e->model;
    const struct condition *c = &w->conditions.condition[number];
    struct watch *watch = &w->watch[number];
    watch->first_observable = c->event != NULL ? NO_INDEX : c->observable;
    watch->is_wall = c->event != NULL && e->is_wall[c->event - m->event];
    watch->counts_repetitions = c->reset.count > 0 && !watch->is_wall;
    for (size_t i = 0; c->event != NULL && i < m->observable_count; i++) {
        const struct observable *o = &m->observable[i];
        if (o->trigger.kind != TRIGGER_EVENT || o->trigger.event != c->event->first)
            continue;
        w->next_observable[i] = watch->first_observable;
        watch->first_observable = i;
        watch->counts_repetitions |= o->kind != OBSERVE_FIRST;
    }
}

static void link_values(struct watches *w, const struct model *m)
{
    w->next_observable = mem_alloc(m->observable_count, sizeof *w->next_observable);
    w->first_value = mem_alloc(m->observable_count, sizeof *w->first_value);
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable *o = &m->observable[i];
        w->next_observable[i] = w->first_value[i] = NO_INDEX;
        if (o->kind == OBSERVE_VALUE_AT) {
            w->next_observable[i] = w->first_value[o->index];
            w->first_value[o->index] = i;
        }
    }
}

/* A linear distance reads a state beyond its bound, which locates the arrival at the bound. */
static void add_distance(struct watches *w, const struct sde *e, node_id margin)
{
    struct expr_graph *g = e->graph;
    const struct expr_node x = g->node[margin];
    node_id distance = x.op == NODE_SUB ? SUB(x.b, x.a) : NEG(margin);
    if (uses_states(g, distance) && !node_is_affine(g, &distance, 1, e->variable, e->size)) {
        sde_evaluate(e, &distance, 1, e->bounded, e->time, &distance);
        w->is_rough = true;
    }
    node_list_add(&w->distance, distance);
}

/* ---- bridges ---- */

static void find_bridges(struct watches *w, const struct sde *e)
{
    struct expr_graph *g = e->graph;
    const struct model_noise *noise = e->model->noise;
    const size_t count = w->moving_count + e->peak.count;
    /* Two bridges have the same noise if they have the same node as their `signature`. */
    node_id *distance AUTO_FREE = mem_alloc(3 * count, sizeof *distance);
    node_id *slope = distance + count, *signature = slope + count;
    struct buf slopes = {0};
    struct node_list signatures = {0};
    w->intensity = mem_alloc(count, sizeof *w->intensity);
    w->variate = mem_alloc(count, sizeof *w->variate);
    for (size_t c = 0; c < count; c++) {
        distance[c] =
            c < w->moving_count ? w->distance.node[c] : NEG(e->peak.node[c - w->moving_count]);
        w->intensity[c] = signature[c] = NUMBER(0);
    }
    for (size_t k = 0; count > 0 && k < noise->term_count; k = noise_find_column_end(noise, k)) {
        noise_differentiate(e->model, k, distance, count, slope);
        for (size_t c = 0; c < count; c++) {
            const struct distance_slope entry = {c, noise->term[k].noise, slope[c]};
            if (node_is(g, slope[c], 0))
                continue;
            w->intensity[c] = ADD(w->intensity[c], MUL(slope[c], slope[c]));
            signature[c] = ADD(signature[c], MUL(slope[c], ROW(e->size + entry.noise)));
            if (c < w->moving_count)
                buf_add(&slopes, &entry, sizeof entry);
        }
    }
    node_list_add(&signatures, NUMBER(0));
    for (size_t c = 0; c < count; c++)
        w->variate[c] = node_list_include(&signatures, signature[c]);
    w->variate_count = signatures.count;
    w->slope = (void *)slopes.data;
    w->slope_count = slopes.len / sizeof *w->slope;
    mem_free(signatures.node);
}

/* Two noisy comparisons in one condition may form a corner, which their bridges do not describe. */
static void find_noisy_watches(struct watches *w)
{
    const struct condition *condition = w->conditions.condition;
    for (size_t i = 0; i < w->count; i++)
        for (size_t k = condition[i].first_clause; k < condition[i].end_clause; k++) {
            const size_t c = w->conditions.clause[k].threshold;
            if (c < w->moving_count && w->variate[c] != 0) {
                w->is_rough |= w->watch[i].is_noisy;
                w->watch[i].is_noisy = true;
            }
        }
}

void watches_init(struct watches *w, const struct sde *e)
{
    struct model *m = e->model;
    *w = (struct watches){0};
    conditions_init(&w->conditions, m, true);
    w->count = w->conditions.count;
    w->moving_count = w->conditions.moving_count;
    w->watch = mem_alloc(w->count, sizeof *w->watch);
    link_values(w, m);
    for (size_t i = 0; i < w->count; i++)
        describe_watch(w, e, i);
    for (size_t c = 0; c < w->conditions.threshold_count; c++)
        add_distance(w, e, w->conditions.threshold[c].margin);
    find_bridges(w, e);
    find_noisy_watches(w);
}

void watches_fini(struct watches *w)
{
    void *const arrays[] = {w->watch,     w->distance.node, w->slope,          w->first_value,
                            w->intensity, w->variate,       w->next_observable};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
    conditions_fini(&w->conditions);
}
