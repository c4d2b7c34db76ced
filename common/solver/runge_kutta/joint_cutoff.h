#ifndef COMMON_SOLVER_RUNGE_KUTTA_JOINT_CUTOFF_H
#define COMMON_SOLVER_RUNGE_KUTTA_JOINT_CUTOFF_H

#include "common/solver/runge_kutta/integrator.h"

/* A *joint cutoff* such as x + y < 1 stops all states of its margin. Both solutions are
 * then put clearly beyond the level (method/cutoff_rule.h), each at its own place. After a clean
 * crossing, the margin has *halted*, and is not examined until it moves again. */

/* After an instant, with the new rates in the probes: returns the lanes that one has stopped. */
uint32_t rk_joint_cutoff_find_stopped(const struct rk_integrator *w, uint32_t lanes);
/* Moves the states of those lanes. Overwrites the probes. */
void rk_joint_cutoff_move_states(struct rk_integrator *w, uint32_t lanes);

/* After the stages of a trial step: narrows `is_near`. */
void rk_joint_cutoff_screen(struct rk_integrator *w, uint32_t lanes);

#endif
