#ifndef COMMON_SOLVER_NOISE_WATCHES_H
#define COMMON_SOLVER_NOISE_WATCHES_H

#include "common/solver/noise/sde.h"

/* The conditions along a path. A *watch* is the condition of an event or of first(...). It joins
 * comparisons, each with a *threshold*. The *distance* from a threshold is negative where its
 * comparison holds. Transparent.
 *
 * Within a step, a distance is taken as a Brownian bridge between its two values. Testing only
 * those values would leave a bias like the root of the step size (Mannella 1999, Gobet 2000). The
 * signals of extrema have bridges too. */

struct threshold {
    bool includes_zero;
    bool is_scheduled; /* it belongs to an event with "at" or "every" */
};

struct clause {
    size_t threshold;
    size_t next[2]; /* as in struct truth_comparison, but numbered through all clauses */
};

struct watch {
    const struct model_event *event; /* NULL for first(condition) */
    size_t first_clause, end_clause;
    size_t first_observable; /* of those that record it; the list continues in next_observable */
    bool is_noisy;           /* noise drives one of its distances directly */
    bool counts_repetitions; /* it matters how often the event occurs */
};

/* The factor of a noise in the rate of a distance. */
struct distance_slope {
    size_t threshold, noise;
    node_id factor;
};

struct watches {
    struct watch *watch; /* first(...) comes before the events */
    struct clause *clause;
    struct threshold *threshold; /* the first `moving_count` depend on the states */
    struct node_list distance;   /* of each threshold */
    size_t count, clause_count, moving_count;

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
