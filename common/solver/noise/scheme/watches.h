#ifndef COMMON_SOLVER_NOISE_SCHEME_WATCHES_H
#define COMMON_SOLVER_NOISE_SCHEME_WATCHES_H

#include "common/solver/noise/scheme/sde.h"
#include "common/solver/stepping/conditions.h"

/* What noise adds to the conditions of the events and of first(...). Each condition has a *watch*.
 * The *distance* from a threshold is negative where its comparison holds. Transparent.
 *
 * Within a step, a distance is taken as a Brownian bridge between its two values. Testing only
 * those values would leave a bias like the root of the step size (Mannella 1999, Gobet 2000). The
 * signals of extrema have bridges too. */

struct watch {
    size_t first_observable; /* of those that record it; the list continues in next_observable */
    bool is_wall;            /* see walls.h */
    bool is_noisy;           /* noise drives one of its distances directly */
    bool counts_repetitions; /* it matters how often the event occurs */
};

/* The factor of a noise in the rate of a distance. */
struct distance_slope {
    size_t threshold, noise;
    node_id factor;
};

struct watches {
    struct conditions conditions;
    struct watch *watch;        /* [count] */
    struct node_list distance;  /* of each threshold; the first `moving_count` depend on states */
    size_t count, moving_count; /* as in `conditions` */

    /* [observable_count] linked lists, which end with NO_INDEX. The one that begins at
     * first_value[i] has the values at the time that observable i finds. */
    size_t *next_observable, *first_value;

    /* For each bridge, first of the moving thresholds and then of the extrema: its variance per
     * unit time, and the exponential variate that decides how far it reaches. Bridges with the same
     * noise share a variate, so that max(x) agrees with first(x > 1). Variate 0 is always 0. */
    node_id *intensity;
    size_t *variate, variate_count;
    struct distance_slope *slope;
    size_t slope_count;

    bool is_rough; /* as in struct sde */
};

void watches_init(struct watches *w, const struct sde *e);
void watches_fini(struct watches *w);

#endif
