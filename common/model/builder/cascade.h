#ifndef COMMON_MODEL_BUILDER_CASCADE_H
#define COMMON_MODEL_BUILDER_CASCADE_H

#include "common/model/builder/variational.h"

/* Derivatives of the times of a *cascade*: a reset makes another condition g true at the same
 * instant. That time moves with the event, and not with the zero of g.
 *
 * An auxiliary state, the *clock*, keeps the time of the last reset. A condition changes either at
 * the zero of g or at that of t - clock, whichever is nearer. The usual formulas (sensitivity.h)
 * apply to that function, and give the clock the sensitivity of the event's time. */

/* Whether an event other than `own` resets a state of the condition, or `own` may occur at the
 * initial time, at which the clock starts. `own` may be NULL. */
bool cascade_may_change(const struct variational *v, node_id condition,
                        const struct model_event *own);

/* Returns the clock, and adds it if necessary. */
node_id cascade_add_clock(struct variational *v);

/* Returns the function at whose zero a condition changes. It is the condition itself unless a
 * cascade is possible. `own` is the event whose condition it is, or NULL. */
node_id cascade_find_surface(struct variational *v, node_id condition,
                             const struct model_event *own);

/* Returns the same for the resets of an event, which follow those of the earlier events with its
 * condition. */
node_id cascade_find_reset_surface(struct variational *v, const struct model_event *e);

/* Returns a node that is 1 if g has just passed through zero, and 0 if a reset has moved it across.
 */
node_id cascade_is_crossing(struct variational *v, node_id g);

#endif
