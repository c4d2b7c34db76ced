/* Points that the shortcut of a slice leaves limited are solved over the whole span. */
#include "common/hill/internal.h"

#include <string.h>

struct limited_points {
    double *coordinate[2]; /* q and a */
    size_t *place;         /* in the results */
    size_t count, capacity;
};

static void init_limited(struct limited_points *f, const struct job *job)
{
    *f = (struct limited_points){.capacity = arrays_count_batch(job)};
    f->place = mem_alloc(f->capacity, sizeof *f->place);
    f->coordinate[0] = mem_alloc(2 * f->capacity, sizeof *f->coordinate[0]);
    f->coordinate[1] = f->coordinate[0] + f->capacity;
}

static void fini_limited(struct limited_points *f)
{
    mem_free(f->coordinate[0]);
    mem_free(f->place);
}

/* Adds a point of the part, as (q, a). */
static void add_limited(struct limited_points *f, const struct solved_part *p, size_t i)
{
    const struct parameter_axis *axis = p->slice->slice->formulation.axis;
    const struct block *b = p->block;
    const size_t k = f->count++;
    f->place[k] = layout_place(&p->layout, i);
    f->coordinate[0][k] = b != NULL ? axis[HILL_Q].value[b->q0 + i / (b->a1 - b->a0)] : p->q[i];
    f->coordinate[1][k] = b != NULL ? axis[HILL_A].value[b->a0 + i % (b->a1 - b->a0)] : p->a[i];
}

/* Collects limited points from `from` on, as (q, a). Returns the point after the last one seen. */
static size_t collect_limited(const struct solved_part *p, size_t from, struct limited_points *f)
{
    for (f->count = 0; from < p->count && f->count < f->capacity; from++)
        if (p->out->status[layout_place(&p->layout, from)] == POINT_LIMITED)
            add_limited(f, p, from);
    return from;
}

/* The error of a nonlinear background grows with time, so its period gives the better values of
 * points that are limited either way. */
static int solve_without_shortcut(const struct job *job, struct solver *solver,
                                  const struct limited_points *f, const struct solved_part *part,
                                  struct progress *progress)
{
    const bool has_orbit =
        slice_plan_has_orbit(slice_find_plan(part->slice->slice, part->range, NULL));
    const struct arrays *out = part->out;
    struct arrays again;
    arrays_init(&again, job, f->count, out->error[0] != NULL);
    int rc = solver_points(solver, f->count, f->coordinate[0], f->coordinate[1], again.value,
                           again.error[0] != NULL ? again.error : NULL, again.status,
                           progress_repeat, progress);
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

static int retry_limited(struct hill_cache *cache, const struct solved_part *part,
                         struct solver *solver, struct progress *progress)
{
    struct limited_points f;
    init_limited(&f, cache->plan->job);
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < part->count;) {
        i = collect_limited(part, i, &f);
        if (f.count > 0)
            rc = solve_without_shortcut(cache->plan->job, solver, &f, part, progress);
    }
    fini_limited(&f);
    return rc;
}

int hill_retry_limited(struct hill_cache *cache, const struct solved_part *part,
                       struct progress *progress)
{
    const struct slice_plan *plan = slice_find_plan(part->slice->slice, part->range, NULL);
    if (!slice_plan_is_shortcut(plan) || !has_limited_point(part))
        return 0;
    struct err refusal;
    struct solver *solver =
        hill_cache_find_solver(part->slice, part->range | SLICE_WHOLE_SPAN, &refusal);
    return solver != NULL ? retry_limited(cache, part, solver, progress)
                          : 0; /* or they stay limited */
}
