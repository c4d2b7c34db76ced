/* See steady.h. */
#include "common/solver/search/steady.h"

#include "common/base/buf.h"
#include "common/solver/search/shooting.h"
#include <math.h>
#include <string.h>

#define WINDOW_START 0.8  /* of a transient: the amplitudes are those of the rest */
#define RETURN_MAX   0.05 /* relative distance of a return that suggests a longer orbit */
#define QUIET        1e10 /* times the error of an equilibrium: a smaller oscillation is noise */

enum { DOUBLINGS = 3, LAST = STEADY_SAMPLES - 1 };

/* The trajectory from which a point takes its guesses. */
struct transient {
    bool is_open;                          /* the point needs another guess */
    double state[STEADY_STATES_MAX], span; /* of its next part */
    struct ball *output;                   /* of its last part */
    size_t returns;                        /* of the last guess */
    double closest;                        /* distance of the returns so far */
};

struct steady {
    const struct model_search *search;
    struct search_points *points;
    struct stage *stage;
    struct shooting shooting;
    struct transient *transient; /* [capacity] */
};

struct steady *steady_create(struct search_points *points)
{
    const struct search_context *c = points->context;
    if (c->search->steady.kind == STEADY_NONE)
        return NULL;
    struct steady *s = mem_alloc(1, sizeof *s);
    *s =
        (struct steady){.search = c->search, .points = points, .stage = c->stage[SEARCH_TRANSIENT]};
    shooting_init(&s->shooting, points);
    const size_t values = s->stage != NULL ? stage_count_values(s->stage) : 1;
    s->transient = mem_alloc(c->capacity, sizeof *s->transient);
    s->transient->output = mem_alloc(c->capacity * values, sizeof *s->transient->output);
    for (size_t i = 1; i < c->capacity; i++)
        s->transient[i].output = s->transient->output + i * values;
    return s;
}

void steady_destroy(struct steady *s)
{
    if (s == NULL)
        return;
    shooting_fini(&s->shooting);
    mem_free(s->transient->output);
    mem_free(s->transient);
    mem_free(s);
}

/* ---- transients ---- */

static bool is_angle(const struct steady *s, size_t state)
{
    return (s->search->steady.angles >> state & 1) != 0;
}

static double wrap(const struct steady *s, size_t state, double x)
{
    return is_angle(s, state) ? x - 2 * M_PI * round(x / (2 * M_PI)) : x;
}

static void restart_transient(struct steady *s, size_t index)
{
    const struct ball *x = s->points->point[index].parameter + s->search->at.state;
    for (size_t i = 0; i < s->search->state_count; i++)
        s->transient[index].state[i] = x[i].value;
}

static bool load_transient(void *arg, size_t trial, struct ball *parameter)
{
    const struct steady *s = arg;
    const struct search_layout *at = &s->search->at;
    const struct transient *t = &s->transient[trial];
    const bool is_forced = s->search->steady.kind == STEADY_FORCED;
    const double span = is_forced ? ceil(t->span * (1 - 0x1p-40)) : t->span;
    search_point_load(s->points->context, &s->points->point[trial], parameter);
    for (size_t i = 0; i < s->search->state_count; i++)
        parameter[at->state + i].value = t->state[i];
    parameter[at->span].value = span;
    parameter[at->window].value = is_forced ? floor(WINDOW_START * span) : WINDOW_START * span;
    if (!s->search->steady.has_transient)
        stage_limit_steps(s->stage, newton_allow_steps(&s->shooting.newton.iteration[trial]));
    return t->is_open;
}

static void store_transient(void *arg, size_t trial, const struct trial_result *result)
{
    const struct steady *s = arg;
    const size_t n = s->search->state_count;
    struct transient *t = &s->transient[trial];
    memcpy(t->output, result->output, stage_count_values(s->stage) * sizeof *t->output);
    t->returns = 0;
    t->closest = INFINITY;
    for (size_t i = 0; i < n; i++) {
        t->state[i] = wrap(s, i, transient_end(t->output, n)[i].value);
        t->is_open &= isfinite(t->state[i]) != 0;
    }
    if (!t->is_open && s->search->steady.has_transient)
        s->shooting.shot[trial].failure = "the transient fails, diverges or is stopped; solve the "
                                          "job without \"steady\" to see why";
}

