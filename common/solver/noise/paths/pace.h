#ifndef COMMON_SOLVER_NOISE_PATHS_PACE_H
#define COMMON_SOLVER_NOISE_PATHS_PACE_H

#include "common/solver/method/batch.h"
#include "common/solver/method/work_tally.h"
#include <stdbool.h>

/* How the work on a point ends, and a count of that work, which stands in for a clock. */

enum path_outcome {
    PATHS_DONE,
    PATHS_CANCELLED,
    PATHS_INVALID_TIMES,
    PATHS_INVALID_STEP,
    PATHS_UNDEFINED_START,
    PATHS_ENDLESS_EVENT,
    PATHS_BEYOND_WALL,
    PATHS_INVALID_RATE,
    PATHS_INVALID_DROP,
    PATHS_TOO_MANY_EVENTS,
    PATHS_TOO_MANY_STEPS,
    PATHS_DIVERGED, /* at this step size, a path overflows, has too many events in one step,
                     * or has a negative rate */
};

#define PACE_YIELD_NS 1e6

struct pace {
    struct progress progress;
    double work_ns, yielded_ns;
    double fraction; /* of the current points, summed; it starts again with each step size */
    struct work_counts counts; /* with the steps of all paths, but not those of their twins */
};

/* Counts work, and yields about once a millisecond. Returns false if the caller wants to stop. */
static inline bool pace_continue(struct pace *p, double ns)
{
    p->work_ns += ns;
    if (p->work_ns < p->yielded_ns + PACE_YIELD_NS || p->progress.yield == NULL)
        return true;
    p->yielded_ns = p->work_ns;
    if (p->progress.partial != NULL && p->fraction > 0)
        *p->progress.partial = p->fraction;
    return p->progress.yield(p->progress.arg, p->progress.done) == 0;
}

#endif
