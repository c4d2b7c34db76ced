/* See stiff_kinks.h. */
#include "common/solver/taylor/implicit/stiff_kinks.h"

#include "common/base/extremes.h"
#include "common/solver/taylor/implicit/implicit.h"
#include "common/solver/taylor/step/reliability.h"
#include <math.h>

#define STIFF_REACH 64   /* decay times; a shorter step resolves the margin */
#define EXIT_SHARE  1e-3 /* of the tolerance: the largest effect of a distorted margin */
#define REST_DELAY  0.01 /* of the time so far: a node must confirm an exit that is less certain */
#define HIDDEN_ROUNDINGS 32   /* of a margin: within so many, it may have missed its exit */
#define OVERDUE_MAX      1e-3 /* of the time so far, and of the states: the limits of a late exit */
#define SLOPE_ERRORS     256  /* the error of the final slope of a step, over that of its values */

/* Returns the magnitude of an entry of the Jacobian. */
static double read_entry(const struct system_work *w, size_t row, size_t column, size_t k)
{
    const struct function *f = &w->program.rhs[row];
    for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++)
        if (d->state == column && isfinite(d->value[k]))
            return fabs(d->value[k]);
    return 0;
}

/* A state relaxes by itself, or through another one, as a position does through its velocity. */
static double find_relaxation(const struct system_work *w, size_t state, size_t k)
{
    const struct function *f = &w->program.rhs[state];
    double rate = read_entry(w, state, state, k);
    for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++) {
        const double loop = fabs(d->value[k]) * read_entry(w, d->state, state, k);
        const double damping = read_entry(w, d->state, d->state, k) + 1 / w->stiff->lane[k]->step;
        rate = find_greater(loop / damping, rate);
    }
    return rate;
}

/* The state of a function that relaxes fastest. The rate is 0 if none is stiff. */
struct fast_state {
    const struct partial *partial;
    double rate;
};

static struct fast_state find_fast_state(const struct system_work *w, const struct function *g,
                                         size_t k)
{
    struct fast_state fast = {0};
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++) {
        const double rate = d->value[k] != 0 ? find_relaxation(w, d->state, k) : 0;
        if (rate > fast.rate && rate * w->stiff->lane[k]->step > STIFF_REACH)
            fast = (struct fast_state){d, rate};
    }
    return fast;
}

/* Returns how far a state follows a change of the fast one. */
static double find_response(const struct system_work *w, struct fast_state fast, size_t i, size_t k)
{
    const size_t state = fast.partial->state;
    return i == state
               ? 1
               : read_entry(w, i, state, k) / find_greater(read_entry(w, i, i, k), fast.rate);
}

/* Adds an error of the function of the fast state to the errors of all states. */
static void spread_error(const struct system_work *w, struct fast_state fast, double error,
                         double *rows, size_t k)
{
    for (size_t i = 0; fast.partial != NULL && error > 0 && i < w->state_count; i++)
        row_of(w, rows, i)[k] +=
            error / fabs(fast.partial->value[k]) * find_response(w, fast, i, k);
}

double stiff_kinks_find_decay(const struct system_work *w, const struct function *g, size_t k)
{
    return (w->stepping_implicitly & lane_bit(k)) != 0 ? find_fast_state(w, g, k).rate : 0;
}

double stiff_kinks_bracket_exit(const struct margin *m, double depth, double step)
{
    for (size_t j = 0; j < STAGES; j++)
        if (margin_value(m, collocation_node[j] * step) < -depth)
            return j > 0 ? collocation_node[j - 1] * step : 0;
    return -1;
}

/* Returns the polynomial of one degree less that has the same values at the nodes. */
static struct margin omit_start(struct margin m, double step)
{
    double product[STAGES + 1] = {m.c[STAGES]}; /* in descending powers */
    for (size_t j = 0; j < STAGES; j++)
        for (size_t i = j + 1; i > 0; i--)
            product[i] -= collocation_node[j] * step * product[i - 1];
    for (size_t i = 0; i <= STAGES; i++)
        m.c[i] -= product[STAGES - i];
    return m;
}

