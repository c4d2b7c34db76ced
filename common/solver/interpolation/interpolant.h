#ifndef COMMON_SOLVER_INTERPOLATION_INTERPOLANT_H
#define COMMON_SOLVER_INTERPOLATION_INTERPOLANT_H

#include "common/solver/interpolation/node_store.h"

/* Interpolates the observables of a linear system over one or two axes of a grid (plane.h), in
 * cells (cell_plan.h) that are planned and fitted on demand. A point is integrated instead if its
 * error exceeds what the tolerance allows at the adjacent nodes, or if an output needs more of its
 * digits (method/output_check.h). One thread's workspace. */

#define INTERPOLANT_NAME "interpolation with a bound"

struct interpolant;

/* Borrows the problem and the store. Returns owned, or NULL if no axis qualifies. */
struct interpolant *interpolant_create(const struct model_problem *problem,
                                       struct node_store *store, enum isa isa);
void interpolant_destroy(struct interpolant *s);

/* Fills in the points of the grid that it can interpolate, and passes the others to `next`. */
int interpolant_solve(struct interpolant *s, struct point_solver next, struct point_table *points,
                      const struct progress *progress);

/* Plans the plane in the middle of the grid. Returns the expected cost of its points over that of
 * integrating them, which is 1 if none is interpolated. It depends on the problem alone. */
double interpolant_forecast_share(const struct model_problem *problem);

struct interpolant_forecast {
    double share;  /* as above */
    double points; /* of the plane */
    /* No further halving would be tried against a rival that costs less. The plan is *final* if
     * this is infinite. */
    double halving_share;
};

/* The same in competition with a method that costs `rival_share`, at most 1. It gives up halving
 * once it is unlikely to win; with 0, it never halves. It keeps a final plan for the points, and
 * must not be called again after that. `s` may be NULL. Returns -1 if the progress callback stopped
 * it. */
[[nodiscard]] int interpolant_forecast(struct interpolant *s, double rival_share,
                                       struct interpolant_forecast *out,
                                       const struct progress *progress);

#endif
