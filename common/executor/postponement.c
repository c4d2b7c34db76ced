/* See postponement.h. A round solves all open points, unless it is stopped to postpone some. */
#include "common/executor/postponement.h"

#include "common/job/search_keys.h"
#include "common/solver/method/point_subset.h"

#define BLOCKED_SHARE 0.75 /* of the group's time; points of similar cost stay together */

enum {
    BLOCKED_MS_MIN = 1000,
    LOST_MS_MAX = 5000, /* a group that has used more time is not stopped */
};

struct round {
    struct early_batch *batch;
    const struct progress *outer;
    bool may_postpone, has_postponed;
};

static void postpone_blocking_points(struct round *r)
{
    const struct early_batch *b = r->batch;
    if (!r->may_postpone || b->blocked_ms < BLOCKED_MS_MIN || b->group_ms > LOST_MS_MAX ||
        b->blocked_ms < BLOCKED_SHARE * b->group_ms)
        return;
    for (size_t k = 0; k < b->running.count; k++)
        b->stage[b->running.point[k]] = EARLY_POSTPONED;
    r->has_postponed = b->running.count > 0;
}

static int on_yield(void *round, size_t points_done)
{
    struct round *r = round;
    if (r->outer->yield != NULL && r->outer->yield(r->outer->arg, points_done) != 0)
        return 1;
    postpone_blocking_points(r);
    return r->has_postponed;
}

struct subset_call {
    struct model_solver *solver;
    bool is_on_grid; /* a subset of the batch must be interpolated as the whole would be */
};

static int run_solver(void *arg, struct point_table *points, const struct progress *progress)
{
    const struct subset_call *call = arg;
    points->is_on_grid = call->is_on_grid;
    return model_solver_run(call->solver, points, progress);
}

/* Solves the points of one stage. */
static int solve_round(struct round *r, enum early_stage stage, struct model_solver *solver,
                       struct progress progress)
{
    struct early_batch *b = r->batch;
    bool *is_selected AUTO_FREE = mem_alloc(b->table->count, sizeof *is_selected);
    for (size_t i = 0; i < b->table->count; i++) {
        is_selected[i] = b->stage[i] == stage;
        progress.done += b->stage[i] >= EARLY_FINISHED;
    }
    r->may_postpone = stage == EARLY_OPEN;
    r->has_postponed = false;
    b->running = (struct running_points){0};
    b->group_ms = b->blocked_ms = 0;
    struct subset_call call = {solver, b->table->is_on_grid};
    return point_subset_solve((struct point_solver){run_solver, &call}, b->table, is_selected,
                              &progress);
}

int postponement_solve(struct early_batch *batch, struct model_solver *solver,
                       const struct progress *progress)
{
    struct round r = {batch, progress, .may_postpone = !job_has_carry(batch->job)};
    struct progress watched = *progress;
    watched.yield = on_yield;
    watched.arg = &r;
    int status = model_solver_run(solver, batch->table, &watched);
    if (!r.has_postponed)
        return status;
    while (r.has_postponed)
        status = solve_round(&r, EARLY_OPEN, solver, watched);
    return status == 0 ? solve_round(&r, EARLY_POSTPONED, solver, watched) : status;
}
