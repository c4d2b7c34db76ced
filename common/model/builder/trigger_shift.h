#ifndef COMMON_MODEL_BUILDER_TRIGGER_SHIFT_H
#define COMMON_MODEL_BUILDER_TRIGGER_SHIFT_H

#include "common/model/builder/variational.h"

/* Returns the derivative of a time at which the condition or the event of an observable fires, as a
 * function of that time and of the states. If it has several comparisons or listed times, this is
 * the derivative for the one whose threshold is nearest in time. */
node_id trigger_shift_find(struct variational *v, const struct observable *o);

#endif
