#ifndef COMMON_SWEEP_REFINE_BOX_H
#define COMMON_SWEEP_REFINE_BOX_H

#include "common/results/arrays.h"

/* Adaptive interpolation of a job's outputs over a box of its grid. It knows no numerical method,
 * and its results depend only on the box and on those of the solved points. */

struct refine_box {
    const struct job *job;
    size_t first[JOB_PLAN_AXES_MAX], count[JOB_PLAN_AXES_MAX]; /* the range of each axis */
    /* Solves points, numbered in the box's C order, into consecutive places. Returns 0 or -1. */
    int (*solve)(void *arg, const size_t *points, size_t count, const struct arrays *out);
    void *arg;
};

/* Fills `out` in C order, including its errors. Returns -1 as soon as `solve` does. */
int refine_box_fill(const struct refine_box *box, const struct arrays *out);

#endif
