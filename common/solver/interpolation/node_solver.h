#ifndef COMMON_SOLVER_INTERPOLATION_NODE_SOLVER_H
#define COMMON_SOLVER_INTERPOLATION_NODE_SOLVER_H

#include "common/solver/interpolation/node_store.h"

/* Integrates points of a plane at a tighter tolerance than the job's. One thread's workspace. */

struct node_solver {
    const struct plane *plane; /* borrowed */
    struct node_store *store;  /* borrowed */
    enum isa isa;
    struct model *model; /* this and the rest begin as NULL */
    void *plan, *solver;
    double steps; /* the mean over the latest nodes, or 0 if their method counts none */
};

/* One field. The error of a failed node is NaN. A node that meets its own
 * tolerance would meet the job's with a proportionally larger error, which is `allowed`. */
struct node_value {
    double value, error, allowed;
};

void node_solver_fini(struct node_solver *s);

/* Makes the plan, unless it exists. Returns whether nodes can be solved. */
bool node_solver_prepare(struct node_solver *s);

/* Solves the points at[count][2] of the plane with that origin, into out[count][field]. Returns -1
 * if the progress callback stopped it. */
int node_solver_run(struct node_solver *s, uint64_t origin, const double *at, size_t count,
                    struct node_value *out, const struct progress *progress);

#endif
