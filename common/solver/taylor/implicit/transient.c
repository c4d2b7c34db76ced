/* Finds transients that end before the first node of a step. See implicit.h.
 *
 * The defect is sampled only between the nodes, so it shows nothing of the first 1 % of a step.
 * That is harmless while steps grow gradually, but a discontinuity may start a pulse of any width.
 * The rates at the start of the step do not reveal it either, because a pulse may rise from zero.
 * However, it needs an exponential, a divisor or a high power whose argument changes fast, and all
 * these arguments have marks (graph.h). */
#include "common/solver/taylor/implicit/implicit.h"

#include "common/base/extremes.h"
#include <math.h>

#define CHANGE_MAX 2   /* of an argument up to the first node, over its scale */
#define EXP_RANGE  745 /* beyond it, exp has underflowed or overflowed */
#define TANH_RANGE 20  /* beyond it, tanh rounds to 1 */

/* Returns the change of a state, or of a polynomial in time, from the start of the step to its
 * first node. A state's terms beyond its collocation polynomial still depend on the batch. */
static double find_early_change(const struct system_work *w, const struct function *f, size_t k)
{
    double change = 0;
    for (size_t j = f->state != NO_INDEX ? STAGES + 1 : (size_t)f->terms; j-- > 1;)
        change = (change + f->series[j * w->lanes + k]) * collocation_node[0] * w->step[k];
    return change;
}

/* Returns the change of a mark's argument over which its function varies by about a factor of e.
 * That is infinite where the function is constant, and for a power that is low or rising. */
static double find_scale(const struct monitor *m, size_t k, double change)
{
    const double start = m->argument.series[k], end = start + change;
    if (graph_marks_zero(m->kind))
        return fabs(start);
    if (m->kind == GRAPH_BASE) {
        const double n = m->exponent[k];
        return fabs(n) > GRAPH_POWER_SEEN && n * start * change < 0 ? fabs(start / n) : INFINITY;
    }
    const double range = m->kind == GRAPH_EDGE ? TANH_RANGE : EXP_RANGE;
    return find_greater(start, end) < -range || find_lesser(start, end) > range ? INFINITY : 1;
}

static double judge_mark(const struct monitor *m, size_t k, double change)
{
    const double allowed = CHANGE_MAX * find_scale(m, k, change);
    return fabs(change) > allowed && !is_deselected(m, k) ? fabs(change) / allowed : 0;
}

double transient_find_excess(const struct system_work *w, size_t k)
{
    const struct lane_step *s = w->stiff->lane[k];
    if (w->program.time[k] != w->lane[k].last_crossing && s->step < 2 * GROWTH_MAX * s->smooth_step)
        return 0;
    const struct program *p = &w->program;
    const struct step_functions *f = &w->stiff->functions;
    double excess = 0;
    for (size_t i = f->mark_begin; i < f->count; i++)
        excess = find_greater(judge_mark(f->list[i].monitor, k, f->increment[i].at[0]), excess);
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++)
        if (m->side == NULL && m->argument.terms != p->order)
            excess = find_greater(judge_mark(m, k, find_early_change(w, &m->argument, k)), excess);
    return excess;
}
