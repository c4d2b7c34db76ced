#ifndef COMMON_SOLVER_COLLOCATION_MONODROMY_H
#define COMMON_SOLVER_COLLOCATION_MONODROMY_H

#include "common/solver/collocation/arnoldi.h"
#include "common/solver/collocation/partition.h"

/* The operator that advances a solution by the span of a partition. It acts on the states, followed
 * by the *history*: the values of the delayed states at the nodes of the latest pieces. Its matrix
 * is never formed. Each piece has the factors of its collocation equations instead, so the cost of
 * a product is proportional to the number of pieces. */

struct monodromy_operator;

/* Borrows all three. Returns owned, or NULL if the operator is too large. */
struct monodromy_operator *monodromy_create(const struct partition *partition, struct profile *s,
                                            const struct element *e);
void monodromy_destroy(struct monodromy_operator *u);

/* Borrows the operator. */
struct linear_map monodromy_map(struct monodromy_operator *u);

/* Returns the operator's relative error from rounding, and from the errors of the coefficients, the
 * delays, the period and the times of jumps. */
double monodromy_perturbation(const struct monodromy_operator *u);

#endif
