/* Keeps the side of each monitor (program.h) in step with its argument, where that has not crossed
 * its level within an ordinary step: at the start, after a jump, and after a bridging step.
 *
 * A side is -1 or 1 for a sign or an event, and an integer for a floor. The side of a sign is 0
 * while its argument stays exactly 0. */
#include "common/solver/taylor/system/work.h"

#include "common/base/extremes.h"
#include "common/simd/bits.h"
#include <math.h>

#define UPDATES_MAX     16      /* for switches within the arguments of others */
#define WEIGHT_MARGIN   0x1p-20 /* within which a weight may be 0 or 1 but for a residual, ... */
#define WEIGHT_ROUNDING 0x1p-40 /* ... or for rounding errors */

double sides_find(const struct system_work *w, const struct monitor *m, size_t k)
{
    double x = m->argument.series[k];
    if (m->event != NO_INDEX)
        return x > 0 || (x == 0 && w->system->model->event[m->event].includes_zero) ? 1 : -1;
    return m->kind == GRAPH_FLOOR ? floor(x) : (x > 0) - (x < 0);
}

/* An event whose condition has become true by a jump is due, and so is a stop at the start. */
static void update_event(struct system_work *w, size_t index, size_t k)
{
    const struct monitor *m = &w->program.monitor[index];
    double side = sides_find(w, m, k);
    bool is_armed =
        (w->fresh & lane_bit(k)) != 0 ? w->system->model->event[m->event].stops : m->side[k] < 0;
    bool is_due = side > 0 && is_armed;
    m->side[k] = is_due ? -1 : side;
    w->due[index] = (w->due[index] & ~lane_bit(k)) | (is_due ? lane_bit(k) : 0);
    w->bridged[index] &= ~lane_bit(k);
}

void sides_release(struct system_work *w, size_t weight, size_t k, double side)
{
    const struct monitor *m = &w->program.monitor[weight - 1];
    m->held[k] = 0;
    m->side[k] = side;
    w->lane[k].released = weight - 1;
    w->lane[k].release_time = w->program.time[k];
}

/* Moves the state that has approached a surface fastest exactly onto it. Returns whether that has
 * changed it. */
static bool project_on_surface(struct system_work *w, const struct function *g, size_t k)
{
    const struct partial *fastest = NULL;
    double speed = 0;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++) {
        const double own = fabs(d->value[k] * row_of(w, w->rate_before, d->state)[k]);
        fastest = own > speed ? d : fastest;
        speed = find_greater(own, speed);
    }
    if (fastest == NULL || !(fabs(g->series[k]) <= speed * w->time_error[k]))
        return false;
    double *state = &w->program.state[fastest->state][k];
    const double before = *state;
    *state -= g->series[k] / fastest->value[k];
    row_of(w, w->local, fastest->state)[k] += fabs(*state - before);
    return *state != before;
}

/* Close to a bound the series of a weight decides (crossing.c), unless the weight is constant. */
static bool is_admissible(const struct function *weight, size_t k)
{
    const double margin = weight->terms > 1 ? WEIGHT_ROUNDING : 0x1p-50;
    return weight->series[k] > -margin && weight->series[k] < 1 + margin;
}

/* A sliding motion is tried at every crossing, and ends at once unless the surface attracts and the
 * weight is within [0, 1]. Returns whether the right-hand side has changed.
 *
 * The weight is 0 or 1 if the surface is invariant from one side, as x = 0 is for a reservoir that
 * is drained while x > 0. The residual of the crossing must not decide that case. */
static bool update_weight(struct system_work *w, size_t index, size_t k)
{
    const struct monitor *m = &w->program.monitor[index];
    const struct crossing *c = &w->lane[k].crossing;
    const double weight = m->argument.series[k];
    const bool is_trial = (w->crosses & lane_bit(k)) != 0 && c->monitor == index - 1;
    const bool attracts = m->push[k] * w->program.unit[k] < 0;
    if (!is_held(m, k))
        return false;
    if (is_trial && weight > -WEIGHT_MARGIN && weight < 1 + WEIGHT_MARGIN &&
        project_on_surface(w, &m[-1].argument, k))
        return true;
    if (attracts && is_admissible(&m->argument, k))
        return false;
    const bool keeps_direction = is_trial && !(attracts && isfinite(weight));
    sides_release(w, index, k, keeps_direction ? c->side : weight >= 1 ? 1 : -1);
    return true;
}

