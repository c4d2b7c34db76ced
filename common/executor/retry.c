/* Points that failed by slices are tried by the model plan, and the other way round: each has
 * limits that the other lacks. A point that fails both ways keeps the result of the job's own form.
 * Points that overflow in the model plan are retried too, because the Hill methods rescale z.
 * So are those that it leaves limited, which may be due to the errors of the drive alone.
 * Points that a slice's shortcut leaves limited are solved over the whole span. Points whose errors
 * the second-order Taylor method cannot follow are referred to the model plan. With "equations",
 * that plan replaces all its results that are not done. Conversely, that method replaces those of a
 * tentative model plan (route.h). */
#include "common/executor/internal.h"

#include "common/outputs/point_status.h"
#include "common/solver/plan/planner.h"
#include <string.h>

enum { RETRY_BYTES = 16 << 20, RETRY_POINTS_MAX = 4096 };

/* Failed points: their coordinates, and their places in the results. */
struct failures {
    double *coordinate[JOB_AXES_MAX];
    size_t *place;
    size_t axis_count, count, capacity;
};

static bool takes_taylor_steps(const struct slicing *s)
{
    return s->is_general || s->has_reductions ||
           (s->is_forced && s->points < PLANNER_FORCED_POINTS_MIN * s->slices);
}

/* The outputs of a Hill method fail only where they are not numbers, which no method changes. */
static bool may_help(struct executor *e, enum plan_way failed)
{
    const struct plan *plan = e->plan;
    if (failed == PLAN_MODEL)
        return plan->has_slices;
    if ((plan->sliced.hill == NULL || plan->has_leaves) && !takes_taylor_steps(&plan->slicing) &&
        !e->cache->has_refused_slice)
        return false;
    return executor_find_model_plan(e) != NULL;
}

static void add_failure(struct failures *f, const struct job *job, const struct solved_points *s,
                        size_t i)
{
    size_t place[JOB_AXES_MAX], k = f->count++;
    f->place[k] = s->points != NULL ? point_set_index(s->points, i) : i;
    if (s->points == NULL && f->axis_count > 0) {
        size_t width = s->rectangle->column1 - s->rectangle->column0;
        job_row_place(job, s->rectangle->row0 + i / width, place);
        place[f->axis_count - 1] = s->rectangle->column0 + i % width;
    }
    for (size_t axis = 0; axis < f->axis_count; axis++)
        f->coordinate[axis][k] = s->points != NULL ? s->points->coordinate[axis][f->place[k]]
                                                   : job->axis[axis].values.values[place[axis]];
}

/* No point is reported twice. */
static int yield_without_progress(void *arg, size_t points_done)
{
    (void)points_done;
    return executor_yield(arg, 0);
}

static bool may_be_tentative(const struct plan *plan, enum plan_way way)
{
    return way == PLAN_MODEL && plan->model != NULL && route_may_be_tentative(plan->model->route);
}

/* Whether the second status of a point replaces its first. */
static bool is_replaced(const struct plan *plan, enum plan_way way, uint8_t first, uint8_t second)
{
    const bool is_own_form = job_has_equations(plan->job) == (way == PLAN_SLICES);
    if (way == PLAN_MODEL && plan->slicing.is_general)
        return second != POINT_FAILED || first == POINT_FAILED;
    if (first == POINT_LIMITED && !plan_has_derived_ddz(plan) && !may_be_tentative(plan, way))
        return second == POINT_DONE;
    return second != POINT_FAILED || is_own_form;
}

/* Returns how many of the points still fail, or -1 if the call was stopped. */
static int solve_again(struct executor *e, const struct solved_points *s, const struct failures *f,
                       struct progress *progress, struct err *err)
{
    const struct job *job = e->plan->job;
    const struct point_set points = {(const double *const *)f->coordinate, NULL, 0, f->count};
    struct progress waiting = {.yield = yield_without_progress, .arg = progress};
    struct arrays again;
    int failed = 0;
    arrays_init(&again, job, f->count, s->out->error[0] != NULL);
    int rc = s->way == PLAN_SLICES ? model_batch_points(e, &points, false, &again, &waiting, err)
                                   : sliced_points_solve(e, &points, &again, &waiting, err);
    for (size_t i = 0; rc == 0 && i < f->count; i++) {
        if (is_replaced(e->plan, s->way, s->out->status[f->place[i]], again.status[i]))
            arrays_copy(job, &again, i, 1, s->out, f->place[i]);
        failed += s->out->status[f->place[i]] == POINT_FAILED;
    }
    arrays_fini(&again);
    return rc == 0 ? failed : -1;
}