/* The accuracy of a crossing, in the units of the fast state. */
struct exit_error {
    double effect;     /* on that state */
    bool is_distorted; /* by the start of the step, beyond rounding errors */
    bool may_be_late;  /* otherwise the solution returns to the branch, or rests on the kink */
    bool rests;        /* or seems to */
};

/* An exit at a depth beyond the level is late by depth / slope. Meanwhile the branch moves the fast
 * state at a rate of up to decay * depth. The amplitude of that state bounds the effect where the
 * decay has another cause. Times are in steps. */
static struct exit_error measure_exit(const struct system_work *w, struct fast_state fast, size_t k,
                                      double at)
{
    const struct lane *l = &w->lane[k];
    const struct monitor *m = &w->program.monitor[l->crossing.monitor];
    const struct function *g = &m->argument;
    const size_t state = fast.partial->state;
    const double step = w->step[k], h = w->stiff->lane[k]->step,
                 scale = 1 / fabs(fast.partial->value[k]);
    const struct bound bound = {copysign(scale, m->side[k] - l->crossing.side), l->crossing.level};
    const struct margin whole = margin_create(g->series + k, w->lanes, STAGES + 1, bound, step);
    const struct margin smooth = omit_start(whole, step);

    const double own_noise = g->noise != NULL ? scale * g->noise[k] : 0;
    const double noise = 2 * UNIT_ROUNDOFF * (fabs(w->program.state[state][k]) + own_noise);
    const double value = margin_value(&smooth, at), depth = fabs(value) + noise;
    const double age = fabs(w->program.time[k] - l->initial_time) / h;
    const double on_branch = find_lesser(fabs(w->program.time[k] - l->last_crossing) / h, age) + 1;
    const double delay = find_lesser(depth / fabs(margin_slope(&smooth, at) * step), on_branch);
    const bool rests =
        delay > REST_DELAY * age && stiff_kinks_bracket_exit(&smooth, noise, step) < 0;
    return (struct exit_error){
        .effect = delay * find_lesser(fast.rate * h * depth, row_of(w, w->peak, state)[k] * delay),
        .is_distorted = fabs(value - margin_value(&whole, at)) > 4 * noise,
        .may_be_late = value <= noise && !rests,
        .rests = rests};
}

bool stiff_kinks_accept_exit(const struct system_work *w, size_t k, double at)
{
    const struct monitor *m = &w->program.monitor[w->lane[k].crossing.monitor];
    const struct fast_state fast = find_fast_state(w, &m->argument, k);
    if (fast.partial == NULL || m->event != NO_INDEX || m->held != NULL ||
        m->argument.terms <= STAGES)
        return true;
    struct lane_step *s = w->stiff->lane[k];
    const size_t state = fast.partial->state;
    const struct exit_error e = measure_exit(w, fast, k, at);
    const double shortest = STIFF_REACH * find_greater(1 / fast.rate, step_min_length(w, k));
    if (e.is_distorted && e.effect > EXIT_SHARE * s->tolerance * row_of(w, w->peak, state)[k] &&
        at * fabs(w->program.unit[k]) > shortest)
        return false;
    if (e.rests) /* a drift would then have begun at an unknown time */
        s->overdue_since = w->lane[k].initial_time;
    for (size_t i = 0; e.may_be_late && i < w->state_count; i++)
        s->local[i] += e.effect * find_response(w, fast, i, k);
    return true;
}

