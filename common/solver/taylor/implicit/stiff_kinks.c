/* See stiff_kinks.h. */
#include "common/solver/taylor/implicit/stiff_kinks.h"

#include "common/base/extremes.h"
#include "common/solver/taylor/implicit/implicit.h"
#include <math.h>

#define STIFF_REACH 64   /* decay times; a shorter step resolves the margin */
#define EXIT_SHARE  1e-3 /* of the tolerance: the largest effect of a distorted margin */
#define REST_DELAY  0.01 /* of the time so far: a node must confirm an exit that is less certain */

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
        .may_be_late = value <= noise && !rests};
}

bool stiff_kinks_accept_exit(const struct system_work *w, size_t k, double at)
{
    const struct monitor *m = &w->program.monitor[w->lane[k].crossing.monitor];
    const struct fast_state fast = find_fast_state(w, &m->argument, k);
    if (fast.partial == NULL || m->event != NO_INDEX || m->held != NULL ||
        m->argument.terms <= STAGES)
        return true;
    const struct lane_step *s = w->stiff->lane[k];
    const size_t state = fast.partial->state;
    const struct exit_error e = measure_exit(w, fast, k, at);
    const double shortest = STIFF_REACH * find_greater(1 / fast.rate, step_min_length(w, k));
    if (e.is_distorted && e.effect > EXIT_SHARE * s->tolerance * row_of(w, w->peak, state)[k] &&
        at * fabs(w->program.unit[k]) > shortest)
        return false;
    for (size_t i = 0; e.may_be_late && i < w->state_count; i++) {
        const double decay = find_greater(read_entry(w, i, i, k), fast.rate);
        s->local[i] += e.effect * (i == state ? 1 : read_entry(w, i, state, k) / decay);
    }
    return true;
}
