#ifndef COMMON_SOLVER_FLOQUET_BACKGROUND_H
#define COMMON_SOLVER_FLOQUET_BACKGROUND_H

#include "common/solver/floquet/derived.h"
#include "common/solver/floquet/linear_problem.h"

/* The background of a linear problem as a model of its own, for the search of its period. Its
 * observables are the states and then their velocities. A state under whose shift all terms are
 * invariant is an angle. Immutable; transparent. */

struct background {
    const struct linear_problem *problem;
    struct derived orbit; /* its last parameter is the duration */
    size_t count;         /* of the states */
    /* Point nodes: the declared period or that of the time-dependent terms, or 0 if there is none;
     * [count] initial states; [count] shifts of angles, or 0; [count] initial velocities; and the
     * initial Jacobian, [count][count]. */
    node_id *node;
    size_t node_count;
    bool *depends_on; /* [parameter_count] */
    size_t
        position; /* of y if the background is y'' = f(y), which is reversible; otherwise `count` */
    bool is_symmetric; /* negated states solve it too, and give the same coefficients */
};

/* Borrows the problem. background_fini must follow, even after a failure. */
[[nodiscard]] int background_init(struct background *b, const struct linear_problem *p,
                                  struct err *err);
void background_fini(struct background *b);

#endif
