/* See coincidence.h. The check is made when the first of the two events fires, because the point
 * may end there. The effect of a reset is linearised. If it acts only through a switch, the worst
 * case is assumed. */
#include "common/solver/taylor/switches/coincidence.h"

#include "common/solver/taylor/step/step.h"
#include "common/solver/taylor/switches/firing.h"
#include <math.h>

#define COMMUTATOR_ROUNDINGS 32 /* by which two resets that commute may differ in either order */

/* ---- the effects of a reset ---- */

static const struct function *find_reset(const struct system_work *w, size_t event, size_t state)
{
    return &w->program.reset[event * w->state_count + state];
}

static double find_change(const struct system_work *w, size_t event, size_t state, size_t k)
{
    const double *value = find_reset(w, event, state)->series;
    return value != NULL ? value[k] - w->program.state[state][k] : 0;
}

static double estimate_change(const struct system_work *w, size_t event, const struct function *f,
                              size_t k)
{
    double sum = 0;
    for (size_t j = 0; j < f->partial_count; j++)
        sum += f->partial[j].value[k] * find_change(w, event, f->partial[j].state, k);
    return sum;
}

static bool has_partial(const struct function *f, size_t state)
{
    for (size_t j = 0; j < f->partial_count; j++)
        if (f->partial[j].state == state)
            return true;
    return false;
}

/* Whether a part depends on a state in a way that no derivative shows: through another comparison,
 * or through a switch in its condition, in the rate of that condition, or in its reset. */
static bool depends_discontinuously(const struct system_work *w, size_t part, size_t state)
{
    const struct state_use *use = &w->system->state_use;
    const struct function *g = &w->program.monitor[part].argument;
    const size_t first = w->system->source_event[w->system->model->event[part].first];
    const size_t at = first * w->state_count + state;
    bool in_rate = use->rate[at], in_reset = use->reset[at];
    for (size_t j = 0; in_rate && j < g->partial_count; j++)
        in_rate = !has_partial(&w->program.rhs[g->partial[j].state], state);
    for (size_t i = 0; in_reset && i < w->state_count; i++)
        in_reset = !has_partial(find_reset(w, part, i), state);
    return (use->condition[at] && !has_partial(g, state)) || (in_rate && g->partial_count > 0) ||
           in_reset;
}

/* Whether the reset of `first` may keep `second` from firing, or may switch its reset. */
static bool may_interfere(const struct system_work *w, size_t first, size_t second, size_t k)
{
    for (size_t i = 0; i < w->state_count; i++)
        if (find_change(w, first, i, k) != 0 && depends_discontinuously(w, second, i))
            return true;
    const struct function *g = &w->program.monitor[second].argument;
    const double jump = estimate_change(w, first, g, k);
    if (jump != 0)
        return jump < 0;
    double change = 0; /* of the rate of g */
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        change += d->value[k] * estimate_change(w, first, &w->program.rhs[d->state], k);
    change *= w->program.unit[k] > 0 ? 1 : -1;
    return change < 0 && -change >= (1 - BRIEF_SHARE) * firing_find_rate(w, g, k);
}

/* The change of a state by two successive resets. */
static double compose_resets(const struct system_work *w, size_t first, size_t second, size_t state,
                             size_t k)
{
    const struct function *f = find_reset(w, second, state);
    return f->series != NULL ? find_change(w, second, state, k) + estimate_change(w, first, f, k)
                             : find_change(w, first, state, k);
}

static bool resets_commute(const struct system_work *w, size_t a, size_t b, size_t k)
{
    for (size_t i = 0; i < w->state_count; i++) {
        const double ab = compose_resets(w, a, b, i, k), ba = compose_resets(w, b, a, i, k);
        const double size = fabs(w->program.state[i][k]) + fabs(find_change(w, a, i, k)) +
                            fabs(find_change(w, b, i, k));
        if (fabs(ab - ba) > COMMUTATOR_ROUNDINGS * UNIT_ROUNDOFF * size)
            return false;
    }
    return true;
}

/* ---- finding the other event ---- */

static bool is_checked(const struct system_work *w, size_t k)
{
    return w->system->state_use.condition != NULL && (w->unreliable & lane_bit(k)) == 0;
}

/* The rate of a margin in the direction of integration. The tape is run only where necessary. */
static double find_approach(struct system_work *w, size_t part, size_t k)
{
    const struct model *m = w->system->model;
    const struct function *g = &w->program.monitor[part].argument;
    if (m->event[part].is_scheduled)
        return 1;
    if ((m->graph.node[m->event[part].condition].uses & USES_TIME) != 0) {
        tape_run_second(w->program.tape);
        return firing_find_rate(w, g, k);
    }
    double rate = 0;
    for (size_t j = 0; j < g->partial_count; j++)
        rate += g->partial[j].value[k] * rate_of(w, g->partial[j].state, k);
    return w->program.unit[k] > 0 ? rate : -rate;
}

/* Whether a part belongs to the instant of the present crossing, and has a later place in it. An
 * event that a reset has triggered precedes all others. */
