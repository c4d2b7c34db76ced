#ifndef COMMON_SOLVER_TAYLOR_INTEGRATOR_INITIAL_LIMIT_H
#define COMMON_SOLVER_TAYLOR_INTEGRATOR_INITIAL_LIMIT_H

#include "common/solver/taylor/step/work.h"

/* A signal such as x/t, or the argument of a switch in it, may be 0/0 at the initial time. The
 * first step is then repeated with shorter and shorter lengths, and the values at its end approach
 * the limit. Over the last of these steps, the signal is a constant. Its error is infinite unless
 * the values converge geometrically. */

enum { INITIAL_LIMIT_ROWS = 4 }; /* of `approach`, for each signal and each monitor */

/* Sets at_start, before the steps are chosen. */
void initial_limit_prepare(struct system_work *w);

/* Sets seeks_limit, once the observed lanes are known. */
void initial_limit_select(struct system_work *w);

/* After step_evaluate: returns the lanes whose step must be shorter. On the others, the limits are
 * left in signal_end. */
uint32_t initial_limit_check(struct system_work *w);

#endif
