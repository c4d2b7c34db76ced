#ifndef COMMON_SOLVER_TAYLOR_SYSTEM_HERMITE_H
#define COMMON_SOLVER_TAYLOR_SYSTEM_HERMITE_H

#include "common/solver/taylor/system/work.h"

/* Propagates the tangents (work.h) by the Hermite-Obreshkov method, which uses the derivatives at
 * both ends of a step. One series of order 5 serves two steps, and is about as accurate as a Taylor
 * step of order 14.
 *
 * The series at the end of a step is that of the next round. Until then the lane is *pending*, and
 * its tangents are not valid. The method therefore takes only steps after which nothing else needs
 * them: those that no observer sees, and that end at no crossing and no stop. All other steps use
 * the Taylor series of variational_kernel.c. */

#define HERMITE_ORDER      5
#define HERMITE_STATES_MAX 4

struct hermite_kernel {
    void (*initialise)(struct system_work *w);
    /* Returns those of the lanes whose step has its natural length, and that are running or have a
     * long way to their next observation. */
    uint32_t (*select)(const struct system_work *w, uint32_t lanes);
    /* Shortens the steps of some lanes, and sets right_side. Returns those that it has begun. */
    uint32_t (*begin)(struct system_work *w, uint32_t lanes);
    /* Replaces right_side by the tangents. Returns the pending lanes whose error is too large. */
    uint32_t (*complete)(struct system_work *w);
};

ISA_DECLARE(hermite_kernel)

bool hermite_applies(const struct system_work *w);
/* The number of rows in hermite.series. */
size_t hermite_count_series_rows(const struct system_work *w);
/* Starts a lane's attempt. */
void hermite_start(struct system_work *w, size_t k);
/* Takes the steps to which the method applies, and may shorten them. Returns their lanes. */
uint32_t hermite_begin(struct system_work *w);
/* After tape_run_full: finds the tangents of the pending lanes. Returns those on which that has
 * failed. They must start their attempt again, which then does not use this method. */
uint32_t hermite_complete(struct system_work *w);

#endif
