/* See level_set.h. Each Gauss-Newton step is the least change in a norm with the weights 1/|x|, so
 * that a small concentration stays positive. With the gradients G of the laws, their residuals r
 * and W = diag |x|, the step is -W G' (G W G')^-1 r. */
#include "common/solver/search/level_set.h"

#include "common/numeric/lu.h"
#include <math.h>

#define WEIGHT_MIN 0x1p-300 /* lets a total rise from zero */

enum { STEPS = 4 }; /* a linear law needs only one */

static bool load_state(void *arg, size_t trial, struct ball *parameter)
{
    const struct search_points *p = arg;
    search_point_load(p->context, &p->point[trial], parameter);
    return p->point[trial].status == SEARCH_ACTIVE;
}

static void store_step(void *arg, size_t trial, const struct trial_result *result)
{
    const struct search_points *p = arg;
    const struct model_search *s = p->context->search;
    const size_t n = s->state_count, laws = s->steady.law_count, size = search_count_equations(s);
    const size_t first = n + search_count_neutral(s) - laws;
    const struct ball *residual = result->output + first;
    const struct ball *gradient = result->output + size + first * size;
    struct ball *x = p->point[trial].parameter + s->at.state;
    double *gram AUTO_FREE = mem_alloc(laws * laws, sizeof *gram), factor[STEADY_STATES_MAX];
    size_t pivot[STEADY_STATES_MAX];
    bool is_needed = false;
    for (size_t k = 0; k < laws; k++) {
        factor[k] = residual[k].value;
        is_needed |= fabs(residual[k].value) > residual[k].error;
        for (size_t j = 0; j < laws; j++)
            for (size_t i = 0; i < n; i++)
                gram[k * laws + j] += gradient[k * size + i].value * gradient[j * size + i].value *
                                      (fabs(x[i].value) + WEIGHT_MIN);
    }
    if (!is_needed || !lu_factor(laws, gram, pivot))
        return;
    lu_solve(laws, gram, pivot, factor);
    for (size_t i = 0; i < n; i++) {
        const double weight = fabs(x[i].value) + WEIGHT_MIN;
        for (size_t k = 0; k < laws; k++)
            x[i].value -= weight * gradient[k * size + i].value * factor[k];
    }
}

void level_set_project(struct search_points *points)
{
    const struct search_context *c = points->context;
    for (int step = 0; c->search->steady.law_count > 0 && step < STEPS; step++)
        stage_solve(c->stage[SEARCH_SHOOTING], points->count, load_state, store_step, points);
}
