#ifndef COMMON_SOLVER_SEARCH_LIMIT_H
#define COMMON_SOLVER_SEARCH_LIMIT_H

#include "common/solver/search/shooting.h"

/* Final states that depend on the path, so that Newton's method cannot find them:
 *
 * - an equilibrium with a singular Jacobian, such as the end of an epidemic;
 * - the final value of an omitted state, such as the yield of a reaction.
 *
 * The transient is repeated with global errors. It must converge geometrically, because a slow
 * passage looks like an algebraic decay, and all rates must vanish at its end. A start whose rates
 * are exactly 0 needs no integration. One thread's workspace. */

struct limits;

/* Borrows both arguments. */
struct limits *limits_create(struct shooting *shooting, struct transients *transients);

/* Requests the final values of the omitted states that come to rest, once the `continued` transient
 * has confirmed the solution of a point. Until they are known, their errors cover their ranges. */
void limits_request_omitted(struct limits *all, size_t index, const struct transient *continued);
/* Requests the whole state of a point whose shot has found none. */
void limits_request_state(struct limits *all, size_t index);

/* Writes the requested limits that exist to the parameters and the shots. */
void limits_solve(struct limits *all);

#endif
