#ifndef COMMON_SOLVER_COLLOCATION_PARTITION_H
#define COMMON_SOLVER_COLLOCATION_PARTITION_H

#include "common/solver/collocation/profile.h"

/* Divides a period into *pieces*, for the equation of y = x exp(-shift t). The pieces resolve every
 * mode whose growth rate is at least the shift, less PARTITION_MARGIN per span. With constant
 * coefficients any period will do, so it is one piece that divides the longest delay. Transparent;
 * a struct of zeros is empty. */

#define PARTITION_MARGIN 0.05

struct piece {
    double from, to;
    size_t segment;
};

struct partition {
    double shift;
    /* [term] turns a coefficient of x into that of y, whose components are also scaled to similar
     * sizes. It is 0 if the term does not matter at this point. */
    double *factor;
    double delay; /* the longest one */
    double period;
    size_t periods;   /* the *span* has so many, and covers the longest delay */
    double frequency; /* bounds those of the modes; also valid if there are too many pieces */
    bool is_rough;    /* a piece may contain a kink of the solution */
    struct piece *piece;
    size_t count;
};

/* Each piece is halved `halvings` times. Up to `breakpoints` pieces end where a delay repeats a
 * jump. Returns false if there would be too many pieces. */
bool partition_build(struct partition *m, const struct profile *s, double shift, unsigned halvings,
                     size_t breakpoints);
void partition_fini(struct partition *m);

static inline double partition_span(const struct partition *m)
{
    return m->period * (double)m->periods;
}

#endif
