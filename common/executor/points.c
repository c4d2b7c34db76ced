/* Scattered points. They are taken in runs of one slice; within a run, the points of one range
 * (slice.h) form a group and are solved together. */
#include "common/executor/internal.h"

#include <string.h>

enum {
    RUN_MAX = 4096,         /* long enough for the groups to fill the solver's lanes */
    GROUP_BYTES = 16 << 20, /* of results that are solved apart and copied to their places */
};

struct point_scratch {
    double value[2][RUN_MAX]; /* the parameters (q, a) of the run */
    double room[2 * RUN_MAX];
    unsigned range[RUN_MAX];
    uint32_t pending[RUN_MAX]; /* points of the run that are in no group yet */
    uint32_t member[RUN_MAX];  /* points of the run that are in the group */
    double group_value[2][RUN_MAX];
    size_t place[RUN_MAX]; /* of the group's points in the results */
};

struct points_call {
    struct executor *executor;
    const struct point_set *points;
    const struct arrays *out;
    struct progress *progress;
    bool may_refuse; /* a point that no method can reach refuses the call */
    bool is_alone;   /* see executor_point */
    size_t total;    /* of the points that are known to share the slice of these */
};

/* Finds the slice of a run and, unless that was refused, the range of each point. */
static struct cached_slice *load_run(struct executor *e, const struct point_set *run)
{
    const struct job *job = e->plan->slices.job;
    double point[JOB_AXES_MAX];
    if (e->cache->scratch == NULL)
        e->cache->scratch = mem_alloc(1, sizeof *e->cache->scratch);
    struct point_scratch *s = e->cache->scratch;
    for (size_t axis = 0; axis < job->axis_count; axis++)
        point[axis] = run->coordinate[axis][point_set_index(run, 0)];
    struct cached_slice *c = executor_find_slice(e, point, CACHED_SLICES);
    for (int k = 0; k < 2; k++) {
        int axis = e->plan->slices.inner[k];
        for (size_t i = 0; i < run->count; i++)
            s->value[k][i] = axis >= 0 ? run->coordinate[axis][point_set_index(run, i)] : 0;
    }
    if (c->slice != NULL)
        slice_find_ranges(c->slice, run->count, (const double *const[]){s->value[0], s->value[1]},
                          s->room, s->range);
    else
        memset(s->range, 0, run->count * sizeof *s->range);
    return c;
}

/* Moves the pending points of the given range to the group and returns their number. There is no
 * branch, because the ranges of scattered points cannot be predicted. */
static size_t gather_group(struct point_scratch *s, const struct point_set *run, unsigned range,
                           size_t pending)
{
    size_t count = 0, left = 0;
    for (size_t i = 0; i < pending; i++) {
        uint32_t point = s->pending[i];
        s->member[count] = s->pending[left] = point;
        count += s->range[point] == range;
        left += s->range[point] != range;
    }
    for (size_t i = 0; i < count; i++) {
        s->group_value[0][i] = s->value[0][s->member[i]];
        s->group_value[1][i] = s->value[1][s->member[i]];
        s->place[i] = point_set_index(run, s->member[i]);
    }
    return count;
}

/* Solves `count` points of the group from `first` on. */
static int solve_group(const struct points_call *call, struct cached_slice *c, unsigned range,
                       size_t first, size_t count, const struct arrays *to, struct err *err)
{
    struct executor *e = call->executor;
    const double *q = e->cache->scratch->group_value[0] + first;
    const double *a = e->cache->scratch->group_value[1] + first;
    struct solver *solver = c->slice != NULL ? executor_find_solver(c, range, err) : NULL;
    if (solver == NULL && call->may_refuse && c->slice != NULL)
        return -1;
    if (solver == NULL) {
        e->cache->has_refused_slice = true;
        arrays_fail(to, e->plan->job, count);
        executor_note_failure(e, c, c->slice != NULL ? err->text : c->refusal.text);
        return 0;
    }
    if (solver_points(solver, count, q, a, to->value, to->error[0] != NULL ? to->error : NULL,
                      to->status, executor_yield, call->progress) != 0)
        return executor_stopped(err);
    executor_note_failure(e, c, solver_reason(solver));
    const struct solved_part solved = {c, range, .q = q, .a = a, .count = count, .out = to};
    return executor_retry_limited(e, &solved, call->progress) != 0 ? executor_stopped(err) : 0;
}

