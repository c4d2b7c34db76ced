#ifndef CLIENT_PLOT_HISTOGRAM_H
#define CLIENT_PLOT_HISTOGRAM_H

#include "client/plot/bins.h"
#include "client/plot/legend.h"

/* The distribution of an output over the points of a view. Values with an infinite error form the
 * pale part of each bar. The legend counts them, and the points that no bar includes. */

struct histogram {
    struct bins bins;
    uint64_t points[BINS_MAX], unreliable[BINS_MAX];
    struct legend legend;
};

/* `errors` may be NULL. */
void histogram_init(struct histogram *h, const double *values, const float *errors, size_t count,
                    const struct shade_wish *wish);

void histogram_draw(const struct histogram *h, bool transposed, struct canvas *canvas,
                    const struct frame_page *page, const struct frame_names *names);

#endif
