/* See fallback.h. */
#include "common/solver/search/fallback.h"

#include <string.h>

#define NEARNESS                                                                                   \
    3.0 /* times nearer to an unstable solution: the start may be meant as its guess               \
         */
#define VISIT_MAX 1e-4 /* of its peak: a state this near a solution has reached it */

/* A state diverges if its change and its magnitude exceed these multiples of the previous ones.
 * Even a logarithm does so in every part. */
#define CHANGE_MIN 0.9
#define GROWTH_MIN 1.01

enum { GUESSES = STEADY_CHECKPOINTS + 12 }; /* see make_guess */

#define TWO_MEANINGS                                                                               \
    "the start lies near an unstable state, but leaves it; in \"steady\", set \"after\" to 0 for " \
    "that state, or "

static const char SETTLES_ELSEWHERE[] = TWO_MEANINGS "to \"auto\" for the one on which it settles";
static const char CIRCLES_ELSEWHERE[] = TWO_MEANINGS "store a variable too for the one it circles";

struct solution {
    struct shot shot;
    bool is_limited;
    struct ball *parameter;
};

struct fallback_point {
    struct solution direct, chosen;
    bool is_screened;  /* the screening has decided on the direct solution */
    bool has_visited;  /* the transient has come very near to that solution */
    bool is_undecided; /* see fallback_note_undecided */
    bool is_unsettled, seeks_centre;
    double elapsed; /* of the transient, at the last note */
    double *change; /* of each state in the last part */
    double *peak;   /* until its end */
    bool diverges;
};

struct fallback {
    const struct model_search *search;
    struct search_points *points;
    struct shooting *shooting;
    struct transients *transients;
    struct settling *settling;
    struct fallback_point *of; /* [capacity] */
    struct ball *parameter;    /* [capacity][2][parameter_count] */
    double *course;            /* [capacity][2][state_count] */
};

struct fallback *fallback_create(struct shooting *shooting, struct transients *transients,
                                 struct settling *settling)
{
    struct search_context *c = shooting->points->context;
    struct fallback *f = search_allocate(c, 1, sizeof *f);
    *f = (struct fallback){c->search, shooting->points, shooting, transients, settling, .of = NULL};
    f->of = search_allocate(c, c->capacity, sizeof *f->of);
    f->parameter =
        search_allocate(c, 2 * c->capacity * c->search->parameter_count, sizeof *f->parameter);
    f->course = search_allocate(c, 2 * c->capacity * c->search->state_count, sizeof *f->course);
    return f;
}

static void save_solution(const struct fallback *f, size_t index, struct solution *to)
{
    const struct search_point *point = &f->points->point[index];
    memcpy(to->parameter, point->parameter, f->search->parameter_count * sizeof *to->parameter);
    to->shot = f->shooting->shot[index];
    to->is_limited = point->is_limited;
}

static void restore_solution(const struct fallback *f, size_t index, const struct solution *from)
{
    struct search_point *point = &f->points->point[index];
    memcpy(point->parameter, from->parameter, f->search->parameter_count * sizeof *from->parameter);
    f->shooting->shot[index] = from->shot;
    point->is_limited = from->is_limited;
}

/* The transients have their own copies of the start. */
void fallback_start(struct fallback *f)
{
    const size_t size = f->search->parameter_count, n = f->search->state_count;
    memset(f->course, 0, 2 * n * f->points->count * sizeof *f->course);
    f->shooting->needs_attractor = false;
    for (size_t i = 0; i < f->points->count; i++)
        if (f->transients->of[i].is_running)
            shooting_start(f->shooting, i, NULL);
    shooting_solve(f->shooting);
    for (size_t i = 0; i < f->points->count; i++) {
        f->of[i] = (struct fallback_point){.direct.parameter = f->parameter + 2 * i * size,
                                           .chosen.parameter = f->parameter + (2 * i + 1) * size,
                                           .change = f->course + 2 * i * n,
                                           .peak = f->course + (2 * i + 1) * n};
        save_solution(f, i, &f->of[i].direct);
    }
    settling_screen(f->settling);
    for (size_t i = 0; i < f->points->count; i++) {
        f->of[i].is_screened = !f->transients->of[i].is_running;
        f->shooting->shot[i].status = SHOT_IDLE;
    }
    f->shooting->needs_attractor = true;
}

