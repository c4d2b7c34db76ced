/* See transient.h. */
#include "common/solver/search/transient.h"

#include "common/model/analysis/perturbation.h"
#include <math.h>
#include <string.h>

#define WINDOW_START 0.8 /* of a part: the amplitudes of an orbit are those of the rest */

#define PERTURBATION 10 /* tolerances; it should exceed the true errors of a copy */

/* A copy is far away if its distance exceeds these shares of a state's range and peak. */
#define FAR_RANGE 0.05
#define FAR_PEAK  1e-4

#define NOISE_ERRORS 1e3   /* times the error of a sample, which covers only its last step, ... */
#define NOISE_MAX    1e-6  /* ... but at most this share of the largest peak of all states */
#define NOISE_MIN    1e-12 /* of the state's own peak */

#define REMNANT_MAX 1e-15  /* of its peak: a dropped state that exceeds this has come back */
#define FAINT_MAX   1e-100 /* of its peak: below this, a state may underflow between checkpoints */

#define DETOUR_MIN 1.5  /* of the net change of a state: the path of an oscillation is longer */
#define EDGE       1e-9 /* of the range of an oscillation, which may pass that near a saddle */

/* A single separation may be a tiny shift in the time of a spike or a reset. */
enum { SEPARATIONS_MAX = 1 };

void transients_init(struct transients *all, struct search_points *points)
{
    struct search_context *c = points->context;
    const struct stage *stage = c->stage[SEARCH_TRANSIENT];
    const size_t values = stage != NULL ? stage_count_values(stage) : 1;
    *all = (struct transients){.points = points,
                               .of = search_allocate(c, c->capacity, sizeof *all->of)};
    all->of->output = search_allocate(c, c->capacity * values, sizeof *all->of->output);
    all->of->state =
        search_allocate(c, c->capacity * c->search->state_count, sizeof *all->of->state);
    for (size_t i = 1; i < c->capacity; i++) {
        all->of[i].output = all->of->output + i * values;
        all->of[i].state = all->of->state + i * c->search->state_count;
    }
}

void transients_start(struct transients *all, size_t index)
{
    const struct model_search *s = all->points->context->search;
    struct ball *parameter = all->points->point[index].parameter;
    struct transient *t = &all->of[index];
    for (size_t i = 0; i < s->state_count; i++)
        t->state[i].initial = parameter[s->at.state + i].value;
    if (s->carry.has_previous) {
        t->first_previous = parameter[s->at.previous].value;
        parameter[s->at.previous] = parameter[s->carry.axis];
    }
    transient_rewind(s, t);
}

void transient_rewind(const struct model_search *s, struct transient *t)
{
    t->has_failed = t->has_remnants = false;
    t->elapsed = t->largest_peak = 0;
    t->previous = t->first_previous;
    memset(t->separations, 0, sizeof t->separations);
    memset(t->ends_apart, 0, sizeof t->ends_apart);
    for (size_t i = 0; i < s->state_count; i++) {
        const double x = t->state[i].initial;
        t->state[i] = (struct transient_state){x, {x, x}, x, x, x, fabs(x), false, false};
    }
}

void transient_copy(const struct model_search *s, struct transient *to,
                    const struct transient *from)
{
    const struct transient own = *to;
    *to = *from;
    to->output = own.output;
    to->state = memcpy(own.state, from->state, s->state_count * sizeof *own.state);
}

/* ---- one part ---- */

void transients_load_span(const struct transients *all, size_t index, double span,
                          struct ball *parameter)
{
    const struct search_context *c = all->points->context;
    const struct search_layout *at = &c->search->at;
    const struct transient *t = &all->of[index];
    search_point_load(c, &all->points->point[index], parameter);
    for (size_t i = 0; i < c->search->state_count; i++)
        parameter[at->state + i].value = t->state[i].value;
    if (c->search->carry.has_previous)
        parameter[at->previous].value = t->previous;
    const bool is_forced = c->search->steady.kind == STEADY_FORCED;
    span = is_forced ? ceil(span * (1 - 0x1p-40)) : span;
    parameter[at->span].value = span;
    parameter[at->window].value = is_forced ? floor(WINDOW_START * span) : WINDOW_START * span;
}

