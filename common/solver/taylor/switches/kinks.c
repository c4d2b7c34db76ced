/* A linearisation exactly on a kink depends on the side from which it is taken. Sensitivities and
 * Lyapunov exponents then get an infinite error. */
#include "common/base/extremes.h"
#include "common/solver/taylor/switches/switches.h"

#include <math.h>

#define DIFFERENCE_MIN 0x1p-20 /* relative: smaller differences of two sides are errors */
#define ERROR_FACTOR   4       /* a function within so many errors of zero may be zero */
#define LEVEL_ROUNDING 0x1p-40 /* of the states in the argument of a switch */

static bool differ(double a, double b, double scale)
{
    return fabs(a - b) > DIFFERENCE_MIN * (fabs(a) + fabs(b) + scale);
}

/* ---- sensitivities ---- */

/* Returns those of the lanes on which the guard of a function is not zero. */
static uint32_t find_guarded(const struct system_work *w, const struct function *f, uint32_t among)
{
    tape_row size = {0};
    uint32_t lanes = 0;
    for (size_t order = 0; order < (size_t)f->guard_terms; order++)
        for (size_t k = 0; k < w->lanes; k++)
            size[k] = find_greater(fabs(f->guard[order * w->lanes + k]), size[k]);
    FOR_LANES (k, f->guard_terms > 0 ? among : 0)
        lanes |= size[k] > 0 ? lane_bit(k) : 0;
    return lanes;
}

void kinks_check_rates(struct system_work *w)
{
    for (size_t i = 0; w->program.has_guards && i < w->state_count; i++)
        FOR_LANES (k, find_guarded(w, &w->program.rhs[i], w->live & ~w->bridging))
            if (w->step[k] > 0)
                undecided_mark(w, i, k, CAUSE_NO_DERIVATIVE);
}

/* Whether a switch is crossed at the same time as the lane's event, within their errors. */
static bool is_crossed_now(const struct system_work *w, const struct monitor *m, size_t k)
{
    const struct function *g = &m->argument;
    tape_run_second(w->program.tape);
    const double rate = fabs(g->series[w->lanes + k] / w->program.unit[k]);
    double error = rate * (w->end_error[k] + step_min_length(w, k));
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        error += fabs(d->value[k]) *
                 (row_of(w, w->step_error, d->state)[k] + row_of(w, w->local, d->state)[k]);
    return rate > 0 && fabs(g->series[k]) <= ERROR_FACTOR * error;
}

/* If the reset itself jumps at the switch, the order within an instant (observers/instant.h)
 * decides the side, for the sensitivities too, which are the last states. Nothing decides an
 * arbitrary side (sliding_switches.c), or that of a switch without a value. */
static void compare_resets(struct system_work *w, const struct function *reset,
                           const struct monitor *m, bool is_arbitrary, size_t k)
{
    const double side = m->side[k];
    sides_evaluate(w, m, lane_bit(k), side != 0 ? -side : -1);
    for (size_t i = 0; i < w->state_count; i++)
        row_of(w, w->other_value, i)[k] = reset[i].series != NULL ? reset[i].series[k] : 0;
    sides_evaluate(w, m, lane_bit(k), side);
    for (size_t i = 0; i < w->state_count; i++) {
        const double scale =
            row_of(w, w->peak, i)[k] + (reset[i].noise != NULL ? reset[i].noise[k] : 0);
        if (reset[i].series == NULL ||
            !differ(reset[i].series[k], row_of(w, w->other_value, i)[k], scale))
            continue;
        if (!is_arbitrary && !w->system->model->state[i].is_auxiliary)
            return;
        undecided_mark(w, i, k, is_arbitrary ? CAUSE_SLIDING : CAUSE_NO_DERIVATIVE);
    }
}

/* Whether a reset meets one whose condition has reached zero on its own. A parameter may then
 * change their order. The model guards pairs of timed resets (builder/sensitivity.c). */
static bool meets_other_reset(const struct system_work *w, size_t event, size_t k)
{
    const struct model *m = w->system->model;
    const struct monitor *own = &w->program.monitor[event];
    if (!m->state[m->state_count - 1].is_auxiliary || m->event[event].is_auxiliary ||
        own->argument.terms < 2)
        return false;
    for (size_t i = 0; i < m->event_count; i++) {
        const struct monitor *other = &w->program.monitor[i];
        if (m->event[i].reset != NULL && !m->event[i].is_auxiliary && other->argument.terms > 1 &&
            (other->uses_state || own->uses_state) &&
            m->event[i].condition != m->event[event].condition && other->side[k] < 0 &&
            firing_depends_on(w, i, k) && is_crossed_now(w, other, k))
            return is_crossed_now(w, own, k);
    }
    return false;
}

