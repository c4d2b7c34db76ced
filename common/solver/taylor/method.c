#include "common/solver/taylor/method.h"

#include "common/base/buf.h"
#include "common/solver/taylor/integrator.h"
#include <math.h>
#include <string.h>

/* The number of steps is not known before points are solved, so any method that applies wins. */
static struct estimate estimate_cost(const struct ivp *ivp, const struct estimate *best)
{
    (void)best;
    if (ivp->not_hill == NULL)
        return estimate_declined("the methods for Hill's equation are faster");
    return (struct estimate){.point_ns = (double)INFINITY};
}

static void destroy_shared(void *shared)
{
    integrator_fini(shared);
    mem_free(shared);
}

static int set_up(const struct ivp *ivp, const struct sweep_spec *spec,
                  const struct estimate *estimate, void **shared, struct err *err)
{
    struct integrator *in = mem_alloc(1, sizeof *in);
    (void)estimate;
    if (integrator_init(in, ivp, &ivp->outputs, spec, err) != 0) {
        mem_free(in);
        return -1;
    }
    /* With "equations", the method for systems would solve the hard points a second time. */
    if (!integrator_tune(in, spec->has_amplitude_norm)) {
        destroy_shared(in);
        return err_set(err, ERR_JOB_REFUSED, "too many trial points have missed the tolerance");
    }
    *shared = in;
    return 0;
}

static double predict_cost_ns(const void *shared)
{
    return integrator_point_cost_ns(shared);
}

static void *create_workspace(const void *shared, enum isa isa)
{
    return integrator_workspace_create(shared, isa);
}

static void destroy_workspace(void *workspace)
{
    integrator_workspace_destroy(workspace);
}

/* Loads the points [first, first + count) of the batch. */
static void load_points(struct integrator_workspace *w, const struct batch *batch, size_t first,
                        size_t count)
{
    const struct ivp *ivp = w->integrator->ivp;
    const struct block *b = batch->block;
    if (b == NULL) {
        memcpy(w->q, batch->q + first, count * sizeof *w->q);
        memcpy(w->a, batch->a + first, count * sizeof *w->a);
        return;
    }
    size_t width = b->a1 - b->a0;
    for (size_t i = 0; i < count; i++) {
        w->q[i] = ivp->q_parameter.axis[b->q0 + (first + i) / width];
        w->a[i] = ivp->a_parameter.axis[b->a0 + (first + i) % width];
    }
}

/* Stores the solved points, which follow `offset` others in the batch. */
static void store_points(const struct integrator_workspace *w, const struct results *results,
                         size_t offset)
{
    const struct ode_batch *b = w->batch;
    for (size_t first = 0; first < b->count; first += STRIP) {
        size_t at = ode_batch_at(b, 0, first), left = b->count - first;
        const struct points points = {.count = left < STRIP ? left : STRIP,
                                      .q = w->q + first,
                                      .a = w->a + first,
                                      .start = {b->start[0] + first, b->start[1] + first},
                                      .value = b->value + at,
                                      .error = b->error + at,
                                      .stride = STRIP,
                                      .limited = b->limited + first,
                                      .fault = b->fault + first};
        fields_put(results->fields, &points, &results->target, offset + first);
    }
    for (size_t point = offset; point < offset + b->count; point++)
        if (b->is_referred[point - offset])
            buf_add(results->referred, &point, sizeof point);
}

static int solve_batch(void *workspace, const struct batch *batch, const struct results *results,
                       struct progress *progress)
{
    struct integrator_workspace *w = workspace;
    while (progress->done < batch->count) {
        size_t left = batch->count - progress->done, count = left < ODE_BATCH ? left : ODE_BATCH;
        load_points(w, batch, progress->done, count);
        if (integrator_solve(w, count, progress) != 0)
            return -1;
        store_points(w, results, progress->done);
        progress->done += count;
    }
    return 0;
}

const struct method taylor_method = {
    .name = "Taylor series",
    .margin = 1,
    .computes_reductions = true,
    .is_unbounded = true,
    .estimate = estimate_cost,
    .setup = set_up,
    .destroy = destroy_shared,
    .point_cost_ns = predict_cost_ns,
    .workspace_create = create_workspace,
    .workspace_destroy = destroy_workspace,
    .solve = solve_batch,
};
