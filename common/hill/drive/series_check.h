#ifndef COMMON_HILL_DRIVE_SERIES_CHECK_H
#define COMMON_HILL_DRIVE_SERIES_CHECK_H

#include "common/hill/drive/curve.h"

/* Looks at a function between the points that its series came from. Sixteen points say nothing of a
 * spike that is narrower than they are apart, and a series that has missed one looks complete. */

#define SERIES_CHECK_PLACES 4096 /* over the whole span, at places that no simple period meets */

struct series_check {
    const struct curve_span *span;
    curve_fn *fn;
    void *arg;
    double t0, t1;      /* of a segment; where one of them is a stop, also close to it */
    const double *coef; /* its series */
    int n;
    double rounding; /* of the series */
};

/* The largest deviation seen that is neither rounding nor an error of the function (0: none), and
 * the largest value; close to a stop both times the share of the segment
 * that is as close, for there both may be infinite and hardly count. Nothing is evaluated at a
 * stop. Returns -1 when the function cannot be evaluated, but for the places close to a stop. */
struct deviation {
    double off, size;
};
[[nodiscard]] int series_check(const struct series_check *g, struct deviation *seen,
                               struct err *err);

#endif
