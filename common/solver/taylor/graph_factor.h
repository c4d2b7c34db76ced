#ifndef COMMON_SOLVER_TAYLOR_GRAPH_FACTOR_H
#define COMMON_SOLVER_TAYLOR_GRAPH_FACTOR_H

#include "common/solver/taylor/graph.h"

/* Writes sums and products of exponentials as mantissa * exp(exponent), where the mantissa does not
 * overflow. A quotient or a logarithm of such terms, like 1 / (1 + exp(x)) or log(cosh(x)), then
 * has a series for any x.
 *
 * A sum takes the exponent that is larger at the start of the step. Both choices give the same
 * function, so a step need not end where the choice changes. */

struct graph_factors {
    int mantissa, exponent;
};

/* The exponent is the constant 0 unless the node is_exponential. */
struct graph_factors graph_factor(struct graph *g, int node);

/* Returns exp(a - b) for two exponents of graph_factor. */
int graph_factor_ratio(struct graph *g, int a, int b);

/* Whether a node is a mantissa of the form 1 + exp(x), which starts every step between 1 and 2. */
bool graph_factor_is_sigmoid_divisor(const struct graph *g, int node);

#endif
