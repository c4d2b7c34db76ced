/* See methods.h and extrema/turns.h. */
#include "common/solver/hill/methods.h"

#include "common/solver/hill/extrema/turns.h"
#include <string.h>

static int set_up(const struct reducer_problem *problem, void **shared, struct err *err)
{
    (void)err;
    *shared = turns_create(problem->ivp, &problem->ivp->outputs);
    return 0;
}

static void destroy_shared(void *shared)
{
    turns_destroy(shared);
}

static double predict_cost_ns(const void *shared)
{
    return turns_point_cost_ns(shared);
}

static void *create_workspace(const void *shared, enum isa isa)
{
    return turns_work_create(shared, isa);
}

static void destroy_workspace(void *workspace)
{
    turns_work_destroy(workspace);
}

static void prepare_rows(void *workspace, const double *q, size_t count)
{
    turns_make_rows(workspace, q, count);
}

static int reduce_points(void *workspace, struct reduction_batch *batch,
                         const struct progress *progress)
{
    uint16_t undecided[STRIP];
    size_t left = 0;
    (void)progress;
    for (size_t i = 0; i < batch->count; i += LANES)
        left += turns_solve(workspace, batch->strip, batch->q_coefficient, batch->index + i,
                            batch->count - i < LANES ? batch->count - i : LANES, undecided + left);
    memcpy(batch->index, undecided, left * sizeof *undecided);
    batch->count = left;
    return 0;
}

bool extrema_reducer_takes(const struct expr_reduction *reduction)
{
    return turns_takes(reduction);
}

const struct reducer extrema_reducer = {
    .name = "turning points of the propagator",
    .setup = set_up,
    .destroy = destroy_shared,
    .point_cost_ns = predict_cost_ns,
    .workspace_create = create_workspace,
    .workspace_destroy = destroy_workspace,
    .prepare_rows = prepare_rows,
    .reduce = reduce_points,
};
