#ifndef COMMON_SOLVER_SEARCH_SETTLING_H
#define COMMON_SOLVER_SEARCH_SETTLING_H

#include "common/solver/search/shooting.h"
#include "common/solver/search/transient.h"

/* The transient of a job that does not state its length. Each part is three times as long as all
 * earlier ones, until the caller has confirmed a solution (approach.h), the motion repeats itself,
 * or the budget of steps ends. The first sixteenth of a part may already show that an oscillation
 * repeats itself. Without a confirmed solution, a transient still counts as settled
 *
 * - on a stable solution that it has approached in every part, as under weak damping;
 * - on the neutral solution about which it oscillates without damping;
 * - on an unstable solution that it cannot leave, as an epidemic without infected people does.
 *
 * One thread's workspace. */

/* Returns the reason of a point that does not settle, with a remedy for its kind of "steady". */
const char *settling_explain_failure(const struct model_search *search);

struct settling;

/* Borrows both arguments. */
struct settling *settling_create(struct shooting *shooting, struct transients *transients);

/* Plans the first part of the running transients. */
void settling_start(struct settling *s);
/* Plans the next part of each transient, or ends it. */
void settling_plan(struct settling *s);

/* Spares the full search for the equilibria that the shots have just found from the start. It
 * follows each running transient briefly and without copies, and ends those that converge to that
 * equilibrium or keep circling it. The others are rewound. Overwrites the solutions. */
void settling_screen(struct settling *s);

/* Finds the solutions of the three kinds above, for the started transients whose shot has found
 * none. The last kind counts only if `may_be_unstable` is set. The other shots get their failures.
 */
void settling_finish(struct settling *s, bool may_be_unstable);

#endif
