/* See struct event_codes in scheme.h. All events share the codes that involve every state, so the
 * size of the codes grows only linearly with that of a network. */
#include "common/solver/noise/scheme/scheme.h"

#include <assert.h>

static struct code *compile_reset(struct scheme *s, size_t watch)
{
    const struct reset *reset = &s->watches.conditions.condition[watch].reset;
    const struct sde *e = &s->sde;
    struct node_list values = {0};
    node_list_append(&values, reset->value, reset->count);
    if (e->edge_count > 0 && values.count > 0 && !s->watches.watch[watch].is_wall)
        sde_evaluate(e, values.node, values.count, e->bounded, e->time, values.node);
    return scheme_compile(s, &s->events.inputs, values);
}

static struct node_list write_measure(struct scheme *s)
{
    const struct sde *e = &s->sde;
    const struct watches *w = &s->watches;
    struct expr_graph *g = e->graph;
    struct node_list results = {0};
    node_id *rate AUTO_FREE = mem_alloc(w->moving_count, sizeof *rate);
    sde_find_rates(e, w->distance.node, w->moving_count, e->drift, rate);
    node_list_append(&results, w->distance.node, w->distance.count);
    for (size_t k = 0; k < e->peak.count; k++) {
        const node_id old = ROW(e->size - e->peak.count + k);
        node_list_add(&results,
                      WHERE(scheme_test_singular_start(e, k), old, LARGER(e->peak.node[k], old)));
    }
    for (size_t c = 0; c < w->moving_count; c++)
        node_list_add(&results, w->variate[c] == 0 ? rate[c] : NUMBER(0));
    return results;
}

/* The first two derivatives decide. One that noise drives is undefined, and thus not positive. */
static struct node_list write_departure(const struct scheme *s)
{
    const struct sde *e = &s->sde;
    const struct model *m = e->model;
    struct expr_graph *g = e->graph;
    const size_t count = s->watches.moving_count;
    const node_id *distance = s->watches.distance.node;
    struct node_list results = {0};
    node_id *drift AUTO_FREE = mem_alloc(e->size + 2 * count, sizeof *drift),
                   *rate = drift + e->size;
    for (size_t i = 0; i < e->size; i++)
        drift[i] = i < m->noise->variable_count ? m->state[i].rhs : NUMBER(0);
    for (size_t k = 0; k < m->noise->term_count; k++)
        drift[m->noise->term[k].state] = NUMBER(NAN);
    sde_find_rates(e, distance, count, drift, rate);
    sde_find_rates(e, rate, count, drift, rate + count);
    sde_evaluate(e, rate, 2 * count, e->variable, ADD(e->time, e->offset), rate);
    bool is_possible = false;
    for (size_t c = 0; c < count; c++)
        is_possible |= s->watches.variate[c] == 0 && !node_is(g, rate[c], 0);
    for (size_t c = 0; is_possible && c < count; c++)
        node_list_add(&results,
                      WHERE(distance[c], NUMBER(0), WHERE(rate[c], rate[c], rate[count + c])));
    return results;
}

static void list_bridged_noises(struct scheme *s)
{
    const struct watches *w = &s->watches;
    const struct model_noise *noise = s->sde.model->noise;
    bool *is_reset AUTO_FREE = mem_alloc(s->sde.size + noise->count, sizeof *is_reset);
    bool *is_bridged = is_reset + s->sde.size;
    for (size_t i = 0; i < w->count; i++) {
        const struct reset *reset = &w->conditions.condition[i].reset;
        for (size_t j = 0; j < reset->count; j++)
            is_reset[reset->state[j]] = true;
    }
    for (size_t k = 0; k < noise->term_count; k++)
        is_bridged[noise->term[k].noise] |= is_reset[noise->term[k].state];
    for (size_t k = 0; k < w->slope_count; k++)
        is_bridged[w->slope[k].noise] = false;
    s->events.bridged_noise = mem_alloc(noise->count, sizeof *s->events.bridged_noise);
    for (size_t j = 0; j < noise->count; j++)
        if (is_bridged[j])
            s->events.bridged_noise[s->events.bridged_count++] = j;
}

/* Sets the shifts of the bridged noises. The flux through a threshold is proportional to the rate
 * of its distance, which moves the mean of a noise along the gradient of that rate. */
static void write_bridges(struct scheme *s, node_id *shift)
{
    const struct sde *e = &s->sde;
    const struct watches *w = &s->watches;
    const struct noise_term *term = e->model->noise->term;
    struct expr_graph *g = e->graph;
    if (s->events.bridged_count == 0)
        return;
    node_id *rate AUTO_FREE = mem_alloc(2 * w->moving_count, sizeof *rate),
                  *slope = rate + w->moving_count;
    sde_find_rates(e, w->distance.node, w->moving_count, e->drift, rate);
    for (size_t k = 0, first = 0; k < s->events.bridged_count; k++) {
        const size_t j = s->events.bridged_noise[k];
        while (term[first].noise != j)
            first++;
        noise_differentiate(e->model, first, rate, w->moving_count, slope);
        node_id tilt = NUMBER(0);
        for (size_t c = 0; c < w->moving_count; c++)
            if (w->variate[c] == 0)
                tilt = ADD(tilt, MUL(ROW(s->row.miss + c), slope[c]));
        /* An undefined slope takes the limit, which is 0 after the first placement. */
        const node_id limit = ROW(s->row.tilt_max);
        tilt = WHERE(EXCEEDS(limit, CALL(NODE_ABS, tilt)), tilt,
                     WHERE(EXCEEDS(tilt, NUMBER(0)), limit, NEG(limit)));
        shift[j] = SUB(ROW(s->row.bridge + j), tilt);
    }
}

