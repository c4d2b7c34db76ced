#ifndef COMMON_HILL_DRIVE_BACKGROUND_H
#define COMMON_HILL_DRIVE_BACKGROUND_H

#include "common/hill/drive/spec.h"
#include "common/solver/method/track.h"

/* The background of a slice, as the track of one integration by the Taylor method. All points share
 * it, so it is solved to machine precision whatever the job's tolerance. */

/* Integrates from the initial time to the end of the terms. Returns owned; or NULL if the solution
 * ends earlier, or needs more steps than the drive may have segments. */
struct track *background_integrate(const struct drive_spec *spec, struct err *err);

/* Returns the time from which the errors are unknown, as in chaos; or infinity. */
double background_find_loss(const struct track *t);

#endif
