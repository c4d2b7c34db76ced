#include "common/executor/plan.h"

#include "common/base/arena.h"
#include "common/executor/executor.h"
#include "common/executor/job_model.h"
#include "common/model/hill_form/layout.h"
#include "common/job/hill.h"
#include "common/results/point_status.h"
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
    *out = slice_create(r->job, r->result->form, at, r->result->reference, err);
    return *out != NULL ? 0 : -1;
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
    if (plan->is_rearranged) {
        if (try_slices(r, out, NULL) == 0)
            return 0;
        hill_form_destroy(plan->form);
        plan->form = job_find_form(plan->job, plan->model->model, NULL);
        slices_init(&plan->slices, plan->job, plan->form->terms.axis);
        plan->is_rearranged = plan->has_leaves = false;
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

static int plan_model(struct plan *plan, struct err *err)
{
    const struct job_model *m = plan->model;
    if (model_defers_drive(m->model))
        return err_set(err, ERR_JOB_REFUSED, "%s", plan->why_no_slices);
    return model_plan_create(m->model, m->axis, plan->reference, &plan->model_plan, err);
}

static void report_model(const struct plan *plan, struct plan_report *report)
{
    const struct model_plan *own = plan->grid_plan != NULL ? plan->grid_plan : plan->model_plan;
    *report = (struct plan_report){.summary = model_plan_summary(own),
                                   .point_ns = model_plan_point_cost_ns(own)};
    struct plan_summary *summary = &report->summary;
    summary->rejected[0].method = "the methods for Hill's equation";
    summary->rejected[0].reason =
        plan->has_slices ? route_explain(&plan->slicing) : plan->why_no_slices;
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
    plan->why_no_slices = "the problem is too large for those methods";
    if (plan_model(plan, NULL) != 0)
        return -1;
    const struct job_model *m = plan->model;
    plan->has_slices = plan->has_outer_axes = false;
    plan->grid = PLAN_MODEL;
    plan_without_zero_axes(r); /* the refusal may be due to a term that vanishes on the grid */
    plan->route = plan->route != NULL ? plan->route : route_create(m->model, &plan->slicing);
    if (m->model->drive != NULL && plan->reduced == NULL &&
        (plan->route == NULL || !route_is_affordable(plan->route, m->axis) ||
         !solves_corners(plan)))
        return -1;
    if (err != NULL)
        *err = (struct err){0};
    return choose_model(r);
}

/* ---- slices ---- */

static bool finds_extrema(const struct plan *plan)
{
    struct slice *s = plan->form->has_reductions
                          ? slice_describe(plan->job, plan->form, NULL, plan->reference, NULL)
                          : NULL;
    const bool is_fast = s != NULL && formulation_expects_extrema(&s->formulation);
    slice_destroy(s);
    return is_fast;
}

/* No long series is interpolated, so "tile" is no reason to set up the propagator for one. */
static bool requests_slices(const struct job *job)
{
    const bool is_long = job->has_series && job->times.count > HILL_SHORT_SERIES;
    return model_defers_drive(job->model) || (job->solver == JOB_TILE && !is_long);
}

static void describe_slices(struct plan *plan)
{
    const struct job *job = plan->job;
    const struct model_drive *drive = plan->model->model->drive;
    struct hill_form *f = plan->form = job_find_form(job, plan->model->model, &plan->why_no_slices);
    plan->has_slices = f != NULL;
    plan->is_rearranged = f != NULL && plan->reference == NULL && hill_layout_arrange(f);
    slices_init(&plan->slices, job, f != NULL ? f->terms.axis : (int[]){-1, -1});
    if (f == NULL)
        return;
    plan->has_leaves = hill_layout_has_leaves(f);
    for (size_t i = 0; i < job->axis_count; i++)
        plan->has_outer_axes |= plan->slices.outer[i];
    const bool has_drive =
        f->terms.is_separated || hill_form_uses_state(f, f->acceleration, HILL_STATE_DRIVE);
    plan->slicing =
        (struct slicing){.slices = (double)plan->slices.count,
                         .points = (double)job_points(job),
                         .has_outer_axes = plan->has_outer_axes,
                         .is_requested = requests_slices(job),
                         .is_general = hill_form_why_general(f) != NULL,
                         .is_reference = plan->reference != NULL,
                         .is_forced = f->is_forced,
                         .has_drive = has_drive,
                         .has_background = has_drive && f->background_count > 0 && drive != NULL &&
                                           drive->rows.interpolation != INTERPOLATION_COUPLED,
                         .has_series = f->has_series,
                         .has_reductions = f->has_reductions,
                         .finds_extrema = finds_extrema(plan)};
}

static int choose_ways(const struct plan_request *r, struct err *err);

/* Only its setup shows that a span or a table is too long for hill/extrema. */
static int choose_without_extrema(const struct plan_request *r, struct err *err)
{
    r->result->slicing.finds_extrema = false;
    route_destroy(r->result->route);
    r->result->route = NULL;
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
    if (find_accepted_slice(r, &slice, err) != 0)
        return replace_slices(r, err);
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
    return plan->slicing.has_drive && plan->model->model->drive != NULL &&
           plan->slices.count == 1 && plan_drive_samples(plan, 1, &t, &w) == 0;
}

static int choose_ways(const struct plan_request *r, struct err *err)
{
    struct plan *plan = r->result;
    if (!plan->has_slices)
        return plan_model(plan, err) == 0 ? choose_model(r) : -1;
    if (route_needs_model(&plan->slicing))
        plan->route = route_create(plan->model->model, &plan->slicing);
    const enum plan_way way = route_choose(plan->route, plan->model->axis);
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
    plan->model = job_model_create(r->job);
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
    return m->period != NODE_NONE || (m->drive != NULL && m->drive->finds_period);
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
    hill_form_destroy(plan->form);
    route_destroy(plan->route);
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
    if (plan->form == NULL || plan->model->model->drive == NULL || plan->slices.count > 1)
        return 0;
    if (plan->shared != NULL && !plan->is_rearranged && plan->form->terms.term[TERM_W] != NODE_NONE)
        return slice_plan_drive_samples(plan->shared->grid, max, t, w);
    struct hill_form *form = job_find_form(plan->job, plan->model->model, NULL);
    if (form->terms.term[TERM_W] == NODE_NONE &&
        node_find_variables(&form->model->graph, &form->formula, 1, NODE_PARAMETER) == 0)
        form->terms.term[TERM_W] = form->drive;
    struct slice *s = slice_describe(plan->job, form, NULL, NULL, NULL);
    const size_t count = s != NULL ? slice_plan_sample_drive(&s->formulation.drive, max, t, w) : 0;
    slice_destroy(s);
    hill_form_destroy(form);
    return count;
}
