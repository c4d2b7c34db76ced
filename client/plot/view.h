#ifndef CLIENT_PLOT_VIEW_H
#define CLIENT_PLOT_VIEW_H

#include "client/plot/axis.h"
#include "client/plot/plot_layout.h"

/* One part of a figure's results: at most two dimensions, with all others at one value. */

struct view_axis {
    const char *name;
    const struct job_values *values; /* borrowed */
    struct axis cells;
    bool has_rows; /* it runs over the rows of a table of points */
};

enum { VIEW_TEXT_MAX = 256 };

struct view {
    const struct plot_layout *layout; /* borrowed */
    size_t median_rows;    /* values are medians over so many rows of a table of points; or 0 */
    struct view_axis q, a; /* in the order of the values; q has one value if the part has only a */
    bool is_along_q;       /* curves run along q */
    bool transposed;       /* a map has q upwards and a to the right; curves run upwards */
    bool over_time;        /* a is the time, or the number of the crossing */
    struct job_values crossings;
    /* The values of the other dimensions, such as "eps = 0.3", for label_parse: */
    char place[VIEW_TEXT_MAX]; /* of those that the whole figure holds */
    char panel[VIEW_TEXT_MAX], layer[VIEW_TEXT_MAX];
};

/* Narrows the points' source to a part of the layout. */
[[nodiscard]] int view_open(struct view *v, const struct plot_layout *layout, size_t part,
                            const struct session *session, struct points *points, struct err *err);
void view_fini(struct view *v);

uint64_t view_count(const struct view *v); /* points */

/* The parameter that a sweep is of; NULL where it is of two. */
const struct view_axis *view_only_axis(const struct view *v);

/* The axis along which curves run, and the one that has a curve for each value. */
const struct view_axis *view_curve_axis(const struct view *v);
const struct view_axis *view_member_axis(const struct view *v);

/* Appends a value of one of the view's axes for label_parse: "q = 1", or the name of a row. */
void view_name_value(const struct view *v, const struct view_axis *axis, size_t index,
                     struct buf *out);

/* Returns the width over the height that makes the cells of a map of two indices square. It is 0
 * for other figures, and for a map that would become a thin strip. */
double view_find_aspect(const struct view *v);

/* At what time series are drawn: "t = 10", or "t[200]" where that is another time at each point. */
const char *view_time(const struct view *v, const struct points *points, char out[48]);

#endif