static bool is_ordered_by_rule(const struct system_work *w, size_t part, size_t k)
{
    const struct crossing *c = &w->lane[k].crossing;
    const struct function *g = &w->program.monitor[part].argument;
    const struct function *crossed = &w->program.monitor[c->monitor].argument;
    if (c->rate == 0)
        return firing_crosses_now(w, g, k);
    const double delay = crossed->series[k] / firing_find_rate(w, crossed, k) -
                         g->series[k] / firing_find_rate(w, g, k);
    return part > c->monitor && fabs(delay) <= firing_find_radius(w, k);
}

/* Whether a part that has not fired may precede the present crossing in the exact solution. */
static bool may_precede(struct system_work *w, size_t part, size_t k)
{
    const struct crossing *c = &w->lane[k].crossing;
    const struct monitor *m = &w->program.monitor[part];
    if (((w->firing[part] | w->due[part]) & lane_bit(k)) != 0 || m->side[k] >= 0 ||
        w->system->model->event[part].is_auxiliary ||
        !(m->uses_state || w->program.monitor[c->monitor].uses_state))
        return false;
    const double rate = find_approach(w, part, k);
    const double error = firing_find_error(w, &m->argument, k) + rate * w->end_error[k];
    if (!(rate > 0 && fabs(m->argument.series[k]) <= error) || !firing_depends_on(w, part, k))
        return false;
    tape_run_second(w->program.tape);
    return !is_ordered_by_rule(w, part, k);
}

static bool coincides(const struct system_work *w, size_t event, size_t other, size_t k)
{
    const struct model_event *e = w->system->model->event;
    return (w->firing[event] & w->coincident[other] & lane_bit(k)) != 0 && !e[event].is_auxiliary &&
           e[event].first != e[other].first;
}

/* ---- observables ---- */

static bool is_triggered_by(const struct observable *o, const struct model_event *e)
{
    return o->trigger.kind == TRIGGER_EVENT && o->trigger.event == e->first;
}

/* Whether an observable shows that `other` has occurred before `event`. */
static bool shows_order(const struct system_work *w, size_t index, size_t event, size_t other,
                        size_t k)
{
    const struct model *m = w->system->model;
    const struct observable *o = observable_timing(m, &m->observable[index]);
    const bool stops = m->event[event].stops;
    if (stops && is_triggered_by(o, &m->event[other]))
        return true;
    const bool sees_last_instant =
        o->kind != OBSERVE_VALUE && o->kind != OBSERVE_SERIES && o->kind != OBSERVE_MEAN;
    if (!(stops ? sees_last_instant : is_triggered_by(o, &m->event[event])))
        return false;
    const bool *is_used = w->system->state_use.observable + index * w->state_count;
    for (size_t i = 0; i < w->state_count; i++)
        if (is_used[i] && find_change(w, other, i, k) != 0)
            return true;
    return false;
}

void coincidence_check(struct system_work *w, size_t k)
{
    const struct crossing *c = &w->lane[k].crossing;
    const size_t count = w->system->model->event_count;
    if (!is_checked(w, k) || c->monitor >= count || c->side <= 0)
        return;
    for (size_t other = 0; other < count; other++) {
        w->coincident[other] &= ~lane_bit(k);
        if (!may_precede(w, other, k))
            continue;
        w->coincident[other] |= lane_bit(k);
        for (size_t e = 0; e < count; e++)
            if (coincides(w, e, other, k) &&
                (may_interfere(w, e, other, k) || may_interfere(w, other, e, k) ||
                 !resets_commute(w, e, other, k)))
                firing_mark_unreliable(w, k, CAUSE_EVENT_ORDER);
    }
}

void coincidence_mark_observables(struct system_work *w, size_t event, size_t k)
{
    const struct model *m = w->system->model;
    for (size_t other = 0; is_checked(w, k) && other < m->event_count; other++)
        for (size_t i = 0; coincides(w, event, other, k) && i < m->observable_count; i++)
            if (shows_order(w, i, event, other, k) || shows_order(w, i, other, event, k))
                observers_mark_undecided(w->observers, k, i, CAUSE_EVENT_ORDER);
}

void coincidence_catch_arrivals(struct system_work *w, size_t k)
{
    const struct model *m = w->system->model;
    const double time = w->program.time[k];
    const struct located *last = &w->lane[k].located;
    if (time == w->lane[k].initial_time) /* a state that starts on a threshold has not arrived */
        return;
    for (size_t e = 0; e < m->event_count; e++) {
        const struct function *g = &w->program.monitor[e].argument;
        if (m->event[e].is_auxiliary || w->program.monitor[e].side[k] >= 0 ||
            (w->changed[e] & lane_bit(k)) != 0 || row_of(w, w->last_firing, e)[k] == time)
            continue;
        const double before = function_differentiate(w, g, w->rate_before, k);
        const double radius = firing_find_radius(w, k) + (last->time == time ? last->overshoot : 0);
        if (before * w->program.unit[k] > 0 && fabs(g->series[k]) <= fabs(before) * radius &&
            find_approach(w, e, k) == 0)
            w->due[e] |= lane_bit(k);
    }
}
