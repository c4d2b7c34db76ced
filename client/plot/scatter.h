#ifndef CLIENT_PLOT_SCATTER_H
#define CLIENT_PLOT_SCATTER_H

#include "client/plot/frame.h"
#include <stdint.h>

/* A cloud of dots, as in a bifurcation diagram or a Poincaré map. It is kept as the number of dots
 * on each pixel, so its memory does not depend on their number. Transparent. */

/* Why a grid point has no dots. Where bands overlap, the later one in this list is shown. */
enum scatter_gap { SCATTER_NO_GAP, SCATTER_NOT_DONE, SCATTER_FAILED, SCATTER_GAPS };

struct scatter {
    struct frame_page page;
    struct scale x, y;
    size_t width, height, dot;     /* in pixels */
    uint32_t *count;               /* [height][width], the first row on top */
    bool *has_bar;                 /* [height][width] an error bar covers the pixel */
    uint8_t *column_gap, *row_gap; /* [width], [height] of enum scatter_gap */
    uint64_t gaps[SCATTER_GAPS];   /* grid points, for the legend */
};

/* `dots` is about how many will be added; a few are drawn larger. */
void scatter_init(struct scatter *s, const struct frame_page *page, const struct scale *x,
                  const struct scale *y, double sharpness, uint64_t dots);
void scatter_fini(struct scatter *s);

/* Ignores a dot that is outside the scales or not a number. */
void scatter_add(struct scatter *s, double x, double y);

/* Adds a horizontal or vertical error bar behind the dots. Its ends are fractions of the axes. */
void scatter_add_bar(struct scatter *s, double left, double bottom, double right, double top);

/* Marks a grid point by a band across the figure, at least one pixel wide. [low, high] is its part
 * of [0, 1] along the horizontal axis, or along the vertical one if `transposed`. */
void scatter_add_gap(struct scatter *s, enum scatter_gap gap, double low, double high,
                     bool transposed);

void scatter_draw(const struct scatter *s, struct canvas *canvas, const struct frame_names *names);

#endif
