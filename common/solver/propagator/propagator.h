#ifndef COMMON_SOLVER_PROPAGATOR_PROPAGATOR_H
#define COMMON_SOLVER_PROPAGATOR_PROPAGATOR_H

#include "common/solver/interpolation/node_store.h"

/* Solves a chart of a linear system by composing the transition maps of short pieces of time, each
 * of which is a polynomial in one or two axes. README.md describes the method and derives its
 * bounds. One thread's workspace. */

#define PROPAGATOR_NAME "composed transition maps"

struct propagator;

struct propagator_request {
    const struct model_problem *problem;
    struct node_store *store;
    enum isa isa;
    struct point_solver integrator; /* for a few trial points */
    double share_max;               /* of the cost of integrating a point, at most 1 */
};

/* Writes *out, owned, or NULL if the problem is no such chart or maps would not save time. Borrows
 * the problem and the store. Returns -1 if the progress callback stopped it. */
[[nodiscard]] int propagator_create(const struct propagator_request *r, struct propagator **out,
                                    const struct progress *progress);
void propagator_destroy(struct propagator *p);

/* Returns the expected cost of a point over that of integrating it. */
double propagator_get_share(const struct propagator *p);

/* Computes the observables of the trajectory at those points of the grid where they meet the
 * tolerance, and passes the other points to `next`. */
[[nodiscard]] int propagator_solve(struct propagator *p, struct point_solver next,
                                   struct point_table *points, const struct progress *progress);

#endif
