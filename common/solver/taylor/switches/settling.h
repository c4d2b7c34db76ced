#ifndef COMMON_SOLVER_TAYLOR_SWITCHES_SETTLING_H
#define COMMON_SOLVER_TAYLOR_SWITCHES_SETTLING_H

#include "common/solver/taylor/step/work.h"

/* A solution may settle on the threshold of a jump in a signal or a rate, as a step response does
 * in duration(x > 1). Its errors then decide the side for whole steps, without any crossing or
 * turning point that would show the doubt. A mean or a state would count those steps as certain. */

/* Once the steps have been chosen: sets `grazing` for such switches, so that their jumps count as
 * errors of the signals and the states. */
void settling_find(struct system_work *w);

#endif
