#ifndef COMMON_SOLVER_TAYLOR_INTEGRATOR_ONSET_H
#define COMMON_SOLVER_TAYLOR_INTEGRATOR_ONSET_H

#include "common/solver/taylor/step/work.h"

/* A fractional power of a state that rises from exactly 0, as in a Hill function, has no Taylor
 * series. After an ordinary bridge (step/bridge.c), the step size would have to grow by some 25
 * decades. An *onset step* is a bridge that keeps those terms of the series that exist, and is as
 * long as the absolute tolerances permit. Its whole defect counts as its error.
 *
 * Only a first attempt takes onset steps. After any difficulty, it starts again without them. */

/* Chooses the step of a lane that has no series. Returns false if it needs an ordinary bridge. */
bool onset_choose_step(struct system_work *w, size_t k);
/* Must precede an ordinary bridge, which does not count the errors that onset steps have missed. */
void onset_interrupt(struct system_work *w, size_t k);

/* After the local errors are known: returns the lanes whose onset step is rejected, and sets their
 * step_limit. `undefined` has the lanes whose rates are not finite at the end of the step. */
uint32_t onset_check(struct system_work *w, uint32_t undefined);

/* If the lane's attempt has taken an onset step, starts it again without any, and returns true. */
bool onset_revoke(struct system_work *w, size_t k);

#endif
