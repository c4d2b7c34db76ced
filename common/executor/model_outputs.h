#ifndef COMMON_EXECUTOR_MODEL_OUTPUTS_H
#define COMMON_EXECUTOR_MODEL_OUTPUTS_H

#include "common/results/arrays.h"
#include "common/simd/isa.h"
#include "common/solver/method/point_table.h"

/* Evaluates the outputs of a model from the observables in a point table, and gives each point its
 * status. One thread's workspace.
 *
 *   value                                  error      status of the point
 *   finite                                 finite     done, or limited if a method says so
 *   finite                                 infinite   limited
 *   NaN, as an observable does not exist   0          unchanged
 *   NaN, as it may or may not exist        infinite   limited
 *   infinite                               infinite   overflow
 *   any other NaN                          NaN        failed
 *
 * Failed takes precedence over overflow, and overflow over limited. An error that only exceeds the
 * range of a float is stored as infinite. It makes the point limited if it exceeds 1 % of the
 * value.
 *
 * Under statistical control, only an infinite error makes a point limited. An output without a
 * statistical error (model/averages.h) has the error NaN, unless it overflows. */

struct model_outputs;

/* Borrows the model; returns owned. */
struct model_outputs *model_outputs_create(const struct model *m, enum isa isa);
void model_outputs_destroy(struct model_outputs *o);

/* Writes the results of all points of the table to the first points of `to`. The statuses do not
 * depend on whether `to` has errors. A point with an invalid output is marked as failed in the
 * table, which then has the reason for its first failed point. */
void model_outputs_evaluate(struct model_outputs *o, struct point_table *points,
                            const struct arrays *to);

/* Returns the causes of the infinite errors that the last evaluation gave to an output of the job.
 */
cause_set model_outputs_get_causes(const struct model_outputs *o, size_t output);

#endif
