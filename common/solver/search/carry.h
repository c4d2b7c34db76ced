#ifndef COMMON_SOLVER_SEARCH_CARRY_H
#define COMMON_SOLVER_SEARCH_CARRY_H

#include "common/solver/search/points.h"
#include "common/solver/search/state_cursor.h"

/* Carries the final state of each point to the next one of its line, together with its error. One
 * thread's workspace. */

struct carry;

/* Borrows the points; returns owned. */
struct carry *carry_create(struct search_points *points);
void carry_destroy(struct carry *c);

/* Computes the results of the active points, which must have been prepared. `position` counts the
 * earlier points of their lines. */
void carry_solve(struct carry *c, size_t position);

/* Walks over all that a line passes to its next point. */
void carry_walk_line(struct carry *c, size_t index, struct state_cursor *cursor);

#endif