/* ---- the course of a transient to an equilibrium ---- */

static double get_checkpoint(const struct fallback *f, size_t index, size_t state, size_t k)
{
    return transient_get_checkpoints(f->search, f->transients->of[index].output, state)[k].value;
}

static bool is_at_direct_solution(const struct fallback *f, size_t index, size_t checkpoint)
{
    const struct ball *x = f->of[index].direct.parameter + f->search->at.state;
    bool is = true;
    for (size_t i = 0; i < f->search->state_count; i++)
        is &= search_omits(f->search, i) ||
              fabs(get_checkpoint(f, index, i, checkpoint) - x[i].value) <=
                  VISIT_MAX * f->transients->of[index].state[i].peak + x[i].error;
    return is;
}

/* Whether a state keeps growing without turning, or has no value. */
static bool runs_away(const struct fallback *f, size_t index, size_t state, double change)
{
    const struct transient *t = &f->transients->of[index];
    const struct transient_state *x = &t->state[state];
    return !isfinite(change) ||
           (!search_omits(f->search, state) && !transient_oscillates(f->search, t, state) &&
            fabs(x->value) > GROWTH_MIN * f->of[index].peak[state] &&
            change > fmax(CHANGE_MIN * f->of[index].change[state], TRANSIENT_REST * x->peak));
}

void fallback_note_part(struct fallback *f)
{
    for (size_t k = 0; f->search->steady.kind == STEADY_EQUILIBRIUM && k < f->points->count; k++) {
        const struct transient *t = &f->transients->of[k];
        struct fallback_point *p = &f->of[k];
        if (t->elapsed == p->elapsed)
            continue;
        p->elapsed = t->elapsed;
        p->diverges = false;
        for (size_t i = 0; i < f->search->state_count; i++) {
            const double change = fabs(t->state[i].value - get_checkpoint(f, k, i, 0));
            p->diverges |= runs_away(f, k, i, change);
            p->change[i] = change;
            p->peak[i] = t->state[i].peak;
        }
        for (size_t checkpoint = 0; checkpoint < STEADY_CHECKPOINTS; checkpoint++)
            p->has_visited |= is_at_direct_solution(f, k, checkpoint);
    }
}

void fallback_note_undecided(struct fallback *f, size_t index)
{
    f->of[index].is_undecided = true;
}

static bool oscillates(const struct fallback *f, size_t index)
{
    for (size_t i = 0; i < f->search->state_count; i++)
        if (!search_omits(f->search, i) &&
            transient_oscillates(f->search, &f->transients->of[index], i))
            return true;
    return false;
}

/* ---- the equilibrium inside an oscillation ---- */

/* Returns the distance of a solution from the start, in units of the ranges of the states. */
static double measure_distance(const struct fallback *f, size_t index, const struct ball *solution)
{
    double distance = 0;
    for (size_t i = 0; i < f->search->state_count; i++) {
        const struct transient_state *x = &f->transients->of[index].state[i];
        if (x->high > x->low)
            distance = hypot(distance, (solution[i].value - x->initial) / (x->high - x->low));
    }
    return distance;
}

static bool is_wholly_outside(const struct fallback *f, size_t index, const struct ball *solution)
{
    const struct model_search *s = f->search;
    return transient_count_outside(s, &f->transients->of[index], solution) ==
           s->state_count - search_count_states(s, s->steady.omitted);
}

/* Returns how far a solution lies outside the last part, in units of the ranges of the states. */
static double measure_gap(const struct fallback *f, size_t index, const struct ball *solution)
{
    const struct transient *t = &f->transients->of[index];
    double gap = 0;
    for (size_t i = 0; i < f->search->state_count; i++) {
        const struct transient_range r = transient_get_extrema(f->search, t, i);
        const double excess = fmax(r.low - solution[i].value, solution[i].value - r.high);
        if (!search_omits(f->search, i) && excess > TRANSIENT_REST * t->state[i].peak)
            gap += excess / (r.high - r.low + excess);
    }
    return gap;
}

