#ifndef CLIENT_PLOT_BINS_H
#define CLIENT_PLOT_BINS_H

#include "client/plot/shade.h"

/* The bins of a histogram, for the command and the Python package. Pure. */

enum { BINS_MAX = 100 };

struct bins {
    struct scale scale; /* from the first edge to the last; on it, all bins are equally wide */
    size_t count;
    double edges[BINS_MAX + 1];
};

/* Chooses common bins for so many histograms, whose equally many values follow one another. The
 * range of each gets about 2 n^(1/3) bins for its n finite values (Rice's rule). The scale is
 * chosen as that of a colour bar. Whole numbers, such as counts, get bins that hold equally many of
 * them. */
void bins_choose(const double *values, size_t count, size_t histograms,
                 const struct shade_wish *wish, struct bins *out);

/* Returns the bin of a value, or bins->count if it has none. The last bin includes both edges. */
size_t bins_find(const struct bins *bins, double value);

#endif