static size_t count_fitting(const struct job *job)
{
    size_t fitting = 1 + RETRY_BYTES / job_point_bytes(job);
    return fitting < RETRY_POINTS_MAX ? fitting : RETRY_POINTS_MAX;
}

static bool retries_overflow(const struct plan *plan, enum plan_way way)
{
    return way == PLAN_MODEL ? plan->has_slices && !plan->slicing.is_general
                             : plan_has_derived_ddz(plan);
}

/* In the y/w/z form, the error of the drive must not make a point limited. Only the Hill methods
 * keep that error apart, so they solve such points again, unless their setup would cost many times
 * the first attempt. */
static bool retries_limited(const struct plan *plan, const struct solved_points *s)
{
    const struct job *job = plan->job;
    if (plan_has_derived_ddz(plan))
        return true;
    const bool is_one_slice =
        s->rectangle != NULL ? plan->slices.count == 1 : !plan->has_outer_axes;
    return retries_overflow(plan, s->way) && !job_has_equations(job) && is_one_slice &&
           !job->reduces && (job->series == 0 || job->times.count <= PLANNER_SHORT_SERIES);
}

static bool is_tentative_point(struct executor *e, const struct solved_points *s, size_t i)
{
    double point[JOB_AXES_MAX];
    if (s->is_tentative || s->points == NULL || !may_be_tentative(e->plan, s->way))
        return s->is_tentative;
    for (size_t axis = 0; axis < e->plan->job->axis_count; axis++)
        point[axis] = s->points->coordinate[axis][point_set_index(s->points, i)];
    return router_is_tentative(executor_find_router(e), point, s->total);
}

static uint8_t read_status(const struct solved_points *s, size_t i)
{
    return s->out->status[s->points != NULL ? point_set_index(s->points, i) : i];
}

/* Scattered points share the grid's choice if they all lie in its slice. */
static bool has_tentative_grid(const struct plan *plan, const struct solved_points *s)
{
    if (!may_be_tentative(plan, s->way) || (s->points != NULL && plan->has_outer_axes))
        return false;
    for (size_t i = 0; i < s->count; i++)
        if (read_status(s, i) != POINT_DONE)
            return route_is_tentative(plan->model->route, plan->model->axis);
    return false; /* it does not matter */
}

static size_t find_failure(struct executor *e, const struct solved_points *s, size_t from)
{
    const struct plan *plan = e->plan;
    const uint8_t other = retries_overflow(plan, s->way) ? POINT_OVERFLOW : POINT_FAILED;
    const uint8_t third = retries_limited(plan, s) ? POINT_LIMITED : POINT_FAILED;
    for (; from < s->count; from++) {
        const uint8_t status = read_status(s, from);
        if (status == POINT_FAILED || status == other || status == third ||
            (status != POINT_DONE && is_tentative_point(e, s, from)))
            break;
    }
    return from;
}

static int retry_failures(struct executor *e, const struct solved_points *s, struct failures *f,
                          struct progress *progress, struct err *err)
{
    char first_reason[sizeof e->reason];
    bool any_failed = false;
    memcpy(first_reason, e->reason, sizeof first_reason);
    e->reason[0] = '\0';
    for (size_t i = find_failure(e, s, 0); i < s->count;) {
        for (f->count = 0; i < s->count && f->count < f->capacity; i = find_failure(e, s, i + 1))
            add_failure(f, e->plan->job, s, i);
        int failed = solve_again(e, s, f, progress, err);
        if (failed < 0)
            return -1;
        any_failed |= failed > 0;
    }
    size_t first =
        s->points != NULL ? point_set_index(s->points, s->first_failure) : s->first_failure;
    bool is_own_form = job_has_equations(e->plan->job) == (s->way == PLAN_MODEL);
    if (!any_failed)
        e->reason[0] = '\0';
    else if (is_own_form && s->out->status[first] == POINT_FAILED)
        memcpy(e->reason, first_reason, sizeof first_reason);
    return 0;
}

