#ifndef CLIENT_PLOT_INDEX_VIEW_H
#define CLIENT_PLOT_INDEX_VIEW_H

#include "client/results/points.h"

/* Indexed outputs are drawn as if their indices were further axes of the grid. Indices without a
 * value are drawn first, then the time, and then the longest axis. Chart.plot follows the same
 * rules, in _plot_indices.py. */
struct index_view {
    struct array_shape indices;
    size_t subscript[ARRAY_RANK_MAX]; /* SIZE_MAX: the index is drawn */
    size_t drawn_count;
};

/* Takes arguments such as j=3 out of `args`, and draws at most `most` of the other indices. */
int index_view_init(struct index_view *view, const struct points *points, size_t most,
                    struct args *args, struct err *err);

#endif
