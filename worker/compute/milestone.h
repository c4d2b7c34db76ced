#ifndef WORKER_COMPUTE_MILESTONE_H
#define WORKER_COMPUTE_MILESTONE_H

#include <stddef.h>
#include <stdint.h>

/* Decides whether a solver is advancing. A solver yields between its steps, and each yield is a
 * milestone, unless an adaptive integrator keeps reporting the same integrated time. Methods that
 * report no time take a bounded number of steps. A solver that does not yield at all is stopped by
 * guard.h. A zeroed counter is ready for use. */

struct milestone_counter {
    uint64_t count;
    double partial; /* as in struct progress, as last reported for these points_done; or 0 */
    size_t points_done;
    uint64_t repeats; /* consecutive yields that reported the same position */
};

/* Notes a yield. `partial` is NaN if the solver has not reported it. */
void milestone_note_yield(struct milestone_counter *counter, size_t points_done, double partial);

#endif
