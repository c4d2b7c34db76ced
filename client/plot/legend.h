#ifndef CLIENT_PLOT_LEGEND_H
#define CLIENT_PLOT_LEGEND_H

#include "client/plot/frame.h"
#include <stdint.h>

/* The legend below a chart, and the patterns that mark points without a usable value. */

enum legend_mark {
    LEGEND_COLOUR,    /* a square of the entry's colour */
    LEGEND_LINE,      /* a contour line */
    LEGEND_CROSS,     /* a pale line through a cross */
    LEGEND_NOT_DONE,  /* hatched */
    LEGEND_UNRELIABLE /* the entry's colour, stippled */
};

#define LEGEND_ENTRIES_MAX 17 /* twelve lines or labels, a boundary and four counts */

struct legend {
    struct legend_entry {
        enum legend_mark mark;
        struct rgb colour;
        char text[224];
    } entries[LEGEND_ENTRIES_MAX];
    size_t count;
};

void legend_add(struct legend *l, enum legend_mark mark, struct rgb colour, const char *text);

/* Adds "what: count" unless the count is 0. */
void legend_add_counted(struct legend *l, enum legend_mark mark, struct rgb colour,
                        const char *what, uint64_t count);

/* Returns the colour of pixel (x, y) of an area of that colour and mark; y runs upwards. `unit` is
 * the number of pixels in a unit of the frame. */
struct rgb legend_pattern(enum legend_mark mark, struct rgb colour, size_t x, size_t y,
                          double unit);

/* Rows of at most `width` that end at `right`. */
struct legend_place {
    double right, width;
    double footer; /* that the page needs; 0 if the legend fits beside the name of the x axis */
};

struct legend_place legend_find_place(const struct legend *l, const struct frame *f,
                                      const char *x_name);

/* The frame's page must have the footer of the place. */
void legend_draw(const struct legend *l, const struct frame *f, const struct legend_place *place);

/* Draws the legend, and shrinks the frame to make room for it. `right` is as in frame_init. */
void legend_attach(const struct legend *l, struct frame *f, double right, const char *x_name);

#endif