static double find_perturbation(const struct search_context *c, double factor)
{
    return factor * PERTURBATION * fmin(c->tolerance, TRANSIENT_TOLERANCE);
}

void transients_load_repetition(const struct transients *all, size_t index, double factor,
                                struct ball *parameter)
{
    const struct model_search *s = all->points->context->search;
    const struct transient *t = &all->of[index];
    transients_load_span(all, index, t->elapsed, parameter);
    for (size_t i = 0; i < s->state_count; i++)
        parameter[s->at.state + i].value = t->state[i].initial;
    if (s->carry.has_previous)
        parameter[s->at.previous].value = t->first_previous;
    parameter[s->at.perturbation].value = find_perturbation(all->points->context, factor);
}

static bool load_part(const struct transients *all, size_t index, struct ball *parameter)
{
    if (all->of[index].is_running)
        transients_load_span(all, index, all->of[index].span, parameter);
    return all->of[index].is_running;
}

static bool load_fine(void *arg, size_t trial, struct ball *parameter)
{
    const struct transients *all = arg;
    stage_limit_steps(all->points->context->stage[SEARCH_TRANSIENT], all->of[trial].steps_max);
    return load_part(arg, trial, parameter);
}

/* Adds the checkpoints of the last part to the range of a state. Returns false if the state has
 * lost its sign in an underflow. */
static bool extend_range(const struct model_search *s, struct transient *t, size_t state)
{
    struct transient_state *x = &t->state[state];
    const struct ball *checkpoint = transient_get_checkpoints(s, t->output, state);
    const double least = REMNANT_MAX * x->peak;
    for (size_t k = 0; k < search_count_checkpoints(s); k++) {
        const double value = transient_wrap(s, state, checkpoint[k].value);
        if (x->is_faint &&
            ((value < -least && x->low >= -least) || (value > least && x->high <= least)))
            return false;
        x->low = fmin(x->low, value);
        x->high = fmax(x->high, value);
        x->is_faint |= value != 0 && fabs(value) < FAINT_MAX * fmax(x->high, -x->low);
    }
    return true;
}

static void store_fine(void *arg, size_t trial, const struct trial_result *result)
{
    const struct transients *all = arg;
    const struct search_context *c = all->points->context;
    const struct model_search *s = c->search;
    struct transient *t = &all->of[trial];
    memcpy(t->output, result->output,
           stage_count_values(c->stage[SEARCH_TRANSIENT]) * sizeof *t->output);
    t->elapsed += t->span;
    t->steps = result->steps;
    for (size_t i = 0; i < s->state_count; i++) {
        struct transient_state *x = &t->state[i];
        x->value = transient_wrap(s, i, t->output[i].value);
        x->peak = fmax(x->peak, transient_get_amplitude(s, t->output, i));
        t->largest_peak = fmax(t->largest_peak, search_omits(s, i) ? 0 : x->peak);
        t->has_failed |= !extend_range(s, t, i);
        x->is_dropped |= result->remnants[i];
        t->has_remnants |= x->is_dropped;
        t->has_failed |=
            !isfinite(x->value) || (x->is_dropped && fabs(x->value) > REMNANT_MAX * x->peak);
        x->value = x->is_dropped ? 0 : x->value;
    }
    t->is_running = !t->has_failed;
}

static bool has_separated(const struct transient *t)
{
    return t->separations[0] > SEPARATIONS_MAX || t->separations[1] > SEPARATIONS_MAX;
}

/* Whether a state rests at the start of the last part, and moves later. Its rate may then consist
 * of rounding errors, as that of a pendulum does at the angle pi. */
static bool leaves_rest(const struct model_search *s, const struct transient *t, size_t state,
                        double perturbation)
{
    const struct model *m = s->stage[SEARCH_TRANSIENT];
    const struct ball *x = transient_get_checkpoints(s, t->output, state);
    return fabs(x[1].value - x[0].value) <= fabs(perturbation * x[0].value) &&
           t->output[state].value != x[0].value && node_varies(&m->graph, m->state[state].rhs);
}

