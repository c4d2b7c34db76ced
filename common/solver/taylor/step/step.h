#ifndef COMMON_SOLVER_TAYLOR_STEP_STEP_H
#define COMMON_SOLVER_TAYLOR_STEP_STEP_H

#include "common/solver/taylor/step/work.h"

/* One explicit step of the lanes. work.h declares the kernels.
 *
 *   step_size_kernel.c  the step size, and the order of the tangents
 *   step_kernel.c       summation of the series, dense output
 *   defect_kernel.c     local errors and their correction
 *   tangent_kernel.c    adds the local errors to the global ones
 *   variational_*.c     propagation of errors by the variational equation
 *   crossing_kernel.c   the usual level crossings
 *   bridge.c            Euler steps across singularities of the series
 *   displacement.c      evaluates the rates near the level of a switch
 *   gaps.c              checks the series of signals and monitors where they may have gaps
 *   table.c             the current piece of each tabulated function, with table_kernel.c */

/* ---- step.c ---- */

/* The shortest step that the lane's time can represent reliably. */
double step_min_length(const struct system_work *w, size_t k);

/* Evaluates order 0 of the tables and the tape. */
void step_evaluate(struct system_work *w);

/* Whether the right-hand side of a lane is finite, apart from that of auxiliary states. */
bool step_has_finite_rates(const struct system_work *w, size_t k);

/* Sets the terms of a lane's states to zero, from an order on. */
void step_clear_series(struct system_work *w, size_t k, size_t from);

/* Sets the length of a lane's step in time units, but not beyond its next stop. */
void step_end_at(struct system_work *w, size_t k, double step);

/* Gives a lane a step of length 0, and a new time unit in terms of the old one. */
void step_stand_still(struct system_work *w, size_t k, double next_unit);

/* ---- bridge.c ---- */

/* The length in time below which a lane's step is replaced by a bridging one. */
double bridge_find_shortest_step(const struct system_work *w, size_t k);
/* Returns the lanes whose step is too short to change a state on which a root depends. */
uint32_t bridge_find_stalling(const struct system_work *w);
/* Gives a lane a bridging step. Each in a row is twice as long as the last. */
void bridge_singularity(struct system_work *w, size_t k, double shortest);
/* A solution may land tangentially on the zero of a root, as that of x' = -sqrt(x) does. Where that
 * is the threshold of a stop event, gives it a bridging step across. Returns those lanes. */
uint32_t bridge_land(struct system_work *w, uint32_t among);

/* After the local errors are known: returns the lanes whose bridging step has met a pole. */
uint32_t bridge_find_stuck(struct system_work *w);
/* Whether a rate has jumped within the lane's bridging step, as x / hypot(x, y) does at the origin,
 * and sensitivities or a Lyapunov exponent would need the saltation matrix that no switch gives. */
bool bridge_hides_jump(const struct system_work *w, size_t k);

/* ---- gaps.c ---- */

/* The number of rows in `predicted`. */
size_t gaps_count_functions(const struct system_work *w);

/* Before advance: sums the series on the lanes in may_have_gaps. */
void gaps_predict(struct system_work *w);
/* After step_evaluate: returns the lanes whose step must be repeated with a shorter one. */
uint32_t gaps_check(struct system_work *w);

/* ---- table.c ---- */

void tables_describe_piece(const struct system_work *w, size_t node, ptrdiff_t index,
                           struct table_piece *p);
/* Finds the pieces at a lane's initial time, and its first stop. */
void tables_start(struct system_work *w, size_t k);
/* Moves to the next piece of the tables whose piece ends at a lane's time. */
void tables_advance(struct system_work *w, uint32_t lanes);
/* Returns a table that the lane has left although it has no values outside, or NULL. */
const struct model_table *tables_find_exceeded(const struct system_work *w, size_t k);

#endif
