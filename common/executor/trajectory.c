/* One point over time. Where the model cannot solve it (route.h), a slice does so in chunks of
 * times, each from the initial time, by a plan for the series z and z'. */
#include "common/executor/internal.h"

#include "common/job/convert.h"
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

enum { CHUNK_TIMES = 32768 }; /* bounds the memory of a plan */

/* A plan for a whole range of (q, a) is kept, and serves later calls. Beyond these sizes it would
 * take too much memory, and a trajectory gets plans for its own point. */
enum { RANGE_TIMES_MAX = 8192, RANGE_RADIANS_MAX = 20000 };

/* A plan for more radians is large. */
enum { LARGE_RADIANS = 2000 };

struct trajectory_call {
    struct executor *executor;
    const double *coordinates, *t;
    size_t count;
    const struct curve_values *out;
    uint8_t status;
    struct cached_slice *cached;
    double value[2]; /* the parameters (q, a) */
    unsigned range;  /* or OWN_POINT */
    double radians;  /* 0 for a general equation */
};

#define OWN_POINT UINT_MAX

static int create_plan(const struct trajectory_call *call, struct trajectory_solver *s,
                       struct err *err)
{
    const struct slice *slice = call->cached->slice;
    struct sweep_spec spec = slice->problem.spec;
    size_t first = s->times[0] > spec.times[0]; /* 1 if the initial time has to be added */
    double *times = mem_alloc(s->time_count + 1, sizeof *times), last = s->times[s->time_count - 1];
    struct formula *z = formula_of_solution(SOLUTION_z, EXPR_EACH_TIME);
    struct formula *dz = formula_of_solution(SOLUTION_dz, EXPR_EACH_TIME);
    const struct output_formula outputs[] = {{"z", z}, {"dz", dz}};
    times[0] = spec.times[0];
    memcpy(times + first, s->times, s->time_count * sizeof *times);
    spec.times = times;
    spec.time_count = first + s->time_count;
    spec.outputs = outputs;
    spec.output_count = 2;
    /* A formula is defined beyond w.t, which ends where the job's own outputs do. */
    if (spec.f == NULL && spec.table_count == 0 && spec.period == 0 && last > spec.w_to)
        spec.w_to = last;
    int rc = s->range == OWN_POINT
                 ? slice_create_point_plan(&spec, call->value, &s->plan, err)
                 : slice_create_plan(slice, &spec, s->range | SLICE_NO_SHORTCUT, &s->plan, err);
    formula_destroy(z);
    formula_destroy(dz);
    mem_free(times);
    return rc;
}

static void drop_solver(struct trajectory_solver **cache, size_t index)
{
    executor_destroy_trajectory(cache[index]);
    for (size_t i = index; i < CACHED_TRAJECTORIES; i++)
        cache[i] = i + 1 < CACHED_TRAJECTORIES ? cache[i + 1] : NULL;
}

static struct solver *find_solver(const struct trajectory_call *call, size_t count, const double *t,
                                  struct err *err)
{
    struct trajectory_solver **cache = call->cached->trajectories;
    if (cache[0] != NULL && cache[0]->range == OWN_POINT)
        drop_solver(cache, 0);
    for (size_t i = 0; i < CACHED_TRAJECTORIES && cache[i] != NULL; i++)
        if (cache[i]->range == call->range && cache[i]->time_count == count &&
            memcmp(cache[i]->times, t, count * sizeof *t) == 0)
            return cache[i]->solver;
    const bool is_large = call->radians > LARGE_RADIANS;
    for (size_t i = 0; is_large && i < CACHED_TRAJECTORIES && cache[i] != NULL; i++)
        if (cache[i]->is_large)
            drop_solver(cache, i);
    struct trajectory_solver *s = mem_alloc(1, sizeof *s);
    *s = (struct trajectory_solver){.range = call->range,
                                    .is_large = is_large,
                                    .times = mem_alloc(count, sizeof *t),
                                    .time_count = count};
    memcpy(s->times, t, count * sizeof *t);
    if (create_plan(call, s, err) != 0) {
        executor_destroy_trajectory(s);
        return NULL;
    }
    executor_destroy_trajectory(cache[CACHED_TRAJECTORIES - 1]);
    for (size_t i = CACHED_TRAJECTORIES - 1; i > 0; i--)
        cache[i] = cache[i - 1];
    cache[0] = s;
    s->solver = solver_create(s->plan, isa_default());
    return s->solver;
}

/* Solves at t[0..count) into the places of `out` from `first` on. Returns
 * the solver, which has the reason of a failure, or NULL if the times are refused. */
static const struct solver *solve_chunk(struct trajectory_call *call, size_t count, const double *t,
                                        const struct curve_values *out, size_t first,
                                        struct err *err)
{
    cancel_poll();
    struct solver *solver = find_solver(call, count, t, err);
    if (solver == NULL)
        return NULL;
    size_t added = t[0] > call->cached->slice->problem.spec.times[0], length = added + count;
    double *value = mem_alloc(2 * length, sizeof *value);
    float *error = mem_alloc(2 * length, sizeof *error);
    solver_points(solver, 1, &call->value[0], &call->value[1], (double *[]){value, value + length},
                  (float *[]){error, error + length}, &call->status, NULL, NULL);
    memcpy(out->z + first, value + added, count * sizeof *value);
    if (out->dz != NULL)
        memcpy(out->dz + first, value + length + added, count * sizeof *value);
    if (out->error != NULL) {
        memcpy(out->error + first, error + added, count * sizeof *error);
        memcpy(out->dz_error + first, error + length + added, count * sizeof *error);
    }
    mem_free(value);
    mem_free(error);
    return solver;
}

