#include "common/executor/plan.h"

#include "common/base/arena.h"
#include "common/executor/executor.h"
#include "common/executor/job_model.h"
#include "common/job/convert.h"
#include "common/job/formulas.h"
#include "common/outputs/point_status.h"
#include "common/solver/plan/model_plan.h"
#include "common/solver/plan/planner.h"
#include <stdio.h>

enum { FURTHER_TRIALS = 4 }; /* slices that are tried if the first one is refused */

struct plan_request {
    const struct job *job;
    struct plan_options options;
    struct plan *result;
};

static int create_slice(const struct plan_request *r, size_t number, struct slice **out,
                        struct err *err)
{
    double at[JOB_AXES_MAX];
    slices_values(&r->result->slices, number, at);
    return slice_create(r->result->slices.job, at, r->result->reference, out, err);
}

/* If every trial is refused, the error is that of the first slice. */
static int try_slices(const struct plan_request *r, struct slice **out, struct err *err)
{
    size_t last = r->result->slices.count - 1;
    size_t trials = last < FURTHER_TRIALS ? last : FURTHER_TRIALS;
    int rc = create_slice(r, 0, out, err);
    for (size_t i = 1; rc != 0 && i <= trials; i++)
        rc = create_slice(r, last / trials * i + last % trials * i / trials, out, NULL);
    return rc;
}

/* A refusal must name the terms as the job has them. */
static int find_accepted_slice(const struct plan_request *r, struct slice **out, struct err *err)
{
    struct plan *plan = r->result;
    if (plan->sliced.twin != NULL) {
        if (try_slices(r, out, NULL) == 0)
            return 0;
        sliced_job_restore(&plan->sliced, plan->job);
        slices_init(&plan->slices, plan->sliced.job);
        plan->has_leaves = false;
    }
    return try_slices(r, out, err);
}

static int check_solver(const struct plan_request *r, struct err *err)
{
    if (r->job->solver != JOB_GSL || r->options.reference != NULL)
        return 0;
    err_set(
        err, ERR_JOB_REFUSED,
        "the solver \"gsl\" is not available in the C library, in Python or in the browser page");
    if (err != NULL)
        snprintf(err->path, sizeof err->path, "solver");
    return err_hint(
        err, "remove the key \"solver\", or solve the job with `hillsweep run` or on a broker");
}

/* ---- the model ---- */

/* Sets up the methods of the model, if the job has one. */
static int plan_model(struct plan *plan, struct err *err)
{
    if (plan->model == NULL)
        plan->model = job_model_create(plan->job, plan->has_slices ? &plan->slicing : NULL);
    const struct job_model *m = plan->model;
    return m != NULL ? model_plan_create(m->model, m->axis, plan->reference, &plan->model_plan, err)
                     : -1;
}

static void report_model(const struct plan *plan, struct plan_report *report)
{
    const struct model_plan *own = plan->grid_plan != NULL ? plan->grid_plan : plan->model_plan;
    *report = (struct plan_report){.summary = model_plan_summary(own),
                                   .point_ns = model_plan_point_cost_ns(own)};
    struct plan_summary *summary = &report->summary;
    summary->rejected[0].method = "the methods for Hill's equation";
    summary->rejected[0].reason =
        plan->has_slices ? route_explain(&plan->slicing) : plan->sliced.why_no_slices;
    summary->rejected_count = 1;
}

/* Returns 0. */
static int choose_model(const struct plan_request *r)
{
    struct plan *plan = r->result;
    plan->grid = PLAN_MODEL;
    plan->points = plan->has_slices ? PLAN_EITHER : PLAN_MODEL;
    plan->grid_model = job_model_fix_exponents(plan->model);
    if (plan->grid_model != NULL)
        model_plan_create(plan->grid_model, plan->model->axis, plan->reference, &plan->grid_plan,
                          NULL);
    if (r->options.report != NULL && plan->reduced == NULL)
        report_model(plan, r->options.report);
    return 0;
}

/* Whether the model plan solves the first and the last point of the grid. */
static bool solves_corners(const struct plan *plan)
{
    const struct job *job = plan->job;
    const size_t rows = job_rows(job), columns = job_columns(job);
    const struct job_tile corner[] = {{0, 1, 0, 1}, {rows - 1, rows, columns - 1, columns}};
    struct executor e;
    struct arrays out;
    struct err err;
    bool is_solved = true;
    executor_init(&e, plan);
    arrays_init(&out, job, 1, false);
    for (size_t i = 0; is_solved && i < (job_points(job) > 1 ? 2 : 1); i++)
        is_solved = executor_block(&e, &corner[i], &out, NULL,
                                   &(struct progress){.yield = executor_poll}, &err) == 0 &&
                    (out.status[0] == POINT_DONE || out.status[0] == POINT_LIMITED);
    arrays_fini(&out);
    executor_fini(&e);
    return is_solved;
}

