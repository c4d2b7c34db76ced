#ifndef COMMON_SOLVER_SEARCH_STEADY_H
#define COMMON_SOLVER_SEARCH_STEADY_H

#include "common/solver/search/points.h"

/* Finds equilibria and periodic orbits. This module chooses the guesses, from the start or from a
 * transient, and shooting.h solves for them. One thread's workspace. */

struct steady;

/* Borrows the points. Returns NULL if the search has no steady state. */
struct steady *steady_create(struct search_points *points);

/* Replaces the start in the parameters of each active point by its steady state. A start that is
 * carried from another point may lie exactly on an unstable solution, but must not stay there. */
void steady_solve(struct steady *s, bool is_carried);
/* The same, but a transient only supplies the guess, and need not approach the solution. */
void steady_solve_any(struct steady *s);
/* The same by Newton's method from the start, even if the search has a transient. */
void steady_solve_directly(struct steady *s);

#endif
