#ifndef COMMON_SOLVER_TAYLOR_INTEGRATOR_AVERAGING_H
#define COMMON_SOLVER_TAYLOR_INTEGRATOR_AVERAGING_H

#include "common/solver/taylor/integrator/integrator.h"

/* Following an angle that turns faster and faster, as that of an antidamped pendulum does, would
 * take millions of steps. Once the oscillation that it causes is below the tolerance, a lane
 * subtracts that oscillation, and continues without the sine and the cosine of the angle
 * (analysis/rotation.h). The neglected terms count as errors. If the rotation slows down again, or
 * its effect grows, the point is solved again without averaging. */

/* Returns owned, or NULL if the system has no such angle. */
struct averaging *averaging_create(const struct system_work *w);
void averaging_destroy(struct averaging *a);

/* Resets a lane for a new attempt. */
void averaging_start(struct system_work *w, size_t k);

/* Call it between two steps. Requires and restores the state of round_prepare. */
void averaging_update(struct system_work *w);

/* After write_dense_errors: adds the oscillation to the errors of the signals. */
void averaging_widen_errors(struct system_work *w);

#endif
