#ifndef COMMON_EXECUTOR_SLICE_H
#define COMMON_EXECUTOR_SLICE_H

#include "common/problem/problem.h"
#include "common/solver/plan/slice_plan.h"

/* A job at one value of each outer axis (common/problem/slices.h), with the plans that solve it.
 *
 * The Hill methods are set up for a range of coefficients. Points outside the grid's range belong
 * to one of the ranges [-1, 1], [1, 4], [4, 16], ... and their negatives, in each coefficient. A
 * point's range, and hence its result, depends on the point alone. Plans for such ranges are made
 * on demand; threads may share a slice without a lock. */

/* Added to a range's number, for a plan that takes no shortcut (slice_plan.h). The first may still
 * use an unstated period if the span is too long otherwise. */
#define SLICE_NO_SHORTCUT (1U << 31)
#define SLICE_WHOLE_SPAN  (1U << 30)

struct slice {
    double at[JOB_AXES_MAX]; /* the values of the outer axes; 0 for the others */
    struct problem problem;
    struct slice_plan *grid;
    double low[2], high[2]; /* the range of the grid's plan, number 0 */
    _Atomic(struct range_plan *) ranges;
};

/* Borrows the job. `reference` is that of struct sweep_spec. *out is returned owned. */
int slice_create(const struct job *job, const double at[JOB_AXES_MAX],
                 const struct method *reference, struct slice **out, struct err *err);
void slice_destroy(struct slice *s);

/* Writes the range number of `count` points with the parameter values (q, a). `room` holds 2 count
 * numbers. */
void slice_find_ranges(const struct slice *s, size_t count, const double *const value[2],
                       double *room, unsigned *range);

/* Returns the plan for scattered points of a range, borrowed from the slice, or NULL. A refusal
 * with SLICE_WHOLE_SPAN is remembered, and need not set err. */
const struct slice_plan *slice_find_plan(struct slice *s, unsigned range, struct err *err);

/* Creates a plan, returned owned, for points of a range; `spec` is the slice's with other outputs,
 * times or tolerance. The range is one of slice_find_plan. */
int slice_create_plan(const struct slice *s, const struct sweep_spec *spec, unsigned range,
                      struct slice_plan **out, struct err *err);

/* The same for one point of Hill's form, with the parameter values (q, a). */
int slice_create_point_plan(const struct sweep_spec *spec, const double value[2],
                            struct slice_plan **out, struct err *err);

#endif
