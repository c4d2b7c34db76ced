#ifndef COMMON_HILL_BOUNDARIES_H
#define COMMON_HILL_BOUNDARIES_H

#include "common/job/job.h"
#include "common/hill/methods/stability/boundary.h"

/* The edges of stability of a job's equation: curves over the longest of its axes, x, as values of
 * the one that moves the frequency, y, as far as they lie within the range of that. Of Hill's
 * equation these are q and a. */

struct boundaries {
    const char *axis[2]; /* names of x and y, borrowed from the job; x: "" with one axis */
    const double *x;     /* [x_count], likewise */
    size_t x_count;
    double period, damping;       /* of w; mean of the damping. At the first x */
    double even_about;            /* a time; NaN: w, u and v are even about none */
    struct boundary_curve *curve; /* by m, then by kind: `a` has the values of y */
    size_t count;
};

/* ERR_JOB_REFUSED for an equation without edges of stability. */
[[nodiscard]] int boundaries_trace(const struct job *job, struct boundaries *out, struct err *err);
void boundaries_fini(struct boundaries *e);

/* Returns the axis y, or -1 if there is none. If either of two axes could be y, but they cannot
 * share a slice, it is the one with more values. */
int boundaries_find_axis(const struct job *job);

/* "even", "odd": a_m, b_m; "lower", "upper": of gap m. */
const char *boundaries_kind(const struct boundary_curve *c);

/* A curve that leaves the range and comes back has several pieces. Returns how many values the next
 * one has, which begins at x number *first: at or after the *first that was given. 0: there is
 * none. */
size_t boundaries_piece(const struct boundaries *e, const struct boundary_curve *c, size_t *first);

/* As JSON: {axes, period, damping, even_about, q, curves}; q: the values of x; curves: [{name,
 * kind, m, pieces}]; pieces: [{first, a, error}]. */
void boundaries_format(const struct boundaries *e, struct buf *out);

#endif
