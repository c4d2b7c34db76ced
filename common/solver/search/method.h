#ifndef COMMON_SOLVER_SEARCH_METHOD_H
#define COMMON_SOLVER_SEARCH_METHOD_H

#include "common/solver/method/method.h"

/* The method for a model with a search (model/search.h). The other methods solve its stages. A
 * point without a solution is limited, and its observables are NaN with infinite errors.
 *
 * With "carry", the table must have the grid index of each point. A line is solved from its
 * beginning up to the last point that the table has, so any part of the grid gives the same bytes.
 */
extern const struct method search_method;

#endif
