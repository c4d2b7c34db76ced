#include "client/library/slice.h"

#include "client/library/internal.h"
#include "common/base/arena.h"
#include "common/base/buf.h"
#include <math.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

void slice_destroy(struct slice *s)
{
    if (!s)
        return;
    if (s->engines)
        engine_list_fini(s->engines);
    mem_free(s->engines);
    problem_fini(&s->problem);
    mem_free(s);
}

/* What is asked for. */
struct order {
    struct slice *slice;
    const struct job *job;
};

static int fill_problem(void *arg, struct err *err)
{
    struct order *o = arg;
    return problem_init(&o->slice->problem, o->job, o->slice->at, err);
}

static int fill_slice(struct slice *s, const struct job *job, struct err *err)
{
    struct arena arena = {0};
    s->engines = calloc(1, sizeof *s->engines);
    if (!s->engines)
        return arena_no_memory(err);
    if (arena_run(&arena, fill_problem, &(struct order){s, job}, err) != 0) {
        s->problem.numbers = NULL;
        return -1;
    }
    arena_release(&arena);
    s->grid = engine_list_add(s->engines, &s->problem.spec, err);
    return s->grid ? 0 : -1;
}

static struct slice *create_slice(const struct hillsweep_plan *plan, const double *at,
                                  struct err *err)
{
    struct slice *s = calloc(1, sizeof *s);
    if (!s) {
        arena_no_memory(err);
        return NULL;
    }
    memcpy(s->at, at, sizeof s->at);
    if (fill_slice(s, plan->job, err) == 0)
        return s;
    slice_destroy(s);
    return NULL;
}

const struct slice *slice_take(const struct hillsweep_plan *plan, const double *const *point,
                               size_t n, struct err *err)
{
    double at[JOB_AXES_MAX] = {0};
    if (plan->only)
        return plan->only;
    for (size_t i = 0; i < plan->job->axis_count && point; i++)
        at[i] = plan->slices.outer[i] ? point[i][n] : 0;
    for (size_t i = 0; plan->kept && i < SLICES_KEPT; i++) {
        struct slice *s = atomic_exchange(&plan->kept->slice[i], NULL);
        if (s && memcmp(s->at, at, sizeof at) == 0)
            return s;
        if (s)
            slice_put(plan, s);
    }
    return create_slice(plan, at, err);
}

/* The one that was put back first makes room. */
void slice_put(const struct hillsweep_plan *plan, const struct slice *s)
{
    struct slice *own = s == plan->only ? NULL : (struct slice *)s;
    for (size_t i = 0; own && i < SLICES_KEPT; i++)
        own = atomic_exchange(&plan->kept->slice[i], own);
    slice_destroy(own);
}

double slice_coordinate(const struct hillsweep_plan *plan, int slot, const double *const *point,
                        size_t n)
{
    int axis = plan->job->slot[slot].axis;
    return axis >= 0 ? point[axis][n] : 0;
}

int slice_check_points(const struct hillsweep_plan *plan, const double *const *point, size_t count,
                       struct err *err)
{
    const struct job *job = plan->job;
    for (size_t n = 0; n < count; n++)
        for (size_t i = 0; i < job->axis_count; i++)
            if (!isfinite(point[i][n]))
                return err_set(err, ERR_USAGE, "%s of point %zu is not a finite number",
                               job->axis[i].name, n);
    return 0;
}
