#ifndef COMMON_SOLVER_METHOD_BATCH_H
#define COMMON_SOLVER_METHOD_BATCH_H

#include <stddef.h>

/* The points of one call to a method, and how the call reports progress. */

/* A rectangle of the grid, by index: q[q0..q1) x a[a0..a1). Its points are in C order. */
struct block {
    size_t q0, q1, a0, a1;
};

struct batch {
    size_t count;
    const struct block *block; /* NULL: scattered points */
    const double *q, *a;       /* [count] parameter values of scattered points */
};

/* Called after at most about a millisecond of work, with the number of completed points. A nonzero
 * result stops the call. */
typedef int solver_yield_fn(void *arg, size_t points_done);

struct progress {
    solver_yield_fn *yield; /* may be NULL */
    void *arg;
    size_t done; /* completed points of the batch */
    /* May be NULL. Before it yields, an integrator stores here how far its unfinished points are:
     * the sum of the integrated fractions of their time spans. */
    double *partial;
};

#endif