void stiff_kinks_absorb_residual(struct system_work *w, size_t k)
{
    const struct crossing *c = &w->lane[k].crossing;
    const struct monitor *m = &w->program.monitor[c->monitor];
    const struct function *g = &m->argument;
    if (!w->lane[k].was_stiff || m->kind != GRAPH_SIGN || m->event != NO_INDEX || m->held != NULL)
        return;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++) {
        const double *diagonal = w->program.rhs[d->state].diagonal;
        const double decay = diagonal != NULL ? -diagonal[k] * copysign(1, w->program.unit[k]) : 0;
        if (!(decay * w->time_error[k] > 1) || d->value[k] == 0)
            continue;
        const double offset = fabs(g->series[k] / d->value[k]);
        for (size_t i = 0; i < w->state_count; i++) {
            double *before = &row_of(w, w->rate_before, i)[k];
            const double jump = fabs(rate_of(w, i, k) - *before);
            if (!(jump < 2 * read_entry(w, i, d->state, k) * offset))
                continue;
            row_of(w, w->local, i)[k] += 2 * jump / decay;
            *before = rate_of(w, i, k);
        }
    }
}

bool stiff_kinks_hold_side(const struct system_work *w, const struct monitor *m, double end,
                           size_t k)
{
    const struct function *g = &m->argument;
    if (m->kind != GRAPH_SIGN || stiff_kinks_find_decay(w, g, k) == 0)
        return false;
    double error = 0;
    for (size_t j = 0; j < w->error_tangents; j++)
        error +=
            fabs(function_differentiate(w, g, row_of(w, w->next_tangent, j * w->state_count), k));
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        error += fabs(d->value[k]) * w->stiff->lane[k]->local[d->state];
    return m->side[k] * end > w->error_weight[k] * sqrt(w->steps[k] + 1) * error;
}

/* ---- exits that rounding errors hide ---- */

/* A switch may be a kink for its own states, and a jump for others. */
static bool may_have_kink(const struct monitor *m, size_t k)
{
    return m->kind == GRAPH_SIGN && !m->is_in_signal &&
           (m->is_continuous || (m->event == NO_INDEX && m->held == NULL && m->side[k] != 0));
}

static bool may_be_overdue(const struct system_work *w, const struct monitor *m, size_t k)
{
    const struct function *g = &m->argument;
    if ((w->crosses & lane_bit(k)) != 0 && m == &w->program.monitor[w->lane[k].crossing.monitor] &&
        !isnan(w->stiff->lane[k]->overdue_since))
        return true;
    double size = g->noise != NULL ? g->noise[k] : 0;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        size += fabs(d->value[k] * w->program.state[d->state][k]);
    return fabs(g->series[k]) < HIDDEN_ROUNDINGS * UNIT_ROUNDOFF * size;
}

/* How the present rates would carry the argument of a kink to its present side. */
struct drift {
    double distance; /* in the step, or 0 within the errors */
    double rate;     /* relative to its states, or 0 within the errors and the tolerance */
};

/* Compares the present rates with the final slopes of the step. */
static struct drift measure_drift(const struct system_work *w, const struct monitor *m, size_t k)
{
    const struct lane_step *s = w->stiff->lane[k];
    const struct function *g = &m->argument;
    double drift = 0, error = 0, size = 0;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++) {
        const struct function *f = &w->program.rhs[d->state];
        double change = copysign(s->last_step, w->program.unit[k]) * rate_of(w, d->state, k);
        for (size_t j = 0; j < STAGES; j++)
            change -= (double)(j + 1) * s->polynomial[d->state].at[j];
        const double peak = row_of(w, w->peak, d->state)[k];
        double own = SLOPE_ERRORS * (s->error[d->state] + UNIT_ROUNDOFF * peak);
        for (const struct partial *e = f->partial; e < f->partial + f->partial_count; e++)
            own += s->last_step * fabs(e->value[k]) * (s->error[e->state] + s->local[e->state]);
        drift += m->side[k] * d->value[k] * change;
        error += fabs(d->value[k]) * own;
        size += fabs(d->value[k]) * row_of(w, w->peak, d->state)[k];
    }
    const bool is_large = drift > error + s->tolerance * size;
    return (struct drift){drift > error ? drift : 0, is_large ? drift / (size * s->last_step) : 0};
}

