/* See chart_cells.h. The grid is divided evenly into large cells. A bound gives the number of terms
 * that each direction of a cell needs, and the cell is split in a direction that needs too many. No
 * fit may take more than a fraction of the time that solving the cell's points directly would. */
#include "common/solver/floquet/chart_cells.h"

#include "common/base/extremes.h"
#include "common/solver/floquet/polynomial_fit.h"
#include "common/solver/interpolation/runs.h"
#include <math.h>
#include <string.h>

enum {
    SIDE_MAX = 512,
    LENGTH_MAX = 4096,  /* if only one axis is interpolated */
    BOUND_NODES = 64,   /* that take as long as a bound */
    REFIT_NODES = 4096, /* a cell that can afford them is split for the sake of its polynomial */
    FIT_BYTES_MAX = 8 << 20,
};

#define POLYNOMIAL_SHARE 0.1 /* of the tolerance, since roots amplify its errors */
#define NORM_RATIO_MIN   4   /* up to here, splitting a cell hardly improves its polynomial */
#define NORM_RATIO_MAX   30  /* from here on, splitting a cell improves its relative accuracy */

/* Makes at most that many parts, unless the runs allow no split at all. */
static void split_cell(struct chart_cells *c, struct cell *cell, size_t d, size_t parts)
{
    const size_t unit = d == INNER ? RUN_LENGTH : 1;
    const size_t size = divide_up(cell->count[d], parts * unit) * unit;
    if (size < cell->count[d])
        cell_tree_split(&c->tree, cell, d, size);
}

static bool is_affordable(const struct chart_cells *c, const struct cell *cell, size_t nodes)
{
    return (double)nodes <= c->plan->node_share * cell_count_points(cell);
}

/* Whether the errors of the matrix, summed over a row, are within the tolerance at all points. */
static bool is_accurate(const struct chart_cells *c, const struct fit *f)
{
    const struct linear_problem *p = c->plan->fundamental->problem;
    double *error AUTO_FREE = mem_alloc(f->count, sizeof *error);
    for (size_t k = 0; k < f->count; k++)
        error[k] = f->field[k].error;
    return 2 * (double)p->order * linear_problem_find_norm(p, error, f->unit) <=
           p->model->tolerance * f->norm_min;
}

/* Copies the fields of a fit without their negligible terms. Returns the end of the coefficients.
 */
static double *keep_fields(struct cell_series *cell, const struct fit *f, size_t first,
                           double *next)
{
    for (size_t j = 0; j < f->count; j++) {
        cell->field[first + j] = f->field[j];
        cell->field[first + j].coefficient = next;
        for (size_t i = 0; i < f->field[j].terms[OUTER]; i++)
            for (size_t k = 0; k < f->field[j].terms[INNER]; k++)
                *next++ = f->coefficient[(i * f->terms[INNER] + k) * f->count + j];
        for (int d = OUTER; d <= INNER; d++)
            if (f->field[j].terms[d] > cell->terms[d])
                cell->terms[d] = f->field[j].terms[d];
    }
    return next;
}

static size_t count_coefficients(const struct fit *f)
{
    size_t count = 0;
    for (size_t j = 0; j < f->count; j++)
        count += f->field[j].terms[OUTER] * f->field[j].terms[INNER];
    return count;
}

static void trace_winding(const struct linear_problem *p, const struct fit *f,
                          struct cell_series *s)
{
    double basis[CHEBYSHEV_MAX], coefficient[2][CHEBYSHEV_MAX] = {0};
    struct winding_series curve[2];
    s->winding_x = f->anchor.x[INNER];
    chebyshev_values(s->winding_x, (int)f->terms[INNER], basis);
    for (size_t j = 0; j < 2; j++) {
        const size_t field = linear_problem_find_counted(p, j);
        for (size_t k = 0; k < f->terms[OUTER] * f->terms[INNER]; k++)
            coefficient[j][k / f->terms[INNER]] +=
                f->coefficient[k * f->count + field] * basis[k % f->terms[INNER]];
        curve[j] = (struct winding_series){coefficient[j], f->terms[OUTER], f->field[field].error};
    }
    if (fabs(f->anchor.position) > 2 * curve[1].error)
        winding_trace(s->winding, curve, f->anchor.x[OUTER], f->anchor.half_plane);
}

static void keep_fits(struct chart_cells *c, struct cell *cell, const struct fit *polynomial,
                      const struct fit *record)
{
    const size_t count =
        record->count + count_coefficients(polynomial) + count_coefficients(record);
    const struct linear_problem *p = c->plan->fundamental->problem;
    const size_t fields = c->plan->plane.fields;
    const size_t bytes = sizeof(struct cell_series) + fields * sizeof(struct fitted_field) +
                         count * sizeof(double) +
                         (p->record.zeros != 0 ? sizeof(struct winding) : 0);
    struct cell_series *s = cell->fit = mem_alloc(1, bytes);
    double *next = s->storage = (void *)(s->field + fields);
    for (size_t j = 0; j < record->count; j++)
        *next++ = record->field[j].error;
    next = keep_fields(s, record, polynomial->count, keep_fields(s, polynomial, 0, next));
    if (p->record.zeros != 0) {
        s->winding = (void *)next;
        trace_winding(p, record, s);
    }
    memcpy(s->range, record->range, sizeof s->range);
    c->tree.bytes += bytes;
    cell->kind = CELL_FITTED;
}

