#ifndef COMMON_MODEL_BUILDER_SMOOTHNESS_H
#define COMMON_MODEL_BUILDER_SMOOTHNESS_H

#include "common/model/builder/variational.h"

/* Detects the points at which an output has no derivative by the parameter, because it has a jump
 * or a corner there. Each function returns a *guard*: a node of the value 0, to be added to a
 * derivative. Its error is infinite at such a point, and 0 elsewhere. It consists of
 * multiples of the *unknown number*, a constant 0 with an infinite error. */

/* For a margin that may be 0. */
node_id smoothness_guard_zero(struct expr_graph *g, node_id margin);

/* For a condition that moves with the parameter, and is within its error of zero at a time. `time`
 * is as in sample_at, or NODE_NONE for the times of a series. */
node_id smoothness_guard_condition(struct variational *v, node_id condition, node_id time);

/* For a sample up to which the solution has stayed on a corner of the right-hand side, or that
 * coincides with a reset or a jump although it does not move. `time` is as above. */
node_id smoothness_guard_sample(struct variational *v, node_id time, bool is_moving);

/* For the samples of a section at fixed times that coincide with a reset or a jump. */
node_id smoothness_guard_section(struct variational *v, const struct observable *section);

/* For a right-hand side or a reset f with a switch that rests exactly on its level, although the
 * parameter would move it off. An example is max(k sin t, 0) at k = 0. `vary` gives the variation
 * of a node. */
node_id smoothness_guard_ties(struct variational *v, node_id f,
                              node_id (*vary)(struct variational *v, node_id n));

/* For a count that is undecided. */
node_id smoothness_guard_count(struct variational *v, node_id count);

/* For the jumps and corners in an output and in the model's constants, and for an initial state on
 * the surface of an event. `vary` differentiates an expression of parameters and observables. */
node_id smoothness_guard_output(struct variational *v, node_id output,
                                node_id (*vary)(struct variational *v, node_id output));

#endif
