#ifndef COMMON_NUMERIC_BICUBIC_H
#define COMMON_NUMERIC_BICUBIC_H

#include <stdbool.h>
#include <stddef.h>

/* The counterpart of SPLINE_BOUNDED (spline.h) for two arguments. Bicubic Hermite patches join with
 * continuous slopes, which come from the bounded splines along the lines of the grid. */

/* Both axes increase, and have at least two values. */
struct bicubic_grid {
    const double *axis[2];
    size_t count[2];
    const double *value; /* [count[0]][count[1]] */
};

/* Whether the natural spline overshoots along a line of the grid. The second axis may be NULL, with
 * the count 1. */
bool bicubic_overshoots(const struct bicubic_grid *g);

/* Returns the owned coefficients, ordered by the piece in x, the power of x, the piece in y and the
 * power of y. */
double *bicubic_fit_bounded(const struct bicubic_grid *g);

#endif
