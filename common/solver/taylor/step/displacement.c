/* See displacement.h. */
#include "common/solver/taylor/step/displacement.h"

#include <math.h>

#define RESOLVED_ROUNDINGS 256

/* The part of a function's error that comes from one state, at the start of the step. */
static double find_error_term(const struct system_work *w, const struct partial *d, size_t k)
{
    const double rounding = 4 * UNIT_ROUNDOFF * fabs(w->program.state[d->state][k]);
    return fabs(d->value[k]) * (row_of(w, w->error, d->state)[k] + rounding);
}

double displacement_find_error(const struct system_work *w, const struct function *g, size_t k)
{
    double sum = g->noise != NULL ? UNIT_ROUNDOFF * g->noise[k] : 0;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        sum += find_error_term(w, d, k);
    return sum;
}

double displacement_find_resolution(const struct system_work *w, const struct function *g, size_t k)
{
    double size = fabs(g->series[k]);
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        size += fabs(d->value[k] * w->program.state[d->state][k]);
    return RESOLVED_ROUNDINGS * UNIT_ROUNDOFF * size;
}

struct displacement displacement_apply(const struct system_work *w, const struct function *g,
                                       double target, size_t k)
{
    const struct partial *worst = g->partial;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        worst = find_error_term(w, d, k) > find_error_term(w, worst, k) ? d : worst;
    double *state = &w->program.state[worst->state][k];
    const struct displacement d = {state, *state};
    *state += (target - g->series[k]) / worst->value[k];
    tape_run_start(w->program.tape);
    return d;
}

void displacement_undo(const struct system_work *w, struct displacement d)
{
    *d.state = d.original;
    tape_run_start(w->program.tape);
}
