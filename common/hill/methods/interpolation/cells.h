#ifndef COMMON_HILL_METHODS_INTERPOLATION_CELLS_H
#define COMMON_HILL_METHODS_INTERPOLATION_CELLS_H

#include "common/hill/methods/problem/ivp.h"
#include "common/hill/outputs/strip.h"
#include "common/numeric/chebyshev.h"

/* The cells of a fine grid in which values of the solution are interpolated in q and a, and the
 * bound on the error of that interpolation. They depend on the job alone.
 *
 * Each cell has n = CELL_NODES Chebyshev nodes along each axis. The solution is an entire function
 * of a. If it is at most M on the Bernstein ellipse with the parameter rho, its interpolant errs by
 * at most 4 M rho^(1 - n) / (rho - 1) (Trefethen, Approximation Theory and Approximation Practice,
 * theorem 8.2, whose proof by aliasing also holds for the zeros of T_n). The same holds for q. In
 * two dimensions, one of these bounds is multiplied by the Lebesgue constant, and they are added.
 *
 * M follows from the equation z'' + d z' + K z = 0. For any omega > 0, the norm of (z, z' / omega)
 * grows at most at the rate (omega + |K| / omega) / 2 + |d|, also for a complex K. The integral of
 * that rate is least if omega^2 is the mean of |K|. */

constexpr int CELL_NODES = LANES;
constexpr double CELL_LEBESGUE_CONSTANT = 3.21; /* at least 1 + (2 / pi) log n */
static_assert(CELL_NODES == 32, "the Lebesgue constant is that of 32 nodes");

/* The range of a coefficient is divided into equal intervals. */
struct cell_axis {
    size_t count;
    double low, half_width;
    uint8_t *interval; /* of each value on the grid */
};

struct cells {
    struct cell_axis axis[2]; /* by HILL_Q and HILL_A */
    /* For each value of a, the number of consecutive values from it on that lie in its interval,
     * but at most STRIP. */
    uint16_t *run_length;
    struct chebyshev nodes;
    double *truncation; /* [quantity] the bound on the error of its interpolation */
};

/* Returns owned, or NULL if the grid is too coarse, or the outputs are not a few plain values. */
struct cells *cells_create(const struct ivp *ivp);
void cells_destroy(struct cells *cells);

static inline double cell_axis_find_middle(const struct cell_axis *axis, size_t interval)
{
    return axis->low + (double)(2 * interval + 1) * axis->half_width;
}

#endif
