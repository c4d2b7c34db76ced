#ifndef COMMON_SOLVER_SEARCH_REST_CACHE_H
#define COMMON_SOLVER_SEARCH_REST_CACHE_H

#include "common/solver/search/points.h"

/* Points that differ only in their stimulus have the same rest, which is searched once. The search
 * gets 0 for each parameter that it does not read, so no bit of a rest depends on the point that
 * has asked for it first. One thread's workspace. */

struct rest_cache;

/* Borrows the points. */
struct rest_cache *rest_cache_create(struct search_points *points);

/* Returns the points that the caller searches between the next two calls, borrowed. */
struct search_points *rest_cache_get_missing(struct rest_cache *c);
/* Lists there the unknown rests of the active points. */
void rest_cache_request(struct rest_cache *c);
/* Gives each active point its rest, or the failure of that search. */
void rest_cache_deliver(struct rest_cache *c);

#endif