static double get_sample(const struct transient *t, size_t signal, size_t k)
{
    return transient_samples(t->output, signal)[k].value;
}

/* A state may vanish on the section, so its scale is its amplitude. */
static struct ball find_scale(const struct steady *s, const struct transient *t, size_t state)
{
    const double amplitude = transient_amplitude(t->output, s->search->state_count)[state].value;
    return (struct ball){is_angle(s, state) ? fmin(amplitude, M_PI) : amplitude, 0};
}

/* Returns the relative distance of two samples, or NaN if one does not exist. */
static double measure_return(const struct steady *s, const struct transient *t, size_t a, size_t b)
{
    double sum = 0;
    for (size_t i = 0; i < s->search->state_count; i++) {
        const double gap = wrap(s, i, get_sample(t, i, a) - get_sample(t, i, b));
        const double ratio = gap != 0 ? gap / fmax(find_scale(s, t, i).value, fabs(gap) / 2) : 0;
        sum += ratio * ratio;
    }
    return sqrt(sum);
}

static double measure_time(const struct steady *s, const struct transient *t, size_t a, size_t b)
{
    return fabs(get_sample(t, s->search->state_count, a) -
                get_sample(t, s->search->state_count, b));
}

/* Starts a shot from a sample. Only an autonomous orbit uses the period. */
static void shoot_from_sample(struct steady *s, size_t index, size_t sample, double cycle)
{
    const struct steady_search *steady = &s->search->steady;
    const struct transient *t = &s->transient[index];
    struct ball *parameter = s->points->point[index].parameter, scale[STEADY_STATES_MAX];
    for (size_t i = 0; i < s->search->state_count; i++) {
        const double x = get_sample(t, i, sample);
        parameter[s->search->at.state + i].value = steady->has_transient ? wrap(s, i, x) : x;
        scale[i] = steady->kind != STEADY_EQUILIBRIUM ? find_scale(s, t, i) : (struct ball){0, 0};
    }
    if (steady->kind == STEADY_AUTONOMOUS)
        parameter[s->search->at.cycle].value = cycle;
    shooting_start(&s->shooting, index, scale);
}

/* A weakly nonlinear limit cycle looks to Newton's method like the stable focus that it surrounds.
 * So an oscillation about an equilibrium must decay, with at least a third of the predicted rate.
 */
static bool keeps_oscillating(const struct steady *s, size_t index, size_t state)
{
    const struct transient *t = &s->transient[index];
    const struct ball *parameter = s->points->point[index].parameter;
    const struct ball x = parameter[s->search->at.state + state];
    double early = 0, above = 0, below = 0;
    for (size_t k = 0; k <= LAST / 2; k++) {
        early = fmax(early, fabs(get_sample(t, state, k) - x.value));
        above = fmax(above, get_sample(t, state, LAST - k) - x.value);
        below = fmax(below, x.value - get_sample(t, state, LAST - k));
    }
    const double decay = fmax(exp(parameter[s->search->at.mu].value * t->span / 6), 1e-4);
    return fmin(above, below) > 2 * decay * early + QUIET * x.error;
}

static void solve_shots(struct steady *s)
{
    const struct steady_search *steady = &s->search->steady;
    const bool must_decay = steady->has_transient && steady->kind == STEADY_EQUILIBRIUM;
    shooting_solve(&s->shooting);
    for (size_t i = 0; i < s->points->count; i++) {
        struct shot *shot = &s->shooting.shot[i];
        for (size_t k = 0; must_decay && s->transient[i].is_open && k < s->search->state_count; k++)
            if (shot->status == SHOT_FOUND && keeps_oscillating(s, i, k))
                *shot = (struct shot){.failure = STEADY_UNSETTLED};
        s->transient[i].is_open &= shot->status != SHOT_FOUND;
    }
}

/* ---- with "after" ---- */

