/* One point over time. The curve is a model of its own, whose outputs are time series. The Hill
 * methods solve that if its drive is deferred, or if the planner prefers them. */
#include "common/executor/internal.h"
#include <math.h>

#include <stdio.h>
#include <string.h>

enum { CHUNK_TIMES = 32768 }; /* bounds the memory of the Hill methods */

struct trajectory_call {
    struct executor *executor;
    const struct trajectory_request *request;
    uint8_t *status;
};

/* The times of a slice begin with the initial time. The drive is continued beyond its span,
 * unless it is interpolated or has a linear background. */
static struct model *derive_chunk(const struct plan *plan, struct trajectory_request chunk,
                                  double start)
{
    const size_t added = chunk.t[0] > start;
    double *times = mem_alloc(chunk.count + 1, sizeof *times);
    times[0] = start;
    memcpy(times + added, chunk.t, chunk.count * sizeof *times);
    chunk.t = times;
    chunk.count += added;
    struct model *m = model_trajectory_derive(plan->model->model, &chunk, start);
    m->times.value = times;
    const bool continues = m->period == NODE_NONE &&
                           plan->form->background_coefficient == NODE_NONE &&
                           table_rows_needed(m->drive->rows.interpolation) == 0;
    for (size_t i = 0; continues && i < m->drive->value_count; i++) {
        struct drive_value *v = &m->drive->value[i];
        if (v->role == DRIVE_TO)
            v->node = node_apply(&m->graph, NODE_MAX, v->node, m->times.to);
    }
    return m;
}

/* Solves the series of the slice, and stores its last `count` values from place `first` on. */
static void store_chunk(const struct trajectory_call *call, const struct slice *s, size_t first,
                        size_t count)
{
    const struct trajectory_request *r = call->request;
    const struct parameter_axis *axis = s->formulation.axis;
    const size_t length = s->numbers.time_count;
    struct solver *solver = solver_create(s->grid, isa_default());
    double *value = mem_alloc(2 * length, sizeof *value);
    float *error = mem_alloc(2 * length, sizeof *error);
    solver_points(solver, 1, axis[HILL_Q].value, axis[HILL_A].value,
                  (double *[]){value, value + length}, (float *[]){error, error + length},
                  call->status, executor_poll, NULL);
    for (size_t k = 0; k < r->variable_count; k++) {
        memcpy(r->value[k] + first, value + (k + 1) * length - count, count * sizeof *value);
        if (r->error != NULL)
            memcpy(r->error[k] + first, error + (k + 1) * length - count, count * sizeof *error);
    }
    snprintf(call->executor->reason, sizeof call->executor->reason, "%s", solver_reason(solver));
    solver_destroy(solver);
    mem_free(value);
    mem_free(error);
}

static int plan_point(struct slice *s, struct err *err)
{
    struct formulation *f = &s->formulation;
    for (int k = 0; k < 2; k++) {
        const int axis = s->numbers.form->terms.axis[k];
        if (axis >= 0)
            f->axis[k] = (struct parameter_axis){.value = &s->numbers.at[axis], .count = 1};
    }
    f->requested = f->requested == HILL_INTEGRATOR ? HILL_INTEGRATOR : HILL_POINTWISE;
    return slice_plan_create(f, &s->grid, err);
}

static int solve_chunk(const struct trajectory_call *call, size_t first, double start,
                       struct err *err)
{
    const struct plan *plan = call->executor->plan;
    struct trajectory_request chunk = *call->request;
    chunk.t += first;
    chunk.count = chunk.count - first < CHUNK_TIMES ? chunk.count - first : CHUNK_TIMES;
    struct model *m = derive_chunk(plan, chunk, start);
    struct hill_form *form = hill_form_create(m, plan->form->count, NULL);
    struct slice *s = slice_describe(plan->job, form, chunk.coordinates, plan->reference, err);
    const int rc = s != NULL ? plan_point(s, err) : -1;
    if (rc == 0)
        store_chunk(call, s, first, chunk.count);
    slice_destroy(s);
    hill_form_destroy(form);
    model_destroy(m);
    return rc;
}

