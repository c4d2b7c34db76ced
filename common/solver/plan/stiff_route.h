#ifndef COMMON_SOLVER_PLAN_STIFF_ROUTE_H
#define COMMON_SOLVER_PLAN_STIFF_ROUTE_H

#include "common/solver/plan/planner.h"

/* Decides whether Rosenbrock steps replace the integrator of a chain. That needs their program and
 * a few trial steps, which curves and most single points would never repay. Each thread therefore
 * decides when it first needs to, and all come to the same result. Zeros are a new route. */

struct stiff_route {
    enum { ROUTE_UNKNOWN, ROUTE_ADMITTED, ROUTE_EXCLUDED } admission[2]; /* [is_alone] */
    const struct method *method;                                         /* NULL before the trial */
    void *shared;    /* of that method; NULL if the trial has shown no stiffness */
    void *workspace; /* NULL until the owner creates it */
};

/* `is_alone` is as in struct point_table. Borrows the problem. */
bool stiff_route_applies(struct stiff_route *r, const struct model_problem *problem,
                         const struct model_chain *chain, bool is_alone);
void stiff_route_fini(struct stiff_route *r);

#endif
