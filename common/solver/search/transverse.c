/* See transverse.h. */
#include "common/solver/search/transverse.h"

#include "common/solver/search/stability.h"
#include <string.h>

struct refinement {
    const struct search_points *points;
    size_t trials, values; /* per point */
    struct ball *output;   /* [count][values] */
};

/* A small mu belongs to a multiplier near 1, which the monodromy matrix gives as well. */
static bool needs_refinement(const struct search_context *c, const struct search_point *point)
{
    const struct ball mu = point->parameter[c->search->at.mu];
    return point->status == SEARCH_ACTIVE && mu.error > c->tolerance * fabs(mu.value) &&
           mu.value * point->parameter[c->search->at.cycle].value < -1;
}

static bool load_trial(void *arg, size_t trial, struct ball *parameter)
{
    const struct refinement *r = arg;
    const struct search_point *point = &r->points->point[trial / r->trials];
    return needs_refinement(r->points->context, point) &&
           search_point_load_displaced(r->points->context, point, trial % r->trials, parameter);
}

static void store_trial(void *arg, size_t trial, const struct trial_result *result)
{
    const struct refinement *r = arg;
    struct ball *x = r->output + trial / r->trials * r->values;
    if (trial % r->trials == 0)
        memcpy(x, result->output, r->values * sizeof *x);
    for (size_t k = 0; k < r->values; k++)
        x[k].error += search_find_distance(x[k], result->output[k]);
}

void transverse_refine(struct shooting *shooting)
{
    const struct search_points *points = shooting->points;
    const struct search_context *c = points->context;
    struct stage *stage = c->stage[SEARCH_TRANSVERSE];
    if (stage == NULL)
        return;
    const size_t values = stage_count_values(stage);
    struct ball *output AUTO_FREE = mem_alloc(points->count * values, sizeof *output);
    struct refinement r = {points, 1 + 2 * search_count_unknowns(c->search), values, output};
    if (stage_solve(stage, points->count * r.trials, load_trial, store_trial, &r) == 0)
        return;
    for (size_t i = 0; i < points->count; i++)
        if (needs_refinement(c, &points->point[i]))
            stability_refine(
                shooting->stability, shooting->newton.iteration[i].output + shooting->newton.count,
                output + i * values, shooting_get_cycle(shooting, i), points->point[i].parameter);
}
