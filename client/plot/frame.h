#ifndef CLIENT_PLOT_FRAME_H
#define CLIENT_PLOT_FRAME_H

#include "client/plot/canvas.h"
#include "client/plot/scale.h"

/* What stands around the points of a picture: a title, a border, two axes with ticks and names. All
 * lengths are in units of a picture of 960 x 720, and grow with it. */

struct frame_rect {
    double x, y, w, h;
};

/* The part of a canvas that one picture takes. */
struct frame_page {
    struct frame_rect place;
    double unit;
    size_t lines;  /* above the points: title and subtitle, the title alone, none */
    double footer; /* units kept free below the name of the x axis */
    double aspect; /* the width of the points' area over its height; 0: it fills the page */
    bool narrow;   /* margins no wider than their labels, as in a column of a paper */
};

/* A picture that has the canvas for itself. */
struct frame_page frame_page(double width, double height);

/* Where the points are, known before there are any: the labels of y need room on the left, and
 * `right` units are kept free on the right. */
struct frame_rect frame_area(const struct frame_page *page, double right, const struct scale *y);

struct frame_names {
    const char *title, *subtitle; /* for label_parse; set smaller if they do not fit */
    const char *x, *y;
};

struct frame {
    struct canvas *canvas;
    struct frame_page page;
    double u; /* of a unit */
    struct frame_rect area;
    const struct scale *x, *y;
    struct canvas_font title, plain, pale, italic;
};

/* Borrows the canvas and the scales. */
void frame_init(struct frame *f, struct canvas *canvas, const struct frame_page *page, double right,
                const struct scale *x, const struct scale *y);
void frame_draw(const struct frame *f, const struct frame_names *names);

/* Returns the font, reduced if necessary so that the text is at most `most` wide. */
struct canvas_font frame_fit(const struct frame *f, const struct canvas_font *font, double most,
                             const char *text);

/* Draws the name of an upright scale along the points' height, centred on x. */
void frame_text_upwards(const struct frame *f, double x, const char *text);

/* The ticks of an upright scale over the points' height, with their labels on the left (side -1) or
 * the right (1) of x. */
void frame_scale(const struct frame *f, const struct scale *s, double x, int side);

/* Returns the width that frame_scale needs beside x. */
double frame_scale_width(const struct frame *f, const struct scale *s);

/* On a whole pixel and a half, where a line of one pixel is sharp. */
double frame_crisp(double x);

enum { FRAME_NAME = 46 }; /* from the points down to the middle of the x axis's name */

extern const struct rgb FRAME_INK;

#endif