static int solve_by_model(void *arg, struct err *err)
{
    const struct trajectory_call *call = arg;
    return model_trajectory_solve(call->executor, call->request, call->status, err);
}

/* Local error control gives no errors, so those of the request are set to NaN. */
static int run_request(struct executor *e, arena_work *work, struct trajectory_request r,
                       uint8_t *status, struct err *err)
{
    if (e->plan->job->has_local_control && r.error != NULL) {
        for (size_t k = 0; k < r.variable_count; k++)
            for (size_t i = 0; r.error[k] != NULL && i < r.count; i++)
                r.error[k][i] = NAN;
        r.error = NULL;
    }
    return executor_run(e, work, &(struct trajectory_call){e, &r, status}, err);
}

int executor_variables(struct executor *e, const struct trajectory_request *request,
                       uint8_t *status, struct err *err)
{
    return run_request(e, solve_by_model, *request, status, err);
}

/* Only with a drive are z and z' known to be the first two states. */
static bool prefers_slice(struct executor *e, const struct trajectory_request *r, double start)
{
    const struct model *m = e->plan->model->model;
    if (!e->plan->has_slices || m->drive == NULL ||
        (r->t[r->count - 1] == start && !m->drive->is_deferred))
        return false;
    struct router *router = executor_find_router(e);
    return router == NULL ||
           !router_prefers_model_curve(router, r->coordinates, r->count, r->t[r->count - 1]);
}

/* A chunk that fails makes all later ones fail, so the status is that of the last. */
static int solve_curve(void *arg, struct err *err)
{
    const struct trajectory_call *call = arg;
    double span[2];
    model_trajectory_span(call->executor, call->request->coordinates, span);
    if (!prefers_slice(call->executor, call->request, span[0]))
        return solve_by_model(arg, err);
    for (size_t first = 0; first < call->request->count; first += CHUNK_TIMES)
        if (solve_chunk(call, first, span[0], err) != 0)
            return -1;
    return 0;
}

int executor_trajectory(struct executor *e, const double *coordinates, size_t count,
                        const double *t, const struct curve_values *out, uint8_t *status,
                        struct err *err)
{
    const struct trajectory_request request = {
        .coordinates = coordinates,
        .count = count,
        .t = t,
        .variable_count = out->dz != NULL ? 2 : 1,
        .variable = (const size_t[]){0, TRAJECTORY_FIRST_DERIVATIVE},
        .value = (double *const[]){out->z, out->dz},
        .error = out->error != NULL ? (float *const[]){out->error, out->dz_error} : NULL};
    return run_request(e, solve_curve, request, status, err);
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
    double *span = call->span;
    model_trajectory_span(e, call->coordinates, span);
    if (e->plan->job->times.count == 1 && e->plan->job->last_time > e->plan->job->times.values[0])
        span[1] = e->plan->job->last_time;
    if (span[1] != span[0])
        return 0;
    if (model_defers_drive(e->plan->model->model)) {
        const struct cached_slice *c = executor_find_slice(e, call->coordinates, CACHED_SLICES);
        *err = c->refusal;
        span[1] += c->slice != NULL ? PERIODS * slice_plan_period(c->slice->grid) : 0;
        return c->slice != NULL ? 0 : -1;
    }
    const double period = model_trajectory_period(e, call->coordinates);
    int n = PERIODS;
    while (period != 0 && n > 1 &&
           model_trajectory_exceeds_table(e, call->coordinates, span[0] + n * period))
        n--;
    span[1] += n * period;
    return 0;
}

int executor_span(struct executor *e, const double *coordinates, double span[2], struct err *err)
{
    return executor_run(e, find_span, &(struct span_call){e, coordinates, span}, err);
}
