#ifndef CLIENT_PLOT_KIND_H
#define CLIENT_PLOT_KIND_H

#include "client/connection/session.h"
#include "client/results/points.h"

/* The kind of figure that `plot` draws: the option --kind, and its default. */

enum plot_kind {
    PLOT_DEFAULT, /* whatever the view gives: a curve, a map, a scatter plot or a section */
    PLOT_MAP,
    PLOT_CURVES, /* one for each value of the shorter of two axes */
    PLOT_HISTOGRAM,
};

struct view;

int kind_parse(const struct args *args, enum plot_kind *out, struct err *err);

/* Checks that the view can be drawn in the kind that was requested. Without a request, it chooses
 * PLOT_CURVES for a short second axis. */
int kind_choose(struct view *view, const struct session *session, const struct points *points,
                struct err *err);

#endif
