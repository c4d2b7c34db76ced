#ifndef COMMON_EXPR_OPERATION_H
#define COMMON_EXPR_OPERATION_H

#include "common/expr/graph.h"

/* Sets f = op(a, b) for n values. `op` is one of NODE_OPERATIONS; b is a if it has one operand. */
void node_op_evaluate(enum node_op op, size_t n, const double *a, const double *b,
                      double *restrict f);

#endif
