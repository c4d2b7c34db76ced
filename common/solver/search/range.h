#ifndef COMMON_SOLVER_SEARCH_RANGE_H
#define COMMON_SOLVER_SEARCH_RANGE_H

#include "common/solver/search/points.h"

/* "find" with a range, for many points at once. Each value of the unknown may need a steady state.
 * One thread's workspace. */

struct range_search;

/* Borrows the points. */
struct range_search *range_search_create(struct search_points *points);

/* Computes the results of the active points, which must have been prepared. Their errors cover both
 * sides of the change. */
void range_search_solve(struct range_search *r);

#endif
