/* Points that a slice leaves unfinished. Those that it has failed go to the model plan, which lacks
 * some of its limits. Those that its shortcut leaves limited are solved over the whole span. */
#include "common/executor/internal.h"

#include "common/results/point_status.h"
#include <string.h>

enum { RETRY_BYTES = 16 << 20, RETRY_POINTS_MAX = 4096 };

/* Failed points: their coordinates, and their places in the results. */
struct failures {
    double *coordinate[JOB_AXES_MAX];
    size_t *place;
    size_t axis_count, count, capacity;
};

/* Leaves cannot express points that another method has solved. */
static bool may_help(struct executor *e)
{
    return (e->cache->has_refused_slice || !e->plan->has_leaves) &&
           executor_find_model_plan(e) != NULL;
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

static int solve_again(struct executor *e, const struct solved_points *s, const struct failures *f,
                       struct progress *progress, struct err *err)
{
    const struct job *job = e->plan->job;
    const struct point_set points = {(const double *const *)f->coordinate, NULL, 0, f->count};
    struct progress waiting = {.yield = yield_without_progress, .arg = progress};
    struct arrays again;
    arrays_init(&again, job, f->count, s->out->error[0] != NULL);
    int rc = model_batch_points(e, &points, false, &again, &waiting, err);
    for (size_t i = 0; rc == 0 && i < f->count; i++)
        arrays_copy(job, &again, i, 1, s->out, f->place[i]);
    arrays_fini(&again);
    return rc;
}

static size_t count_fitting(const struct job *job)
{
    size_t fitting = 1 + RETRY_BYTES / job_point_bytes(job);
    return fitting < RETRY_POINTS_MAX ? fitting : RETRY_POINTS_MAX;
}

static uint8_t read_status(const struct solved_points *s, size_t i)
{
    return s->out->status[s->points != NULL ? point_set_index(s->points, i) : i];
}

static size_t find_failure(const struct solved_points *s, size_t from)
{
    while (from < s->count && read_status(s, from) != POINT_FAILED)
        from++;
    return from;
}

static int retry_failures(struct executor *e, const struct solved_points *s, struct failures *f,
                          struct progress *progress, struct err *err)
{
    e->reason[0] = '\0';
    for (size_t i = find_failure(s, 0); i < s->count;) {
        for (f->count = 0; i < s->count && f->count < f->capacity; i = find_failure(s, i + 1))
            add_failure(f, e->plan->job, s, i);
        if (solve_again(e, s, f, progress, err) != 0)
            return -1;
    }
    return 0;
}

int executor_retry(struct executor *e, struct solved_points solved, struct progress *progress,
                   struct err *err)
{
    const struct job *job = e->plan->job;
    if (e->reason[0] == '\0' || !may_help(e))
        return 0;
    struct failures f = {.axis_count = job->axis_count, .capacity = count_fitting(job)};
    if (find_failure(&solved, 0) == solved.count)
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
    const struct parameter_axis *axis = p->slice->slice->formulation.axis;
    const struct block *b = p->block;
    const size_t k = f->count++;
    f->place[k] = layout_place(&p->layout, i);
    f->coordinate[0][k] = b != NULL ? axis[HILL_Q].value[b->q0 + i / (b->a1 - b->a0)] : p->q[i];
    f->coordinate[1][k] = b != NULL ? axis[HILL_A].value[b->a0 + i % (b->a1 - b->a0)] : p->a[i];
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

static bool has_limited_point(const struct solved_part *p)
{
    if (!layout_is_strided(&p->layout))
        return memchr(p->out->status, POINT_LIMITED, p->count) != NULL;
    for (size_t i = 0; i < p->count; i++)
        if (p->out->status[layout_place(&p->layout, i)] == POINT_LIMITED)
            return true;
    return false;
}

static int retry_limited(struct executor *e, const struct solved_part *part, struct solver *solver,
                         struct progress *progress)
{
    struct failures f;
    init_limited(&f, e->plan->job);
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < part->count;) {
        i = collect_limited(part, i, &f);
        if (f.count > 0)
            rc = solve_without_shortcut(e->plan->job, solver, &f, part, progress);
    }
    fini_limited(&f);
    return rc;
}

int executor_retry_limited(struct executor *e, const struct solved_part *part,
                           struct progress *progress)
{
    const struct slice_plan *plan = slice_find_plan(part->slice->slice, part->range, NULL);
    if (!slice_plan_is_shortcut(plan) || !has_limited_point(part))
        return 0;
    struct err refusal;
    struct solver *solver =
        executor_find_solver(part->slice, part->range | SLICE_WHOLE_SPAN, &refusal);
    return solver != NULL ? retry_limited(e, part, solver, progress) : 0; /* or they stay limited */
}
