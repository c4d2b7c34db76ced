#ifndef CLIENT_PLOT_LEGEND_H
#define CLIENT_PLOT_LEGEND_H

#include "client/plot/frame.h"

/* The legend below a chart, and the patterns that mark points without a usable value. */

enum legend_mark {
    LEGEND_COLOUR,    /* a square of the entry's colour */
    LEGEND_LINE,      /* a contour line */
    LEGEND_NOT_DONE,  /* hatched */
    LEGEND_UNRELIABLE /* the entry's colour, stippled */
};

#define LEGEND_ENTRIES_MAX 8

struct legend {
    struct legend_entry {
        enum legend_mark mark;
        struct rgb colour;
        char text[64];
    } entries[LEGEND_ENTRIES_MAX];
    size_t count;
};

void legend_add(struct legend *l, enum legend_mark mark, struct rgb colour, const char *text);

/* Returns the colour of pixel (x, y) of an area of that colour and mark; y runs upwards. `unit` is
 * the number of pixels in a unit of the frame. */
struct rgb legend_pattern(enum legend_mark mark, struct rgb colour, size_t x, size_t y,
                          double unit);

/* Returns the width of the legend in one row. */
double legend_width(const struct legend *l, const struct frame *f);

/* Returns the number of rows that the legend needs within `width`. */
size_t legend_rows(const struct legend *l, const struct frame *f, double width);

/* Draws rows of at most `width` that end at `right`; y is the middle of the first row. */
void legend_draw(const struct legend *l, const struct frame *f, double right, double y,
                 double width);

enum { LEGEND_ROW = 20 }; /* height of a row, in units of the frame */

#endif