/* Whether the errors from a cell's largest matrices spoil the polynomials of its smallest. */
static bool is_spoilt(const struct chart_cells *c, const struct fit *polynomial,
                      const struct fit *record)
{
    const double tolerance = c->plan->fundamental->problem->model->tolerance;
    double error = 0;
    for (size_t j = 0; j < polynomial->count; j++)
        error = find_greater(error, polynomial->field[j].error);
    return error > POLYNOMIAL_SHARE * tolerance &&
           record->norm_max > NORM_RATIO_MIN * record->norm_min;
}

enum verdict { IS_FITTED, DO_SPLIT, DO_DIRECTLY, WAS_STOPPED };

/* Keeps a solved record and its polynomial if they are accurate. */
static enum verdict judge_fit(struct chart_cells *c, struct cell *cell, const struct fit *f)
{
    if (f->norm_min == 0)
        return DO_SPLIT;
    if (!is_accurate(c, f))
        return f->norm_max > NORM_RATIO_MAX * f->norm_min ? DO_SPLIT : DO_DIRECTLY;
    struct fit polynomial = {0};
    const bool is_kept =
        c->plan->coefficient_count == 0 ||
        (polynomial_fit_find(&c->fit, f, &polynomial) && !is_spoilt(c, &polynomial, f)) ||
        (!is_affordable(c, cell, REFIT_NODES) && !chart_plan_has_rival(c->plan));
    if (is_kept)
        keep_fits(c, cell, &polynomial, f);
    fit_fini(&polynomial);
    return is_kept ? IS_FITTED : DO_SPLIT;
}

static enum verdict fit_cell(struct chart_cells *c, struct cell *cell, int *direction,
                             const struct progress *progress)
{
    const struct plane *p = &c->plan->plane;
    struct fit f = {.cell = cell};
    double corner[2], point[MODEL_PARAMETERS_MAX];
    for (size_t d = OUTER; d <= INNER; d++) {
        corner[d] = p->problem->axis[p->axis[d]].value[cell->first[d]];
        f.range[d] = (struct fit_range){cell->low[d] / 2 + cell->high[d] / 2,
                                        cell->high[d] / 2 - cell->low[d] / 2};
    }
    plane_write_point(p, cell->origin, corner, point);
    if (c->resolution.majorant == NULL || !is_affordable(c, cell, BOUND_NODES))
        return DO_DIRECTLY;
    if (resolution_find(&c->resolution, point, &f, direction, progress) != 0)
        return WAS_STOPPED;
    const size_t nodes = f.terms[OUTER] * f.terms[INNER];
    if (f.terms[OUTER] > CHEBYSHEV_MAX || f.terms[INNER] > CHEBYSHEV_MAX)
        return DO_SPLIT;
    if (!is_affordable(c, cell, nodes))
        return DO_DIRECTLY;
    *direction = cell->count[INNER] <= RUN_LENGTH ? OUTER : *direction;
    const size_t bytes = nodes * p->fields * sizeof(double);
    if (bytes > FIT_BYTES_MAX || bytes * p->interleaved > CELL_TREE_BYTES_MAX / 2)
        return DO_SPLIT;
    const enum verdict verdict =
        fit_solve(&c->fit, point, &f, progress) == 0 ? judge_fit(c, cell, &f) : WAS_STOPPED;
    fit_fini(&f);
    return verdict;
}

/* A cell is halved, or cut into rows if halves would have hardly more rows than terms. */
static int decide_cell(void *cells, struct cell *cell, const struct progress *progress)
{
    struct chart_cells *c = cells;
    const size_t side = c->plan->plane.count[OUTER] > 1 ? SIDE_MAX : LENGTH_MAX;
    int d = cell->count[OUTER] > side ? OUTER : INNER;
    cell->kind = CELL_DIRECT;
    if (cell->count[d] > side) {
        split_cell(c, cell, (size_t)d, divide_up(cell->count[d], side));
        return 0;
    }
    const enum verdict verdict = fit_cell(c, cell, &d, progress);
    if (verdict == DO_SPLIT && !chart_plan_has_rival(c->plan))
        split_cell(c, cell, (size_t)d,
                   d == OUTER && cell->count[d] < CHEBYSHEV_MAX ? CHEBYSHEV_MAX : 2);
    return verdict == WAS_STOPPED ? -1 : 0;
}

void chart_cells_init(struct chart_cells *c, const struct chart_plan *plan,
                      struct fundamental_work *fundamental)
{
    c->tree = (struct cell_tree){&plan->plane, decide_cell, mem_free, .owner = c};
    c->plan = c->fit.plan = plan;
    c->fit.fundamental = fundamental;
    resolution_init(&c->resolution, plan, fundamental);
}

void chart_cells_fini(struct chart_cells *c)
{
    cell_tree_clear(&c->tree);
    resolution_fini(&c->resolution);
}
