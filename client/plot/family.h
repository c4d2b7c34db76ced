#ifndef CLIENT_PLOT_FAMILY_H
#define CLIENT_PLOT_FAMILY_H

#include "client/plot/line.h"
#include "client/plot/view.h"

/* A family of curves: an output along the longer axis of a view, for each value of the shorter. */

enum { FAMILY_CURVES_MAX = LEGEND_ENTRIES_MAX };

struct family {
    struct line curves[FAMILY_CURVES_MAX];
    struct legend legend; /* one entry for each curve */
    double *x, *y;        /* owned; the curves point into them */
    float *errors;
};

/* Copies the values and errors of the view's points; `errors` may be NULL. The common scale of the
 * curves is chosen as in line_fit. */
void family_init(struct family *family, const struct view *view, const double *values,
                 const float *errors, const struct shade_wish *wish, struct shade *shade);
void family_fini(struct family *family);

#endif