static void plan_without_zero_axes(const struct plan_request *r);

/* Slices refuse what exceeds their limits, but also what has no solution. A trial tells the two
 * apart. Equations were never promised slices. */
static int replace_slices(const struct plan_request *r, struct err *err)
{
    struct plan *plan = r->result;
    if (plan_model(plan, NULL) != 0)
        return -1;
    const struct job_model *m = plan->model;
    plan->has_slices = plan->has_outer_axes = false;
    plan->sliced.why_no_slices = "the problem is too large for those methods";
    plan->grid = PLAN_MODEL;
    plan_without_zero_axes(r); /* the refusal may be due to a term that vanishes on the grid */
    if (plan->sliced.hill == NULL && plan->reduced == NULL &&
        (m->route == NULL || job_has_period(plan->job) || !route_is_affordable(m->route, m->axis) ||
         !solves_corners(plan)))
        return -1;
    if (err != NULL)
        *err = (struct err){0};
    return choose_model(r);
}

/* ---- slices ---- */

static bool finds_extrema(const struct job *job)
{
    struct problem p;
    if (!job->reduces || job_is_general(job) || problem_init(&p, job, NULL, NULL) != 0)
        return false;
    bool is_fast = planner_expects_extrema(&p.spec);
    problem_fini(&p);
    return is_fast;
}

/* No long series is interpolated, so "tile" is no reason to set up the propagator for one. */
static bool requests_slices(const struct job *job)
{
    const bool is_long = job->series != 0 && job->times.count > PLANNER_SHORT_SERIES;
    return job->solver == JOB_GSL || (job->solver == JOB_TILE && !is_long);
}

static void describe_slices(struct plan *plan)
{
    const struct job *job = plan->sliced.job;
    slices_init(&plan->slices, job);
    plan->has_slices = job->model == NULL;
    if (!plan->has_slices)
        return;
    for (size_t i = 0; i < job->axis_count; i++)
        plan->has_outer_axes |= plan->slices.outer[i];
    const struct formula *ddz = job->formulas->ddz;
    const bool has_drive = !job_is_general(job) || ddz == NULL || formula_uses(ddz, VARIABLE_W);
    plan->slicing = (struct slicing){.slices = (double)plan->slices.count,
                                     .points = (double)job_points(job),
                                     .has_outer_axes = plan->has_outer_axes,
                                     .is_requested = requests_slices(plan->job),
                                     .is_general = job_is_general(job),
                                     .is_forced = job->form != NULL && job->form->is_forced,
                                     .has_drive = has_drive,
                                     .has_background = has_drive && job_has_y(plan->job) &&
                                                       job->interpolation != JOB_COUPLED,
                                     .has_series = job->series != 0,
                                     .has_reductions = job->reduces,
                                     .finds_extrema = finds_extrema(job)};
}

static int choose_ways(const struct plan_request *r, struct err *err);

/* Only its setup shows that a span or a table is too long for hill/extrema. */
static int choose_without_extrema(const struct plan_request *r, struct err *err)
{
    r->result->slicing.finds_extrema = false;
    job_model_destroy(r->result->model);
    r->result->model = NULL;
    return choose_ways(r, err);
}

static void report_slice(const struct slice *slice, struct plan_report *report)
{
    if (report != NULL)
        *report = (struct plan_report){.summary = slice_plan_summary(slice->grid),
                                       .point_ns = slice_plan_point_cost_ns(slice->grid)};
}

static int choose_slices(const struct plan_request *r, struct err *err)
{
    struct plan *plan = r->result;
    struct slice *slice;
    bool may_replace =
        plan->reference == NULL && (!plan->slicing.is_requested || plan->sliced.hill != NULL);
    if (find_accepted_slice(r, &slice, err) != 0)
        return may_replace ? replace_slices(r, err) : -1;
    if (route_expects_extrema(&plan->slicing) && !slice_plan_finds_extrema(slice->grid)) {
        slice_destroy(slice);
        return choose_without_extrema(r, err);
    }
    report_slice(slice, r->options.report);
    if (plan->slices.count == 1)
        plan->shared = slice;
    else
        slice_destroy(slice);
    return 0;
}

/* ---- the plan ---- */

/* Slices refuse a job whose w has a pole or jumps too densely. The model plan would only fail its
 * points, after many steps. */
