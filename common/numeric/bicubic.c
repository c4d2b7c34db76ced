/* See bicubic.h. A patch may overshoot although its edges do not, so it is examined at some inner
 * points. If it fails, its corners get slopes of at most 1.5 times those of the adjacent secants,
 * and no twist. Its Bezier points then lie between its samples, and so does the whole patch. */
#include "common/numeric/bicubic.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/numeric/overshoot.h"
#include <float.h>
#include <math.h>

/* Fractions of a cell. They crowd at the edges, where a table that spans decades first dips. */
static const double PLACES[] = {0, 0.004, 0.03, 0.12, 0.3, 0.5, 0.7, 0.88, 0.97, 0.996, 1};

enum { PLACE_COUNT = sizeof PLACES / sizeof *PLACES };

struct surface {
    const struct bicubic_grid *grid;
    double *slope[2], *twist; /* at each node; the twist is the mixed derivative */
    bool *is_limited;
    struct extent table;
};

/* ---- lines ---- */

static size_t find_stride(const struct bicubic_grid *g, int axis)
{
    return axis == 0 ? g->count[1] : 1;
}

/* Copies line number `line` along an axis, from numbers that have the shape of the grid. */
static struct knots take_line(const struct bicubic_grid *g, const double *from, int axis,
                              size_t line, double *room)
{
    cancel_poll();
    for (size_t k = 0; k < g->count[axis]; k++)
        room[k] = from[line * find_stride(g, 1 - axis) + k * find_stride(g, axis)];
    return (struct knots){g->axis[axis], room, g->count[axis]};
}

bool bicubic_overshoots(const struct bicubic_grid *g)
{
    double *room AUTO_FREE = mem_alloc(g->count[0] + g->count[1], sizeof *room);
    for (int axis = 0; axis < 2; axis++)
        for (size_t line = 0; g->count[axis] > 2 && line < g->count[1 - axis]; line++) {
            const struct knots p = take_line(g, g->value, axis, line, room);
            if (spline_overshoots(&p))
                return true;
        }
    return false;
}

/* Returns the owned slopes of numbers that have the shape of the grid. */
static double *differentiate(const struct bicubic_grid *g, const double *from, int axis)
{
    double *room AUTO_FREE = mem_alloc(g->count[axis], sizeof *room);
    double *all = mem_alloc(g->count[0] * g->count[1], sizeof *all);
    for (size_t line = 0; line < g->count[1 - axis]; line++) {
        const struct knots p = take_line(g, from, axis, line, room);
        double *slope AUTO_FREE = spline_find_bounded_slopes(&p);
        for (size_t k = 0; k < p.n; k++)
            all[line * find_stride(g, 1 - axis) + k * find_stride(g, axis)] = slope[k];
    }
    return all;
}

/* ---- patches ---- */

static void write_hermite(const double value[2], const double slope[2], double width, double c[4])
{
    const struct cubic p = spline_make_hermite((value[1] - value[0]) / width, slope, width);
    c[0] = value[0];
    c[1] = p.b;
    c[2] = p.c;
    c[3] = p.d;
}

/* Writes c[power of x][power of y] for the cell whose first corner is the node (i, j). */
static void fit_patch(const struct surface *s, size_t i, size_t j, double c[4][4])
{
    const struct bicubic_grid *g = s->grid;
    const double width = g->axis[0][i + 1] - g->axis[0][i];
    const double height = g->axis[1][j + 1] - g->axis[1][j];
    double value[2][4], slope[2][4]; /* polynomials in y, at both ends in x */
    for (size_t side = 0; side < 2; side++) {
        const size_t node = (i + side) * g->count[1] + j;
        write_hermite(g->value + node, s->slope[1] + node, height, value[side]);
        write_hermite(s->slope[0] + node, s->twist + node, height, slope[side]);
    }
    for (int l = 0; l < 4; l++) {
        double along_x[4];
        write_hermite((double[]){value[0][l], value[1][l]}, (double[]){slope[0][l], slope[1][l]},
                      width, along_x);
        for (int k = 0; k < 4; k++)
            c[k][l] = along_x[k];
    }
}

static double evaluate(const double c[4], double x)
{
    return c[0] + x * (c[1] + x * (c[2] + x * c[3]));
}

/* Returns the extent of a patch along its edges, or within them. */
static struct extent measure_patch(const struct surface *s, size_t i, size_t j, bool edges_only)
{
    const double *x = s->grid->axis[0] + i, *y = s->grid->axis[1] + j;
    struct extent e = {INFINITY, -INFINITY};
    double c[4][4], along_x[4];
    fit_patch(s, i, j, c);
    for (int v = 0; v < PLACE_COUNT; v++) {
        for (int k = 0; k < 4; k++)
            along_x[k] = evaluate(c[k], PLACES[v] * (y[1] - y[0]));
        const bool is_whole = !edges_only || v == 0 || v == PLACE_COUNT - 1;
        for (int u = 0; u < PLACE_COUNT; u += is_whole ? 1 : PLACE_COUNT - 1) {
            const double w = evaluate(along_x, PLACES[u] * (x[1] - x[0]));
            e = (struct extent){w < e.low ? w : e.low, w > e.high ? w : e.high};
        }
    }
    return e;
}

