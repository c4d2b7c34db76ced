/* See step_plan.h. */
#include "common/solver/noise/single_runs/step_plan.h"

#include "common/solver/noise/single_runs/brownian.h"
#include <math.h>

#define SPAN_STEPS_MIN 64
#define CHANGE_MAX     8.0  /* of the step, in one decision */
#define GROWTH_MAX     4.0  /* the same for a longer step, which is less safe */
#define GROWTH_AIM     0.75 /* the expected excess of a longer step */
#define IMPROVEMENT    1.2  /* of the excess, which must be reached within STALL_RUNGS */

enum {
    RUNG_MAX = 80, /* a step is then 2^-46 of the span, which the times hardly resolve */
    STALL_RUNGS = 10,
    SATURATED_STALL_RUNGS = 18, /* the same if the excess is above CHANGE_MAX */
    /* Quiet and abrupt phases may alternate. After so many repetitions, the steps stay short. */
    GROWTH_REPETITIONS = 2,
};

void step_plan_init(struct step_plan *p, double span)
{
    *p = (struct step_plan){.span = span, .count = 1, .least_excess = INFINITY};
}

static double find_rung_step(const struct step_plan *p, int rung)
{
    return ldexp(p->span / SPAN_STEPS_MIN * (rung % 2 == 1 ? M_SQRT1_2 : 1), -(rung / 2));
}

/* Returns the rung of the longest step that does not exceed the given one. */
static int find_rung(const struct step_plan *p, double step)
{
    int rung = 0;
    while (rung < RUNG_MAX && find_rung_step(p, rung) > step * (1 + 1e-9))
        rung++;
    return rung;
}

static int find_effective_rung(const struct stretch *s)
{
    return s->rung + 2 * s->depth;
}

double step_plan_find_step(const struct step_plan *p, size_t stretch)
{
    return find_rung_step(p, p->stretch[stretch].rung);
}

double step_plan_count_steps(const struct step_plan *p, size_t stretch)
{
    const int rung = find_effective_rung(&p->stretch[stretch]);
    return ldexp(SPAN_STEPS_MIN * (rung % 2 == 1 ? M_SQRT2 : 1), rung / 2);
}

bool step_plan_note_excess(struct step_plan *p, size_t stretch, double excess, bool may_saturate)
{
    const int rung = find_effective_rung(&p->stretch[stretch]);
    const bool is_saturated = may_saturate && excess >= CHANGE_MAX;
    if (is_saturated || excess < p->least_excess / IMPROVEMENT || isinf(p->least_excess)) {
        p->least_excess = is_saturated ? INFINITY : excess;
        p->least_rung = rung;
    }
    return rung < p->least_rung + (excess < CHANGE_MAX ? STALL_RUNGS : SATURATED_STALL_RUNGS);
}

bool step_plan_shorten(struct step_plan *p, double step, double excess)
{
    const int old = p->stretch->rung, rung = find_rung(p, step / fmin(excess, CHANGE_MAX));
    if (old == RUNG_MAX)
        return false;
    p->stretch->rung = rung > old ? rung : old + 1;
    return true;
}

void step_plan_restart(struct step_plan *p, double step)
{
    step_plan_init(p, p->span);
    p->stretch->rung = find_rung(p, step);
    p->repetitions = GROWTH_REPETITIONS;
}

void step_plan_refine_earlier(struct step_plan *p, size_t stretch)
{
    for (size_t k = 0; k < stretch; k++)
        p->stretch[k].depth++;
}

/* Returns the steps of depth 0 that the run has seen, including the next one, which is probed. */
static uint64_t count_seen_steps(const struct stretch *s, uint64_t taken)
{
    const uint64_t seen = (taken >> s->depth) + 1;
    return seen > s->length ? seen : s->length;
}

void step_plan_refine(struct step_plan *p, size_t stretch, uint64_t taken, double excess)
{
    struct stretch *s = &p->stretch[stretch];
    s->length = count_seen_steps(s, taken);
    s->depth += 1 + (excess > 2) + (excess > 4);
    p->count = stretch + 1;
    p->repetitions++;
}

void step_plan_adapt(struct step_plan *p, size_t stretch, uint64_t taken, double step,
                     double excess)
{
    struct stretch *s = &p->stretch[stretch];
    const int old = find_effective_rung(s);
    const int rung =
        find_rung(p, excess > 1 ? step / excess : step * fmin(GROWTH_AIM / excess, GROWTH_MAX));
    const bool may_grow = excess < GROWTH_AIM / M_SQRT2 && p->repetitions < GROWTH_REPETITIONS &&
                          p->count < STRETCHES_MAX / 2; /* the rest is kept for shorter steps */
    const bool is_better = excess > 1 ? rung > old : rung < old && may_grow;
    if (!is_better || stretch + 1 < p->count || p->count == STRETCHES_MAX)
        return;
    s->length = (count_seen_steps(s, taken) / BROWNIAN_PERIOD + 1) * BROWNIAN_PERIOD;
    p->stretch[p->count++] = (struct stretch){.rung = rung};
}
