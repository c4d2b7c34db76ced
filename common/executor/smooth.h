#ifndef COMMON_EXECUTOR_SMOOTH_H
#define COMMON_EXECUTOR_SMOOTH_H

#include <stdbool.h>
#include <stddef.h>

/* A curve at many times from its values at few: between these it is a polynomial, as far as it is
 * one (Trefethen, Approximation Theory and Approximation Practice, chapters 4 and 15). Pure. */

/* Arrays of one number for each time; the last three may be NULL. */
struct smooth_values {
    double *z, *dz;
    float *error, *dz_error;
};

/* Solves at the times t[0..count); false: it cannot. All arrays are there. */
typedef bool smooth_solve_fn(void *arg, size_t count, const double *t,
                             const struct smooth_values *out);

/* Fills the values at the times, which increase. False: they are too few for it to pay, or the
 * curve has too many turns, or kinks; out then means nothing. What the polynomials are off by stays
 * within the tolerance or the errors of the solution, and is part of the errors that come out. */
bool smooth_fill(size_t count, const double *t, const struct smooth_values *out, double tolerance,
                 smooth_solve_fn *solve, void *arg);

#endif
