#ifndef COMMON_NUMERIC_OVERSHOOT_H
#define COMMON_NUMERIC_OVERSHOOT_H

#include "common/numeric/spline.h"
#include <stdbool.h>

/* A cubic spline swings beyond its samples at a step, between uneven samples, and where the samples
 * span decades. Each piece is judged by the samples around it, so that a small part of a table is
 * judged as strictly as a large one. */

struct extent {
    double low, high;
};

struct extent overshoot_find_extent(const double *sample, size_t count);

/* Returns the greatest value of sign*p in [0, width], without the constant term. */
double overshoot_find_rise(struct cubic p, double width, double sign);

/* Returns by how much an interpolant may pass a sample where it has no peak. `table` is the extent
 * of all samples. */
double overshoot_find_allowance(double sample, struct extent table);

/* Whether the cubic of interval k overshoots its samples, or loses the sign of the table. */
bool overshoot_occurs(const struct knots *p, size_t k, struct cubic piece, struct extent table);

#endif
