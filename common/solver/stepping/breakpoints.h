#ifndef COMMON_SOLVER_STEPPING_BREAKPOINTS_H
#define COMMON_SOLVER_STEPPING_BREAKPOINTS_H

#include "common/base/buf.h"
#include <stdbool.h>

/* The discontinuities that delays repeat, for one point. If a derivative of the solution jumps at
 * some time, the same derivative of a delayed term jumps one delay later. That time is a
 * *breakpoint*, and the next higher derivative of the solution jumps there.
 *
 * With n delays, g generations have (n + g)! / (n! g!) breakpoints. They are listed only while that
 * is cheaper than leaving them to the control of the step size. A jump of a delayed term itself is
 * always listed. Zeros are an empty list. */

#define NO_BREAKPOINT 255 /* as an order */

struct breakpoint {
    double time, time_error;
    double shift;   /* a second solution has its discontinuity this much later */
    int order;      /* of the lowest derivative that jumps */
    int generation; /* the number of delays since its cause */
};

struct breakpoints {
    struct buf heap; /* of struct breakpoint; the first is the earliest */
    double *lag;     /* [lag_count] the different positive delays, ascending */
    size_t lag_count;
    double tolerance, end;
    double rough_until; /* until then, a step may contain an unlisted breakpoint of a low order */
};

/* Starts a point that is integrated up to the time `end`. Copies the delays. */
void breakpoints_start(struct breakpoints *b, const double *lag, size_t count, double tolerance,
                       double end);
void breakpoints_fini(struct breakpoints *b);

/* Adds a jump of a delayed term. */
void breakpoints_add_jump(struct breakpoints *b, struct breakpoint jump);

/* Adds the consequences of a jump in a derivative of the solution, whose order is at least 1. */
void breakpoints_add_cause(struct breakpoints *b, double time, double time_error, int order);

/* Returns the earliest breakpoint, or NULL; borrowed until the list changes. */
static inline const struct breakpoint *breakpoints_find_next(const struct breakpoints *b)
{
    return b->heap.len > 0 ? (const void *)b->heap.data : NULL;
}

/* Removes the breakpoints up to time + slack, and those of positive orders up to time + reach. Adds
 * their consequences, and returns them as one, whose order may be NO_BREAKPOINT. */
struct breakpoint breakpoints_pass(struct breakpoints *b, double time, double slack, double reach);

#endif