/* The places of a group increase. If they are consecutive, the group is solved in place. */
static int store_group(const struct points_call *call, struct cached_slice *c, unsigned range,
                       size_t count, struct err *err)
{
    const struct job *job = call->executor->plan->job;
    const size_t *place = call->executor->cache->scratch->place;
    struct arrays to;
    if (place[count - 1] - place[0] == count - 1) {
        to = arrays_from(call->out, job, place[0]);
        return solve_group(call, c, range, 0, count, &to, err);
    }
    const size_t fitting = (GROUP_BYTES / job_point_bytes(job) + 8) / 8 * 8; /* whole vectors */
    int rc = 0;
    arrays_init(&to, job, count < fitting ? count : fitting, call->out->error[0] != NULL);
    for (size_t first = 0; rc == 0 && first < count; first += fitting) {
        const size_t n = count - first < fitting ? count - first : fitting;
        struct progress progress = *call->progress;
        struct points_call part = *call;
        progress.done += first;
        part.progress = &progress;
        rc = solve_group(&part, c, range, first, n, &to, err);
        if (rc == 0)
            arrays_scatter(job, &to, n, place + first, call->out);
    }
    arrays_fini(&to);
    return rc;
}

static int solve_run(const struct points_call *call, const struct point_set *run, struct err *err)
{
    struct cached_slice *c = load_run(call->executor, run);
    struct point_scratch *s = call->executor->cache->scratch;
    for (uint32_t i = 0; i < run->count; i++)
        s->pending[i] = i;
    for (size_t pending = run->count; pending > 0;) {
        unsigned range = s->range[s->pending[0]];
        size_t count = gather_group(s, run, range, pending);
        if (store_group(call, c, range, count, err) != 0)
            return -1;
        call->progress->done += count;
        pending -= count;
    }
    return 0;
}

static int prepare_run(const struct points_call *call, const struct point_set *run, struct err *err)
{
    enum { RECENT = 61 }; /* a prime, so that neighbouring ranges do not collide */
    unsigned recent[RECENT] = {0};
    struct cached_slice *c = load_run(call->executor, run);
    const unsigned *range = call->executor->cache->scratch->range;
    for (size_t i = 0; c->slice != NULL && i < run->count; i++) {
        if (recent[range[i] % RECENT] != range[i] &&
            slice_find_plan(c->slice, range[i], err) == NULL)
            return -1;
        recent[range[i] % RECENT] = range[i];
    }
    return 0;
}

static int visit_runs(void *arg, struct err *err)
{
    const struct points_call *call = arg;
    const struct slices *slices = &call->executor->plan->slices;
    for (size_t i = 0; i < call->points->count;) {
        const struct point_set run = point_set_next_run(call->points, slices, i, RUN_MAX);
        if ((call->out != NULL ? solve_run : prepare_run)(call, &run, err) != 0)
            return -1;
        i += run.count;
    }
    return 0;
}

/* Returns the points in an order that has those of one slice adjacent, owned. */
static size_t *sort_by_slice(const struct point_set *points, const struct slices *slices)
{
    double *coordinate[JOB_AXES_MAX];
    for (size_t axis = 0; axis < slices->job->axis_count; axis++) {
        coordinate[axis] = mem_alloc(points->count, sizeof *coordinate[axis]);
        for (size_t i = 0; i < points->count; i++)
            coordinate[axis][i] = points->coordinate[axis][point_set_index(points, i)];
    }
    size_t *order = mem_alloc(points->count, sizeof *order);
    size_t *sorted = point_set_sort((const double *const *)coordinate, points->count, slices);
    for (size_t i = 0; i < points->count; i++)
        order[i] = point_set_index(points, sorted != NULL ? sorted[i] : i);
    mem_free(sorted);
    for (size_t axis = 0; axis < slices->job->axis_count; axis++)
        mem_free(coordinate[axis]);
    return order;
}

static int solve_sorted(struct executor *e, const struct point_set *points,
                        const struct arrays *out, struct progress *progress, struct err *err)
{
    size_t *order = sort_by_slice(points, &e->plan->slices);
    const struct point_set sorted = {points->coordinate, order, 0, points->count};
    int rc = visit_runs(&(struct points_call){e, &sorted, out, progress, .total = 1}, err);
    mem_free(order);
    return rc;
}

/* Keeps the reason of an earlier part of the call. */
static int solve_one_way(const struct points_call *call, const struct point_set *points,
                         enum plan_way way, struct err *err)
{
    struct executor *e = call->executor;
    const struct solved_points solved = {.points = points,
                                         .count = points->count,

                                         .out = call->out};
    char earlier[sizeof e->reason] = "";
    int rc;
    if (e->reason[0] != '\0')
        memcpy(earlier, e->reason, sizeof earlier);
    if (way == PLAN_MODEL)
        rc = model_batch_points(e, points, call->is_alone, call->out, call->progress, err);
    else if (e->plan->points == PLAN_EITHER && (call->total == 1 || points != call->points))
        rc = solve_sorted(e, points, call->out, call->progress, err);
    else
        rc = visit_runs((void *)call, err);
    if (rc == 0 && way == PLAN_SLICES)
        rc = executor_retry(e, solved, call->progress, err);
    if (earlier[0] != '\0')
        memcpy(e->reason, earlier, sizeof earlier);
    return rc;
}

