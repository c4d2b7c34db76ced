#ifndef COMMON_SOLVER_MAJORANT_LOOPS_H
#define COMMON_SOLVER_MAJORANT_LOOPS_H

#include "common/model/analysis/analyticity.h"
#include "common/solver/majorant/centre.h"

/* The states that depend on the axes, as loops (model/analysis/analyticity.h) with the equations
 * x' = A x + b. The distance r of a loop from the centre obeys r' <= mu r + f. Here mu is the
 * logarithmic norm of the balanced matrix A, and f is the change of the rates at the centre's own
 * states. The start of a matrix entry may differ from that of the centre by 1, so that one bound
 * serves all columns of a fundamental matrix. */

struct loop;

struct loops {
    const struct model *model;
    node_id state_node[ANALYTIC_STATES_MAX];
    struct loop *loop; /* each depends on earlier ones only */
    size_t count;
};

/* Borrows the model, and adds the nodes of the matrices to it. Consumes `source`, which is from
 * analyticity_analyse. Appends the nodes that the centre must enclose to `roots`. Returns false if
 * an event does more than shrink a state and add a number. loops_fini must follow in any case. */
bool loops_init(struct loops *s, struct model *m, uint64_t *source, struct buf *roots);
void loops_fini(struct loops *s);

/* Writes the radii and heights of the states in c->row, given those of the axes. */
void loops_bound_states(const struct loops *s, const struct centre *c, const bool *depends);

#endif
