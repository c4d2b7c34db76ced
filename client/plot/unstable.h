#ifndef CLIENT_PLOT_UNSTABLE_H
#define CLIENT_PLOT_UNSTABLE_H

#include "client/plot/line.h"
#include "client/plot/view.h"

/* If the job stores the output `stable`, marks the unstable points in the lines of field k. There
 * is a line for each value of the view's shorter axis. The lines borrow *flags, which is returned
 * owned, or stays NULL. */
int unstable_mark_lines(struct line *lines, const struct view *view, const struct points *points,
                        size_t k, bool **flags, struct err *err);

#endif
