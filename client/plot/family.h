#ifndef CLIENT_PLOT_FAMILY_H
#define CLIENT_PLOT_FAMILY_H

#include "client/plot/curve_scale.h"
#include "client/plot/line.h"
#include "client/plot/view.h"

/* A family of curves: an output along one axis of a view, for each value of the other axis. This
 * module holds their values and scales, and family_plot.h draws them. */

struct family {
    const struct view *view; /* borrowed, as is the name */
    const char *name;        /* of the output, typeset */
    size_t count, length;    /* the number of curves, and of points in each */
    size_t stride;           /* curve k belongs to value k * stride of the other axis */
    struct line *curves;     /* they point into the following arrays */
    bool has_own_x;          /* x is [count][length], instead of the axis's values [length] */
    double *x, *y;           /* y is [count][length] */
    float *errors;           /* as y, or NULL */
    bool lacks_errors;       /* see shade_name_unreliable */
    bool *is_unstable;       /* as y, or NULL */
    size_t *rank;            /* for each value of the curves' axis, its place in a curve */
};

void family_init(struct family *family, const struct view *view, const char *name, bool has_errors);
void family_fini(struct family *family);

bool family_is_over_time(const struct family *family);
struct curve_axis family_describe_axis(const struct family *family);

/* Copies the values and errors of the view's points [first, first + count). */
void family_add(struct family *family, uint64_t first, size_t count, const double *values,
                const float *errors);

/* Reads what the curves of field k need besides its values: the output of --x or the times of each
 * point, and the output `stable`, by which they are dashed. */
[[nodiscard]] int family_complete(struct family *family, const struct points *points, size_t k,
                                  struct err *err);

/* Gives families of the same size common scales. *shade receives that of the values. */
void family_fit(struct family *families, size_t count, const struct shade_wish *wish,
                struct shade *shade);

#endif
