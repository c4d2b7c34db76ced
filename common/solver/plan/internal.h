#ifndef COMMON_SOLVER_PLAN_INTERNAL_H
#define COMMON_SOLVER_PLAN_INTERNAL_H

#include "common/solver/plan/planner.h"
#include "common/solver/plan/slice_plan.h"

struct slice_plan {
    struct ivp ivp;
    struct method_choice choice;
    const struct method *method;
    void *shared;        /* the method's; NULL until it is set up */
    double w_from, w_to; /* w.t, of which the drive may hold only one period */
    bool is_shortcut;    /* see slice_plan_create_shortcut */
    bool has_orbit;      /* see slice_plan_has_orbit */
};

struct solver {
    const struct slice_plan *plan;
    void *method; /* its workspace */
    struct fields *fields;
    enum isa isa;
    char reason[FIELDS_REASON_BYTES]; /* see solver_reason; only for a series in pieces */
};

/* Solves a batch whose series is cut into pieces (method/ivp.h). Returns as struct method's solve.
 */
int pieces_solve(struct solver *s, const struct batch *batch, const struct target *to,
                 struct progress progress);

#endif
