#ifndef COMMON_MODEL_BUILDER_SENSITIVITY_H
#define COMMON_MODEL_BUILDER_SENSITIVITY_H

#include "common/model/builder/variational.h"

/* The sensitivity states behind variational.h. A function g of time, states and parameters has the
 * variation Dg, its derivative by the parameter at a fixed time, and the rate g', its derivative by
 * time along the solution. After a refusal, these functions return meaningless but valid nodes. */

struct added_state {
    node_id parameter; /* NODE_NONE: it is the integral for a mean */
    size_t origin;     /* the state of which it is the sensitivity, or the observable of the mean */
    size_t state;
};

void sensitivity_refuse(struct variational *v, const char *fault, const char *remedy);

/* Returns the node of an added state, or NODE_NONE. */
node_id sensitivity_find_state(struct variational *v, node_id parameter, size_t origin);
/* Adds one, without a right-hand side and an initial condition. */
node_id sensitivity_add_state(struct variational *v, node_id parameter, size_t origin);

/* Dg; adds the sensitivities that it needs. */
node_id sensitivity_vary(struct variational *v, node_id g);
/* The derivative of a time at which the condition g > 0 changes: -Dg/g', unless a reset changes it
 * (cascade.h). `own` is the event whose condition it is, or NULL. */
node_id sensitivity_shift(struct variational *v, node_id g, const struct model_event *own);
/* g at the initial time and state, as a point node. */
node_id sensitivity_at_start(struct variational *v, node_id g);

/* Whether g has a jump in time; if `is_moving`, one whose time depends on the parameter. */
bool sensitivity_has_jump(struct variational *v, node_id g, bool is_moving);

#endif
