#ifndef CLIENT_PLOT_RASTER_H
#define CLIENT_PLOT_RASTER_H

#include "client/plot/axis.h"
#include <stdint.h>

/* A field as pixels: each pixel is the mean over the cells that it covers, weighted by area, so
 * that a chart of a billion points shows what is there and not which point was hit. q goes to the
 * right, a upwards. Points that are not known count apart; a pixel is what most of it is. Pure. */

enum raster_class {
    RASTER_VALUE,
    RASTER_UNRELIABLE, /* a value with an infinite error; it counts in the mean */
    RASTER_NO_VALUE,   /* NaN at a solved point, such as the time of an event that never occurs */
    RASTER_NOT_DONE,
    RASTER_FAILED,
    RASTER_CLASSES
};

struct raster {
    size_t width, height;
    bool is_scattered; /* value i is a dot at value i of both axes, and hides earlier dots */
    bool lacks_errors; /* see shade_name_unreliable */
    bool has_labels;   /* a pixel takes one of its values, because their mean would name nothing */
    double *sum;                    /* [column * height + row], row 0 at the bottom */
    float *covered[RASTER_CLASSES]; /* area of each class, of 1 a pixel */
    size_t next_q, next_a;          /* of the values to come */
    double *row_sum;                /* one row of the grid, along the height */
    float *row_covered[RASTER_CLASSES];
    const struct axis *q, *a;        /* borrowed */
    double low, high;                /* of all finite values */
    uint64_t points[RASTER_CLASSES]; /* of the grid */
    uint64_t infinite, zeros;        /* of the values */
};

void raster_init(struct raster *r, const struct axis *q, const struct axis *a, size_t width,
                 size_t height);
void raster_fini(struct raster *r);

/* The next values of the field, all a for one q after the other. A status (as in status.npy) is
 * that of `each` of them; count is a multiple of it. `errors` may be NULL. */
void raster_add(struct raster *r, size_t count, const double *values, const float *errors,
                const uint8_t *status, size_t each);

/* What the pixel is; *value is its mean. */
enum raster_class raster_pixel(const struct raster *r, size_t column, size_t row, double *value);

#endif
