#ifndef CLIENT_PLOT_HISTOGRAM_SET_H
#define CLIENT_PLOT_HISTOGRAM_SET_H

#include "client/plot/bins.h"
#include "client/plot/legend.h"
#include "client/plot/view.h"

/* Samples of noisy paths along the only axis of a view: a histogram for each value, in common bins.
 * They are drawn as outlines, or as the columns of a map. Chart.plot follows the same rules, in
 * _plot/samples.py. */

struct histogram_set {
    const struct view *view; /* borrowed */
    struct bins bins;
    size_t count, paths;          /* of histograms, and of the samples of each */
    double *heights;              /* [count][bins.count] */
    uint64_t *missing;            /* [count] samples that are NaN */
    uint64_t unreliable, outside; /* all samples with an infinite error, and beyond the bins */
    bool lacks_errors;            /* see shade_name_unreliable */
};

/* `values` has the `paths` samples of each value in turn, and so has `errors` unless it is NULL. */
void histogram_set_init(struct histogram_set *set, const struct view *view, const double *values,
                        const float *errors, size_t paths, const struct shade_wish *wish);
void histogram_set_fini(struct histogram_set *set);

void histogram_set_draw_outlines(const struct histogram_set *set, struct canvas *canvas,
                                 const struct frame_page *page, const struct frame_names *names);

/* `label` is that of the colour bar. Of the wish, only the colour map applies. */
void histogram_set_draw_map(const struct histogram_set *set, struct canvas *canvas,
                            const struct frame_page *page, const struct frame_names *names,
                            const char *label, const struct shade_wish *wish);

#endif
