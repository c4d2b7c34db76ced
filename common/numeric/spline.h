#ifndef COMMON_NUMERIC_SPLINE_H
#define COMMON_NUMERIC_SPLINE_H

#include <stdbool.h>
#include <stddef.h>

/* Piecewise cubic interpolation. The arithmetic is the project's own, in GSL's order of operations:
 * a library that was compiled with fma, as GSL is for arm64, would give other bits. */

enum spline_kind {
    SPLINE_NATURAL,  /* at least 3 knots */
    SPLINE_PERIODIC, /* at least 2; the first and the last value are equal */
    SPLINE_AKIMA,    /* at least 5 */
    SPLINE_STEFFEN,  /* at least 3 */
    /* At least 2. The natural spline, with Steffen's slopes where it overshoots (overshoot.h). */
    SPLINE_BOUNDED,
};

/* The values w at the increasing times t. Interval k reaches from knot k to knot k + 1. */
struct knots {
    const double *t, *w;
    size_t n;
};

/* w[k] + s (b + s (c + s d)), where s = t - t[k]. */
struct cubic {
    double b, c, d;
};

/* Returns an owned array with the cubic of each interval. */
struct cubic *spline_fit(enum spline_kind kind, const struct knots *p);

/* Whether SPLINE_BOUNDED differs from the natural spline. */
bool spline_overshoots(const struct knots *p);

/* Returns an owned array with the slope of SPLINE_BOUNDED at each knot. */
double *spline_find_bounded_slopes(const struct knots *p);

/* Returns the cubic with these slopes at the ends of an interval, and this mean slope. */
struct cubic spline_make_hermite(double secant, const double slope[2], double width);

#endif
