/* The method with smoothed tables (method.h). It holds two Taylor methods, one for each model. */
#include "common/solver/taylor/integrator/method.h"

#include "common/solver/method/point_listener.h"
#include "common/solver/method/variants.h"
#include "common/solver/taylor/smoothing/smoothing.h"
#include <math.h>
#include <string.h>

static int set_up(const struct model_problem *problem, void **shared, struct err *err)
{
    struct ripple_list *ripples;
    struct model *smoothed = smoothing_create_model(problem, &ripples);
    *shared = nullptr;
    if (smoothed == nullptr)
        return 0;
    if (variants_set_up(problem, &taylor_method, smoothed, shared, err) != 0) {
        smoothing_destroy_ripples(ripples);
        return -1;
    }
    taylor_take_ripples(variants_find_shared(*shared, VARIANT_SMOOTHED), ripples);
    return 0;
}

/* What a point brings along, and the first integration changes. */
struct point_records {
    struct point_underflow underflow;
    struct atol_record atol;
    int steps;
};

/* Smaller errors may decide whether a threshold is reached. A series has no such decisions. */
static bool is_undecided(const struct point_table *t, size_t point)
{
    for (size_t j = 0; j < t->model->observable_count; j++) {
        const struct observable *o = &t->model->observable[j];
        for (size_t k = 0; o->kind != OBSERVE_SERIES && k < o->length; k++)
            if (isinf(t->observed[j].error[point * o->length + k]))
                return true;
    }
    return false;
}

/* Returns the owned flags of the points that need the original tables, or NULL if the progress
 * callback stopped it. Those points have their earlier records again. */
static bool *try_smoothed(void *workspace, struct point_table *t, const struct progress *progress)
{
    struct point_records *saved AUTO_FREE = mem_alloc(t->count + 1, sizeof *saved);
    for (size_t i = 0; i < t->count; i++)
        saved[i] = (struct point_records){t->underflow[i], t->atol[i],
                                          t->steps != nullptr ? t->steps[i] : 0};
    struct point_filter filter;
    point_listener_insert_filter(&filter, t, false);
    bool *has_missed = variants_try_smoothed(workspace, t, progress);
    point_listener_remove_filter(&filter);
    for (size_t i = 0; has_missed != nullptr && i < t->count; i++) {
        has_missed[i] = has_missed[i] || is_undecided(t, i);
        if (!has_missed[i]) {
            point_listener_report(t, i);
            continue;
        }
        t->underflow[i] = saved[i].underflow;
        t->atol[i] = saved[i].atol;
        if (t->steps != nullptr)
            t->steps[i] = saved[i].steps;
    }
    return has_missed;
}

static bool *select_all(size_t count)
{
    return memset(mem_alloc(count + 1, sizeof(bool)), true, count * sizeof(bool));
}

/* The users of a track expect its steps to end at all knots, and its polynomials to solve the
 * original equations. */
static int solve_points(void *workspace, struct point_table *points,
                        const struct progress *progress)
{
    bool *needs_original AUTO_FREE = point_table_find_track(points) != nullptr
                                         ? select_all(points->count)
                                         : try_smoothed(workspace, points, progress);
    return needs_original != nullptr
               ? variants_solve(workspace, VARIANT_ORIGINAL, points, needs_original, progress)
               : -1;
}

const struct method smoothed_taylor_method = {
    .name = "Taylor series for systems, with smoothed tables",
    .computes = observable_needs_trajectory,
    .setup = set_up,
    .destroy = variants_destroy,
    .point_cost_ns = variants_predict_cost_ns,
    .workspace_create = variants_create_workspace,
    .workspace_destroy = variants_destroy_workspace,
    .solve = solve_points,
};
