#ifndef CLIENT_PLOT_LIVE_SWEEP_H
#define CLIENT_PLOT_LIVE_SWEEP_H

#include "client/plot/live.h"

/* The live chart of a sweep of one parameter: the output is drawn as dots against the parameter. A
 * Poincaré section thus becomes a bifurcation diagram. A time series is drawn at its last time. */

enum { LIVE_SWEEP_EXTRA_LINES = 3 }; /* the title, the horizontal axis and its labels */

/* Returns the job's only axis with several values, or NULL. */
const struct job_axis *live_sweep_axis(const struct job *job);

/* Fetches a sample of the results of the broker's job, and appends a chart of `height` +
 * LIVE_SWEEP_EXTRA_LINES lines. */
[[nodiscard]] int live_sweep_draw(const struct live_picture *live, uint32_t job, int height,
                                  struct buf *out, struct err *err);

#endif
