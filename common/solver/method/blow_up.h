#ifndef COMMON_SOLVER_METHOD_BLOW_UP_H
#define COMMON_SOLVER_METHOD_BLOW_UP_H

#include "common/model/model.h"

/* Counts the states that are reset at a threshold, and whose rates grow faster than linearly with
 * them. Such a state approaches a singularity before each reset, as the voltage of a quadratic or
 * exponential integrate-and-fire neuron does. The test is a heuristic for estimates of costs. */
size_t blow_up_count_states(const struct model *m);

#endif