/* A slow state may stay to one side of its equilibrium. So the best solution is the one that lies
 * outside in the fewest states, and then by clearly the least. A state that seems to diverge may
 * only be on its way to the oscillation, which a solution wholly inside shows. */
static bool is_better_centre(const struct fallback *f, size_t index)
{
    const struct model_search *s = f->search;
    const struct fallback_point *p = &f->of[index];
    const struct ball *x = f->points->point[index].parameter + s->at.state;
    const struct ball *y = p->chosen.parameter + s->at.state;
    const size_t outside[] = {transient_count_outside(s, &f->transients->of[index], x),
                              transient_count_outside(s, &f->transients->of[index], y)};
    if (is_wholly_outside(f, index, x) || (p->diverges && outside[0] > 0))
        return false;
    if (p->chosen.shot.status != SHOT_FOUND)
        return true;
    const double gap[] = {measure_gap(f, index, x), measure_gap(f, index, y)};
    if (outside[0] != outside[1])
        return outside[0] < outside[1];
    if (2 * fmin(gap[0], gap[1]) < fmax(gap[0], gap[1]))
        return gap[0] < gap[1];
    const bool is_direct =
        p->direct.shot.status == SHOT_FOUND &&
        memcmp(y, p->direct.parameter + s->at.state, s->state_count * sizeof *y) == 0;
    return !is_direct && measure_distance(f, index, x) < measure_distance(f, index, y);
}

/* The guesses are the checkpoints of the last part, their mean, and points that approach the
 * minima from halfway up. Those suit spikes, which leave the checkpoints near other equilibria. */
static double make_guess(const struct fallback *f, size_t index, size_t state, size_t number)
{
    if (number < STEADY_CHECKPOINTS)
        return get_checkpoint(f, index, state, number);
    const struct transient_range r =
        transient_get_extrema(f->search, &f->transients->of[index], state);
    if (number > STEADY_CHECKPOINTS)
        return r.low + ldexp(r.high - r.low, STEADY_CHECKPOINTS - (int)number);
    double sum = 0;
    for (size_t k = 0; k < STEADY_CHECKPOINTS; k++)
        sum += get_checkpoint(f, index, state, k);
    return sum / STEADY_CHECKPOINTS;
}

static void shoot_from_guess(struct fallback *f, size_t index, size_t number)
{
    restore_solution(f, index, &f->of[index].direct);
    for (size_t i = 0; i < f->search->state_count; i++)
        if (!search_omits(f->search, i))
            f->points->point[index].parameter[f->search->at.state + i].value =
                make_guess(f, index, i, number);
    shooting_start(f->shooting, index, NULL);
}

/* A stable equilibrium may coexist with the oscillation, but an unstable one that lies elsewhere
 * would make a chart jump. */
static void find_centres(struct fallback *f)
{
    const struct search_layout *at = &f->search->at;
    f->shooting->needs_attractor = false;
    for (size_t number = 0; number < GUESSES; number++) {
        for (size_t i = 0; i < f->points->count; i++)
            if (f->of[i].seeks_centre)
                shoot_from_guess(f, i, number);
        shooting_solve(f->shooting);
        for (size_t i = 0; i < f->points->count; i++)
            if (f->of[i].seeks_centre && f->shooting->shot[i].status == SHOT_FOUND &&
                is_better_centre(f, i))
                save_solution(f, i, &f->of[i].chosen);
    }
    for (size_t i = 0; i < f->points->count; i++) {
        struct solution *c = &f->of[i].chosen;
        if (f->of[i].seeks_centre && !f->of[i].diverges && c->parameter[at->stable].value < 0 &&
            is_wholly_outside(f, i, c->parameter + at->state))
            c->shot = (struct shot){.failure = settling_explain_failure(f->search)};
    }
}