/* Only such states are displaced, because others may start on a threshold. */
static bool load_copy(void *arg, size_t trial, struct ball *parameter)
{
    const struct transients *all = arg;
    const struct search_context *c = all->points->context;
    const struct model_search *s = c->search;
    const size_t index = trial / TRANSIENT_COPIES, copy = trial % TRANSIENT_COPIES;
    const struct transient *t = &all->of[index];
    if (has_separated(t) || !load_part(arg, index, parameter))
        return false;
    const double perturbation = find_perturbation(c, copy == 0 ? 1 : -1);
    parameter[s->at.perturbation].value = perturbation;
    for (size_t i = 0; i < s->state_count; i++) {
        const double weight = leaves_rest(s, t, i, perturbation) ? perturbation_weigh(i) : 0;
        parameter[s->at.state + i].value = t->state[i].copy[copy] * (1 + weight * perturbation);
    }
    stage_limit_steps(c->stage[SEARCH_COARSE], 2 * t->steps_max);
    return true;
}

static bool is_separated(const struct model_search *s, const struct transient *t,
                         const struct ball *first, const struct ball *second, size_t checkpoint)
{
    for (size_t i = 0; i < s->state_count; i++) {
        const struct transient_state *x = &t->state[i];
        const struct ball own = transient_get_checkpoints(s, first, i)[checkpoint];
        const struct ball other = transient_get_checkpoints(s, second, i)[checkpoint];
        const double gap = fabs(transient_wrap(s, i, own.value - other.value));
        const bool is_near = gap <= FAR_RANGE * (x->high - x->low) + FAR_PEAK * x->peak ||
                             gap <= transient_find_noise(t, i, other);
        if (!is_near && !search_omits(s, i))
            return true;
    }
    return false;
}

static size_t count_separations(const struct model_search *s, const struct transient *t,
                                const struct ball *first, const struct ball *second)
{
    size_t count = 0;
    for (size_t k = 1; k < STEADY_CHECKPOINTS; k++) /* the first is the end of the last part */
        count += is_separated(s, t, first, second, k);
    return count;
}

static void store_copy(void *arg, size_t trial, const struct trial_result *result)
{
    const struct transients *all = arg;
    const struct model_search *s = all->points->context->search;
    const size_t copy = trial % TRANSIENT_COPIES;
    struct transient *t = &all->of[trial / TRANSIENT_COPIES];
    t->separations[copy] += count_separations(s, t, t->output, result->output);
    t->ends_apart[copy] = s->steady.kind == STEADY_EQUILIBRIUM &&
                          is_separated(s, t, t->output, result->output, STEADY_CHECKPOINTS - 1);
    for (size_t i = 0; i < s->state_count; i++)
        t->state[i].copy[copy] =
            t->state[i].is_dropped ? 0 : transient_wrap(s, i, result->output[i].value);
}

static size_t solve_part(struct transients *all, struct stage *stage, size_t trials,
                         trial_load_fn *load, trial_store_fn *store)
{
    stage_allow_remnants(stage, all->drops_remnants);
    const size_t solved = stage_solve(stage, trials, load, store, all);
    stage_allow_remnants(stage, false);
    return solved;
}

bool transients_advance(struct transients *all)
{
    const struct search_context *c = all->points->context;
    const size_t count = all->points->count;
    if (solve_part(all, c->stage[SEARCH_TRANSIENT], count, load_fine, store_fine) == 0)
        return false;
    if (c->stage[SEARCH_COARSE] != NULL && !all->omits_copies)
        solve_part(all, c->stage[SEARCH_COARSE], TRANSIENT_COPIES * count, load_copy, store_copy);
    for (size_t i = 0; c->search->carry.has_previous && i < count; i++)
        all->of[i].previous = all->points->point[i].parameter[c->search->carry.axis].value;
    return true;
}

/* ---- the results ---- */

bool transient_separates(const struct model_search *s, const struct transient *t,
                         const struct ball *first, const struct ball *second)
{
    return count_separations(s, t, first, second) > SEPARATIONS_MAX;
}

bool transient_is_sensitive(const struct transient *t)
{
    return has_separated(t) || t->ends_apart[0] || t->ends_apart[1];
}

bool transient_may_have_underflowed(const struct model_search *s, const struct transient *t)
{
    bool may = false;
    for (const struct transient_state *x = t->state; x < t->state + s->state_count; x++)
        may |= x->is_faint || (x->value == 0 && x->peak > 0);
    return may;
}

