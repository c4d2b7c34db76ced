#ifndef COMMON_SOLVER_NOISE_ENSEMBLE_DIVERGENCE_H
#define COMMON_SOLVER_NOISE_ENSEMBLE_DIVERGENCE_H

#include "common/solver/noise/paths/group.h"

/* Tells why a path has overflowed, by watching it while its group is integrated again. A solution
 * that really becomes infinite follows a growing drift for many steps. An unstable step overshoots
 * against the drift instead. */

enum divergence_cause {
    DIVERGENCE_UNCLEAR,   /* neither or both, as for a path that leaves the domain of a root */
    DIVERGENCE_RUNAWAY,   /* the fine steps have resolved a blow-up */
    DIVERGENCE_OVERSHOOT, /* smaller steps may cure it */
};

struct divergence;

/* Chooses an unbounded path from the block that the levels hold. Returns owned, or NULL if there is
 * none. */
struct divergence *divergence_create(struct level *const level[LEVELS]);
void divergence_destroy(struct divergence *d);

/* Is called before each step of each level. */
void divergence_observe(struct divergence *d, struct level *l, double time);

enum divergence_cause divergence_find_cause(const struct divergence *d);

#endif
