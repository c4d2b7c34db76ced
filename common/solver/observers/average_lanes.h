#ifndef COMMON_SOLVER_OBSERVERS_AVERAGE_LANES_H
#define COMMON_SOLVER_OBSERVERS_AVERAGE_LANES_H

#include "common/solver/observers/joint_error.h"
#include "common/solver/observers/trigger.h"

/* Under statistical control, each observer of a mean, a count or a frequency also keeps a record of
 * blocks (time_average.h) on each lane. The record never influences the observer's value or the
 * steps. Its error replaces that of the observer once the integrator has accepted the point. */

/* Local errors do not show whether the solution rests on a threshold at which the signal of a mean
 * jumps, as in duration(x > 1). This requests the distances from such thresholds as signals, which
 * are called *margins*. */
void average_lanes_plan(struct observer_plan *plan, struct observer_setup *setup);

/* Sets ob->averages, unless the observer needs no records. `signal` is that of a mean. */
void average_lanes_create(struct observer *ob, size_t signal);

/* The following functions require ob->averages. */

void average_lanes_start(struct observer *ob, size_t lane, const struct window *window);

/* Notes the margins in steps that reach their windows. */
void average_lanes_note_margins(struct observer *ob, const struct dense_step *step, uint32_t lanes);
/* Adds whole steps of a mean's signal, which must lie within their windows. */
void average_lanes_add_steps(struct observer *ob, const struct dense_step *step,
                             const struct signal_rows *signal, uint32_t lanes);
/* Adds the signal on one lane up to the time `end`, as a polynomial on [0, 1]. */
void average_lanes_add_piece(struct observer *ob, size_t lane, double end, const double *c,
                             int degree);

/* Adds a firing or a doubt of a count or a frequency. */
void average_lanes_add_transition(struct observer *ob, const struct transition *t);

/* As in struct observer_kind. */
void average_lanes_begin_cycle(struct observer *ob, size_t lane, const struct limit_cycle *cycle);
void average_lanes_skip_cycles(struct observer *ob, size_t lane, const struct cycle_skip *skip);

/* Notes that an event has stopped the trajectory before the end of the window. */
void average_lanes_stop(struct observer *ob, size_t lane);

/* Replaces the stored errors of all the lane's averages, and their causes. See observers_accept. */
void average_lanes_store_errors(struct observers *o, size_t lane, cause_set doubt);

/* After that, describes the result of any scalar observer as a part of a formula. */
struct joint_part average_lanes_describe(const struct observer *ob, size_t lane);

#endif