struct transient_range transient_get_extrema(const struct model_search *s,
                                             const struct transient *t, size_t state)
{
    const struct ball *x = transient_get_checkpoints(s, t->output, s->state_count) + s->state_count;
    return (struct transient_range){x[2 * state].value, x[2 * state + 1].value};
}

/* The checkpoints may miss every spike, so the extrema give a second bound on the path. */
bool transient_oscillates(const struct model_search *s, const struct transient *t, size_t state)
{
    const struct ball *x = transient_get_checkpoints(s, t->output, state);
    const double change = fabs(x[STEADY_CHECKPOINTS - 1].value - x[0].value);
    double path = 0;
    for (size_t k = 1; k < STEADY_CHECKPOINTS; k++)
        path += fabs(x[k].value - x[k - 1].value);
    if (s->steady.falls_back) {
        const struct transient_range r = transient_get_extrema(s, t, state);
        path = fmax(path, 2 * (r.high - r.low) - change);
    }
    return path > DETOUR_MIN * change + TRANSIENT_REST * t->state[state].peak;
}

size_t transient_count_outside(const struct model_search *s, const struct transient *t,
                               const struct ball *solution)
{
    size_t count = 0;
    for (size_t i = 0; i < s->state_count; i++) {
        const struct transient_range r = transient_get_extrema(s, t, i);
        const double rest = TRANSIENT_REST * t->state[i].peak + solution[i].error;
        const double margin = r.high - r.low <= rest ? rest : -EDGE * (r.high - r.low);
        count += !search_omits(s, i) &&
                 !(solution[i].value >= r.low - margin && solution[i].value <= r.high + margin);
    }
    return count;
}

double transient_wrap(const struct model_search *s, size_t state, double x)
{
    return s->steady.angles[state] ? x - 2 * M_PI * round(x / (2 * M_PI)) : x;
}

bool transient_tell_apart(const struct model_search *s, size_t state, struct ball x, struct ball y)
{
    return fabs(transient_wrap(s, state, x.value - y.value)) > 2 * (x.error + y.error);
}

double transient_find_noise(const struct transient *t, size_t state, struct ball sample)
{
    const double error = isfinite(sample.error) ? sample.error : 0;
    return fmin(NOISE_ERRORS * error, NOISE_MAX * t->largest_peak) +
           NOISE_MIN * t->state[state].peak;
}

/* The products of opposite entries of the Jacobian do not depend on the units of the states. */
double transient_find_rate(const struct model_search *s, const struct ball *shooting)
{
    const size_t size = search_count_equations(s);
    const struct ball *jacobian = shooting + size;
    double square = 0;
    for (size_t i = 0; i < s->state_count; i++)
        for (size_t j = 0; j <= i; j++)
            square =
                fmax(square, fabs(jacobian[i * size + j].value * jacobian[j * size + i].value));
    return isnormal(square) ? sqrt(square) : 1;
}

const struct ball *transient_get_checkpoints(const struct model_search *s,
                                             const struct ball *output, size_t state)
{
    return output + s->state_count + state * search_count_checkpoints(s);
}

struct transient_range transient_find_range(const struct model_search *s, const struct ball *output,
                                            size_t state)
{
    const struct ball *checkpoint = transient_get_checkpoints(s, output, state);
    struct transient_range r = {INFINITY, -INFINITY};
    for (size_t k = 0; k < search_count_checkpoints(s); k++) {
        const double value = transient_wrap(s, state, checkpoint[k].value);
        r = (struct transient_range){fmin(r.low, value), fmax(r.high, value)};
    }
    return r;
}

double transient_get_amplitude(const struct model_search *s, const struct ball *output,
                               size_t state)
{
    const double amplitude = transient_get_checkpoints(s, output, s->state_count)[state].value;
    return s->steady.angles[state] ? fmin(amplitude, M_PI) : amplitude;
}

struct ball transient_get_sample(const struct model_search *s, const struct ball *output,
                                 size_t signal, size_t age)
{
    if (s->steady.kind == STEADY_EQUILIBRIUM)
        return output[signal];
    const struct ball *samples =
        transient_get_checkpoints(s, output, s->state_count) + s->state_count;
    return samples[(signal + 1) * STEADY_SAMPLES - 1 - age];
}
