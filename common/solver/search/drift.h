#ifndef COMMON_SOLVER_SEARCH_DRIFT_H
#define COMMON_SOLVER_SEARCH_DRIFT_H

#include "common/solver/search/stage.h"

/* A line of "carry" hands over the state after the last whole period, and discards the remainder of
 * the span. With only one period, that is harmless only if the state has settled by then. */

/* These are outputs of SEARCH_RESULTS, in this order. The arrays have a value for each state. */
struct drift_samples {
    double ratio; /* of the period to the remainder; 0 if the handover is not in doubt */
    const struct ball *start;  /* at the initial time */
    const struct ball *early;  /* one period before the end */
    const struct ball *end;    /* at the final time */
    const struct ball *handed; /* one period after the start */
};

/* Finds the samples that end with the handed state. Borrows them. */
struct drift_samples drift_view_samples(const struct ball *handed, size_t state_count);

/* Whether the state still drifts at the handover. */
bool drift_persists(struct drift_samples x, size_t state_count, double tolerance);

#endif
