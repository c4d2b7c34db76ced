#ifndef COMMON_SOLVER_SEARCH_GUESS_H
#define COMMON_SOLVER_SEARCH_GUESS_H

#include "common/solver/search/points.h"
#include "common/solver/search/state_cursor.h"

/* The searches that start from a guess: "steady", "find" without a range, or both. Along a line
 * of "carry", the last solution is tried before the job's own guess. One thread's workspace. */

struct guess_search;

/* Borrows the points. */
struct guess_search *guess_search_create(struct search_points *points);

/* Computes the results of the active points, which must have been prepared. `position` counts the
 * earlier points of their lines. */
void guess_search_solve(struct guess_search *g, size_t position);

/* Walks over all that a line passes to its next point. */
void guess_search_walk_line(struct guess_search *g, size_t index, struct state_cursor *cursor);

#endif
