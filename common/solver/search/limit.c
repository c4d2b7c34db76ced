/* See limit.h. */
#include "common/solver/search/limit.h"

#include <float.h>

/* The *tail* of a state is its largest distance from its final value since a checkpoint. From about
 * a quarter of the span to half of it, the tail must shrink by this factor, for which a power of t
 * would need an exponent below -9. It must then be negligible. */
#define SHRINKAGE 1e-3
enum { QUARTER = STEADY_CHECKPOINTS - 5, HALF = STEADY_CHECKPOINTS - 3 };

#define ERROR_MAX  1e-3   /* of its peak: a state with a larger error may not have converged */
#define TINY_ERROR 1e-200 /* an error that even a vanishing state may have */
#define DECAY_SPAN 40.0   /* decay times, after which a tail is negligible */
#define ANYWHERE   1e100  /* the error of a state that drifts */
#define SPAN_RATIO 16.0   /* of two attempts */

/* Without a transient, the span is unknown, and begins at the fastest time scale. */
enum { ATTEMPTS = 2, ATTEMPTS_WITHOUT_TRANSIENT = 12, STEPS_MAX = 100000 };

struct limit_state {
    struct ball x;
    bool is_needed;
    bool drifts; /* it has not converged, but no output shows it */
};

struct limit {
    enum { LIMIT_IDLE, LIMIT_AT_START, LIMIT_RUNNING, LIMIT_CONVERGED } status;
    bool is_partial;  /* only some omitted states are requested */
    bool was_limited; /* the point, without the errors of those states */
    int attempts;     /* that are left */
    double span;
    struct limit_state *state;
};

struct limits {
    const struct model_search *search;
    struct shooting *shooting;
    struct transients *transients;
    struct limit *of; /* [capacity] */
};

struct limits *limits_create(struct shooting *shooting, struct transients *transients)
{
    struct search_context *c = shooting->points->context;
    struct limits *all = search_allocate(c, 1, sizeof *all);
    *all = (struct limits){c->search, shooting, transients, NULL};
    all->of = search_allocate(c, c->capacity, sizeof *all->of);
    struct limit_state *state =
        search_allocate(c, c->capacity * c->search->state_count, sizeof *state);
    for (size_t i = 0; i < c->capacity; i++)
        all->of[i].state = state + i * c->search->state_count;
    return all;
}

/* ---- requests ---- */

/* An omitted state keeps its initial value, which could be mistaken for its limit. */
void limits_request_omitted(struct limits *all, size_t index, const struct transient *continued)
{
    const struct model_search *s = all->search;
    struct search_point *point = &all->shooting->points->point[index];
    struct limit *l = &all->of[index];
    const double time = continued->elapsed - DECAY_SPAN / point->parameter[s->at.mu].value;
    *l = (struct limit){.was_limited = point->is_limited,
                        .attempts = ATTEMPTS,
                        .span = 2 * time,
                        .state = l->state};
    for (size_t i = 0; i < s->state_count; i++) {
        const struct transient_state *x = &continued->state[i];
        l->state[i].is_needed = x->high != x->low && shooting_is_resting(all->shooting, index, i);
        if (!l->state[i].is_needed)
            continue;
        if (s->steady.is_automatic)
            point->parameter[s->at.state + i].value = x->value;
        point->parameter[s->at.state + i].error += 2 * (x->high - x->low);
        point->is_limited = l->is_partial = true;
    }
    if (l->is_partial && s->stage[SEARCH_LIMIT] != NULL)
        l->status = LIMIT_RUNNING;
}

static bool has_almost_stopped(const struct model_search *s, const struct transient *t)
{
    bool has_any = false;
    if (t->elapsed == 0 || t->has_failed || transient_is_sensitive(t))
        return false;
    for (size_t i = 0; i < s->state_count; i++) {
        const struct transient_range r = transient_find_range(s, t->output, i);
        if (search_omits(s, i))
            continue;
        if (r.high - r.low <= TRANSIENT_REST * t->state[i].peak)
            has_any = true;
        else if (s->steady.shown[i] || transient_oscillates(s, t, i))
            return false;
    }
    return has_any;
}

