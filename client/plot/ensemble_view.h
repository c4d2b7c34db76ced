#ifndef CLIENT_PLOT_ENSEMBLE_VIEW_H
#define CLIENT_PLOT_ENSEMBLE_VIEW_H

#include "client/results/points.h"

/* An ensemble is a grid, and a table of points with an array in each row. The elements of such an
 * array make no useful axes, so its map shows the median over the rows. */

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

[[nodiscard]] int ensemble_view_read(const struct points *points, size_t k, size_t rows,
                                     uint64_t first, size_t count, struct ensemble_medians *out,
                                     struct err *err);
void ensemble_view_fini(struct ensemble_medians *medians);

#endif
