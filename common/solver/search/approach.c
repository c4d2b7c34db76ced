/* See approach.h. */
#include "common/solver/search/approach.h"

#include <float.h>
#include <math.h>

#define SHRINKAGE  1e-3 /* of the first distance, and of the magnitude of the state */
#define NEGLIGIBLE 1e-6 /* of that magnitude; well above the tolerance of a transient */
#define ERRORS     100  /* times the error of the solution: a smaller distance is negligible too */
#define MARGIN     1.5  /* decay times that are added to the predicted length of a part */
#define CYCLES_MIN 2.5  /* in a part, so that it has a sample of each crossing */

/* A deviation may grow before it decays, as in a chain of compartments. So only the later parts
 * must reduce it. */
enum { PARTS_FREE = 2, PARTS_MAX = 8 };

/* A part may take this many steps, plus a multiple of those of the transient. */
enum { STEPS_FREE = 200000, STEPS_FACTOR = 8, STEPS_MAX = 1 << 29 };

void approaches_init(struct approaches *all, struct search_points *points)
{
    transients_init(&all->transients, points);
    all->of = search_allocate(points->context, points->context->capacity, sizeof *all->of);
    const size_t n = points->context->search->state_count;
    double *next =
        search_allocate(points->context, 2 * n * points->context->capacity, sizeof *next);
    for (size_t i = 0; i < points->context->capacity; i++, next += 2 * n)
        all->of[i] = (struct approach){.goal = next, .solution = next + n};
}

double approaches_measure_excess(const struct approaches *all, size_t index,
                                 const struct ball *output)
{
    const struct transient *t = &all->transients.of[index];
    const struct model_search *s = all->transients.points->context->search;
    const struct ball *parameter = all->transients.points->point[index].parameter;
    const size_t returns = (size_t)fmin(parameter[s->at.returns].value, STEADY_SAMPLES);
    double least = INFINITY;
    for (size_t age = 0; age < returns; age++) {
        double excess = 0;
        for (size_t i = 0; i < s->state_count; i++) {
            const struct ball x = transient_get_sample(s, output, i, age);
            const double gap = transient_wrap(s, i, x.value - parameter[s->at.state + i].value);
            const double goal = all->of[index].goal[i] + transient_find_noise(t, i, x);
            if (!search_omits(s, i))
                excess = isnan(gap) ? INFINITY : fmax(excess, fabs(gap) / goal);
        }
        least = fmin(least, excess);
    }
    return least;
}

static double predict_span(const struct approaches *all, size_t index)
{
    const struct model_search *s = all->transients.points->context->search;
    const struct ball *parameter = all->transients.points->point[index].parameter;
    const struct approach *a = &all->of[index];
    const double time =
        fmax((log(a->excess) + MARGIN) / -parameter[s->at.mu].value, CYCLES_MIN * a->cycle);
    return s->steady.kind == STEADY_FORCED ? time / a->cycle * parameter[s->at.returns].value
                                           : time;
}

/* Judges the last part of a transient, and plans the next one. */
static void judge_part(struct approaches *all, size_t index, const struct transient *last)
{
    struct approach *a = &all->of[index];
    struct transient *next = &all->transients.of[index];
    const double before = a->excess, steps_per_span = last->steps / last->span;
    a->excess = approaches_measure_excess(all, index, last->output);
    next->span = predict_span(all, index);
    /* Near an equilibrium the steps may grow, but not along an orbit. */
    const bool is_too_long = a->cycle > 0 && a->excess > 1 && isfinite(next->span) &&
                             steps_per_span * next->span > next->steps_max;
    if (last->has_failed || is_too_long)
        a->status = APPROACH_UNFINISHED;
    else if (a->excess <= 1)
        a->status = APPROACH_CONFIRMED;
    else if (a->parts == PARTS_MAX || !isnormal(next->span) ||
             (a->parts >= PARTS_FREE && a->excess > before / 2))
        a->status = APPROACH_REFUTED;
    a->refuted_until = a->status == APPROACH_REFUTED ? last->elapsed : 0;
    a->parts++;
    next->is_running = a->status == APPROACH_RUNNING;
}

static double find_goal(const struct model_search *s, const struct transient *t, size_t state,
                        struct ball solution)
{
    const struct ball x = transient_get_sample(s, t->output, state, 0);
    const double distance = fabs(transient_wrap(s, state, x.value - solution.value));
    const double size = s->steady.kind == STEADY_EQUILIBRIUM
                            ? fabs(solution.value)
                            : transient_get_amplitude(s, t->output, state);
    const double error = ERRORS * solution.error + DBL_MIN;
    return SHRINKAGE * (size > error ? fmin(distance, size) : distance) + NEGLIGIBLE * size + error;
}

/* Whether the last test has refuted the same solution, with a longer transient. */
static bool is_refuted(const struct model_search *s, const struct approach *a,
                       const struct transient *t, const struct ball *solution)
{
    bool is_same = t->elapsed < a->refuted_until;
    for (size_t i = 0; i < s->state_count; i++)
        is_same &=
            fabs(solution[i].value - a->solution[i]) <= ERRORS * solution[i].error + a->goal[i];
    return is_same;
}

void approaches_start(struct approaches *all, size_t index, const struct transient *from,
                      double cycle)
{
    const struct model_search *s = all->transients.points->context->search;
    const struct ball *solution = all->transients.points->point[index].parameter + s->at.state;
    struct approach *a = &all->of[index];
    if (is_refuted(s, a, from, solution)) {
        a->status = APPROACH_REFUTED;
        return;
    }
    struct transient *copy = &all->transients.of[index];
    transient_copy(s, copy, from);
    copy->steps_max = (int)fmin(STEPS_FREE + STEPS_FACTOR * (double)from->steps, STEPS_MAX);
    *a = (struct approach){APPROACH_RUNNING, a->goal, .cycle = cycle, .solution = a->solution};
    for (size_t i = 0; i < s->state_count; i++) {
        a->solution[i] = solution[i].value;
        a->goal[i] = find_goal(s, from, i, solution[i]);
    }
    judge_part(all, index, from);
}

void approaches_solve(struct approaches *all)
{
    const size_t count = all->transients.points->count;
    while (transients_advance(&all->transients))
        for (size_t i = 0; i < count; i++)
            if (all->of[i].status == APPROACH_RUNNING)
                judge_part(all, i, &all->transients.of[i]);
    for (size_t i = 0; i < count; i++) /* in case the call was stopped */
        all->transients.of[i].is_running = false;
}
