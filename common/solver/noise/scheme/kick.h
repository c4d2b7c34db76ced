#ifndef COMMON_SOLVER_NOISE_SCHEME_KICK_H
#define COMMON_SOLVER_NOISE_SCHEME_KICK_H

#include "common/solver/noise/scheme/scheme.h"

/* Adds the *kick* B dW of one step to the nodes x[size]. factor[term_count] are the entries of B.
 * For single runs, a large dense matrix of numbers becomes one product (expr/supplied.h), so that
 * the step needs no nodes for its entries. Each column may have a common factor. */
void kick_add(const struct scheme *s, const node_id *factor, node_id *x);

#endif
