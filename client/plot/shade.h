#ifndef CLIENT_PLOT_SHADE_H
#define CLIENT_PLOT_SHADE_H

#include "client/plot/colour.h"
#include "client/plot/criterion.h"
#include "client/plot/scale.h"
#include <stddef.h>

/* Which colour a value of a field has. Chosen from the values: a diverging map with 0 in its middle
 * when both signs matter, a logarithmic or symmetric logarithmic scale when most values would
 * otherwise look alike. An output that decides stability is light where the solution is stable and
 * dark elsewhere, unless another map is requested. A few whole numbers that label attractors get
 * unrelated colours, unless any map, range or scale is requested. Pure. */
#define SHADE_COLOURS 256

struct shade {
    enum colour_map map;
    struct rgb colours[SHADE_COLOURS]; /* of the scale from 0 to 1 */
    struct scale scale;                /* the map's own ends */
    double low, high;                  /* the part of it that is in use: what a colour bar shows */
    struct criterion criterion;        /* CRITERION_NONE unless the map is COLOUR_STABILITY */
    /* If there are labels, they replace the colours of the scale, and a legend replaces its bar. */
    struct shade_label {
        double value;
        struct rgb colour;
    } label[COLOUR_LABELS]; /* in ascending order */
    size_t label_count;
};

struct shade_wish {
    bool has_range, has_map, has_scale;
    double low, high; /* low < high */
    enum colour_map map;
    enum scale_kind scale;      /* LOG and SYMLOG both mean: logarithmic, as the values allow */
    struct criterion criterion; /* of the output */
    bool includes_errors;       /* the scale of a line has room for its error bars */
    bool lacks_errors;          /* see shade_name_unreliable */
};

/* Chooses for values[0 .. n) (n may be 0; NaN and infinities are passed over; the array is put into
 * another order). */
void shade_choose(double *values, size_t n, const struct shade_wish *wish, struct shade *out);

/* Fills in the colours from the other members. */
void shade_fill(struct shade *shade);

struct rgb shade_at(const struct shade *shade, double value); /* NaN: COLOUR_NOT_DONE */

/* Whether a value is to be marked because its error is infinite. Errors are stored as floats, so
 * the error of a value beyond their range overflows although the value may be accurate. */
bool shade_is_unreliable(double value, float error);
/* Returns the legend's name for such values. Without stored errors, they are the limited points. */
const char *shade_name_unreliable(bool lacks_errors);

#endif
