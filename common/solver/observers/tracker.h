#ifndef COMMON_SOLVER_OBSERVERS_TRACKER_H
#define COMMON_SOLVER_OBSERVERS_TRACKER_H

#include "common/solver/observers/observer.h"

/* Records the track (method/track.h) of a point, if its table asks for one. Such a point is alone
 * in its table, and its signals must be the states, in their order. */

void tracker_start(const struct observers *o);
/* After next_time has been set: moves it back to the initial time, so that no step is left out. */
void tracker_await_steps(struct observers *o);
/* Also awaits the next one. */
void tracker_add_step(struct observers *o, const struct dense_step *step);
void tracker_add_event(const struct observers *o, size_t event, struct uncertain time);

#endif
