/* See onset.h. */
#include "common/solver/taylor/integrator/onset.h"

#include "common/base/extremes.h"
#include "common/solver/taylor/integrator/integrator.h"
#include <math.h>

#define ORDER_MAX   6
#define ERROR_SHARE 0x1p-10 /* of the tolerance */
#define DELAY_SHARE 0x1p-7  /* of the tolerance times the span */
#define CHANGE_MAX  0x1p-4  /* of a tangent, or of a monitor's distance from its level */
#define STEPS_MAX   12      /* in a row, including the rejected ones */

/* ---- the step ---- */

/* Every state needs an atol. The threshold of an output such as first(x > c) may lie far below it,
 * and derivatives have no atol of their own. */
static bool suits_system(const struct system_work *w)
{
    const struct model *m = w->system->model;
    for (size_t i = 0; i < w->state_count; i++)
        if (!(w->floor[i] > 0) || m->state[i].is_auxiliary)
            return false;
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++)
        if (o->trigger.kind == TRIGGER_POSITIVE || o->trigger.kind == TRIGGER_ZERO ||
            o->trigger.kind == TRIGGER_PEAK)
            return false;
    return w->program.surface_count == 0 && w->tangent_count == w->error_tangents;
}

static bool suits_lane(const struct system_work *w, size_t k)
{
    const struct lane *l = &w->lane[k];
    const bool follows_bridge = l->bridges > 0 && isnan(w->onset.start[k]);
    for (const struct function *f = w->program.signal; f < w->program.reset; f++)
        if (!isfinite(f->series[k]))
            return false;
    return ((w->onset.barred | w->mid_jump | w->in_trial) & lane_bit(k)) == 0 && l->attempts == 1 &&
           l->bridges < STEPS_MAX && !follows_bridge && step_has_finite_rates(w, k);
}

/* Whether the base of a power is exactly 0, and some state has been 0 all along. */
static bool has_empty_base(const struct system_work *w, size_t k)
{
    const struct program *p = &w->program;
    bool has_state = false, has_base = false;
    for (size_t i = 0; i < w->state_count; i++)
        has_state |= p->state[i][k] == 0 && row_of(w, w->peak, i)[k] == 0;
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++)
        has_base |= m->kind == GRAPH_FALL && m->uses_state && m->argument.series[k] == 0;
    return has_state && has_base;
}

/* Returns the first term that is not 0, or 0. */
static double find_leading_term(const struct system_work *w, const struct function *g, size_t k)
{
    for (size_t order = 0; order < (size_t)g->terms; order++)
        if (g->series[order * w->lanes + k] != 0)
            return g->series[order * w->lanes + k];
    return 0;
}

/* A bridge seeks no crossings or pulses, so no monitor may change much in it. */
static double limit_by_monitor(const struct system_work *w, const struct monitor *m, size_t k,
                               double step)
{
    const double *c = m->argument.series + k;
    if (m->kind == GRAPH_SIGN && m->argument.terms == 2 && m->side[k] * c[w->lanes] > 0)
        return step; /* a time that has passed */
    const bool is_relative =
        m->kind == GRAPH_SIGN || graph_marks_zero(m->kind) || m->kind == GRAPH_BASE;
    const double room = CHANGE_MAX * (is_relative ? fabs(c[0]) : 1);
    for (int j = 1; room > 0 && j < m->argument.terms && j <= ORDER_MAX; j++) {
        const double term = fabs(c[(size_t)j * w->lanes]);
        if (term > 0 && isfinite(term) && room < term * 0x1p100)
            step = find_lesser(ldexp(1, (ilogb(room) - ilogb(term)) / j - 1), step);
    }
    return step;
}

/* Returns the longest onset step in time units, or 0 if the side of a jump is unknown.
 *
 * Where a root feeds itself, as in y' = x + sqrt(y), an error far below atol delays the solution by
 * about the whole step. Without tangents to show that, such a delay must meet the tolerance too. */
static double find_longest_step(const struct system_work *w, size_t k)
{
    const struct program *p = &w->program;
    const double unit = fabs(p->unit[k]);
    const double delay = w->error_tangents > 0 ? 1 : DELAY_SHARE * w->system->model->tolerance;
    double step =
        find_lesser(find_lesser(delay, BRIEF_SHARE) * w->span[k], w->step_limit[k]) / unit;
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++) {
        if (m->side != NULL && !m->is_continuous &&
            !isfinite(find_leading_term(w, &m->argument, k)))
            return 0;
        step = limit_by_monitor(w, m, k, step);
    }
    for (const struct function *f = p->rhs; f < p->signal; f++)
        if (f->diagonal != NULL && isfinite(f->diagonal[k]))
            step = find_lesser(CHANGE_MAX / fabs(f->diagonal[k] * unit), step);
    return step;
}

/* A switch whose argument leaves 0, as that of max(x, 0) does, first takes its side in a step of
 * length 0. Returns whether there is such a switch. */
static bool take_open_side(struct system_work *w, size_t k)
{
    for (size_t i = 0; i < w->program.monitor_count; i++) {
        const struct monitor *m = &w->program.monitor[i];
        const double lead = find_leading_term(w, &m->argument, k);
        if (m->kind != GRAPH_SIGN || m->side[k] != 0 || lead == 0 || !isfinite(lead))
            continue;
        if (w->program.time[k] != w->lane[k].last_crossing)
            w->end_error[k] = 0;
        w->lane[k].crossing = (struct crossing){.monitor = i, .side = lead > 0 ? 1 : -1};
        w->crosses |= lane_bit(k);
        step_stand_still(w, k, 1);
        return true;
    }
    return false;
}

