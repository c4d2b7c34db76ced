#ifndef COMMON_SOLVER_TAYLOR_INTEGRATOR_SINGULAR_START_H
#define COMMON_SOLVER_TAYLOR_INTEGRATOR_SINGULAR_START_H

#include "common/solver/taylor/step/work.h"

/* A rate such as x'/t or t^-0.5 has no finite value at the initial time, but a solution may still
 * start there. A bridging step (step/bridge.c) leaves the singularity, and the start is then *on
 * trial*. It passes if the integral of each rate converges toward the initial time, that is, if the
 * rate times the elapsed time rises like a power of that time. With global errors, the solution
 * must also outgrow the error of the bridging step.
 *
 * A point that does not pass its trial starts again, and then fails at its initial time. */

/* A rate such as 1/x is infinite where its own state x is 0. On the fresh lanes, this gives such a
 * state a tiny positive value with an error of its size, if the rate then carries it further. The
 * tape must have been evaluated. */
void singular_start_leave_poles(struct system_work *w);

/* Once the rates of a round are known: returns the lanes whose start has turned out invalid. */
uint32_t singular_start_check(struct system_work *w);

/* If the lane's start is still on trial, starts it again without one, and returns true. */
bool singular_start_revoke(struct system_work *w, size_t k);

#endif
