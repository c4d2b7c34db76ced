/* See watches.h. */
#include "common/solver/noise/watches.h"

/* The clauses, before their thresholds are numbered. */
struct listing {
    struct truth_comparison *comparison;
    size_t count;
};

/* ---- watches ---- */

static struct watch *add_watch(struct watches *w, struct listing *l,
                               const struct truth_comparison *comparison, size_t count)
{
    const size_t first = l->count;
    l->comparison = mem_resize(l->comparison, first + count, sizeof *l->comparison);
    for (size_t i = 0; i < count; i++) {
        struct truth_comparison c = comparison[i];
        for (size_t holds = 0; holds < 2; holds++)
            c.next[holds] += c.next[holds] < count ? first : 0;
        l->comparison[l->count++] = c;
    }
    w->watch[w->count] = (struct watch){.first_clause = first, .end_clause = l->count};
    return &w->watch[w->count++];
}

static struct watch *add_single(struct watches *w, struct listing *l, node_id margin,
                                bool includes_zero)
{
    const struct truth_comparison c = {margin, includes_zero, .next = {TRUTH_FALSE, TRUTH_TRUE}};
    return add_watch(w, l, &c, 1);
}

static struct watch *add_compound(struct watches *w, struct listing *l, struct expr_graph *g,
                                  node_id truth)
{
    size_t count;
    struct truth_comparison *comparison = truth_list_comparisons(g, truth, &count);
    struct watch *watch = add_watch(w, l, comparison, count);
    mem_free(comparison);
    return watch;
}

static void add_passages(struct watches *w, struct listing *l, struct model *m)
{
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable *o = &m->observable[i];
        if (o->trigger.kind != TRIGGER_POSITIVE)
            continue;
        const struct expr_node signal = m->graph.node[o->trigger.node];
        struct watch *watch = o->is_logical && signal.op == NODE_WHERE
                                  ? add_compound(w, l, &m->graph, signal.a)
                                  : add_single(w, l, o->trigger.node, o->trigger.includes_zero);
        watch->first_observable = i;
    }
}

/* Each time in a list has its own watch. */
static void add_events(struct watches *w, struct listing *l, struct model *m)
{
    for (size_t part = 0; part < m->event_count; part++) {
        const struct model_event *event = &m->event[part];
        if (model_is_compound(event) && part != event->first)
            continue;
        struct watch *watch = model_is_compound(event)
                                  ? add_compound(w, l, &m->graph, event->whole)
                                  : add_single(w, l, event->condition, event->includes_zero);
        watch->event = event;
        watch->first_observable = NO_INDEX;
        watch->counts_repetitions = event->reset != NULL;
        for (size_t i = 0; i < m->observable_count; i++) {
            const struct observable *o = &m->observable[i];
            if (o->trigger.kind != TRIGGER_EVENT || o->trigger.event != event->first)
                continue;
            w->next_observable[i] = watch->first_observable;
            watch->first_observable = i;
            watch->counts_repetitions |= o->kind != OBSERVE_FIRST;
        }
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

/* ---- thresholds ---- */

/* A linear distance reads a state beyond its bound, which locates the arrival at the bound. */
static size_t add_threshold(struct watches *w, const struct sde *e, node_id margin,
                            struct threshold threshold)
{
    struct expr_graph *g = e->graph;
    const struct expr_node x = g->node[margin];
    node_id distance = x.op == NODE_SUB ? SUB(x.b, x.a) : NEG(margin);
    if (uses_states(g, distance) && !node_is_affine(g, &distance, 1, e->variable, e->size)) {
        sde_evaluate(e, &distance, 1, e->bounded, e->time, &distance);
        w->is_rough = true;
    }
    for (size_t c = 0; uses_states(g, distance) && c < w->distance.count; c++)
        if (w->distance.node[c] == distance &&
            w->threshold[c].includes_zero == threshold.includes_zero)
            return c;
    w->threshold[w->distance.count] = threshold;
    node_list_add(&w->distance, distance);
    return w->distance.count - 1;
}

static void add_thresholds(struct watches *w, const struct sde *e, const struct listing *l,
                           bool are_moving)
{
    for (const struct watch *watch = w->watch; watch < w->watch + w->count; watch++)
        for (size_t k = watch->first_clause; k < watch->end_clause; k++) {
            const struct truth_comparison *c = &l->comparison[k];
            const struct threshold threshold = {c->includes_zero,
                                                watch->event != NULL && watch->event->is_scheduled};
            if (uses_states(e->graph, c->margin) == are_moving)
                w->clause[k] = (struct clause){add_threshold(w, e, c->margin, threshold),
                                               {c->next[0], c->next[1]}};
        }
}

/* ---- bridges ---- */

static void find_bridges(struct watches *w, const struct sde *e)
{
    struct expr_graph *g = e->graph;
    const struct model_noise *noise = e->model->noise;
    const size_t count = w->moving_count + e->peak.count;
    /* Two bridges have the same noise if they have the same node as their `signature`. */
    node_id *distance = mem_alloc(3 * count, sizeof *distance);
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
    mem_free(distance);
}

/* Two noisy comparisons in one condition may form a corner, which their bridges do not describe. */
static void find_noisy_watches(struct watches *w)
{
    for (struct watch *watch = w->watch; watch < w->watch + w->count; watch++)
        for (size_t k = watch->first_clause; k < watch->end_clause; k++) {
            const size_t c = w->clause[k].threshold;
            if (c < w->moving_count && w->variate[c] != 0) {
                w->is_rough |= watch->is_noisy;
                watch->is_noisy = true;
            }
        }
}

void watches_init(struct watches *w, const struct sde *e)
{
    struct model *m = e->model;
    struct listing l = {0};
    *w = (struct watches){.watch =
                              mem_alloc(m->observable_count + m->event_count, sizeof *w->watch)};
    link_values(w, m);
    add_passages(w, &l, m);
    add_events(w, &l, m);
    w->clause_count = l.count;
    w->clause = mem_alloc(l.count, sizeof *w->clause);
    w->threshold = mem_alloc(l.count, sizeof *w->threshold);
    add_thresholds(w, e, &l, true);
    w->moving_count = w->distance.count;
    add_thresholds(w, e, &l, false);
    find_bridges(w, e);
    find_noisy_watches(w);
    mem_free(l.comparison);
}

void watches_fini(struct watches *w)
{
    void *const arrays[] = {w->watch,       w->clause,    w->threshold, w->distance.node,  w->slope,
                            w->first_value, w->intensity, w->variate,   w->next_observable};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}