/* A chunk that fails makes all later ones fail, so the status is that of the last. */
static int solve_chunks(struct trajectory_call *call, struct err *err)
{
    struct executor *e = call->executor;
    for (size_t first = 0; first < call->count; first += CHUNK_TIMES) {
        size_t count = call->count - first < CHUNK_TIMES ? call->count - first : CHUNK_TIMES;
        const struct solver *solver =
            solve_chunk(call, count, call->t + first, call->out, first, err);
        if (solver == NULL)
            return -1;
        executor_note_failure(e, call->cached, solver_reason(solver));
    }
    return 0;
}

static struct cached_slice *find_accepted_slice(struct executor *e, const double *coordinates,
                                                struct err *err)
{
    struct cached_slice *c = executor_find_slice(e, coordinates, CACHED_SLICES);
    if (c->slice != NULL)
        return c;
    *err = c->refusal;
    return NULL;
}

static unsigned choose_range(const struct trajectory_call *call)
{
    const struct slice *slice = call->cached->slice;
    const double *const value[] = {&call->value[0], &call->value[1]};
    double room[2];
    unsigned range;
    if (!call->executor->plan->slicing.is_general &&
        (call->count > RANGE_TIMES_MAX || call->radians > RANGE_RADIANS_MAX))
        return OWN_POINT;
    slice_find_ranges(slice, 1, value, room, &range);
    return range;
}

static int solve_trajectory(void *arg, struct err *err)
{
    struct trajectory_call *call = arg;
    const struct job *job = call->executor->plan->slices.job;
    call->cached = find_accepted_slice(call->executor, call->coordinates, err);
    if (call->cached == NULL)
        return -1;
    for (int k = 0; k < 2; k++)
        call->value[k] = job->slot[k].axis >= 0 ? call->coordinates[job->slot[k].axis] : 0;
    if (!call->executor->plan->slicing.is_general)
        call->radians =
            slice_plan_radians(call->cached->slice->grid, call->value, call->t[call->count - 1]);
    call->range = choose_range(call);
    return solve_chunks(call, err);
}

struct variables_call {
    struct executor *executor;
    const struct trajectory_request *request;
    uint8_t *status;
};

static int solve_variables(void *arg, struct err *err)
{
    const struct variables_call *call = arg;
    return model_trajectory_solve(call->executor, call->request, call->status, err);
}

int executor_variables(struct executor *e, const struct trajectory_request *request,
                       uint8_t *status, struct err *err)
{
    return executor_run(e, solve_variables, &(struct variables_call){e, request, status}, err);
}

static int solve_by_model(struct trajectory_call *call, struct err *err)
{
    const struct curve_values *out = call->out;
    const struct trajectory_request request = {
        .coordinates = call->coordinates,
        .count = call->count,
        .t = call->t,
        .variable_count = out->dz != NULL ? 2 : 1,
        .variable = (const size_t[]){0, TRAJECTORY_FIRST_DERIVATIVE},
        .value = (double *const[]){out->z, out->dz},
        .error = out->error != NULL ? (float *const[]){out->error, out->dz_error} : NULL};
    return model_trajectory_solve(call->executor, &request, &call->status, err);
}

/* Returns whether the model has the job's drive up to the time. A background ends with w.t. */
static bool has_same_drive(const struct job *job, const struct model *m, double end)
{
    return job_has_period(job) ? job_repeats_formulas(job, m) : !job_has_y(job) || end <= job->w_to;
}

static int solve_either_way(void *arg, struct err *err)
{
    struct trajectory_call *call = arg;
    struct executor *e = call->executor;
    const struct job *job = e->plan->job;
    if (!e->plan->has_slices || job_has_equations(job))
        return solve_by_model(call, err);
    struct router *router = executor_find_router(e);
    double end = call->t[call->count - 1];
    if (router != NULL && has_same_drive(job, executor_find_model(e)->model, end) &&
        router_prefers_model_curve(router, call->coordinates, call->count, end))
        return solve_by_model(call, err);
    return solve_trajectory(call, err);
}

int executor_trajectory(struct executor *e, const double *coordinates, size_t count,
                        const double *t, const struct curve_values *out, uint8_t *status,
                        struct err *err)
{
    struct trajectory_call call = {
        .executor = e, .coordinates = coordinates, .t = t, .count = count, .out = out};
    int rc = executor_run(e, solve_either_way, &call, err);
    *status = call.status;
    return rc;
}

struct span_call {
    struct executor *executor;
    const double *coordinates;
    double *span;
};

static int find_span(void *arg, struct err *err)
{
    enum { PERIODS = 12 };
    const struct span_call *call = arg;
    struct executor *e = call->executor;
    const struct job *job = e->plan->job;
    double *span = call->span;
    if (!e->plan->has_slices || job_has_equations(job)) {
        model_trajectory_span(e, call->coordinates, span);
        double period = span[1] == span[0] ? model_trajectory_period(e, call->coordinates) : 0;
        int n = PERIODS;
        while (period != 0 && n > 1 &&
               model_trajectory_exceeds_table(e, call->coordinates, span[0] + n * period))
            n--;
        span[1] += n * period;
        return 0;
    }
    span[0] = job->times.values[0];
    span[1] = job->times.count > 1 ? job->times.values[job->times.count - 1] : job->last_time;
    if (span[1] > span[0])
        return 0;
    const struct cached_slice *c = find_accepted_slice(e, call->coordinates, err);
    if (c == NULL)
        return -1;
    span[1] = span[0] + PERIODS * slice_plan_period(c->slice->grid);
    return 0;
}

int executor_span(struct executor *e, const double *coordinates, double span[2], struct err *err)
{
    return executor_run(e, find_span, &(struct span_call){e, coordinates, span}, err);
}