/* A stiff branch damps the errors, although the exact solution may be far away on the other one.
 * Returns whether that may happen, on a branch so stiff that rounding hides every ordinary force.
 */
static bool has_lost_side(const struct system_work *w, const struct function *g, size_t k)
{
    const struct fast_state fast = find_fast_state(w, g, k);
    if (fast.partial == NULL || fast.rate * UNIT_ROUNDOFF * w->span[k] < 1)
        return false;
    const double peak = row_of(w, w->peak, fast.partial->state)[k];
    return peak > 0 && row_of(w, w->error, fast.partial->state)[k] > peak;
}

/* A branch that is also stiff would hold the solution on the kink too. Adds the distance
 * of the drift to the errors, and returns its rate. */
static double probe_branch(const struct system_work *w, const struct monitor *m, double side,
                           size_t k)
{
    const double own = m->side[k];
    if (side == own)
        return 0;
    const bool is_lost = has_lost_side(w, &m->argument, k);
    struct drift drift = {0};
    m->side[k] = side;
    tape_run_start(w->program.tape);
    if (stiff_kinks_find_decay(w, &m->argument, k) == 0)
        drift = is_lost ? (struct drift){.rate = INFINITY} : measure_drift(w, m, k);
    m->side[k] = own;
    tape_run_start(w->program.tape);
    if (drift.distance > 0 && (w->crosses & lane_bit(k)) == 0) {
        const struct fast_state fast = find_fast_state(w, &m->argument, k);
        spread_error(w, fast, drift.distance, w->local, k);
        spread_error(w, fast, 2 * drift.distance, w->step_error, k);
    }
    return drift.rate;
}

/* The exact solution may enter a stiff branch later, and keeps its distance until then. */
static void allow_for_late_entry(const struct system_work *w, size_t k)
{
    const struct lane *l = &w->lane[k];
    if (!(fabs(w->start_time[k] - l->last_crossing) < l->last_crossing_error))
        return;
    const struct monitor *m = &w->program.monitor[l->previous.monitor];
    const struct fast_state fast = find_fast_state(w, &m->argument, k);
    if (may_have_kink(m, k))
        spread_error(w, fast, fabs(l->previous.rate) * l->last_crossing_error, w->step_error, k);
}

/* A slow drift that ends soon is the delay that measure_exit accounts for. It also affects the
 * values within the step. */
void stiff_kinks_check_branches(struct system_work *w, size_t k)
{
    const struct program *p = &w->program;
    struct lane_step *s = w->stiff->lane[k];
    double drift = 0;
    allow_for_late_entry(w, k);
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++)
        if (may_have_kink(m, k) && s->last_step > 0 && may_be_overdue(w, m, k) &&
            stiff_kinks_find_decay(w, &m->argument, k) > 0)
            drift += probe_branch(w, m, -1, k) + probe_branch(w, m, 1, k);
    if (drift == 0 || isnan(s->overdue_since))
        s->overdue_since = drift > 0 ? p->time[k] : NAN;
    if (drift == 0)
        return;
    const double age = fabs(p->time[k] - w->lane[k].initial_time);
    const double on_branch = find_lesser(fabs(p->time[k] - w->lane[k].last_crossing), age);
    const double share =
        (w->crosses & lane_bit(k)) != 0 ? 0 : 2 * find_lesser(drift * on_branch, 1);
    for (size_t i = 0; i < w->state_count; i++)
        row_of(w, w->step_error, i)[k] += s->local[i] + share * row_of(w, w->peak, i)[k];
    if (drift * on_branch > OVERDUE_MAX || fabs(p->time[k] - s->overdue_since) > OVERDUE_MAX * age)
        reliability_doubt_step(w, lane_bit(k), CAUSE_SINGULAR_EQUATIONS);
}
