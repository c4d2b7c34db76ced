#ifndef COMMON_SOLVER_METHOD_LOCKSTEP_H
#define COMMON_SOLVER_METHOD_LOCKSTEP_H

#include <stdbool.h>

/* Explicit integrators advance their points in lockstep, one on each lane, so a few points take no
 * longer than one. A broker therefore does not divide them among workers. Work whose time grows
 * with every point, such as an implicit step, must be noted here. Each thread has its own record.
 */

void lockstep_note_separate_work(void);

/* Starts a new record. */
void lockstep_reset(void);

/* Whether no separate work has been noted since. */
bool lockstep_has_held(void);

#endif
