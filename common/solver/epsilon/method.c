/* See method.h. */
#include "common/solver/epsilon/method.h"

#include "common/model/rewrite/epsilon_terms.h"
#include "common/solver/method/variants.h"
#include <limits.h>
#include <math.h>

/* A solution that meets the pole may creep past it in millions of steps, and gains nothing. So the
 * second solution may take only a multiple of the steps of the first. */
enum { STEPS_FACTOR = 30, STEPS_FREE = 2000 };

bool epsilon_applies(const struct model_problem *problem)
{
    const struct model *m = problem->model;
    if (problem->is_variant || problem->reference != NULL || m->search != NULL)
        return false;
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++)
        if (!observable_needs_trajectory(o) || o->kind == OBSERVE_LYAPUNOV)
            return false;
    return epsilon_terms_exist(m);
}

static int set_up(const struct model_problem *problem, void **shared, struct err *err)
{
    struct model_problem variant = *problem;
    variant.is_variant = true;
    struct model *smoothed = model_copy(problem->model);
    smoothed->has_local_control = false; /* only the global error shows the effect of an epsilon */
    epsilon_terms_remove(smoothed);
    return variants_set_up(&variant, problem->planner, smoothed, shared, err);
}

/* Returns the largest error among the observables of a point. */
static double find_largest_error(const struct point_table *points, size_t point)
{
    const struct model *m = points->model;
    double largest = points->has_failed[point] ? INFINITY : 0;
    for (size_t j = 0; j < m->observable_count; j++) {
        const size_t length = m->observable[j].length;
        const bool is_borrowed = points->series != NULL && m->observable[j].kind == OBSERVE_SERIES;
        if (is_borrowed && points->series->error[j] == NULL)
            continue;
        for (size_t k = 0; k < length; k++)
            largest = fmax(largest, is_borrowed ? (double)points->series->error[j][k]
                                                : points->observed[j].error[point * length + k]);
    }
    return largest;
}

static int solve_original(void *workspace, struct point_table *points, const bool *is_selected,
                          const struct progress *progress)
{
    const int *given = points->steps_max;
    int *steps_max AUTO_FREE = mem_alloc(points->count + 1, sizeof *steps_max);
    for (size_t i = 0; i < points->count; i++) {
        const int limit = given != NULL && given[i] != 0 ? given[i] : INT_MAX;
        const double allowed = STEPS_FREE + STEPS_FACTOR * (double)points->steps[i];
        steps_max[i] = points->has_failed[i] ? limit : (int)fmin(allowed, limit);
    }
    points->steps_max = steps_max;
    const int status = variants_solve(workspace, VARIANT_ORIGINAL, points, is_selected, progress);
    points->steps_max = given;
    return status;
}

/* A series may be too long to be copied, so the better result is computed again. So are all
 * failures, because the table keeps the reason of only one. */
static int solve_variants(void *workspace, struct point_table *points,
                          const struct progress *progress)
{
    bool *is_selected = variants_try_smoothed(workspace, points, progress);
    if (is_selected == NULL)
        return -1;
    double *error AUTO_FREE = mem_alloc(points->count + 1, sizeof *error);
    for (size_t i = 0; i < points->count; i++)
        error[i] = is_selected[i] ? find_largest_error(points, i) : 0;
    int status = solve_original(workspace, points, is_selected, progress);
    for (size_t i = 0; status == 0 && i < points->count; i++)
        is_selected[i] = points->has_failed[i] ||
                         (points->is_limited[i] && error[i] < find_largest_error(points, i));
    if (status == 0)
        status = variants_solve(workspace, VARIANT_SMOOTHED, points, is_selected, progress);
    mem_free(is_selected);
    return status;
}

/* The work is done in a copy of the table's header. A call that is abandoned thus leaves no
 * pointers to the counts of steps in the caller's table. */
static int solve(void *workspace, struct point_table *points, const struct progress *progress)
{
    struct point_table counted = *points;
    int *steps AUTO_FREE = mem_alloc(points->count + 1, sizeof *steps);
    if (counted.steps == NULL)
        counted.steps = steps;
    counted.is_on_grid = false; /* no result may depend on which other points are solved again */
    const int status = solve_variants(workspace, &counted, progress);
    counted.steps = points->steps;
    counted.is_on_grid = points->is_on_grid;
    *points = counted;
    return status;
}

const struct method epsilon_method = {
    .name = "the usual integrators, without the epsilons in divisors",
    .computes = observable_needs_trajectory,
    .setup = set_up,
    .destroy = variants_destroy,
    .point_cost_ns = variants_predict_cost_ns,
    .workspace_create = variants_create_workspace,
    .workspace_destroy = variants_destroy_workspace,
    .solve = solve,
};
