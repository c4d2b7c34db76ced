/* See sde.h. */
#include "common/solver/noise/scheme/sde.h"

#include "common/model/rewrite/lookup.h"
#include "common/solver/noise/scheme/taming.h"
#include "common/solver/noise/scheme/truncation.h"
#include "common/solver/noise/scheme/ties.h"
#include "common/solver/noise/scheme/walls.h"
#include <assert.h>

/* Brownian motion exceeds the largest of its samples by this many standard deviations of a step on
 * average. It is -zeta(1/2) / sqrt(2 pi). */
static constexpr double MISSED_EXTREMUM = 0.5825971579390107;
/* That correction keeps this share of a drop, because it holds only for steps that resolve it. */
static constexpr double LEAST_DROP = 0.25;

static bool is_extremum(const struct observable *o)
{
    return o->kind == OBSERVE_MAX || o->kind == OBSERVE_MIN;
}

static void list_states(struct sde *e)
{
    const struct model *m = e->model;
    struct expr_graph *g = e->graph;
    struct node_list drift = {0};
    e->state_of = mem_alloc(m->observable_count, sizeof *e->state_of);
    for (size_t i = 0; i < m->state_count; i++)
        node_list_add(&drift, m->state[i].rhs);
    for (size_t i = 0; i < m->observable_count; i++) {
        e->state_of[i] = m->observable[i].kind == OBSERVE_MEAN ? drift.count : NO_INDEX;
        if (e->state_of[i] != NO_INDEX)
            node_list_add(&drift, m->observable[i].node);
    }
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable *o = &m->observable[i];
        if (!is_extremum(o))
            continue;
        e->state_of[i] = drift.count;
        node_list_add(&drift, NUMBER(0));
        node_list_add(&e->peak, o->kind == OBSERVE_MIN ? NEG(o->node) : o->node);
    }
    assert(drift.node != NULL);
    e->drift = drift.node;
    e->size = drift.count;
    e->variable = mem_alloc(e->size + 1, sizeof *e->variable);
    e->initial = mem_alloc(e->size, sizeof *e->initial);
    for (size_t i = 0; i < e->size; i++) {
        e->variable[i] = ROW(i);
        e->initial[i] = i < m->state_count ? m->state[i].initial : NUMBER(0);
    }
    e->variable[e->size] = e->time;
}

static void convert_to_ito(struct sde *e)
{
    struct expr_graph *g = e->graph;
    const struct model_noise *noise = e->model->noise;
    node_id *correction AUTO_FREE = noise_find_corrections(e->model);
    /* A positive floor gives the product of a root and its slope the right limit. */
    truncation_floor_roots(g, correction, noise->term_count, TINY);
    for (size_t k = 0; k < noise->term_count; k++) {
        node_id *drift = &e->drift[noise->term[k].state];
        *drift = ADD(*drift, SCALE(0.5, correction[k]));
    }
}

/* Returns the variance that the noise adds to a node in unit time. */
static node_id find_intensity(struct sde *e, node_id node)
{
    struct expr_graph *g = e->graph;
    const struct model_noise *noise = e->model->noise;
    node_id intensity = NUMBER(0);
    for (size_t k = 0; k < noise->term_count; k = noise_find_column_end(noise, k)) {
        node_id slope;
        noise_differentiate(e->model, k, &node, 1, &slope);
        intensity = ADD(intensity, MUL(slope, slope));
    }
    return intensity;
}

/* A peak is measured only at the ends of steps, which miss the extrema between them. Its drop is
 * lowered by the mean of what they miss at a top and at a bottom (Siegmund 1979). */
static void prepare_peaks(struct sde *e)
{
    struct expr_graph *g = e->graph;
    for (size_t i = 0; i < e->model->observable_count; i++) {
        struct observable *o = &e->model->observable[i];
        if (o->trigger.kind != TRIGGER_PEAK)
            continue;
        sde_evaluate(e, &o->trigger.node, 1, e->bounded, e->time, &o->trigger.node);
        const node_id variance = MUL(find_intensity(e, o->trigger.node), e->step);
        const node_id missed = SCALE(2 * MISSED_EXTREMUM, node_call(g, NODE_SQRT, variance));
        o->drop = node_apply(g, NODE_MAX, SUB(o->drop, missed), SCALE(LEAST_DROP, o->drop));
        e->is_rough = true;
    }
}

void sde_init(struct sde *e, const struct model *m, bool has_steps)
{
    *e = (struct sde){.model = model_copy(m)};
    ties_widen(e->model);
    lookup_rewrite_model(e->model, NULL, 0);
    struct expr_graph *g = e->graph = &e->model->graph;
    struct noise_term *term = e->model->noise->term;
    const size_t terms = m->noise->term_count;
    e->time = node_variable(g, NODE_TIME, 0);
    e->step = model_add_parameter(e->model, "the step size");
    e->offset = model_add_parameter(e->model, "the time offset");
    e->factor = mem_alloc(terms, sizeof *e->factor);
    for (size_t k = 0; k < terms; k++)
        e->factor[k] = term[k].factor;
    draws_init(&e->draws, e->model, has_steps);
    e->origin = origins_create(e->model);
    list_states(e);
    walls_find(e);
    if (m->noise->is_stratonovich)
        convert_to_ito(e);
    truncation_find_bounds(e);
    taming_apply(e);
    e->is_rough = truncation_floor_roots(g, e->factor, terms, 0) || e->is_tamed || e->has_walls ||
                  (e->draws.has_running_clocks && terms > 0) ||
                  contains_operation(g, e->drift, e->size, node_op_jumps, USES_STATE) ||
                  contains_operation(g, e->factor, terms, node_op_jumps, USES_STATE) ||
                  !node_is_affine(g, e->peak.node, e->peak.count, e->variable, e->size);
    sde_evaluate(e, e->drift, e->size, e->bounded, e->time, e->drift);
    sde_evaluate(e, e->slow_drift, e->size, e->bounded, e->time, e->slow_drift);
    sde_evaluate(e, e->factor, terms, e->bounded, e->time, e->factor);
    sde_evaluate(e, e->peak.node, e->peak.count, e->bounded, e->time, e->peak.node);
    for (size_t k = 0; k < terms; k++)
        term[k].factor = e->factor[k];
    prepare_peaks(e);
}

void sde_fini(struct sde *e)
{
    void *const arrays[] = {e->variable,  e->bounded, e->drift,      e->factor,
                            e->lower,     e->upper,   e->state_of,   e->edge,
                            e->peak.node, e->initial, e->slow_drift, e->is_wall};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
    origins_destroy(e->origin, e->model->observable_count);
    draws_fini(&e->draws);
    model_destroy(e->model);
}

/* Returns an owned entry for each of e->variable. */
static node_id *append_time(const struct sde *e, const node_id *of_states, node_id of_time)
{
    node_id *all = mem_alloc(e->size + 1, sizeof *all);
    memcpy(all, of_states, e->size * sizeof *all);
    all[e->size] = of_time;
    return all;
}

void sde_evaluate(const struct sde *e, const node_id *roots, size_t count, const node_id *x,
                  node_id time, node_id *out)
{
    node_id *value AUTO_FREE = append_time(e, x, time);
    node_substitute(e->graph, roots, count, e->variable, value, e->size + 1, out);
}

void sde_find_rates(const struct sde *e, const node_id *roots, size_t count, const node_id *rate,
                    node_id *out)
{
    node_id *direction AUTO_FREE = append_time(e, rate, node_constant(e->graph, 1));
    node_differentiate(e->graph, roots, count, e->variable, direction, e->size + 1, out);
}
