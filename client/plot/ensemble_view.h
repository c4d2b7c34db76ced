#ifndef CLIENT_PLOT_ENSEMBLE_VIEW_H
#define CLIENT_PLOT_ENSEMBLE_VIEW_H

#include "client/plot/view.h"

/* An ensemble is a grid, and a table of points with an array in each row. The elements of such an
 * array make no useful axes, so its figure shows the median over the rows. Chart.plot follows the
 * same rules, in _plot_ensemble.py. */

enum ensemble_figure {
    ENSEMBLE_NONE,   /* another figure applies */
    ENSEMBLE_BAND,   /* the median and the percentiles along the only free axis */
    ENSEMBLE_ROWS,   /* with --kind map: the rows beside that axis */
    ENSEMBLE_MEDIAN, /* a map of the median over two axes */
    ENSEMBLE_SINGLE, /* the table has only one row */
};

/* `named` has the values that arguments give to the axes and then to t, or NaN. */
enum ensemble_figure ensemble_view_choose(const struct view *view, const struct args *args,
                                          const struct points *points, const double *named);

/* The medians over the rows, at consecutive points of a source that is narrowed to the first row.
 */
struct ensemble_medians {
    struct buf status; /* not done while any row is; else failed if any row has */
    struct buf values; /* of the rows that are not NaN */
    struct buf errors; /* infinite if that of any row is, and otherwise 0 */
    uint64_t missing;  /* the number of NaN in solved rows; each reading adds to it */
};

/* Returns the number of points to read at once. */
size_t ensemble_view_batch(size_t rows);

int ensemble_view_read(const struct points *points, size_t k, size_t rows, uint64_t first,
                       size_t count, struct ensemble_medians *out, struct err *err);
void ensemble_view_fini(struct ensemble_medians *medians);

#endif
