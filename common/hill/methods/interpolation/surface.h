#ifndef COMMON_HILL_METHODS_INTERPOLATION_SURFACE_H
#define COMMON_HILL_METHODS_INTERPOLATION_SURFACE_H

#include "common/hill/methods/interpolation/cells.h"
#include "common/hill/methods/interpolation/kernel.h"

/* One quantity on one cell, as a Chebyshev series in q and a.
 *
 * The series omits the terms that are as small as the errors of the nodes. Its difference from the
 * interpolant of the exact solution is a polynomial that the nodes determine. That is at most the
 * square of the Lebesgue constant times its largest value at a node, where it consists of the error
 * of the node and the residual of the series. The residual is measured, and so covers the omitted
 * terms and the rounding of the coefficients. The rounding of coordinates and of the evaluation is
 * bounded to first order. It counts once at the nodes, and once at the point. */

/* The interval of one coefficient, and its nodes. */
struct cell_side {
    double middle, half_width;
    double node[CELL_NODES];
};

struct node_values {
    double value[CELL_NODES][CELL_NODES]; /* by q, and then by a */
    double error;                         /* the largest one */
};

struct surface {
    double coefficient[CELL_NODES][CELL_NODES]; /* by the degree in q, and then in a */
    int count[2];                               /* of the terms, by HILL_Q and HILL_A */
    double middle[2], inverse_half_width[2];
    double largest;   /* magnitude at a node */
    double amplitude; /* the same in the sixteenth of the nodes where it is least */
    double error;     /* at any point of the cell; infinite or NaN if a node has failed */
};

/* The error of the result leaves out the truncation of cells.h. */
void surface_fit(struct surface *s, const struct surface_kernel *kernel,
                 const struct chebyshev *nodes, const struct cell_side side[2],
                 const struct node_values *values);

/* Writes the values at one q. It may round the count up to a multiple of LANES. */
void surface_evaluate(const struct surface *s, const struct surface_kernel *kernel, double q,
                      const double *a, size_t count, double *out);

#endif
