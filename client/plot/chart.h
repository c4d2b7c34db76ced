#ifndef CLIENT_PLOT_CHART_H
#define CLIENT_PLOT_CHART_H

#include "client/plot/axis.h"
#include "client/plot/canvas.h"
#include "client/plot/contour.h"
#include "client/plot/legend.h"
#include "client/plot/raster.h"
#include "client/plot/shade.h"

/* A stability chart as a picture: q to the right, a upwards (transposed the other way round), a
 * colour for each point, a colour bar, the boundaries of stability, and what is not known. */

/* Returns the area of the points on a page, which determines the size of the raster. chart_draw
 * reduces it if the colour bar or the legend needs more room. y: its labels need room on the left.
 */
struct frame_rect chart_area(const struct frame_page *page, const struct axis *y, bool has_bar);

struct chart {
    struct frame_page page;
    struct frame_names names;
    const char *field; /* the label of the colour bar */
    const struct axis *x, *y;
    bool transposed;             /* x is the raster's a */
    const struct raster *raster; /* of q and a */
    const struct shade *shade;
    const struct contour *boundary; /* places on x and y; may be empty */
    const char *boundary_label;
    const struct legend *legend; /* replaces the chart's own; may be NULL */
};

void chart_draw(struct canvas *canvas, const struct chart *chart);

#endif
