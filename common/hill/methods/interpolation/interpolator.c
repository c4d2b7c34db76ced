/* See interpolator.h. */
#include "common/hill/methods/interpolation/interpolator.h"

#include "common/base/buf.h"
#include "common/base/extremes.h"
#include "common/hill/methods/interpolation/surface.h"
#include <math.h>
#include <string.h>

struct hill_interpolator {
    const struct cells *cells;
    const struct ivp *ivp;
    struct lanes_work *lanes;
    const struct surface_kernel *kernel;
    struct surface **surfaces; /* [cell][quantity]; a cell has NULL until it is fitted */
    struct strip nodes;        /* one row of them */
    double node_a[CELL_NODES + LANES];
    struct node_values *values; /* [quantity] */
};

static size_t count_cells(const struct cells *cells)
{
    return cells->axis[HILL_Q].count * cells->axis[HILL_A].count;
}

struct hill_interpolator *hill_interpolator_create(const struct cells *cells, const struct ivp *ivp,
                                                   struct lanes_work *lanes, enum isa isa)
{
    const size_t quantities = ivp->outputs.quantity_count;
    struct hill_interpolator *w = mem_alloc(1, sizeof *w);
    *w = (struct hill_interpolator){cells, ivp, lanes, surface_kernel_for(isa), .nodes = {}};
    w->surfaces = (struct surface **)mem_alloc(count_cells(cells), sizeof *w->surfaces);
    w->values = mem_alloc(quantities, sizeof *w->values);
    w->nodes.a = w->node_a;
    w->nodes.count = w->nodes.stride = CELL_NODES;
    w->nodes.value = lanes_array((quantities + 1) * CELL_NODES);
    w->nodes.error = lanes_array((quantities + 1) * CELL_NODES);
    for (int row = 0; row < 2; row++)
        for (int k = 0; k < CELL_NODES; k++)
            w->nodes.start[row][k] = ivp->start.value[row];
    return w;
}

void hill_interpolator_destroy(struct hill_interpolator *w)
{
    if (w == nullptr)
        return;
    for (size_t i = 0; i < count_cells(w->cells); i++)
        mem_free(w->surfaces[i]);
    mem_free((void *)w->surfaces);
    mem_free(w->values);
    mem_free(w->nodes.value);
    mem_free(w->nodes.error);
    mem_free(w);
}

/* ---- fitting a cell ---- */

static struct cell_side lay_nodes(const struct cells *cells, int axis, size_t interval)
{
    struct cell_side side = {.middle = cell_axis_find_middle(&cells->axis[axis], interval),
                             .half_width = cells->axis[axis].half_width};
    for (int k = 0; k < CELL_NODES; k++)
        side.node[k] = side.middle + side.half_width * cells->nodes.x[k];
    return side;
}

/* A node that misses the tolerance still counts, with its error. */
static void solve_nodes(struct hill_interpolator *w, const struct cell_side side[2])
{
    uint16_t all[CELL_NODES], inaccurate[CELL_NODES];
    for (uint16_t k = 0; k < CELL_NODES; k++)
        all[k] = k;
    memcpy(w->node_a, side[HILL_A].node, sizeof side[HILL_A].node);
    for (size_t j = 0; j < w->ivp->outputs.quantity_count; j++)
        w->values[j].error = 0;
    for (int i = 0; i < CELL_NODES; i++) {
        w->nodes.q = side[HILL_Q].node[i];
        if (!lanes_row(w->lanes, LEVEL_FINE, w->nodes.q))
            lanes_row(w->lanes, LEVEL_COARSE, w->nodes.q);
        lanes_sweep(w->lanes, &w->nodes, all, CELL_NODES, inaccurate);
        for (size_t j = 0; j < w->ivp->outputs.quantity_count; j++) {
            struct node_values *to = &w->values[j];
            const double *error = w->nodes.error + j * CELL_NODES;
            memcpy(to->value[i], w->nodes.value + j * CELL_NODES, sizeof to->value[i]);
            for (int k = 0; k < CELL_NODES; k++)
                to->error = isnan(error[k]) ? (double)INFINITY : fmax(to->error, error[k]);
        }
    }
}

/* Returns the surfaces of all quantities, borrowed. */
static const struct surface *find_surfaces(struct hill_interpolator *w, size_t q_interval,
                                           size_t a_interval)
{
    struct surface **kept = &w->surfaces[q_interval * w->cells->axis[HILL_A].count + a_interval];
    if (*kept != nullptr)
        return *kept;
    const struct cell_side side[] = {[HILL_Q] = lay_nodes(w->cells, HILL_Q, q_interval),
                                     [HILL_A] = lay_nodes(w->cells, HILL_A, a_interval)};
    solve_nodes(w, side);
    *kept = mem_alloc(w->ivp->outputs.quantity_count, sizeof **kept);
    for (size_t j = 0; j < w->ivp->outputs.quantity_count; j++) {
        surface_fit(&(*kept)[j], w->kernel, &w->cells->nodes, side, &w->values[j]);
        (*kept)[j].error += w->cells->truncation[j];
    }
    return *kept;
}

/* ---- points ---- */

/* Returns the magnitude that a value needs to meet the tolerance. The error contract allows an
 * absolute error, which is reduced here for a solution that is small in a part of the cell. */
static double find_least_magnitude(const struct ivp *ivp, size_t quantity, const struct surface *s)
{
    const int row = ivp->outputs.probe[ivp->outputs.quantity[quantity].probe].row;
    return s->error / ivp->tolerance - fmin(row == 0 ? 1 : ivp->slowest, s->amplitude);
}

/* Stores a quantity at `count` points of one cell. Returns whether it has marked any as missed. */
static bool interpolate_run(const struct hill_interpolator *w, const struct surface *s,
                            size_t quantity, struct strip *strip, size_t first, size_t count,
                            bool *is_missed)
{
    const double least = find_least_magnitude(w->ivp, quantity, s);
    if (!(least <= s->largest) || isinf(least)) { /* no point would meet it */
        memset(is_missed + first, true, count);
        return true;
    }
    double value[STRIP + LANES];
    double *error = strip->error + quantity * strip->stride + first;
    surface_evaluate(s, w->kernel, strip->q, strip->a + first, count, value);
    memcpy(strip->value + quantity * strip->stride + first, value, count * sizeof *value);
    const double bound = s->error;
    for (size_t i = 0; i < count; i++)
        error[i] = bound;
    if (least <= 0)
        return false;
    for (size_t i = 0; i < count; i++)
        is_missed[first + i] |= fabs(value[i]) < least;
    return true;
}

size_t hill_interpolator_solve(struct hill_interpolator *w, struct strip *strip, size_t row,
                               size_t column, uint16_t *missed)
{
    const uint8_t *interval = w->cells->axis[HILL_A].interval + column;
    bool is_missed[STRIP] = {}, may_have_missed = false;
    for (size_t first = 0, end = 0; first < strip->count; first = end) {
        end = find_min(first + w->cells->run_length[column + first], strip->count);
        const struct surface *s =
            find_surfaces(w, w->cells->axis[HILL_Q].interval[row], interval[first]);
        for (size_t j = 0; j < w->ivp->outputs.quantity_count; j++)
            may_have_missed |= interpolate_run(w, &s[j], j, strip, first, end - first, is_missed);
    }
    memset(strip->limited, 0, strip->count);
    size_t count = 0;
    for (size_t i = 0; may_have_missed && i < strip->count; i++)
        if (is_missed[i])
            missed[count++] = (uint16_t)i;
    return count;
}
