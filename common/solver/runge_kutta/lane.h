#ifndef COMMON_SOLVER_RUNGE_KUTTA_LANE_H
#define COMMON_SOLVER_RUNGE_KUTTA_LANE_H

#include "common/solver/runge_kutta/integrator.h"

/* Puts points and attempts on a lane, with their local tolerances. attempt.c decides which. */

#define RK_TOLERANCE_MIN 0x1p-46
#define RK_PEAK_SHARE    0.1 /* with global errors; see struct rk_scales */

double rk_lane_find_floor_share(const struct rk_integrator *w, double tolerance);
void rk_lane_set_tolerance(struct rk_integrator *w, size_t k, double tolerance);

/* The lane stays idle if the observers refuse the point, and mark it as failed. */
void rk_lane_start(struct rk_integrator *w, size_t k, struct rk_attempt attempt);
double rk_lane_find_steps_max(const struct rk_integrator *w, size_t point);

/* Puts the next point on the lane, or leaves the lane idle. */
void rk_lane_take_point(struct rk_integrator *w, size_t k);
/* Starts the lane's attempt again. */
void rk_lane_restart(struct rk_integrator *w, size_t k);
/* Leaves the lane idle for the rest of the batch. Its point will start again on another one, or
 * is deferred to an integrator with fewer lanes. */
void rk_lane_postpone(struct rk_integrator *w, size_t k);
/* Leaves the lane's point to the caller of the integrator, and takes the next one. */
void rk_lane_defer(struct rk_integrator *w, size_t k);

#endif
