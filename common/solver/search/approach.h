#ifndef COMMON_SOLVER_SEARCH_APPROACH_H
#define COMMON_SOLVER_SEARCH_APPROACH_H

#include "common/solver/search/transient.h"

/* Tests whether a transient converges to the stable solution that Newton's method has found from
 * it. No local test can decide this, because another attractor may pass through a region in which
 * the system is nearly linear. So a copy of the transient is continued until its distance from the
 * solution has shrunk a thousandfold in every state, or is negligible. The solution's decay rate
 * predicts how long that takes. One thread's workspace; transparent. */

struct approach {
    enum approach_status {
        APPROACH_IDLE,
        APPROACH_RUNNING,
        APPROACH_CONFIRMED,
        APPROACH_REFUTED,
        APPROACH_UNFINISHED, /* the integration has failed, or needs too many steps */
        APPROACH_UNDECIDED,  /* the integration errors may have chosen the solution (ensemble.h) */
    } status;
    double *goal;  /* the distance that each state must reach */
    double excess; /* the largest ratio of a distance to its goal */
    double cycle;  /* the period of an orbit */
    int parts;
    double *solution;
    double
        refuted_until; /* the elapsed span of the transient; the caller clears it for a new one */
};

struct approaches {
    struct transients transients;
    struct approach *of; /* [capacity] */
};

/* Borrows the points. */
void approaches_init(struct approaches *all, struct search_points *points);

/* Returns the excess of the nearest sample of the last cycle, among outputs of SEARCH_TRANSIENT.
 * It is infinite if there is no sample. */
double approaches_measure_excess(const struct approaches *all, size_t index,
                                 const struct ball *output);

/* Starts the test of the solution in the parameters of a point. */
void approaches_start(struct approaches *all, size_t index, const struct transient *from,
                      double cycle);
/* Finishes the running tests. */
void approaches_solve(struct approaches *all);

#endif
