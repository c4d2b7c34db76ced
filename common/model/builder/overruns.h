#ifndef COMMON_MODEL_BUILDER_OVERRUNS_H
#define COMMON_MODEL_BUILDER_OVERRUNS_H

#include "common/model/builder/builder.h"

/* Warnings about times outside the time span, which the integration never reaches: the ends of a
 * window whose length matters, and the times of scheduled events. Both these times and the span may
 * depend on parameters. They are compared at every row of a table of points, and at the least and
 * the greatest value of each axis. The names are borrowed until overruns_warn. */

void overruns_note_window(struct builder *b, const char *keyword, const struct observable *o);

/* An event after the final time is harmless, so only an early one counts. */
void overruns_note_event(struct builder *b, const char *name, node_id time);

/* Warns of the worst event and the worst window of this pass. */
void overruns_warn(struct builder *b);

/* A plan gets its parameters only when it is called. This appends the warning about the worst event
 * at `count` points, if there is one; each point has `width` parameters. Returns false if no
 * parameter can move an event before the initial time. */
bool overruns_check_points(const struct model *m, const double *points, size_t count, size_t width,
                           struct buf *warning);

#endif
