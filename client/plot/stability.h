#ifndef CLIENT_PLOT_STABILITY_H
#define CLIENT_PLOT_STABILITY_H

#include "client/plot/axis.h"
#include "client/plot/contour.h"
#include "client/results/points.h"

/* The stability boundaries of a job, for drawing. */

/* Adds the boundaries, as places on both axes; *label says what they are. They are contours of the
 * output that criterion_choose selects. A job without one, or with an axis of one value, adds
 * nothing. */
[[nodiscard]] int stability_find(struct source *source, const struct axis *q, const struct axis *a,
                                 struct contour *out, const char **label, struct err *err);

/* The same as the solver traces it (common/hill/boundaries.h), exactly and up to the picture's
 * edges, whatever the outputs are. ERR_JOB_REFUSED for an equation that has no period. */
[[nodiscard]] int stability_trace(const struct job *job, const struct axis *q, const struct axis *a,
                                  struct contour *out, const char **label, struct err *err);

#endif