/* Tries the first return, and then each one that is much closer than all earlier ones. */
static bool shoot_next_return(struct steady *s, size_t index)
{
    struct transient *t = &s->transient[index];
    const bool is_orbit = s->search->steady.kind != STEADY_EQUILIBRIUM;
    while (t->is_open && t->returns < (is_orbit ? STEADY_RETURNS_MAX : 1)) {
        const size_t earlier = LAST - ++t->returns;
        const double distance = is_orbit ? measure_return(s, t, LAST, earlier) : 0;
        const bool is_close =
            distance < t->closest / 2 && (t->returns == 1 || distance < RETURN_MAX);
        t->closest = fmin(t->closest, distance);
        if (is_close) {
            s->points->point[index].parameter[s->search->at.returns].value = (double)t->returns;
            shoot_from_sample(s, index, LAST, measure_time(s, t, LAST, earlier));
            return true;
        }
    }
    return false;
}

static void search_after_transient(struct steady *s)
{
    const size_t count = s->points->count;
    for (int part = 0; part <= DOUBLINGS; part++) {
        for (size_t i = 0; i < count; i++)
            s->transient[i].span =
                ldexp(s->points->point[i].parameter[s->search->at.after].value, part - (part > 0));
        bool has_shots = stage_solve(s->stage, count, load_transient, store_transient, s) > 0;
        while (has_shots) {
            has_shots = false;
            for (size_t i = 0; i < count; i++)
                has_shots |= shoot_next_return(s, i);
            if (has_shots)
                solve_shots(s);
        }
    }
}

/* ---- without "after" ---- */

/* The transient has four times the guessed period. Shoots from its first or its last crossing, with
 * the closest return that agrees with that guess. */
static void shoot_from_crossing(struct steady *s, size_t index, bool is_last)
{
    const struct transient *t = &s->transient[index];
    size_t sample = is_last ? LAST : 0;
    while (sample < LAST && isnan(get_sample(t, 0, sample)))
        sample++;
    double cycle = t->span / 4, closest = INFINITY;
    for (size_t k = 0; k <= LAST; k++) {
        const double time = measure_time(s, t, sample, k),
                     distance = measure_return(s, t, sample, k);
        if (time > t->span / 8 && time < t->span / 2 && distance < closest) {
            cycle = time;
            closest = distance;
        }
    }
    if (!isnan(get_sample(t, 0, sample)))
        shoot_from_sample(s, index, sample, cycle);
}

/* Newton's method needs a start near the section, and a good period. A short transient gives both.
 * Its first crossing suits an unstable orbit, and its last one a stable orbit. */
static void search_from_crossings(struct steady *s)
{
    const size_t count = s->points->count;
    for (size_t i = 0; i < count; i++)
        if (s->shooting.shot[i].status == SHOT_REVERSED)
            restart_transient(s, i);
    if (stage_solve(s->stage, count, load_transient, store_transient, s) == 0)
        return;
    for (int is_last = 0; is_last < 2; is_last++) {
        for (size_t i = 0; i < count; i++)
            if (s->transient[i].is_open)
                shoot_from_crossing(s, i, is_last);
        solve_shots(s);
    }
}

static void search_from_start(struct steady *s)
{
    const bool is_autonomous = s->search->steady.kind == STEADY_AUTONOMOUS;
    for (size_t i = 0; i < s->points->count; i++) {
        if (s->transient[i].is_open)
            shooting_start(&s->shooting, i, NULL);
        if (is_autonomous)
            s->transient[i].span = 4 * s->points->point[i].parameter[s->search->at.cycle].value;
    }
    solve_shots(s);
    if (is_autonomous)
        search_from_crossings(s);
}

void steady_solve(struct steady *s)
{
    struct search_point *point = s->points->point;
    for (size_t i = 0; i < s->points->count; i++) {
        s->transient[i].is_open = point[i].status == SEARCH_ACTIVE;
        s->shooting.shot[i] = (struct shot){
            .failure = "the transient does not return to the section; if an orbit exists, move "
                       "the section or increase \"after\""};
        restart_transient(s, i);
    }
    (s->search->steady.has_transient ? search_after_transient : search_from_start)(s);
    for (size_t i = 0; i < s->points->count; i++)
        if (point[i].status == SEARCH_ACTIVE && s->shooting.shot[i].status != SHOT_FOUND)
            search_point_end(&point[i], SEARCH_MISSING, s->shooting.shot[i].failure);
}
