/* See tabulated.h. */
#include "common/solver/plan/tabulated.h"

#include "common/base/buf.h"
#include "common/solver/method/input_errors.h"
#include "common/solver/method/slice_integrator.h"
#include <math.h>

enum { STRIP_VALUES_MAX = 1 << 19, STRIP_POINTS_MIN = 8 };

struct shared {
    const struct ivp *ivp;
    struct slice_integrator *integrator;
};

struct workspace {
    const struct ivp *ivp;
    struct slice_integrator_work *integrator;
    struct strip strip;
    double q[STRIP], a[STRIP];
    char fault[STRIP][FAULT_BYTES];
};

static struct estimate estimate_cost(const struct ivp *ivp, const struct estimate *best)
{
    (void)best;
    if (ivp->not_hill == NULL)
        return estimate_declined("the methods for Hill's equation are faster");
    return (struct estimate){.point_ns = (double)INFINITY};
}

static int set_up(const struct ivp *ivp, const struct sweep_spec *spec,
                  const struct estimate *estimate, void **shared, struct err *err)
{
    struct slice_integrator *integrator = slice_integrator_create(ivp, spec, err);
    (void)estimate;
    if (integrator == NULL)
        return -1;
    struct shared *s = *shared = mem_alloc(1, sizeof *s);
    *s = (struct shared){ivp, integrator};
    return 0;
}

static void destroy_shared(void *shared)
{
    slice_integrator_destroy(((struct shared *)shared)->integrator);
    mem_free(shared);
}

static double predict_cost_ns(const void *shared)
{
    return slice_integrator_point_cost_ns(((const struct shared *)shared)->integrator);
}

static void *create_workspace(const void *shared, enum isa isa)
{
    const struct shared *s = shared;
    const size_t quantities = s->ivp->outputs.quantity_count + 1;
    struct workspace *w = mem_alloc(1, sizeof *w);
    w->ivp = s->ivp;
    w->integrator = slice_integrator_work_create(s->integrator, isa);
    w->strip.stride = STRIP;
    while (w->strip.stride > STRIP_POINTS_MIN && quantities * w->strip.stride > STRIP_VALUES_MAX)
        w->strip.stride /= 2;
    w->strip.value = lanes_array(2 * quantities * w->strip.stride);
    w->strip.error = w->strip.value + quantities * w->strip.stride;
    return w;
}

static void destroy_workspace(void *workspace)
{
    struct workspace *w = workspace;
    slice_integrator_work_destroy(w->integrator);
    mem_free(w->strip.value);
    mem_free(w);
}

/* Fills the strip with the points of the batch from `first` on. */
static void load_points(struct workspace *w, const struct batch *batch, size_t first,
                        struct strip_points *points)
{
    const struct block *b = batch->block;
    const size_t left = batch->count - first, width = b != NULL ? b->a1 - b->a0 : 1;
    double unused[2][STRIP];
    points->count = w->strip.count = left < w->strip.stride ? left : w->strip.stride;
    for (size_t i = 0, at = first; i < points->count; i++, at++) {
        w->q[i] = b != NULL ? w->ivp->q_parameter.axis[b->q0 + at / width] : batch->q[at];
        w->a[i] = b != NULL ? w->ivp->a_parameter.axis[b->a0 + at % width] : batch->a[at];
        w->fault[i][0] = '\0';
        w->strip.limited[i] = false;
        points->index[i] = (uint16_t)i;
    }
    input_errors_evaluate_start(w->ivp, points->count, w->a, w->q,
                                (double *const[]){w->strip.start[0], w->strip.start[1]},
                                (double *const[]){unused[0], unused[1]});
}

static int solve_batch(void *workspace, const struct batch *batch, const struct results *results,
                       struct progress *progress)
{
    struct workspace *w = workspace;
    struct strip_points all = {.strip = &w->strip, .q = w->q, .a = w->a, .fault = w->fault};
    for (; progress->done < batch->count; progress->done += all.count) {
        load_points(w, batch, progress->done, &all);
        if (progress_repeat(progress, 0) ||
            slice_integrator_solve(w->integrator, &all, progress) != 0)
            return -1;
        const struct points solved = {.count = all.count,
                                      .q = w->q,
                                      .a = w->a,
                                      .start = {w->strip.start[0], w->strip.start[1]},
                                      .value = w->strip.value,
                                      .error = w->strip.error,
                                      .stride = w->strip.stride,
                                      .limited = w->strip.limited,
                                      .fault = (const char(*)[FAULT_BYTES])w->fault};
        fields_put(results->fields, &solved, &results->target, progress->done);
    }
    return 0;
}

const struct method tabulated_method = {
    .name = "Taylor series",
    .margin = 1,
    .is_unbounded = true,
    .estimate = estimate_cost,
    .setup = set_up,
    .destroy = destroy_shared,
    .point_cost_ns = predict_cost_ns,
    .workspace_create = create_workspace,
    .workspace_destroy = destroy_workspace,
    .solve = solve_batch,
};
