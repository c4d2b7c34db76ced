#ifndef CLIENT_PLOT_SECTION_H
#define CLIENT_PLOT_SECTION_H

#include "client/plot/histogram.h"
#include "client/plot/histogram_set.h"
#include "client/plot/scatter.h"
#include "client/plot/shade.h"
#include "client/plot/view.h"

/* The figure of a Poincaré section. Over one axis it is a bifurcation diagram. At a single point it
 * is a Poincaré map of two sections, or the return map of one. */

struct section_figure {
    const struct view *view;
    struct points points; /* all values of the section, then those of a map's second one */
    double low, high;     /* of the first section's finite values; low > high if it has none */
    struct scale scale;   /* of the values, or of a map's vertical axis */
    struct scatter scatter;
    struct histogram histogram;      /* of samples at a single point */
    struct histogram_set histograms; /* of samples along an axis */
};

/* Reads field k of the points, and also field k + 1 if the view is a Poincaré map. The values are
 * read twice and not kept. `wish` gives the range and the scale of the vertical axis, which is
 * linear by default. */
[[nodiscard]] int section_read(struct section_figure *f, const struct view *view,
                               const struct points *points, size_t k, const struct shade_wish *wish,
                               const struct frame_page *page, double sharpness, struct err *err);

/* Reads field k, which holds samples of paths, into histograms instead of the scatter. */
[[nodiscard]] int section_read_histograms(struct section_figure *f, const struct view *view,
                                          const struct points *points, size_t k,
                                          const struct shade_wish *wish, struct err *err);

void section_fini(struct section_figure *f);

#endif
