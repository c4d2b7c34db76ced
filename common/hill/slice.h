#ifndef COMMON_HILL_SLICE_H
#define COMMON_HILL_SLICE_H

#include "common/job/job.h"
#include "common/hill/methods/slice_plan.h"

/* A job at one value of each outer axis (common/hill/slices.h), with the plans that solve it.
 *
 * The Hill methods are set up for a range of coefficients. Points outside the grid's range belong
 * to one of the ranges [-1, 1], [1, 4], [4, 16], ... and their negatives, in each coefficient. A
 * point's range, and hence its result, depends on the point alone. Plans for such ranges are made
 * on demand; threads may share a slice without a lock. */

struct slice {
    struct hill_slice numbers;
    struct formulation formulation;
    struct slice_plan *grid;
    double low[2], high[2]; /* the range of the grid's plan, number 0 */
    _Atomic(struct range_plan *) ranges;
};

/* Returns a slice without plans, owned, or NULL if the job is invalid there. It borrows the job and
 * the form. `at` may be NULL for the first values. */
struct slice *slice_describe(const struct job *job, const struct hill_form *form, const double *at,
                             struct err *err);

/* The same with the plan of its grid. */
struct slice *slice_create(const struct job *job, const struct hill_form *form, const double *at,
                           struct err *err);
void slice_destroy(struct slice *s);

/* Writes the range number of `count` points with the parameter values (q, a). `room` holds 2 count
 * numbers. Without `uses_grid`, no point gets the range of the grid. */
void slice_find_ranges(const struct slice *s, bool uses_grid, size_t count,
                       const double *const value[2], double *room, unsigned *range);

/* Returns the plan for scattered points of a range, borrowed from the slice, or NULL. */
const struct slice_plan *slice_find_plan(struct slice *s, unsigned range, struct err *err);

#endif