/* Returns whether the right-hand side has changed. */
static bool update_switch(const struct system_work *w, const struct monitor *m, size_t k)
{
    double side = sides_find(w, m, k);
    if (side == m->side[k] || isnan(side))
        return false;
    m->side[k] = side;
    if (m->held != NULL)
        m->held[k] = 0;
    return true;
}

/* An argument that has not jumped keeps its side, although it may be beyond its level by a rounding
 * error. One that had no value has no reliable side. Returns the other lanes. */
static uint32_t take_jumped(struct system_work *w, size_t index)
{
    const struct monitor *m = &w->program.monitor[index];
    double *old = row_of(w, w->old_argument, index);
    uint32_t lanes = w->fresh | (w->jumped & w->undefined[index]);
    FOR_LANES (k, w->fresh | w->jumped) {
        lanes |= bits_of(m->argument.series[k]) != bits_of(old[k]) ? lane_bit(k) : 0;
        old[k] = m->argument.series[k];
        w->undefined[index] &= ~lane_bit(k);
        w->undefined[index] |= isnan(old[k]) ? lane_bit(k) : 0;
    }
    return lanes;
}

/* Returns whether the right-hand side may have changed. */
static bool update_switches(struct system_work *w)
{
    bool has_changed = false;
    for (size_t i = w->system->model->event_count; i < w->program.monitor_count; i++) {
        const struct monitor *m = &w->program.monitor[i];
        const uint32_t lanes = m->is_weight      ? w->fresh | w->jumped
                               : m->side != NULL ? take_jumped(w, i)
                                                 : 0;
        FOR_LANES (k, lanes)
            has_changed |= m->is_weight ? update_weight(w, i, k) : update_switch(w, m, k);
    }
    return has_changed;
}

/* Events come last, because a condition with an outdated switch may be false for a moment. */
void sides_update(struct system_work *w)
{
    for (int i = 0; i < UPDATES_MAX && update_switches(w); i++)
        tape_run_start(w->program.tape);
    for (size_t i = 0; i < w->system->model->event_count; i++)
        FOR_LANES (k, take_jumped(w, i))
            update_event(w, i, k);
}

void sides_catch_up(struct system_work *w, size_t k)
{
    const struct lane *l = &w->lane[k];
    const double length = fabs(w->step[k] * w->start_unit[k]);
    bool is_after_crossing =
        fabs(w->program.time[k] - l->last_crossing) <= 2 * length && l->bridges <= 4;
    w->end_error[k] = is_after_crossing ? find_greater(w->end_error[k], length) : length;
    for (size_t i = 0; i < w->program.monitor_count; i++) {
        const struct monitor *m = &w->program.monitor[i];
        double x = m->argument.series[k];
        if (m->side == NULL || x == 0 || isnan(x) || sides_find(w, m, k) == m->side[k] ||
            (is_held(m, k) && (!m->is_weight || is_admissible(&m->argument, k))))
            continue;
        if ((w->jumped & w->undefined[i] & lane_bit(k)) != 0)
            continue; /* sides_update follows */
        /* One that was crossed a moment ago may not have reached its level yet. */
        if (i != l->crossing.monitor || !is_after_crossing) {
            w->due[i] |= lane_bit(k);
            w->bridged[i] |= lane_bit(k);
        }
    }
}

/* Beyond the zero of a root the states have no rates, so they keep those of the bridging step. */
static double find_bridged_rate(struct system_work *w, const struct monitor *m, size_t k)
{
    const struct program *p = &w->program;
    if (!isfinite(m->argument.series[w->lanes + k])) {
        for (size_t i = 0; i < w->state_count; i++)
            p->state[i][w->lanes + k] = row_of(w, w->rate_before, i)[k] * p->unit[k];
        tape_run_second(p->tape);
    }
    return m->argument.series[w->lanes + k] / p->unit[k];
}

