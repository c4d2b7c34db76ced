#ifndef COMMON_SOLVER_SEARCH_FALLBACK_H
#define COMMON_SOLVER_SEARCH_FALLBACK_H

#include "common/solver/search/settling.h"

/* In a job with an output of stability, a point that does not settle still gets a solution.
 *
 * - An oscillation gets an equilibrium inside it. The *direct* solution, which Newton's method
 * finds from the start, is preferred, and after it the one nearest to the start.
 * - A divergence, and a driven orbit that does not settle with the stated period, get the direct
 * one.
 *
 * One thread's workspace. */

struct fallback;

/* Borrows the arguments. */
struct fallback *fallback_create(struct shooting *shooting, struct transients *transients,
                                 struct settling *settling);

/* Finds the direct solutions of the running transients, and ends those that need no search. */
void fallback_start(struct fallback *f);
/* Examines the part that the transients have just finished. */
void fallback_note_part(struct fallback *f);
/* Notes that integration errors may have chosen the attractor of a point. */
void fallback_note_undecided(struct fallback *f, size_t index);

/* Gives the unsettled points their solutions, and rejects those that are ambiguous. A carried start
 * must not rest on an unstable solution. */
void fallback_finish(struct fallback *f, bool is_carried);

#endif
