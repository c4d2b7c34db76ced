/* See interpolant.h. */
#include "common/solver/interpolation/interpolant.h"

#include "common/base/extremes.h"
#include "common/solver/interpolation/cell_plan.h"
#include "common/solver/method/output_check.h"
#include "common/solver/method/point_listener.h"
#include "common/solver/method/point_subset.h"
#include <math.h>
#include <string.h>

struct interpolant {
    struct plane plane;
    struct cell_plan cells;
    struct output_check *check; /* NULL until it is needed */
};

/* The positions of a run that lie in one cell. */
struct run_part {
    const struct run *run;
    size_t first, end;
    struct cell_fit *fit;
};

struct interpolant *interpolant_create(const struct model_problem *problem,
                                       struct node_store *store, enum isa isa)
{
    struct interpolant *s = mem_alloc(1, sizeof *s);
    if (plane_choose(&s->plane, problem))
        s->cells.majorant = majorant_create(problem, s->plane.axis, isa);
    if (s->cells.majorant == NULL) {
        mem_free(s);
        return NULL;
    }
    s->cells.rival_share = 1;
    s->cells.solver = (struct node_solver){&s->plane, store, .isa = isa};
    s->cells.tree =
        (struct cell_tree){&s->plane, cell_plan_decide, cell_fit_destroy, .owner = &s->cells};
    return s;
}

void interpolant_destroy(struct interpolant *s)
{
    if (s == NULL)
        return;
    cell_tree_clear(&s->cells.tree);
    majorant_destroy(s->cells.majorant);
    node_solver_fini(&s->cells.solver);
    output_check_destroy(s->check);
    mem_free(s);
}

static bool has_enough_digits(struct interpolant *s, const struct point_table *t, size_t k)
{
    if (s->check == NULL)
        s->check = output_check_create(t->model);
    return output_check_point(s->check, t, k) == OUTPUTS_ACCURATE;
}

static void copy_part(struct run_part r, const double *from, double *to, size_t stride)
{
    const uint32_t *point = r.run->point;
    if (r.run->is_consecutive && stride == 1)
        memcpy(to + point[r.first], from + r.first, (r.end - r.first) * sizeof *to);
    else
        for (size_t p = r.first; p < r.end; p++)
            if (point[p] != NO_POINT)
                to[point[p] * stride] = from[p];
}

/* Writes the points of a part, and clears misses[point] for those that need no integration. */
static void fill_part(struct interpolant *s, struct run_part r, struct point_table *t, bool *misses)
{
    uint32_t inaccurate = 0, small = 0;
    struct run_values v;
    for (size_t j = 0, field = 0; j < t->model->observable_count; j++)
        for (size_t i = 0, length = t->model->observable[j].length; i < length; i++) {
            cell_fit_evaluate(r.fit, field++, s->cells.solver.isa, &v);
            copy_part(r, v.value, t->observed[j].value + i, length);
            copy_part(r, v.error, t->observed[j].error + i, length);
            inaccurate |= v.inaccurate, small |= v.small;
        }
    for (size_t p = r.first; p < r.end; p++) {
        const uint32_t point = r.run->point[p];
        if (point != NO_POINT && (inaccurate >> p & 1) == 0)
            misses[point] = (small >> p & 1) != 0 && !has_enough_digits(s, t, point);
    }
}

static int fill_run(struct interpolant *s, const struct run *run, struct point_table *t,
                    bool *misses, const struct progress *progress)
{
    struct plane_place place = run->place;
    for (size_t first = 0, end; first < run->length; first = end) {
        place.index[INNER] = run->place.index[INNER] + first;
        const struct cell *c = cell_tree_find(&s->cells.tree, &place, progress);
        if (c == NULL)
            return -1;
        end = find_min(c->first[INNER] + c->count[INNER] - run->place.index[INNER], run->length);
        if (c->kind != CELL_FITTED)
            continue;
        if (cell_fit_select(c->fit, run, &s->cells.solver, progress) != 0)
            return -1;
        fill_part(s, (struct run_part){run, first, end, c->fit}, t, misses);
    }
    return 0;
}

int interpolant_solve(struct interpolant *s, struct point_solver next, struct point_table *points,
                      const struct progress *progress)
{
    const struct progress waiting = progress_waiting(progress);
    bool *misses AUTO_FREE = memset(mem_alloc(points->count + 1, 1), true, points->count);
    struct run *run AUTO_FREE = runs_find(&s->plane, points);
    struct progress rest = *progress;
    if (s->cells.tree.bytes > CELL_TREE_BYTES_MAX)
        cell_tree_clear(&s->cells.tree);
    for (const struct run *r = run; r->length > 0; r++)
        if (fill_run(s, r, points, misses, &waiting) != 0)
            return -1;
    for (size_t k = 0; k < points->count; k++)
        if (!misses[k]) {
            point_listener_report(points, k);
            rest.done++;
        }
    if (rest.done > progress->done && progress_repeat(&rest, 0))
        return -1;
    return point_subset_solve(next, points, misses, &rest);
}

int interpolant_forecast(struct interpolant *s, double rival_share,
                         struct interpolant_forecast *out, const struct progress *progress)
{
    *out = (struct interpolant_forecast){.share = 1, .halving_share = INFINITY};
    if (s == NULL)
        return 0;
    const struct plane_place place = plane_locate_middle(&s->plane);
    s->cells.rival_share = rival_share, s->cells.halving_share = INFINITY;
    const bool is_stopped = cell_tree_find(&s->cells.tree, &place, progress) == NULL;
    *out = (struct interpolant_forecast){
        s->cells.share, (double)s->plane.count[OUTER] * (double)s->plane.count[INNER],
        s->cells.halving_share};
    s->cells.rival_share = 1;
    if (out->halving_share < INFINITY)
        cell_tree_clear(&s->cells.tree);
    return is_stopped ? -1 : 0;
}

double interpolant_forecast_share(const struct model_problem *problem)
{
    struct interpolant *s = interpolant_create(problem, NULL, isa_default());
    struct interpolant_forecast forecast;
    (void)interpolant_forecast(s, 1, &forecast, &(struct progress){}); /* nothing can stop it */
    interpolant_destroy(s);
    return forecast.share;
}
