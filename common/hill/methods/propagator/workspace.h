#ifndef COMMON_HILL_METHODS_PROPAGATOR_WORKSPACE_H
#define COMMON_HILL_METHODS_PROPAGATOR_WORKSPACE_H

#include "common/hill/methods/propagator/kernel.h"

/* One thread's workspace of one level: its parts, the rows of polynomials that were made for some
 * q, and room for matrices and states. */

#define WORKSPACE_ROWS KERNEL_ROWS

struct workspace {
    const struct parts *parts;
    double made[WORKSPACE_ROWS]; /* q of each row */
    double *rows[WORKSPACE_ROWS];
    /* the row at hand */
    const double *row;
    double q;
    double omega; /* the largest of the row */
    double *node;
    double *matrix, *state; /* see kernel.h; those of one section */
    double *scale;
    size_t section;     /* the number of its parts */
    double *checkpoint; /* [section][2][32]: the state at which each begins; NULL if there is one */
};

/* The number of parts that are evaluated together: two stretches between rescalings. */
static inline size_t workspace_window(const struct parts *p)
{
    return 2 * p->every;
}

/* Makes room for the matrices and states of `section` parts: none, all, or a multiple of the
 * window. */
void workspace_init(struct workspace *w, const struct parts *p, size_t section);
void workspace_fini(struct workspace *w);

/* Makes the rows of q[0..n), n <= WORKSPACE_ROWS, which are wanted next: together they cost less.
 */
void workspace_make_rows(struct workspace *w, const struct kernel *kernel, const double *q,
                         size_t n);

/* Turns to points that have a q each: errors are those of the largest |q| of the grid, so that no
 * point depends on its neighbours. */
void workspace_turn_each(struct workspace *w, const struct ivp *ivp);

/* Turns to a row, which is made now unless it was made ahead. */
void workspace_turn(struct workspace *w, const struct ivp *ivp, const struct kernel *kernel,
                    double q);

/* Numbers of up to 32 lanes. */
struct lane_values {
    const double *value, *error;
    const int *exponent; /* both are to be multiplied by 2^exponent; NULL: 0 */
};

/* Stores them as quantity j of the strip's points at[0..n). */
void workspace_store(struct strip *strip, size_t j, enum quantity_kind kind, const uint16_t *at,
                     size_t n, const struct lane_values *from);

#endif
