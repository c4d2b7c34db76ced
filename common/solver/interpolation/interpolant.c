/* See interpolant.h. */
#include "common/solver/interpolation/interpolant.h"

#include "common/base/extremes.h"
#include "common/solver/interpolation/cell_fit.h"
#include "common/solver/method/output_check.h"
#include "common/solver/method/point_listener.h"
#include "common/solver/method/point_subset.h"
#include <math.h>
#include <string.h>

enum { CACHE_BYTES_MAX = 128 << 20 };

struct interpolant {
    struct plane plane;
    struct node_solver solver;
    struct majorant *majorant;
    struct output_check *check; /* NULL until it is needed */
    struct plane_cell **root;   /* [plane_count]; NULL until it is needed */
    size_t bytes;               /* of the roots and the fits */
};

/* Consecutive points of a table that are a run of one cell. */
struct table_run {
    struct plane_cell *cell;
    struct cell_run run;
};

struct interpolant *interpolant_create(const struct model_problem *problem, enum isa isa)
{
    struct interpolant *s = mem_alloc(1, sizeof *s);
    if (plane_choose(&s->plane, problem))
        s->majorant = majorant_create(problem, s->plane.axis, isa);
    if (s->majorant == NULL) {
        mem_free(s);
        return NULL;
    }
    node_solver_init(&s->solver, &s->plane, isa);
    s->root = (struct plane_cell **)mem_alloc(s->plane.plane_count, sizeof *s->root);
    return s;
}

static void clear_cells(struct interpolant *s)
{
    for (size_t k = 0; k < s->plane.plane_count; k++) {
        cell_tree_destroy(s->root[k]);
        s->root[k] = NULL;
    }
    s->bytes = 0;
}

void interpolant_destroy(struct interpolant *s)
{
    if (s == NULL)
        return;
    clear_cells(s);
    majorant_destroy(s->majorant);
    node_solver_fini(&s->solver);
    output_check_destroy(s->check);
    mem_free((void *)s->root);
    mem_free(s);
}

/* Returns NULL if the progress callback stopped it. */
static struct plane_cell *find_root(struct interpolant *s, struct plane_place place,
                                    const struct progress *progress)
{
    if (s->root[place.number] == NULL) {
        s->root[place.number] = cell_tree_create(&s->solver, s->majorant, place.origin, progress);
        s->bytes += sizeof(struct plane_cell) + s->plane.fields * sizeof(double);
    }
    return s->root[place.number];
}

/* Finds the run that begins with point k, and fits its cell if necessary. */
static int find_run(struct interpolant *s, const struct point_table *t, size_t k,
                    struct table_run *r, const struct progress *progress)
{
    const struct plane_place place = plane_locate(&s->plane, t->grid_index[k]);
    const uint64_t stride = s->plane.stride[s->plane.axis[1]];
    struct plane_cell *c = find_root(s, place, progress);
    if (c == NULL)
        return -1;
    c = cell_tree_find(c, place.index);
    const size_t column = place.index[1] - c->first[1];
    const size_t most = find_min(
        find_min(CELL_RUN_MAX - column % CELL_RUN_MAX, c->count[1] - column), t->count - k);
    size_t count = 1;
    while (count < most && t->grid_index[k + count] == t->grid_index[k] + count * stride)
        count++;
    *r = (struct table_run){c, {{place.index[0] - c->first[0], column}, count}};
    if (c->kind != PLANE_CELL_INTERPOLATED || c->fit != NULL)
        return 0;
    c->fit = cell_fit_create(c, &s->solver, progress);
    if (c->fit == NULL)
        return -1;
    s->bytes += cell_fit_count_bytes(c->fit);
    return 0;
}

static bool has_enough_digits(struct interpolant *s, const struct point_table *t, size_t k)
{
    if (s->check == NULL)
        s->check = output_check_create(t->model);
    return output_check_point(s->check, t, k) == OUTPUTS_ACCURATE;
}

/* Writes the points from k on, and marks those that must be integrated in misses[run]. */
static void fill_run(struct interpolant *s, struct table_run r, struct point_table *t, size_t k,
                     bool *misses)
{
    const double tolerance = t->model->tolerance;
    bool has_small_value[CELL_RUN_MAX] = {0};
    struct cell_values v;
    cell_fit_select(r.cell->fit, r.run);
    for (size_t j = 0, field = 0; j < t->model->observable_count; j++)
        for (size_t i = 0, length = t->model->observable[j].length; i < length; i++) {
            double *value = t->observed[j].value + k * length + i;
            double *error = t->observed[j].error + k * length + i;
            cell_fit_evaluate(r.cell->fit, field++, &v);
            for (size_t p = 0; p < r.run.count; p++) {
                value[p * length] = v.value[p];
                error[p * length] = v.error[p];
                misses[p] |= !(v.error[p] <= v.allowed[p]);
                has_small_value[p] |= v.error[p] > tolerance * fabs(v.value[p]);
            }
        }
    for (size_t p = 0; p < r.run.count; p++)
        misses[p] = misses[p] || (has_small_value[p] && !has_enough_digits(s, t, k + p));
}

int interpolant_solve(struct interpolant *s, const struct method *method, void *workspace,
                      struct point_table *points, const struct progress *progress)
{
    const struct progress waiting = progress_waiting(progress);
    bool *misses AUTO_FREE = mem_alloc(points->count + 1, sizeof *misses);
    struct progress rest = *progress;
    struct table_run r;
    if (s->bytes > CACHE_BYTES_MAX)
        clear_cells(s);
    for (size_t k = 0; k < points->count; k += r.run.count) {
        if (find_run(s, points, k, &r, &waiting) != 0)
            return -1;
        if (r.cell->kind == PLANE_CELL_INTERPOLATED)
            fill_run(s, r, points, k, misses + k);
        else
            memset(misses + k, true, r.run.count);
    }
    for (size_t k = 0; k < points->count; k++)
        if (!misses[k]) {
            point_listener_report(points, k);
            rest.done++;
        }
    if (rest.done > progress->done && progress_repeat(&rest, 0))
        return -1;
    return point_subset_solve(method, workspace, points, misses, &rest);
}

double interpolant_forecast_share(const struct model_problem *problem)
{
    struct interpolant *s = interpolant_create(problem, isa_default());
    uint64_t middle = 0;
    if (s == NULL)
        return 1;
    for (size_t j = 0; j < problem->model->parameter_count; j++)
        middle += problem->axis[j].count / 2 * s->plane.stride[j];
    const struct plane_cell *root =
        find_root(s, plane_locate(&s->plane, middle), &(struct progress){0});
    const double share = root->cost / ((double)root->count[0] * (double)root->count[1]);
    interpolant_destroy(s);
    return share;
}