/* Of all changes of the increments that remove a miss, the smallest is the most likely one. */
static struct node_list write_locate(struct scheme *s)
{
    const struct sde *e = &s->sde;
    const struct watches *w = &s->watches;
    const struct model_noise *noise = e->model->noise;
    struct expr_graph *g = e->graph;
    const node_id advance = ROW(s->row.advance);
    struct node_list results = {0};
    node_id *shift AUTO_FREE = mem_alloc(noise->count, sizeof *shift);
    for (size_t j = 0; j < noise->count; j++)
        shift[j] = NUMBER(0);
    write_bridges(s, shift);
    for (size_t k = 0; k < w->slope_count; k++) {
        const struct distance_slope *slope = &w->slope[k];
        const node_id miss = ROW(s->row.miss + slope->threshold);
        const node_id gain = DIV(slope->factor, ADD(w->intensity[slope->threshold], NUMBER(TINY)));
        shift[slope->noise] = ADD(shift[slope->noise], MUL(miss, gain));
    }
    node_list_append(&results, e->variable, e->size);
    assert(results.node != NULL);
    for (size_t i = 0; i < e->size - e->peak.count; i++)
        results.node[i] = ADD(ROW(i), MUL(advance, SUB(ROW(s->row.end_state + i), ROW(i))));
    for (size_t k = 0; k < noise->term_count; k++) {
        node_id *x = &results.node[noise->term[k].state];
        *x = SUB(*x, MUL(e->factor[k], shift[noise->term[k].noise]));
    }
    for (size_t j = 0; j < noise->count; j++)
        node_list_add(&results,
                      ADD(MUL(SUB(NUMBER(1), advance), ROW(s->row.increment + j)), shift[j]));
    return results;
}

/* Returns the owned changes of the states in an Euler-Maruyama step over the rest of the step. */
static node_id *find_euler_changes(struct scheme *s)
{
    const struct sde *e = &s->sde;
    const struct model_noise *noise = e->model->noise;
    struct expr_graph *g = e->graph;
    node_id *change = mem_alloc(e->size, sizeof *change);
    for (size_t i = 0; i < e->size; i++)
        change[i] = MUL(ROW(s->row.duration), e->drift[i]);
    for (size_t k = 0; k < noise->term_count; k++) {
        node_id *x = &change[noise->term[k].state];
        *x = ADD(*x, MUL(e->factor[k], ROW(s->row.increment + noise->term[k].noise)));
    }
    return change;
}

/* The bridge of an extremum starts again if the resets have changed its signal at the end. */
static void resume_peaks(struct scheme *s, node_id *end, node_id end_time)
{
    const struct sde *e = &s->sde;
    struct expr_graph *g = e->graph;
    const size_t count = e->peak.count;
    node_id *old_end AUTO_FREE = mem_alloc(e->size + 2 * count, sizeof *old_end);
    node_id *last = old_end + e->size, *old_last = last + count;
    for (size_t i = 0; i < e->size; i++)
        old_end[i] = ROW(s->row.end_state + i);
    sde_evaluate(e, e->peak.node, count, end, end_time, last);
    sde_evaluate(e, e->peak.node, count, old_end, end_time, old_last);
    for (size_t k = 0, i = e->size - count; k < count; k++, i++) {
        const node_id variance =
            MUL(ROW(s->row.duration), s->watches.intensity[s->watches.moving_count + k]);
        const node_id peak = scheme_find_peak(s, k, e->peak.node[k], last[k], variance);
        end[i] = LARGER(WHERE(SUB(last[k], old_last[k]), peak, old_end[i]), ROW(i));
    }
}

/* A state that was reset takes an Euler-Maruyama step. The others keep their more accurate result,
 * corrected by the effect of the resets on such a step. */
static struct node_list write_resume(struct scheme *s)
{
    const struct sde *e = &s->sde;
    struct expr_graph *g = e->graph;
    const size_t moving = s->watches.moving_count;
    const node_id end_time = ADD(e->time, e->offset);
    struct node_list results = {0};
    node_id *change AUTO_FREE = find_euler_changes(s),
                    *old AUTO_FREE = mem_alloc(2 * e->size + moving, sizeof *old);
    node_id *old_change = old + e->size, *distance = old_change + e->size;
    for (size_t i = 0; i < e->size; i++)
        old[i] = ROW(s->row.old_state + i);
    sde_evaluate(e, change, e->size, old, e->time, old_change);
    for (size_t i = 0; i < e->size; i++) {
        const node_id corrected = ADD(ROW(s->row.end_state + i), SUB(change[i], old_change[i]));
        node_list_add(&results, WHERE(SUB(ROW(i), old[i]), ADD(ROW(i), change[i]), corrected));
    }
    assert(results.node != NULL);
    resume_peaks(s, results.node, end_time);
    sde_evaluate(e, s->watches.distance.node, moving, results.node, end_time, distance);
    node_list_append(&results, distance, moving);
    return results;
}

void event_code_write(struct scheme *s)
{
    struct event_codes *codes = &s->events;
    codes->reset = mem_alloc(s->watches.count, sizeof(struct code *));
    for (size_t w = 0; w < s->watches.count; w++)
        codes->reset[w] = compile_reset(s, w);
    codes->measure = scheme_compile(s, &codes->inputs, write_measure(s));
    if (s->watches.moving_count == 0 || !s->has_steps)
        return;
    if (s->has_runs)
        list_bridged_noises(s);
    codes->locate = scheme_compile(s, &codes->inputs, write_locate(s));
    codes->resume = scheme_compile(s, &codes->inputs, write_resume(s));
    codes->departure = scheme_compile(s, &codes->departure_inputs, write_departure(s));
}
