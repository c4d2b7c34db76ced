#ifndef CLIENT_PLOT_VIEW_H
#define CLIENT_PLOT_VIEW_H

#include "client/connection/session.h"
#include "client/plot/axis.h"
#include "client/plot/kind.h"
#include "client/plot/table_view.h"
#include "client/results/labels.h"
#include "client/results/points.h"

/* Which part of a job a picture shows: two of its axes, or one of them and the times of its series.
 * Sections are shown over one axis, or at one point. All other axes have one value, that of the
 * command's words or the first. */

struct view_axis {
    const char *name;
    const struct job_values *values; /* borrowed */
    struct axis cells;
};

struct view {
    enum plot_kind kind;
    enum sample_figure samples;
    size_t median_rows; /* values are medians over so many rows of a table of points; or 0 */
    struct labels labels; /* of these rows; loaded only if the figure can show some */
    struct view_axis q, a; /* to the right and upwards; of one value where the job has less */
    bool transposed;       /* q is upwards and a to the right */
    bool over_time;        /* series of a sweep of one parameter: a is t; of a single point: q is */
    bool is_population;    /* each row of a table of points is a curve along t or a grid axis */
    bool has_row_curves;   /* curves run along a, even if q has more values */
    bool is_overlay;       /* the curves of all outputs share one plot */
    bool is_poincare_map;  /* of one point: field 0 is drawn, against the section in fields[1] */
    struct table_view table; /* its columns replace the axis "point" */
    char place[256];       /* what the other axes are: "eps = 0.3" */
};

/* Narrows the points' source to the part, and tells what nobody has asked for. */
int view_open(struct view *v, const struct session *session, struct points *points,
              struct err *err);
void view_fini(struct view *v);

uint64_t view_count(const struct view *v); /* points */

/* The parameter that a sweep is of; NULL where it is of two. */
const struct view_axis *view_only_axis(const struct view *v);

/* Of q and a, the one with more values, or q; and the other one. */
const struct view_axis *view_longer_axis(const struct view *v);
const struct view_axis *view_shorter_axis(const struct view *v);

/* Whether the figure shows a family of curves or its percentiles; the axis along which these curves
 * run; and the axis that has a curve for each value. */
bool view_has_family(const struct view *v);
const struct view_axis *view_curve_axis(const struct view *v);
const struct view_axis *view_member_axis(const struct view *v);

/* Appends a value of one of the view's axes for label_parse: "q = 1", or the label of a row. */
void view_name_value(const struct view *v, const struct view_axis *axis, size_t index,
                     struct buf *out);

/* Returns the width over the height that makes the cells of a map of two indices square. It is 0
 * for other figures, and for a map that would become a thin strip. */
double view_find_aspect(const struct view *v);

/* At what time series are drawn: "t = 10", or "t[200]" where that is another time at each point. */
const char *view_time(const struct points *points, char out[48]);

#endif
