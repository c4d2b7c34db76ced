#ifndef COMMON_SOLVER_TAYLOR_SWITCHES_FIRING_H
#define COMMON_SOLVER_TAYLOR_SWITCHES_FIRING_H

#include "common/solver/taylor/step/work.h"

/* Decides which events fire. Each part of an event (model.h) has a monitor, and the monitors of one
 * instant are crossed one by one. A compound condition is therefore evaluated with the values that
 * its comparisons will have at the end of the instant. If the errors of the states leave the result
 * open, the lane becomes unreliable. */

/* The rate of a margin in the direction of integration, after tape_run_second. */
double firing_find_rate(const struct system_work *w, const struct function *g, size_t k);

/* The distance within which a time belongs to the present instant. */
double firing_find_radius(const struct system_work *w, size_t k);

/* The error that a margin inherits from the states. */
double firing_find_error(const struct system_work *w, const struct function *g, size_t k);

/* Whether a margin passes through zero in this instant, after tape_run_second. */
bool firing_crosses_now(const struct system_work *w, const struct function *g, size_t k);

/* Whether the event of this part occurs if its condition holds at the initial time. */
bool firing_occurs_at_start(const struct system_work *w, size_t part, size_t k);

/* Makes the lane unreliable, in a way that a tighter tolerance may remedy. */
void firing_mark_unreliable(struct system_work *w, size_t k, cause_set cause);

/* Sets `firing` for the crossing at the end of a step, after jump_measure. */
void firing_select(struct system_work *w, size_t k);

/* Whether the truth value of an event's condition now depends on this part. */
bool firing_depends_on(const struct system_work *w, size_t part, size_t k);

/* Reports that a comparison has become false. The monitors must have their slopes. */
void firing_note_fall(struct system_work *w, size_t part, size_t k);

/* Whether an argument is positive only by the residual of the crossing just located, and falls. */
bool firing_is_residual(const struct system_work *w, const struct function *g, size_t k);

/* Where a jump has changed a comparison, passes the timed switches within its compound condition
 * that belong to the same instant. Returns the lanes on which there were any. */
uint32_t firing_pass_switches(struct system_work *w, uint32_t lanes);

/* Follows the parts in `changed`, whose sides have been updated after a jump or at the start. */
void firing_follow_jumps(struct system_work *w);

#endif