int executor_retry(struct executor *e, struct solved_points solved, struct progress *progress,
                   struct err *err)
{
    const struct job *job = e->plan->job;
    const bool retries_others =
        retries_overflow(e->plan, solved.way) || may_be_tentative(e->plan, solved.way);
    if ((e->reason[0] == '\0' && !retries_others) || !may_help(e, solved.way))
        return 0;
    solved.is_tentative = has_tentative_grid(e->plan, &solved);
    struct failures f = {.axis_count = job->axis_count, .capacity = count_fitting(job)};
    solved.first_failure = find_failure(e, &solved, 0);
    if (solved.first_failure == solved.count)
        return 0;
    f.place = mem_alloc(f.capacity, sizeof *f.place);
    for (size_t axis = 0; axis < f.axis_count; axis++)
        f.coordinate[axis] = mem_alloc(f.capacity, sizeof *f.coordinate[axis]);
    int rc = retry_failures(e, &solved, &f, progress, err);
    for (size_t axis = 0; axis < f.axis_count; axis++)
        mem_free(f.coordinate[axis]);
    mem_free(f.place);
    return rc;
}

/* ---- limited points ---- */

static void init_limited(struct failures *f, const struct job *job)
{
    *f = (struct failures){.capacity = count_fitting(job)};
    f->place = mem_alloc(f->capacity, sizeof *f->place);
    f->coordinate[0] = mem_alloc(2 * f->capacity, sizeof *f->coordinate[0]);
    f->coordinate[1] = f->coordinate[0] + f->capacity;
}

static void fini_limited(struct failures *f)
{
    mem_free(f->coordinate[0]);
    mem_free(f->place);
}

/* Adds a point of the part, as (q, a). */
static void add_limited(struct failures *f, const struct solved_part *p, size_t i)
{
    const struct sweep_spec *spec = &p->slice->slice->problem.spec;
    const struct block *b = p->block;
    const size_t k = f->count++;
    f->place[k] = layout_place(&p->layout, i);
    f->coordinate[0][k] = b != NULL ? spec->q[b->q0 + i / (b->a1 - b->a0)] : p->q[i];
    f->coordinate[1][k] = b != NULL ? spec->a[b->a0 + i % (b->a1 - b->a0)] : p->a[i];
}

/* Collects limited points from `from` on, as (q, a). Returns the point after the last one seen. */
static size_t collect_limited(const struct solved_part *p, size_t from, struct failures *f)
{
    for (f->count = 0; from < p->count && f->count < f->capacity; from++)
        if (p->out->status[layout_place(&p->layout, from)] == POINT_LIMITED)
            add_limited(f, p, from);
    return from;
}

/* The error of a nonlinear background grows with time, so its period gives the better values of
 * points that are limited either way. */
static int solve_without_shortcut(const struct job *job, struct solver *solver,
                                  const struct failures *f, const struct solved_part *part,
                                  struct progress *progress)
{
    const bool has_orbit =
        slice_plan_has_orbit(slice_find_plan(part->slice->slice, part->range, NULL));
    const struct arrays *out = part->out;
    struct arrays again;
    arrays_init(&again, job, f->count, out->error[0] != NULL);
    int rc = solver_points(solver, f->count, f->coordinate[0], f->coordinate[1], again.value,
                           again.error[0] != NULL ? again.error : NULL, again.status,
                           yield_without_progress, progress);
    for (size_t i = 0; rc == 0 && i < f->count; i++)
        if (again.status[i] != POINT_FAILED && !(has_orbit && again.status[i] == POINT_LIMITED))
            arrays_copy(job, &again, i, 1, out, f->place[i]);
    arrays_fini(&again);
    return rc;
}

/* Solves the points by the model plan. A failure there is none of the job. */
static int keep_solved_points(struct executor *e, const struct failures *f, bool keeps_limited,
                              const struct arrays *out, struct progress *progress)
{
    const struct point_set points = {(const double *const *)f->coordinate, NULL, 0, f->count};
    struct progress waiting = {.yield = yield_without_progress, .arg = progress};
    char reason[sizeof e->reason];
    struct arrays again;
    struct err err;
    if (executor_find_model_plan(e) == NULL)
        return 0;
    memcpy(reason, e->reason, sizeof reason);
    arrays_init(&again, e->plan->job, f->count, out->error[0] != NULL);
    int rc = model_batch_points(e, &points, false, &again, &waiting, &err);
    for (size_t i = 0; rc == 0 && i < f->count; i++)
        if (again.status[i] == POINT_DONE || (keeps_limited && again.status[i] == POINT_LIMITED))
            arrays_copy(e->plan->job, &again, i, 1, out, f->place[i]);
    arrays_fini(&again);
    memcpy(e->reason, reason, sizeof reason);
    return rc;
}

