#ifndef CLIENT_PLOT_FIGURE_H
#define CLIENT_PLOT_FIGURE_H

#include "client/plot/frame.h"
#include "common/base/err.h"

/* The size of a picture, and where the charts in it stand. One whose size is in millimetres,
 * centimetres or inches is for a paper: its letters have the 8 points that journals ask for, and
 * no more margin than they need. Pure. */
struct figure {
    struct canvas_size size;
    size_t columns, rows; /* of charts */
    bool paper;
};

/* size: "960x720", "85x64mm", NULL for the default; dpi: "300" or NULL. ERR_USAGE with a hint
 * otherwise. With 0 columns, the charts are arranged about as a square. */
[[nodiscard]] int figure_parse(const char *size, const char *dpi, size_t charts, size_t columns,
                               struct figure *out, struct err *err);

/* Returns how many legible charts fit into the size of a figure; at least 1. */
size_t figure_count_room(const struct figure *f);

/* The place of chart i, without lines above it. */
struct frame_page figure_page(const struct figure *f, size_t i);

#endif
