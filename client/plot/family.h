#ifndef CLIENT_PLOT_FAMILY_H
#define CLIENT_PLOT_FAMILY_H

#include "client/plot/line.h"
#include "client/plot/view.h"

/* A family of curves: an output along one axis of a view, for each value of the other axis.
 * Chart.plot follows the same rules, in _plot_family.py. */

enum {
    FAMILY_COLOURS = 8,       /* so many curves are distinguished in the legend */
    FAMILY_SERIES_MAX = 1000, /* of more time series, a regular sample is drawn */
};

struct family {
    const struct view *view; /* borrowed, as is the name */
    const char *name;        /* of the output, typeset */
    size_t count, length;    /* the number of curves, and of points in each */
    size_t stride;           /* curve k belongs to value k * stride of the other axis */
    struct line *curves;
    double *x, *y; /* the curves point into these arrays; y is [count][length] */
    float *errors; /* as y, or NULL */
    size_t *rank;  /* for each value of the curves' axis, its index in x */
};

void family_init(struct family *family, const struct view *view, const char *name, bool has_errors);
void family_fini(struct family *family);

/* Copies the values and errors of the view's points [first, first + count). */
void family_add(struct family *family, uint64_t first, size_t count, const double *values,
                const float *errors);

/* Gives the families of one view a common scale, which is chosen as in line_fit. */
void family_fit(struct family *families, size_t count, const struct shade_wish *wish,
                struct shade *shade);

/* Return the colour of one of so many lines, and how many of them the legend names. These are
 * evenly spaced, and include the first and the last. */
struct rgb family_choose_colour(size_t line, size_t lines);
size_t family_count_entries(size_t lines);

/* Draws these families in one plot. */
void family_draw(const struct family *families, size_t count, struct canvas *canvas,
                 const struct frame_page *page, const struct frame_names *names);

#endif