/* A step of minimal length comes first, so that a sample at the present time does not get the error
 * of the onset step. It leaves the states at 0. */
static void take_minimal_step(struct system_work *w, size_t k)
{
    bridge_singularity(w, k, step_min_length(w, k));
    step_clear_series(w, k, 1);
    w->natural_step[k] = 1;
    w->onset.start[k] = w->end_time[k];
}

static void take_onset_step(struct system_work *w, size_t k, double step)
{
    step_clear_series(w, k, ORDER_MAX + 1);
    for (size_t i = 0; i < w->state_count; i++) {
        row_of(w, w->rate_before, i)[k] = rate_of(w, i, k);
        for (size_t order = 2; order <= ORDER_MAX; order++) {
            double *term = &w->program.state[i][order * w->lanes + k];
            *term = isfinite(*term) ? *term : 0;
        }
    }
    w->lane[k].bridges++;
    step_end_at(w, k, w->natural_step[k] = step);
    w->bridging |= lane_bit(k);
    w->onset.stepping |= lane_bit(k);
    w->onset.taken |= lane_bit(k);
}

bool onset_choose_step(struct system_work *w, size_t k)
{
    if (!suits_lane(w, k) || !has_empty_base(w, k) || !suits_system(w))
        return false;
    if (take_open_side(w, k))
        return true;
    const double step = find_longest_step(w, k), length = step * fabs(w->program.unit[k]);
    if (!(length > INSTANT_STEPS * step_min_length(w, k)) || step > 1 / RESCALE_STEP)
        return false;
    if (w->lane[k].bridges == 0)
        take_minimal_step(w, k);
    else
        take_onset_step(w, k, step);
    return true;
}

void onset_interrupt(struct system_work *w, size_t k)
{
    if (w->lane[k].bridges > 0)
        w->onset.barred |= w->onset.taken & lane_bit(k);
    w->onset.start[k] = NAN;
}

/* ---- its errors ---- */

static double find_allowed(const struct system_work *w, size_t state, size_t k)
{
    return ERROR_SHARE * w->system->model->tolerance *
           (fabs(w->program.state[state][k]) + w->floor[state]);
}

/* Returns the factor by which the step is too long. The error of a state grows about as its square.
 * The observers see any other signal as a constant. */
static double find_excess(const struct system_work *w, size_t k)
{
    const struct program *p = &w->program;
    double excess = 0;
    for (size_t i = 0; i < w->state_count; i++)
        excess = fmax(sqrt(fabs(row_of(w, w->defect, i)[k]) / find_allowed(w, i, k)), excess);
    for (const struct function *f = p->signal; f < p->reset; f++) {
        if (f->state != NO_INDEX || (w->observed & lane_bit(k)) == 0)
            continue;
        const size_t row = (size_t)(f - p->signal) * ((size_t)p->order + 1);
        double allowed = ERROR_SHARE * w->system->model->tolerance * fabs(f->series[k]);
        for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++)
            allowed += isfinite(d->value[k]) ? fabs(d->value[k]) * find_allowed(w, d->state, k) : 0;
        excess = fmax(fabs(f->series[k] - row_of(w, w->dense, row)[k]) / allowed, excess);
    }
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++)
        if (m->side != NULL && m->argument.series[k] != 0 && sides_find(w, m, k) != m->side[k])
            return INFINITY;
    return excess;
}

/* In a cascade, a base may have stayed 0 in the earlier onset steps. The defect that it causes now
 * has then been missing all that time. Returns whether this error is allowed. */
static bool add_missed_errors(struct system_work *w, size_t k)
{
    const double steps = (w->start_time[k] - w->onset.start[k]) / (w->step[k] * w->start_unit[k]);
    bool is_small = true;
    for (size_t i = 0; i < w->state_count; i++) {
        const double error = 2 * fabs(steps * row_of(w, w->defect, i)[k]);
        row_of(w, w->local, i)[k] += error;
        is_small &= error <= find_allowed(w, i, k);
    }
    return is_small;
}

uint32_t onset_check(struct system_work *w, uint32_t undefined)
{
    uint32_t rejected = 0;
    FOR_LANES (k, w->onset.stepping) {
        const double excess = (undefined & lane_bit(k)) != 0 ? INFINITY : find_excess(w, k);
        const bool fails = isinf(excess) || !add_missed_errors(w, k);
        if (fails || excess > 1) {
            rejected |= lane_bit(k);
            w->onset.barred |= fails ? lane_bit(k) : 0; /* round_run then revokes it */
            w->step_limit[k] = fabs(w->step[k] * w->start_unit[k]) / (4 * excess);
        }
        for (size_t i = 0; i < w->state_count; i++) /* it may have risen in the exact solution */
            if (w->program.state[i][k] == 0)
                row_of(w, w->step_error, i)[k] += find_allowed(w, i, k);
    }
    return rejected;
}

bool onset_revoke(struct system_work *w, size_t k)
{
    if ((w->onset.taken & lane_bit(k)) == 0)
        return false;
    w->onset.barred |= lane_bit(k);
    point_restart(w, k);
    return true;
}
