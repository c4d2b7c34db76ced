#ifndef COMMON_SOLVER_NOISE_PATHS_GROUP_H
#define COMMON_SOLVER_NOISE_PATHS_GROUP_H

#include "common/solver/noise/paths/survey.h"

/* What the statistics need to know of the paths that a method has just simulated. The method owns
 * all its parts. Transparent. */

/* The reach of a quantity that may have any value. Unlike infinity, it survives a factor of 0. */
#define REACH_UNKNOWN 1e100

enum { LEVEL_FINE, LEVEL_COARSE, LEVELS };

/* If nearly all paths agree on a quantity, its *reach* is how far a rare path could lie from them.
 */
struct reach {
    double *state; /* [state_count] */
    double *count; /* [event_count] of the occurrences of each event */
    bool has_random_times;
};

/* Returns owned arrays of zeros. */
static inline struct reach reach_create(const struct model *m)
{
    return (struct reach){mem_alloc(m->state_count, sizeof(double)),
                          mem_alloc(m->event_count, sizeof(double)), false};
}

static inline void reach_destroy(struct reach r)
{
    mem_free(r.state);
    mem_free(r.count);
}

struct path_group {
    const struct mesh *mesh;
    const struct level
        *level[LEVELS];          /* these hold the observables; exact paths have one for both */
    size_t capacity;             /* paths */
    const struct survey *survey; /* NULL for exact paths */
    struct reach reach;          /* of all paths of the point so far */
};

#endif