/* Writes the values of all axes at a point of the part, whose (q, a) are those of failure i. */
static void find_point(const struct executor *e, const struct solved_part *p,
                       const struct failures *f, size_t i, double point[JOB_AXES_MAX])
{
    const struct job_slot *slot = e->plan->slices.job->slot;
    memcpy(point, p->slice->at, sizeof p->slice->at);
    for (size_t k = 0; k < 2; k++)
        if (slot[k].axis >= 0)
            point[slot[k].axis] = f->coordinate[k][i];
}

static bool is_model_faster(struct executor *e, const double *point)
{
    const struct slicing *s = &e->plan->slicing;
    struct router *router = executor_find_router(e);
    if (router == NULL)
        return false;
    router_load(router, point, 0, 1);
    return router_prefers_model(router, 0, false, (size_t)(s->points / s->slices));
}

/* A time series on a small grid would have gone to the model plan, but for the shortcut. That plan
 * gets those of the points for which it is faster than the whole span, and all referred ones. */
static int solve_by_model(struct executor *e, const struct solved_part *p, const struct failures *f,
                          bool is_referred, struct progress *progress)
{
    const struct job *job = e->plan->job;
    double *room = mem_alloc(f->count * job->axis_count, sizeof *room);
    struct failures chosen = {.place = mem_alloc(f->count, sizeof *chosen.place)};
    for (size_t axis = 0; axis < job->axis_count; axis++)
        chosen.coordinate[axis] = room + axis * f->count;
    for (size_t i = 0; i < f->count; i++) {
        double point[JOB_AXES_MAX];
        find_point(e, p, f, i, point);
        if (!is_referred && !is_model_faster(e, point))
            continue;
        for (size_t axis = 0; axis < job->axis_count; axis++)
            chosen.coordinate[axis][chosen.count] = point[axis];
        chosen.place[chosen.count++] = f->place[i];
    }
    int rc = chosen.count > 0 ? keep_solved_points(e, &chosen, is_referred, p->out, progress) : 0;
    mem_free(chosen.place);
    mem_free(room);
    return rc;
}

static bool has_limited_point(const struct solved_part *p)
{
    if (!layout_is_strided(&p->layout))
        return memchr(p->out->status, POINT_LIMITED, p->count) != NULL;
    for (size_t i = 0; i < p->count; i++)
        if (p->out->status[layout_place(&p->layout, i)] == POINT_LIMITED)
            return true;
    return false;
}

/* Solves the limited points of the part with the solver, or by the model plan if that is NULL. */
static int retry_limited(struct executor *e, const struct solved_part *part, struct solver *solver,
                         struct progress *progress)
{
    struct failures f;
    init_limited(&f, e->plan->job);
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < part->count;) {
        i = collect_limited(part, i, &f);
        if (f.count > 0)
            rc = solver != NULL ? solve_without_shortcut(e->plan->job, solver, &f, part, progress)
                                : solve_by_model(e, part, &f, false, progress);
    }
    fini_limited(&f);
    return rc;
}

static int retry_referred(struct executor *e, const struct solved_part *part,
                          struct progress *progress)
{
    const size_t *referred;
    const size_t count =
        solver_list_referred(executor_find_solver(part->slice, part->range, NULL), &referred);
    struct failures f;
    int rc = 0;
    if (count == 0)
        return 0;
    init_limited(&f, e->plan->job);
    for (size_t i = 0; rc == 0 && i < count;) {
        for (f.count = 0; i < count && f.count < f.capacity; i++)
            if (part->out->status[layout_place(&part->layout, referred[i])] == POINT_LIMITED)
                add_limited(&f, part, referred[i]);
        rc = solve_by_model(e, part, &f, true, progress);
    }
    fini_limited(&f);
    return rc;
}

int executor_retry_limited(struct executor *e, const struct solved_part *part,
                           struct progress *progress)
{
    const struct slicing *s = &e->plan->slicing;
    if (s->is_general)
        return plan_has_derived_ddz(e->plan) ? 0 : retry_referred(e, part, progress);
    const struct slice_plan *plan = slice_find_plan(part->slice->slice, part->range, NULL);
    if (!slice_plan_is_shortcut(plan) || !has_limited_point(part))
        return 0;
    if (part->block != NULL && s->has_series && !s->is_requested &&
        retry_limited(e, part, NULL, progress) != 0)
        return -1;
    if (!has_limited_point(part))
        return 0;
    struct err refusal;
    struct solver *solver =
        executor_find_solver(part->slice, part->range | SLICE_WHOLE_SPAN, &refusal);
    return solver != NULL ? retry_limited(e, part, solver, progress) : 0; /* or they stay limited */
}
