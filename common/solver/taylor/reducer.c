/* See method.h. */
#include "common/solver/taylor/method.h"

#include "common/base/buf.h"
#include "common/solver/taylor/integrator.h"
#include <string.h>

struct reduction_integrator {
    struct integrator integrator;
    struct outputs reductions; /* quantity i is reduction i of the problem */
};

static void select_reductions(const struct outputs *all, struct outputs *out)
{
    out->reduction = mem_alloc(all->reduction_count, sizeof *out->reduction);
    out->quantity = mem_alloc(all->reduction_count, sizeof *out->quantity);
    out->reduction_count = out->quantity_count = all->reduction_count;
    for (int i = 0; i < 2; i++)
        out->parameter[i] = mem_strdup(all->parameter[i]);
    for (size_t i = 0; i < all->reduction_count; i++) {
        out->reduction[i] = all->reduction[i];
        out->reduction[i].quantity = i;
        out->quantity[i] = (struct quantity){NO_PROBE, QUANTITY_REDUCED, NO_QUANTITY};
    }
}

static void destroy_shared(void *shared)
{
    struct reduction_integrator *r = shared;
    integrator_fini(&r->integrator);
    outputs_fini(&r->reductions);
    mem_free(r);
}

static int set_up(const struct reducer_problem *problem, void **shared, struct err *err)
{
    struct reduction_integrator *r = mem_alloc(1, sizeof *r);
    select_reductions(&problem->ivp->outputs, &r->reductions);
    if (integrator_init(&r->integrator, problem->ivp, &r->reductions, problem->spec, err) != 0) {
        destroy_shared(r);
        return -1;
    }
    if (problem->is_first)
        integrator_tune(&r->integrator, false);
    *shared = r;
    return 0;
}

static double predict_cost_ns(const void *shared)
{
    const struct reduction_integrator *r = shared;
    return integrator_point_cost_ns(&r->integrator);
}

static void *create_workspace(const void *shared, enum isa isa)
{
    const struct reduction_integrator *r = shared;
    return integrator_workspace_create(&r->integrator, isa);
}

static void destroy_workspace(void *workspace)
{
    integrator_workspace_destroy(workspace);
}

static void store_reductions(const struct integrator_workspace *w, struct reduction_batch *batch)
{
    const struct outputs *all = &w->integrator->ivp->outputs;
    const struct ode_batch *solved = w->batch;
    struct strip *strip = batch->strip;
    for (size_t r = 0; r < all->reduction_count; r++) {
        size_t to = all->reduction[r].quantity * strip->stride, from = ode_batch_at(solved, r, 0);
        for (size_t i = 0; i < batch->count; i++) {
            strip->value[to + batch->index[i]] = solved->value[from + i];
            strip->error[to + batch->index[i]] = solved->error[from + i];
        }
    }
    for (size_t i = 0; i < batch->count; i++) {
        strip->limited[batch->index[i]] |= solved->limited[i];
        memcpy(batch->fault[batch->index[i]], solved->fault[i], FAULT_BYTES);
    }
}

static int reduce_points(void *workspace, struct reduction_batch *batch,
                         const struct progress *progress)
{
    struct integrator_workspace *w = workspace;
    for (size_t i = 0; i < batch->count; i++) {
        w->q[i] = batch->q[batch->index[i]];
        w->a[i] = batch->a[batch->index[i]];
    }
    if (integrator_solve(w, batch->count, progress) != 0)
        return -1;
    store_reductions(w, batch);
    batch->count = 0;
    return 0;
}

const struct reducer taylor_reducer = {
    .name = "Taylor series",
    .is_complete = true,
    .setup = set_up,
    .destroy = destroy_shared,
    .point_cost_ns = predict_cost_ns,
    .workspace_create = create_workspace,
    .workspace_destroy = destroy_workspace,
    .reduce = reduce_points,
};