static void load_router(struct router *router, const struct points_call *call, size_t first)
{
    const struct point_set *p = call->points;
    const size_t count = p->count - first < ROUTER_POINTS ? p->count - first : ROUTER_POINTS;
    double point[ROUTER_POINTS * JOB_AXES_MAX];
    for (size_t axis = 0; axis < call->executor->plan->job->axis_count; axis++)
        for (size_t i = 0; i < count; i++)
            point[i * JOB_AXES_MAX + axis] = p->coordinate[axis][point_set_index(p, first + i)];
    router_load(router, point, JOB_AXES_MAX, count);
}

/* Must be called for the points in their order. A point is taken to share its slice if that is the
 * job's only one. */
static bool prefers_model(const struct points_call *call, size_t i)
{
    const struct plan *plan = call->executor->plan;
    struct router *router = executor_find_router(call->executor);
    bool shares_slice = plan->slices.count == 1;
    if (i % ROUTER_POINTS == 0)
        load_router(router, call, i);
    for (size_t axis = 0; shares_slice && axis < plan->job->axis_count; axis++)
        shares_slice = !plan->slices.outer[axis] ||
                       call->points->coordinate[axis][point_set_index(call->points, i)] ==
                           plan->job->axis[axis].values.values[0];
    return router_prefers_model(router, i % ROUTER_POINTS, shares_slice, call->total) &&
           executor_find_model_plan(call->executor) != NULL;
}

static int solve_either_way(const struct points_call *call, struct err *err)
{
    const struct point_set *all = call->points;
    size_t first = 0, others = 0;
    while (first < all->count && prefers_model(call, first))
        first++;
    if (first == all->count)
        return solve_one_way(call, all, PLAN_MODEL, err);
    size_t *order = mem_alloc(2 * all->count, sizeof *order), *other = order + all->count;
    for (size_t i = 0; i < all->count; i++)
        if (i < first || (i > first && prefers_model(call, i)))
            order[i - others] = point_set_index(all, i);
        else
            other[others++] = point_set_index(all, i);
    const struct point_set by_model = {all->coordinate, order, 0, all->count - others};
    const struct point_set by_slices = {all->coordinate, other, 0, others};
    int rc = solve_one_way(call, &by_model, PLAN_MODEL, err);
    rc = rc != 0 ? -1 : solve_one_way(call, &by_slices, PLAN_SLICES, err);
    mem_free(order);
    return rc;
}

static int solve_points(void *arg, struct err *err)
{
    const struct points_call *call = arg;
    const struct plan *plan = call->executor->plan;
    enum plan_way way = plan->points;
    if (way == PLAN_EITHER && !route_needs_model_for(&plan->slicing, (double)call->total))
        way = PLAN_SLICES;
    return way == PLAN_EITHER ? solve_either_way(call, err)
                              : solve_one_way(call, call->points, way, err);
}

/* Otherwise a point that is out of reach goes to the next method, or fails alone. */
static bool may_refuse(const struct plan *plan)
{
    const struct model_drive *drive = plan->model->model->drive;
    return plan->points == PLAN_SLICES && !plan->has_outer_axes && drive != NULL &&
           (drive->has_coefficients || drive->is_deferred);
}

static int run_call(struct points_call call, struct err *err)
{
    const struct plan *plan = call.executor->plan;
    call.may_refuse = may_refuse(plan);
    return executor_run(call.executor, solve_points, &call, err);
}

int executor_slice_points(struct executor *e, const struct point_set *points, size_t total,
                          const struct arrays *out, struct progress *progress, struct err *err)
{
    return run_call((struct points_call){e, points, out, progress, .total = total}, err);
}

int executor_points(struct executor *e, const struct point_set *points, const struct arrays *out,
                    struct progress *progress, struct err *err)
{
    return executor_slice_points(e, points, 1, out, progress, err);
}

int executor_point(struct executor *e, const struct point_set *point, const struct arrays *out,
                   struct progress *progress, struct err *err)
{
    return run_call((struct points_call){e, point, out, progress, .is_alone = true, .total = 1},
                    err);
}

int executor_prepare_points(struct executor *e, const struct point_set *points, struct err *err)
{
    if (!may_refuse(e->plan))
        return 0;
    return executor_run(e, visit_runs,
                        &(struct points_call){e, points, .may_refuse = true, .total = 1}, err);
}