/* Returns the values that a patch may take. Within it, a paraboloid passes the corners by twice as
 * much as along the edges. */
static struct extent find_bounds(const struct surface *s, size_t i, size_t j)
{
    const double *w = s->grid->value + i * s->grid->count[1] + j, *next = w + s->grid->count[1];
    const struct extent corners =
        overshoot_find_extent((double[]){w[0], w[1], next[0], next[1]}, 4);
    const struct extent edges = measure_patch(s, i, j, true);
    const double rounding = 256 * DBL_EPSILON * (fabs(corners.low) + fabs(corners.high));
    struct extent e = {
        3 * edges.low - 2 * corners.low - overshoot_find_allowance(corners.low, s->table),
        3 * edges.high - 2 * corners.high + overshoot_find_allowance(corners.high, s->table)};
    if (s->table.low >= 0)
        e.low = fmax(e.low, fmin(3 * edges.low, 0));
    if (s->table.high <= 0)
        e.high = fmin(e.high, fmax(3 * edges.high, 0));
    return (struct extent){e.low - rounding, e.high + rounding};
}

/* Returns whether the node had not been limited before. */
static bool limit_node(struct surface *s, size_t i, size_t j)
{
    const struct bicubic_grid *g = s->grid;
    const size_t node = i * g->count[1] + j, at[] = {i, j};
    if (s->is_limited[node])
        return false;
    for (int axis = 0; axis < 2; axis++) {
        const double *x = g->axis[axis] + at[axis], *w = g->value + node;
        const ptrdiff_t stride = (ptrdiff_t)find_stride(g, axis);
        double *slope = &s->slope[axis][node];
        for (ptrdiff_t side = at[axis] > 0 ? -1 : 1; side <= 1; side += 2) {
            if (side > 0 && at[axis] + 1 == g->count[axis])
                break;
            const double most = 1.5 * (w[side * stride] - w[0]) / (x[side] - x[0]);
            *slope = fmin(fmax(*slope, fmin(most, 0)), fmax(most, 0));
        }
    }
    s->twist[node] = 0;
    s->is_limited[node] = true;
    return true;
}

/* Limiting a corner changes the four cells around it, so these are judged again. */
static void limit_patches(struct surface *s)
{
    const size_t rows = s->grid->count[0] - 1, columns = s->grid->count[1] - 1;
    struct extent *bounds AUTO_FREE = mem_alloc(rows * columns, sizeof *bounds);
    size_t *pending AUTO_FREE = mem_alloc(5 * (rows + 1) * (columns + 1), sizeof *pending);
    size_t count = 0;
    for (; count < rows * columns; count++) {
        bounds[count] = find_bounds(s, count / columns, count % columns);
        pending[count] = count;
    }
    while (count > 0) {
        cancel_poll();
        const size_t cell = pending[--count];
        const struct extent e = measure_patch(s, cell / columns, cell % columns, false);
        if (e.low >= bounds[cell].low && e.high <= bounds[cell].high)
            continue;
        for (size_t corner = 0; corner < 4; corner++) {
            const size_t i = cell / columns + corner / 2, j = cell % columns + corner % 2;
            const size_t around = limit_node(s, i, j) ? 4 : 0;
            for (size_t k = 0; k < around; k++)
                if (i - k / 2 < rows && j - k % 2 < columns)
                    pending[count++] = (i - k / 2) * columns + j - k % 2;
        }
    }
}

double *bicubic_fit_bounded(const struct bicubic_grid *g)
{
    const size_t rows = g->count[0] - 1, columns = g->count[1] - 1;
    double *along_x AUTO_FREE = differentiate(g, g->value, 0);
    double *along_y AUTO_FREE = differentiate(g, g->value, 1);
    double *twist AUTO_FREE = differentiate(g, along_x, 1);
    bool *is_limited AUTO_FREE = mem_alloc(g->count[0] * g->count[1], sizeof *is_limited);
    struct surface s = {.grid = g,
                        .slope = {along_x, along_y},
                        .twist = twist,
                        .is_limited = is_limited,
                        .table = overshoot_find_extent(g->value, g->count[0] * g->count[1])};
    limit_patches(&s);
    double *all = mem_alloc(16 * rows * columns, sizeof *all), c[4][4];
    for (size_t cell = 0; cell < rows * columns; cell++) {
        const size_t i = cell / columns, j = cell % columns;
        fit_patch(&s, i, j, c);
        for (size_t k = 0; k < 16; k++)
            all[((4 * i + k / 4) * columns + j) * 4 + k % 4] = c[k / 4][k % 4];
    }
    return all;
}
