#ifndef CLIENT_PLOT_CANVAS_H
#define CLIENT_PLOT_CANVAS_H

#include "common/base/buf.h"
#include "client/plot/colour.h"
#include "client/plot/contour.h"
#include "common/base/err.h"

/* A picture to draw on, as PNG, SVG or PDF. The only place that knows cairo. Lengths are in units
 * of 1/96 inch, which are the pixels of a PNG where nobody asks for more of them; y goes down. */

enum canvas_kind { CANVAS_PNG, CANVAS_SVG, CANVAS_PDF };

/* "png", "svg", "pdf". ERR_USAGE with a hint otherwise. */
[[nodiscard]] int canvas_kind_parse(const char *name, enum canvas_kind *out, struct err *err);

struct canvas;

#define CANVAS_DPI 96.0

struct canvas_size {
    double width, height;
    double dpi; /* pixels an inch, of a PNG and of images in the others; 0: CANVAS_DPI, or twice
                   that in SVG and PDF */
};

/* White. `title` goes into the metadata of a PDF. The picture's bytes are appended to `out`
 * (borrowed until close). *canvas is returned owned. */
[[nodiscard]] int canvas_open(enum canvas_kind kind, const struct canvas_size *size,
                              const char *title, struct buf *out, struct canvas **canvas,
                              struct err *err);
[[nodiscard]] int canvas_finish(struct canvas *c, struct err *err); /* writes the bytes */
void canvas_close(struct canvas *c);                  /* NULL is fine */

/* How many pixels of an image make a unit, so that it is sharp. */
double canvas_sharpness(const struct canvas *c);

void canvas_line(struct canvas *c, double x0, double y0, double x1, double y1, double width,
                 struct rgb colour);
void canvas_frame(struct canvas *c, double x, double y, double w, double h, double width,
                  struct rgb colour);
void canvas_polygon(struct canvas *c, const struct contour_point *points, size_t count,
                    struct rgb colour);
void canvas_clipped_polygon(struct canvas *c, const struct contour_point *points, size_t count,
                            double x, double y, double w, double h, struct rgb colour);

/* columns x rows pixels, the first row on top, stretched over the rectangle with hard edges. */
void canvas_image(struct canvas *c, const struct rgb *pixels, size_t columns, size_t rows, double x,
                  double y, double w, double h);

/* Pieces in [0, 1]^2 of the rectangle, y upwards there, clipped to it. */
void canvas_pieces(struct canvas *c, const struct contour *pieces, double x, double y, double w,
                   double h, double width, struct rgb colour, double opacity);

enum canvas_style { CANVAS_PLAIN, CANVAS_ITALIC, CANVAS_BOLD };

struct canvas_font {
    double size;
    enum canvas_style style;
    struct rgb colour;
};

double canvas_text_width(struct canvas *c, const struct canvas_font *font, const char *text);

/* One line of UTF-8, typeset by label_parse; (x, y) is a point of its middle line, `align` how much
 * of its width lies to the left of it: 0, 0.5, 1. */
void canvas_text(struct canvas *c, const struct canvas_font *font, double x, double y, double align,
                 const char *text);
/* The same, turned to be read from the bottom upwards. */
void canvas_text_upwards(struct canvas *c, const struct canvas_font *font, double x, double y,
                         double align, const char *text);

#endif
