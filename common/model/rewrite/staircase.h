#ifndef COMMON_MODEL_REWRITE_STAIRCASE_H
#define COMMON_MODEL_REWRITE_STAIRCASE_H

#include "common/expr/graph.h"

/* A solution can slide along the jump of a step function, but not along one of the many jumps of a
 * staircase. This rewrites floor(x) as n - 1 + step(x - n), where n is the integer nearest to x,
 * and likewise ceil, round and mod. The sum does not change where n does. Only functions of the
 * states are rewritten. */
void staircase_rewrite(struct expr_graph *g, node_id *roots, size_t count);

#endif