void kinks_check_reset(struct system_work *w, size_t event, size_t k)
{
    const struct program *p = &w->program;
    const struct function *reset = p->reset + event * w->state_count;
    const bool is_order_open = meets_other_reset(w, event, k);
    for (size_t i = 0; i < w->state_count; i++)
        if ((reset[i].guard != NULL && fabs(reset[i].guard[k]) > 0) ||
            (is_order_open && w->system->model->state[i].is_auxiliary))
            undecided_mark(w, i, k, CAUSE_NO_DERIVATIVE);
    for (size_t i = 0; i < p->monitor_count; i++) {
        const struct monitor *m = &p->monitor[i];
        if (m->side == NULL || m->event != NO_INDEX)
            continue;
        const bool has_no_value =
            (w->undefined[i] & lane_bit(k)) != 0 && isnan(m->argument.series[k]);
        const bool is_arbitrary = has_no_value || (w->arbitrary[i] & lane_bit(k)) != 0;
        const bool is_linearised =
            (m->linearised_resets >> event % 64 & 1) != 0 && m->argument.terms > 1;
        if (is_arbitrary || (is_linearised && is_crossed_now(w, m, k)))
            compare_resets(w, reset, m, is_arbitrary, k);
    }
}

/* ---- Lyapunov exponents ---- */

/* Two branches, such as the pieces of a table, meet only within their rounding errors. A solution
 * that settles where they meet therefore ends on an arbitrary side. */
static bool rests_on_level(const struct system_work *w, const struct function *g, size_t k)
{
    double size = 0;
    if (g->terms < 2)
        return false;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        size += fabs(d->value[k] * w->program.state[d->state][k]);
    return fabs(g->series[k]) + fabs(g->series[w->lanes + k]) < LEVEL_ROUNDING * size;
}

/* Whether the solution rests on a switch from which a perturbation would move it. Neither a state
 * that sliding holds nor a counter, which only events change, can be perturbed. */
static bool rests_freely(const struct system_work *w, const struct monitor *m, size_t k)
{
    const struct function *g = &m->argument;
    bool is_free = false;
    if ((m->side[k] != 0 && !rests_on_level(w, g, k)) || w->step[k] == 0)
        return false;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        for (size_t j = w->error_tangents; j < w->tangent_count; j++)
            is_free |= d->value[k] != 0 && w->program.rhs[d->state].partial_count > 0 &&
                       tangent_of(w, j, d->state)[k] != 0 && !surfaces_constrain(w, d->state, k);
    return is_free;
}

/* Returns the lanes on which the rate of a growth tangent differs between a side and their own.
 */
static uint32_t compare_growth(struct system_work *w, const struct monitor *m, uint32_t lanes,
                               double side, const double *growth)
{
    tape_row own;
    FOR_LANES (k, lanes)
        own[k] = m->side[k];
    uint32_t different = 0;
    sides_evaluate(w, m, lanes, side);
    for (size_t i = 0; i < w->state_count; i++)
        FOR_LANES (k, lanes)
            row_of(w, w->other_value, i)[k] =
                function_differentiate(w, &w->program.rhs[i], growth, k);
    FOR_LANES (k, lanes)
        sides_evaluate(w, m, lane_bit(k), own[k]);
    for (size_t i = 0; i < w->state_count && !w->system->model->state[i].is_auxiliary; i++)
        FOR_LANES (k, lanes)
            if (differ(function_differentiate(w, &w->program.rhs[i], growth, k),
                       row_of(w, w->other_value, i)[k], 0))
                different |= lane_bit(k);
    return different;
}

uint32_t kinks_check_growth(struct system_work *w)
{
    const struct program *p = &w->program;
    uint32_t on_kink = 0;
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++) {
        uint32_t lanes = 0;
        FOR_LANES (k, m->kind == GRAPH_SIGN && m->uses_state ? w->observed & ~w->bridging : 0)
            lanes |= rests_freely(w, m, k) ? lane_bit(k) : 0;
        for (int side = -1; lanes != 0 && side <= 1; side += 2)
            for (size_t j = w->error_tangents; j < w->tangent_count; j++)
                on_kink |= compare_growth(w, m, lanes, side, tangent_of(w, j, 0));
    }
    return on_kink;
}