void limits_request_state(struct limits *all, size_t index)
{
    const struct model_search *s = all->search;
    const struct transient *t = &all->transients->of[index];
    struct limit *l = &all->of[index];
    if (s->stage[SEARCH_LIMIT] == NULL)
        return;
    *l = (struct limit){.status = LIMIT_AT_START, .span = t->elapsed, .state = l->state};
    if (!s->steady.has_transient)
        l->attempts = ATTEMPTS_WITHOUT_TRANSIENT;
    else if (has_almost_stopped(s, t))
        l->attempts = ATTEMPTS;
    for (size_t i = 0; i < s->state_count; i++)
        l->state[i] = (struct limit_state){{t->state[i].initial, 0}, !search_omits(s, i), false};
}

/* ---- the integration ---- */

static void try_longer(struct limit *l)
{
    l->span *= SPAN_RATIO;
    l->status = --l->attempts > 0 ? LIMIT_RUNNING : LIMIT_IDLE;
}

static bool load_transient(void *arg, size_t trial, struct ball *parameter)
{
    const struct limits *all = arg;
    if (all->of[trial].status != LIMIT_RUNNING)
        return false;
    transients_load_repetition(all->transients, trial, 0, parameter);
    parameter[all->search->at.span].value = all->of[trial].span;
    stage_limit_steps(all->shooting->points->context->stage[SEARCH_LIMIT], STEPS_MAX);
    return true;
}

/* Returns the limit of a state, whose error is infinite unless the state has converged. */
static struct ball find_limit(const struct ball *checkpoint, struct transient_state *state)
{
    const struct ball end = checkpoint[STEADY_CHECKPOINTS - 1];
    double earlier_tail = 0, tail = 0, noise = 0;
    for (size_t k = 0; k < STEADY_CHECKPOINTS; k++) {
        const double distance = search_find_distance(checkpoint[k], end);
        state->peak = fmax(state->peak, fabs(checkpoint[k].value));
        earlier_tail = k >= QUARTER ? fmax(earlier_tail, distance) : 0;
        tail = k >= HALF ? fmax(tail, distance) : 0;
        noise = k >= HALF ? fmax(noise, checkpoint[k].error + end.error) : 0;
    }
    const double error = end.error + tail + DBL_EPSILON * fabs(end.value);
    const bool has_converged =
        tail <= fmin(SHRINKAGE * earlier_tail, DBL_EPSILON * state->peak) + noise &&
        error <= ERROR_MAX * state->peak + TINY_ERROR;
    return (struct ball){end.value, has_converged ? error : INFINITY};
}

/* An omitted state that was not requested may accumulate. It then keeps its initial value. */
static void store_transient(void *arg, size_t trial, const struct trial_result *result)
{
    const struct limits *all = arg;
    const struct steady_search *steady = &all->search->steady;
    struct transient_state *state = all->transients->of[trial].state;
    struct limit *l = &all->of[trial];
    bool has_converged = false, shows_drift = false;
    for (size_t i = 0; i < all->search->state_count; i++) {
        const struct ball x = find_limit(result->output + i * STEADY_CHECKPOINTS, &state[i]);
        struct limit_state *own = &l->state[i];
        own->x = isfinite(x.error) ? x : (struct ball){state[i].initial, 0};
        own->drifts = own->is_needed && !isfinite(x.error);
        has_converged |= own->is_needed && !own->drifts;
        shows_drift |= own->drifts && steady->shown[i];
    }
    if (result->failure != NULL)
        l->status = LIMIT_IDLE;
    else if (has_converged && !shows_drift)
        l->status = LIMIT_CONVERGED;
    else
        try_longer(l);
}

/* ---- the rates at the limit ---- */

