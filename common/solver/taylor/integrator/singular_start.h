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

/* Once the rates of a round are known: returns the lanes whose start has turned out invalid. */
uint32_t singular_start_check(struct system_work *w);

/* If the lane's start is still on trial, starts it again without one, and returns true. */
bool singular_start_revoke(struct system_work *w, size_t k);

#endif