/* An argument that a bridging step has moved across its level has a rate, so that the errors of the
 * states move the time of the crossing. One that has jumped across has none. */
static struct crossing describe_due(struct system_work *w, size_t index, size_t k)
{
    const struct monitor *m = &w->program.monitor[index];
    struct crossing c = {.monitor = index,
                         .side = m->event != NO_INDEX ? -m->side[k] : sides_find(w, m, k)};
    if ((w->bridged[index] & lane_bit(k)) != 0 && m->argument.terms > 1) {
        const double rate = find_bridged_rate(w, m, k);
        c.rate = isfinite(rate) ? rate : 0;
        c.level = m->kind == GRAPH_FLOOR ? find_greater(c.side, m->side[k]) : 0;
    }
    return c;
}

/* An event may be armed just before its condition becomes false (rearm_event). It must not fire
 * because a bridging step has ended before that. */
static void cancel_falling_events(struct system_work *w, size_t index)
{
    const struct monitor *m = &w->program.monitor[index];
    FOR_LANES (k, m->event != NO_INDEX && m->argument.terms > 1 ? w->bridged[index] : 0)
        if (m->side[k] < 0 && m->argument.series[w->lanes + k] < 0)
            w->due[index] &= ~lane_bit(k);
}

uint32_t sides_take_due(struct system_work *w)
{
    uint32_t taken = 0;
    for (size_t i = 0; i < w->program.monitor_count; i++) {
        cancel_falling_events(w, i);
        uint32_t lanes = w->due[i] & ~taken;
        FOR_LANES (k, lanes)
            w->lane[k].crossing = describe_due(w, i, k);
        w->due[i] &= ~lanes;
        w->bridged[i] &= w->due[i];
        taken |= lanes;
    }
    w->crosses |= taken;
    return taken;
}

void sides_clear_held_errors(struct system_work *w, uint32_t lanes)
{
    for (size_t i = 0; i < w->program.monitor_count; i++) {
        const struct monitor *m = &w->program.monitor[i];
        const bool fixes_state = m->held != NULL && !m->is_weight && m->argument.partial_count == 1;
        FOR_LANES (k, fixes_state ? lanes : 0) {
            const size_t state = m->argument.partial->state;
            if (!is_held(m, k) || m->argument.series[k] != 0)
                continue;
            row_of(w, w->local, state)[k] = UNIT_ROUNDOFF * fabs(w->program.state[state][k]);
            for (size_t j = 0; j < w->error_tangents; j++)
                tangent_of(w, j, state)[k] = 0;
        }
    }
}

void sides_add_slip(struct system_work *w, size_t k)
{
    for (size_t i = 0; i < w->program.monitor_count; i++) {
        const struct monitor *m = &w->program.monitor[i];
        const struct partial *first = m->argument.partial, *end = first + m->argument.partial_count;
        double square = 0;
        for (const struct partial *d = first; is_held(m, k) && !m->is_weight && d < end; d++)
            square += d->value[k] * d->value[k];
        for (const struct partial *d = first; square > 0 && d < end; d++)
            row_of(w, w->local, d->state)[k] += w->slip[k] * fabs(d->value[k]) / square;
    }
}

void sides_confine_growth(struct system_work *w, uint32_t lanes)
{
    double *growth = tangent_of(w, w->error_tangents, 0);
    for (size_t i = 0; i < w->program.monitor_count; i++) {
        const struct monitor *m = &w->program.monitor[i];
        const struct partial *first = m->argument.partial, *end = first + m->argument.partial_count;
        FOR_LANES (k, m->held != NULL && !m->is_weight ? lanes : 0) {
            double along = 0, square = 0;
            for (const struct partial *d = first; is_held(m, k) && d < end; d++) {
                along += d->value[k] * row_of(w, growth, d->state)[k];
                square += d->value[k] * d->value[k];
            }
            for (const struct partial *d = first; square > 0 && d < end; d++)
                row_of(w, growth, d->state)[k] -= d->value[k] * (along / square);
        }
    }
}