static bool load_state(void *arg, size_t trial, struct ball *parameter)
{
    const struct limits *all = arg;
    const struct limit *l = &all->of[trial];
    if (l->status != LIMIT_AT_START && l->status != LIMIT_CONVERGED)
        return false;
    transients_load_repetition(all->transients, trial, 0, parameter);
    for (size_t i = 0; i < all->search->state_count; i++)
        parameter[all->search->at.state + i] =
            (struct ball){l->state[i].x.value, l->state[i].drifts ? ANYWHERE : l->state[i].x.error};
    for (size_t k = 0; k < all->search->steady.law_count; k++)
        parameter[all->search->at.slack + k].value = 0;
    return true;
}

static void adopt_omitted(const struct limits *all, size_t index)
{
    struct search_point *point = &all->shooting->points->point[index];
    const struct limit *l = &all->of[index];
    point->is_limited = l->was_limited;
    for (size_t i = 0; i < all->search->state_count; i++) {
        const struct ball x = l->state[i].x;
        if (!l->state[i].is_needed)
            continue;
        point->parameter[all->search->at.state + i] = x;
        point->is_limited |=
            !search_is_accurate(all->shooting->points->context, x.error, fabs(x.value));
    }
}

/* A transient that has moved cannot stay on an unstable equilibrium. The neutral direction has the
 * exponent 0, which rounding must not hide. */
static void adopt_state(const struct limits *all, size_t index, const struct ball *output)
{
    const struct search_layout *at = &all->search->at;
    struct ball *parameter = all->shooting->points->point[index].parameter,
                *mu = parameter + at->mu;
    for (size_t i = 0; i < all->search->state_count; i++)
        parameter[at->state + i] = all->of[index].state[i].x;
    if (!shooting_examine(all->shooting, index, output))
        return;
    if (parameter[at->stable].value == 0)
        *mu = (struct ball){0, fabs(mu->value) + mu->error};
    if (parameter[at->stable].value >= 0 || all->of[index].status == LIMIT_AT_START ||
        shooting_is_unstable_only_in_zeros(all->shooting, index, all->transients->of[index].state))
        all->shooting->shot[index] = (struct shot){.status = SHOT_FOUND};
}

/* A state may drift if no rate depends on it at this point, as the integral of a controller does if
 * its gain is 0. */
static bool is_at_rest(const struct model_search *s, const struct limit *l, const struct ball *rate)
{
    const size_t size = search_count_equations(s);
    const struct ball *jacobian = rate + size;
    bool is = true;
    for (size_t j = 0; j < s->state_count; j++) {
        const bool drifts = l->state[j].drifts;
        is &= drifts || fabs(rate[j].value) <= (l->status == LIMIT_AT_START ? 0 : rate[j].error);
        for (size_t i = 0; drifts && i < s->state_count; i++)
            is &= jacobian[i * size + j].value == 0 && jacobian[i * size + j].error == 0;
    }
    return is;
}

static void store_state(void *arg, size_t trial, const struct trial_result *result)
{
    const struct limits *all = arg;
    struct limit *l = &all->of[trial];
    const bool rests = is_at_rest(all->search, l, result->output);
    if (l->is_partial)
        adopt_omitted(all, trial);
    else if (rests)
        adopt_state(all, trial, result->output);
    if (l->is_partial || rests || l->attempts == 0) {
        l->status = LIMIT_IDLE;
    } else if (l->status == LIMIT_AT_START) {
        l->status = LIMIT_RUNNING;
        l->span = fmax(l->span, SPAN_RATIO / transient_find_rate(all->search, result->output));
    } else {
        try_longer(l);
    }
}

void limits_solve(struct limits *all)
{
    const struct search_points *points = all->shooting->points;
    struct stage *const *stage = points->context->stage;
    if (stage[SEARCH_LIMIT] == NULL)
        return;
    do
        stage_solve(stage[SEARCH_SHOOTING], points->count, load_state, store_state, all);
    while (stage_solve(stage[SEARCH_LIMIT], points->count, load_transient, store_transient, all));
    for (size_t i = 0; i < points->count; i++) /* in case the call was stopped */
        all->of[i].status = LIMIT_IDLE;
}