/* ---- the choice ---- */

/* A transient may stay on an unstable solution by a symmetry, which its perturbed copies break. If
 * they stay too, a state that has underflowed may hold it there. */
static bool rests_on_direct_solution(const struct fallback *f, size_t index)
{
    const struct transient *t = &f->transients->of[index];
    const struct ball *parameter = f->of[index].direct.parameter;
    return transient_count_outside(f->search, t, parameter + f->search->at.state) == 0 &&
           (parameter[f->search->at.stable].value >= 0 || transient_is_sensitive(t) ||
            !transient_may_have_underflowed(f->search, t));
}

/* Returns whether an unsettled point gets a solution, and decides whether that may differ from the
 * direct one. A transient that is merely slow gets none. */
static bool plan_equilibrium(struct fallback *f, size_t index, bool is_carried)
{
    const struct model_search *s = f->search;
    struct fallback_point *p = &f->of[index];
    const bool is_found = p->direct.shot.status == SHOT_FOUND;
    const bool is_stable = is_found && p->direct.parameter[s->at.stable].value > 0;
    if (p->is_screened)
        return !is_carried || is_stable || oscillates(f, index);
    if (p->is_undecided) { /* the exact transient may stay on a solution that it has visited */
        p->seeks_centre = !is_stable && !(is_found && p->has_visited);
        return !is_carried || is_stable || !p->has_visited;
    }
    p->seeks_centre = oscillates(f, index);
    return p->diverges || p->seeks_centre ||
           (!is_carried && is_found && rests_on_direct_solution(f, index));
}

static void choose_direct_solution(struct fallback *f, size_t index, bool is_carried)
{
    if (f->search->steady.kind != STEADY_EQUILIBRIUM || plan_equilibrium(f, index, is_carried))
        restore_solution(f, index, &f->of[index].direct);
    save_solution(f, index, &f->of[index].chosen);
}

/* Whether the start is much nearer to an unstable direct solution than to the one of the point, in
 * each state in which they differ. */
static bool has_two_meanings(const struct fallback *f, size_t index)
{
    const struct model_search *s = f->search;
    const struct solution *direct = &f->of[index].direct;
    const struct ball *x = f->points->point[index].parameter + s->at.state;
    const struct ball *y = direct->parameter + s->at.state;
    bool differs = false;
    for (size_t i = 0; i < s->state_count; i++) {
        const double start = f->transients->of[index].state[i].initial;
        if (search_omits(s, i) || !transient_tell_apart(s, i, x[i], y[i]))
            continue;
        if (NEARNESS * fabs(transient_wrap(s, i, y[i].value - start)) >
            fabs(transient_wrap(s, i, x[i].value - start)))
            return false;
        differs = true;
    }
    return differs && direct->shot.status == SHOT_FOUND &&
           direct->parameter[s->at.stable].value < 0;
}

void fallback_finish(struct fallback *f, bool is_carried)
{
    const struct search_point *point = f->points->point;
    struct shot *shot = f->shooting->shot;
    const bool shows_only_stability =
        search_count_states(f->search, f->search->steady.shown) == 0 && f->search->find.count == 0;
    for (size_t i = 0; i < f->points->count; i++) {
        f->of[i].is_unsettled =
            point[i].status == SEARCH_ACTIVE &&
            (shot[i].status != SHOT_FOUND || point[i].parameter[f->search->at.returns].value != 1);
        if (f->of[i].is_unsettled)
            choose_direct_solution(f, i, is_carried);
    }
    if (f->search->steady.kind == STEADY_EQUILIBRIUM)
        find_centres(f);
    for (size_t i = 0; i < f->points->count; i++) {
        if (f->of[i].is_unsettled)
            restore_solution(f, i, &f->of[i].chosen);
        if (shot[i].status == SHOT_FOUND && shows_only_stability && has_two_meanings(f, i))
            shot[i] = (struct shot){.failure = f->of[i].is_unsettled ? CIRCLES_ELSEWHERE
                                                                     : SETTLES_ELSEWHERE};
    }
}