static bool has_refused_drive(const struct plan *plan)
{
    double t, w;
    return plan->slicing.has_drive && plan->job->model == NULL && plan->slices.count == 1 &&
           plan_drive_samples(plan, 1, &t, &w) == 0;
}

static int choose_ways(const struct plan_request *r, struct err *err)
{
    struct plan *plan = r->result;
    if (!plan->has_slices)
        return plan_model(plan, err) == 0 ? choose_model(r) : -1;
    if (route_needs_model(&plan->slicing))
        plan->model = job_model_create(r->job, &plan->slicing);
    const struct job_model *m = plan->model;
    enum plan_way way = m != NULL ? route_choose(m->route, m->axis) : PLAN_SLICES;
    if (way == PLAN_MODEL && !has_refused_drive(plan) && plan_model(plan, NULL) == 0)
        return choose_model(r);
    plan->points = way == PLAN_EITHER ? PLAN_EITHER : PLAN_SLICES;
    return choose_slices(r, err);
}

static int plan_job(struct plan_request *r, struct err *err)
{
    if (check_solver(r, err) != 0 || job_check_cost(r->job, err) != 0)
        return -1;
    struct plan *plan = r->result = mem_alloc(1, sizeof *plan);
    plan->job = r->job;
    plan->reference = r->job->solver == JOB_GSL ? r->options.reference : NULL;
    sliced_job_init(&plan->sliced, r->job);
    plan->has_leaves = sliced_job_has_leaves(&plan->sliced);
    describe_slices(plan);
    return choose_ways(r, err);
}

static bool has_hill_grid(const struct plan *plan)
{
    return plan->grid == PLAN_SLICES && !plan->slicing.is_general &&
           (plan->shared == NULL || slice_plan_is_hill(plan->shared->grid));
}

/* A term with an amplitude of 0 still counts for the period. */
static bool has_period(const struct job *job)
{
    const struct model *m = job->model;
    return job_has_period(job) || (m != NULL && m->period != NODE_NONE);
}

/* An axis whose only value is 0 is a constant on the grid, but not at scattered points. A term with
 * that factor vanishes, even where its other factor is not finite. */
static void plan_without_zero_axes(const struct plan_request *r)
{
    struct plan *plan = r->result;
    struct plan_report report;
    struct err refusal;
    struct plan_request reduced = {.options.report = r->options.report != NULL ? &report : NULL};
    if (has_hill_grid(plan) || plan->reduced != NULL || plan->reference != NULL ||
        has_period(r->job))
        return;
    struct job *job = job_without_zero_axes(r->job);
    reduced.job = job;
    if (job == NULL || plan_job(&reduced, &refusal) != 0) {
        plan_destroy(reduced.result);
        job_destroy(job);
        return;
    }
    plan->reduced_job = job;
    plan->reduced = reduced.result;
    if (r->options.report != NULL)
        *r->options.report = report;
}

static int build_plan(void *arg, struct err *err)
{
    if (plan_job(arg, err) != 0)
        return -1;
    plan_without_zero_axes(arg);
    return 0;
}

int plan_create(const struct job *job, const struct plan_options *options, struct plan **out,
                struct err *err)
{
    struct plan_request request = {.job = job};
    struct arena arena = {0};
    *out = NULL;
    if (options != NULL)
        request.options = *options;
    if (arena_run(&arena, build_plan, &request, err) != 0)
        return -1;
    arena_release(&arena);
    if (request.options.report != NULL)
        request.options.report->peak_bytes = arena.peak_bytes;
    *out = request.result;
    return 0;
}

void plan_destroy(struct plan *plan)
{
    if (plan == NULL)
        return;
    plan_destroy(plan->reduced);
    job_destroy(plan->reduced_job);
    model_plan_destroy(plan->grid_plan);
    model_destroy(plan->grid_model);
    model_plan_destroy(plan->model_plan);
    job_model_destroy(plan->model);
    slice_destroy(plan->shared);
    sliced_job_fini(&plan->sliced);
    mem_free(plan);
}

int plan_check(const struct job *job, struct err *err)
{
    struct plan *plan;
    int rc = plan_create(job, NULL, &plan, err);
    plan_destroy(plan);
    return rc;
}

size_t plan_drive_samples(const struct plan *plan, size_t max, double *t, double *w)
{
    struct problem p;
    if (plan->job->model != NULL || plan->slices.count > 1)
        return 0;
    if (plan_shares_drive(plan))
        return slice_plan_drive_samples(plan->shared->grid, max, t, w);
    if (problem_init(&p, plan->job, NULL, NULL) != 0)
        return 0;
    size_t count = slice_plan_sample_drive(&p.spec, max, t, w);
    problem_fini(&p);
    return count;
}
