#ifndef COMMON_SOLVER_INTERPRETER_LOWERING_H
#define COMMON_SOLVER_INTERPRETER_LOWERING_H

#include "common/expr/graph.h"

static inline bool lowering_is_input(const struct expr_graph *g, node_id n)
{
    return (g->node[n].uses & USES_STATE) == 0;
}

/* Replaces the roots by nodes with the same values, apart from rounding, that take the interpreter
 * less time. Outside the inputs, these have no integer power, minimum or division by an input. */
void lowering_rewrite(struct expr_graph *g, node_id *roots, size_t count);

#endif
