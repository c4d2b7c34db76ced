#include "common/sweep/refine_axis.h"

#include "common/base/extremes.h"
#include "common/job/cells.h"
#include <math.h>
#include <string.h>

/* Repeated bisection with centred stencils amplifies errors by less than this factor in total, so
 * only the excess of a stencil's Lebesgue constant over it accumulates. */
#define LEBESGUE_CENTRED 2.0

static bool is_monotonic(const double *x, size_t count)
{
    for (size_t i = 1; i < count; i++)
        if (x[i] == x[i - 1] || (x[i] > x[i - 1]) != (x[1] > x[0]))
            return false;
    return true;
}

/* Returns owned coordinates from 0 to 1. They are logarithmic if that spaces them more evenly. */
static double *find_coordinates(const double *values, size_t count)
{
    const size_t middle = count / 2;
    const double first = values[0], span = values[count - 1] - first;
    const double log_span = log(values[count - 1] / first);
    const double even = (double)middle / (double)(count - 1);
    const bool is_logarithmic = isfinite(log_span) && fabs(log_span) > 0.1 &&
                                fabs(log(values[middle] / first) / log_span - even) <
                                    fabs((values[middle] - first) / span - even);
    double *x = mem_alloc(count, sizeof *x);
    for (size_t i = 0; i < count; i++)
        x[i] = is_logarithmic ? log(values[i] / first) / log_span : (values[i] - first) / span;
    return x;
}

/* Gaps shrink towards the ends like those of Chebyshev nodes, which keeps one-sided stencils well
 * conditioned. The others are unequal, because equal gaps would alias an oscillation. */
static size_t find_gap(size_t number, size_t gaps)
{
    static const size_t inner[] = {13, 15, 11, 14, 12, 15, 14};
    const size_t from_end = number < gaps - 1 - number ? number : gaps - 1 - number;
    const size_t widest = inner[number % (sizeof inner / sizeof *inner)];
    return 2 * from_end + 1 < widest ? 2 * from_end + 1 : widest;
}

/* Writes the indices of level 0, and returns their number. The gaps are compressed to fit. */
static size_t place_coarse_nodes(size_t count, size_t *node)
{
    size_t gaps = STENCIL_NODES - 2;
    node[0] = 0;
    do {
        gaps++;
        for (size_t i = 0; i < gaps; i++)
            node[i + 1] = node[i] + find_gap(i, gaps);
    } while (node[gaps] < count - 1);
    const size_t excess = node[gaps] - gaps, room = count - 1 - gaps; /* beyond gaps of 1 */
    for (size_t i = 0; i <= gaps; i++)
        node[i] = i + ((node[i] - i) * room + excess / 2) / excess;
    return gaps + 1;
}

static void find_weights(struct stencil *s, const double *x)
{
    enum { LAST = STENCIL_NODES - 1 };
    double d[STENCIL_NODES], lebesgue = 0;
    for (size_t j = 0; j < STENCIL_NODES; j++)
        d[j] = x[s->offset[j]] - x[0];
    for (size_t j = 0; j < STENCIL_NODES; j++) {
        double numerator = 1, denominator = 1;
        for (size_t k = 0; k < STENCIL_NODES; k++) {
            numerator *= k != j ? d[k] : 1;
            denominator *= k != j ? d[k] - d[j] : 1;
        }
        s->weight[j] = numerator / denominator;
        const double common = s->weight[j] * d[j] / (d[0] * d[LAST]);
        s->difference[0][j] = common * (d[LAST] - d[j]);
        s->difference[1][j] = common * (d[0] - d[j]);
        lebesgue += fabs(s->weight[j]);
    }
    for (size_t j = 0; j < STENCIL_NODES; j++)
        s->error_weight[j] = fabs(s->weight[j]) / find_lesser(lebesgue, LEBESGUE_CENTRED);
}

/* Fills the stencils of a level. Writes the old and the new nodes to `finer`, and counts them. */
static size_t bisect_gaps(struct stencil *stencils, const double *x, unsigned level,
                          const size_t *node, size_t nodes, size_t *finer)
{
    size_t count = 0;
    finer[count++] = node[0];
    for (size_t i = 1; i < nodes; i++) {
        const size_t middle = (node[i - 1] + node[i]) / 2;
        size_t first = i > STENCIL_NODES / 2 ? i - STENCIL_NODES / 2 : 0;
        first = first < nodes - STENCIL_NODES ? first : nodes - STENCIL_NODES;
        if (middle > node[i - 1]) {
            struct stencil *s = &stencils[middle];
            s->level = level;
            s->nodes_before = i - first;
            for (size_t j = 0; j < STENCIL_NODES; j++)
                s->offset[j] = (ptrdiff_t)node[first + j] - (ptrdiff_t)middle;
            find_weights(s, &x[middle]);
            finer[count++] = middle;
        }
        finer[count++] = node[i];
    }
    return count;
}

struct stencil *refine_axis_create(const double *values, size_t count)
{
    struct stencil *stencils = mem_alloc(count, sizeof *stencils);
    if (count < CELLS_AXIS_MIN || !is_monotonic(values, count))
        return stencils;
    double *x AUTO_FREE = find_coordinates(values, count);
    size_t *node AUTO_FREE = mem_alloc(2 * count, sizeof *node), *finer = node + count;
    size_t nodes = place_coarse_nodes(count, node);
    for (unsigned level = 1; level <= REFINE_LEVELS; level++) {
        nodes = bisect_gaps(stencils, x, level, node, nodes, finer);
        memcpy(node, finer, nodes * sizeof *node);
    }
    return stencils;
}
