/* See variants.h. */
#include "common/solver/method/variants.h"

#include "common/solver/method/point_listener.h"
#include "common/solver/method/point_subset.h"

struct shared {
    const struct method *integrator;
    struct model *smoothed;
    struct model_problem problem[VARIANTS];
    void *shared[VARIANTS];
};

struct workspace {
    const struct shared *shared;
    enum isa isa;
    void *integrator[VARIANTS]; /* the second is created for the first retry */
};

void variants_destroy(void *shared)
{
    struct shared *s = shared;
    for (size_t i = 0; i < VARIANTS; i++)
        if (s->shared[i] != NULL)
            s->integrator->destroy(s->shared[i]);
    model_destroy(s->smoothed);
    mem_free(s);
}

int variants_set_up(const struct model_problem *problem, const struct method *integrator,
                    struct model *smoothed, void **shared, struct err *err)
{
    struct shared *s = mem_alloc(1, sizeof *s);
    *s = (struct shared){integrator, smoothed, .problem = {*problem, *problem}};
    s->problem[VARIANT_SMOOTHED].model = smoothed;
    for (size_t i = 0; i < VARIANTS; i++)
        if (s->integrator->setup(&s->problem[i], &s->shared[i], err) != 0) {
            variants_destroy(s);
            return -1;
        }
    *shared = s;
    return 0;
}

void *variants_find_shared(const void *shared, enum variant variant)
{
    return ((const struct shared *)shared)->shared[variant];
}

/* Assumes that a tenth of the points is solved again. */
double variants_predict_cost_ns(const void *shared)
{
    const struct shared *s = shared;
    return s->integrator->point_cost_ns(s->shared[VARIANT_SMOOTHED]) +
           0.1 * s->integrator->point_cost_ns(s->shared[VARIANT_ORIGINAL]);
}

/* ---- a thread's work ---- */

void *variants_create_workspace(const void *shared, enum isa isa)
{
    struct workspace *w = mem_alloc(1, sizeof *w);
    w->shared = shared;
    w->isa = isa;
    w->integrator[VARIANT_SMOOTHED] =
        w->shared->integrator->workspace_create(w->shared->shared[VARIANT_SMOOTHED], isa);
    return w;
}

void variants_destroy_workspace(void *workspace)
{
    struct workspace *w = workspace;
    for (size_t i = 0; i < VARIANTS; i++)
        if (w->integrator[i] != NULL)
            w->shared->integrator->workspace_destroy(w->integrator[i]);
    mem_free(w);
}

int variants_solve(void *workspace, enum variant variant, struct point_table *points,
                   const bool *is_selected, const struct progress *progress)
{
    struct workspace *w = workspace;
    const struct method *integrator = w->shared->integrator;
    const struct progress waiting = progress_waiting(progress);
    bool is_any = false;
    if (points->reason[0] != '\0' && is_selected[points->first_failure])
        points->reason[0] = '\0';
    for (size_t i = 0; i < points->count; i++) {
        is_any |= is_selected[i];
        points->is_limited[i] &= !is_selected[i];
        points->has_failed[i] &= !is_selected[i];
    }
    if (!is_any)
        return 0;
    if (w->integrator[variant] == NULL)
        w->integrator[variant] = integrator->workspace_create(w->shared->shared[variant], w->isa);
    struct point_filter filter;
    point_listener_insert_filter(&filter, points, true);
    const struct point_solver solver = {integrator->solve, w->integrator[variant]};
    const int status = point_subset_solve(solver, points, is_selected, &waiting);
    point_listener_remove_filter(&filter);
    return status;
}

bool *variants_try_smoothed(void *workspace, struct point_table *points,
                            const struct progress *progress)
{
    struct workspace *w = workspace;
    const struct progress waiting = progress_waiting(progress);
    struct point_filter filter;
    point_listener_insert_filter(&filter, points, true);
    const int status =
        w->shared->integrator->solve(w->integrator[VARIANT_SMOOTHED], points, &waiting);
    point_listener_remove_filter(&filter);
    if (status != 0)
        return NULL;
    bool *has_missed = mem_alloc(points->count + 1, sizeof *has_missed);
    for (size_t i = 0; i < points->count; i++)
        has_missed[i] = points->is_limited[i] || points->has_failed[i];
    return has_missed;
}
