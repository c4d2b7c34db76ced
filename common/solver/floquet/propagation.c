/* See propagation.h. */
#include "common/solver/floquet/propagation.h"

#include <stdlib.h>

static_assert(RUN_LENGTH == LANES);

/* Slices whose points alternate in the grid are needed again by each table. Beyond this size, a
 * new slice replaces the last one, so the earlier ones keep serving. */
constexpr size_t KEPT_BYTES_MAX = 16 << 20;

/* The setup of a slice takes as long as integrating this many points, and each of its points as
 * long as this share of one. */
constexpr double SLICE_POINTS = 128;
constexpr double POINT_SHARE = 1.0 / 400;

/* These are the usual times for the setup of a slice, and for each of its points. */
constexpr double SLICE_NS = 3e5;
constexpr double POINT_NS = 50;

struct kept_slice {
    void *slice; /* NULL if it was declined */
    size_t bytes;
    bool is_known;
};

struct propagation_work {
    const struct propagation *plan;
    void *workspace;
    struct kept_slice *kept; /* [plane_count] */
    struct kept_slice *current, *newest;
    size_t row; /* of the current slice, to which the workspace has turned; or SIZE_MAX */
    size_t bytes;
};

void propagation_init(struct propagation *p, const struct transition_method *method,
                      const struct model_problem *problem, const struct model *m, uint64_t fixed)
{
    const struct model_problem own = {m, problem->axis, .integrator = problem->integrator};
    size_t axis[2];
    *p = (struct propagation){method, .shared = method->setup(&own, fixed, axis)};
    if (p->shared != nullptr)
        plane_init(&p->plane, problem, axis, 0);
    if (p->plane.plane_count == 0)
        propagation_fini(p);
}

void propagation_fini(struct propagation *p)
{
    if (p->shared != nullptr)
        p->method->destroy(p->shared);
    *p = (struct propagation){0};
}

static double count_slice_points(const struct propagation *p)
{
    return (double)p->plane.count[OUTER] * (double)p->plane.count[INNER];
}

double propagation_estimate_share(const struct propagation *p)
{
    return p->shared != nullptr ? POINT_SHARE + SLICE_POINTS / count_slice_points(p) : 1;
}

double propagation_point_cost_ns(const struct propagation *p)
{
    return POINT_NS + SLICE_NS / count_slice_points(p);
}

static int compare_runs(const void *first, const void *second)
{
    const struct run *a = first;
    const struct run *b = second;
    if (a->place.number != b->place.number)
        return a->place.number < b->place.number ? -1 : 1;
    return (a->grid_index > b->grid_index) - (a->grid_index < b->grid_index);
}

struct run *propagation_list_runs(const struct propagation *p, const struct point_table *t)
{
    struct run *run = runs_find(&p->plane, t);
    bool is_sorted = true;
    size_t count = 0;
    for (; run[count].length > 0; count++)
        is_sorted &= count == 0 || run[count - 1].place.number <= run[count].place.number;
    if (!is_sorted)
        qsort(run, count, sizeof *run, compare_runs);
    return run;
}

struct propagation_work *propagation_work_create(const struct propagation *p, enum isa isa)
{
    struct propagation_work *w = mem_alloc(1, sizeof *w);
    *w = (struct propagation_work){.plan = p,
                                   .workspace = p->method->workspace_create(isa),
                                   .kept = mem_alloc(p->plane.plane_count, sizeof *w->kept)};
    return w;
}

void propagation_work_destroy(struct propagation_work *w)
{
    if (w == nullptr)
        return;
    for (size_t k = 0; k < w->plan->plane.plane_count; k++)
        w->plan->method->slice_destroy(w->kept[k].slice);
    w->plan->method->workspace_destroy(w->workspace);
    mem_free(w->kept);
    mem_free(w);
}

bool propagation_turn(struct propagation_work *w, const struct run *run,
                      const struct transition_span *span)
{
    const struct transition_method *method = w->plan->method;
    struct kept_slice *s = w->current = &w->kept[run->place.number];
    w->row = SIZE_MAX;
    if (s->is_known)
        return s->slice != nullptr;
    if (w->bytes > KEPT_BYTES_MAX) {
        method->slice_destroy(w->newest->slice);
        w->bytes -= w->newest->bytes;
        *w->newest = (struct kept_slice){0};
    }
    s->slice = method->slice_create(w->plan->shared, span, &s->bytes);
    s->is_known = true;
    w->bytes += s->bytes;
    w->newest = s;
    return s->slice != nullptr;
}

void propagation_solve(struct propagation_work *w, const struct run *run)
{
    if (w->row != run->place.index[OUTER])
        w->plan->method->turn(w->workspace, w->current->slice, run->place.index[OUTER]);
    w->row = run->place.index[OUTER];
    w->plan->method->propagate(w->workspace, run->place.index[INNER], run->length);
}

void propagation_read(struct propagation_work *w, size_t duration, struct transition_matrices *out)
{
    w->plan->method->read(w->workspace, duration, out);
}
