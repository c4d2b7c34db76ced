#ifndef COMMON_SOLVER_TAYLOR_TAYLOR_H
#define COMMON_SOLVER_TAYLOR_TAYLOR_H

#include "common/simd/isa.h"
#include "common/solver/taylor/tape.h"

/* Steps of Taylor's series over 32 lanes, each with its own time and step, and what they are off
 * by.
 *
 * A step of order p ends where the next one evaluates f: the defect D = f - z'' of the polynomial
 * and its derivative D' are there for nothing, and tell the first two terms that the polynomial
 * lacks. These are put right. What remains, and what is rounded away, is bounded and carried on
 * through the linearised equation, by Magnus's series of order 6 for its propagator (S. Blanes, F.
 * Casas, J. Ros, BIT 40 (2000) 434).
 *
 * An error of unknown signs is an ellipse in (z, z'), kept as a symmetric matrix (zz, zd, dd) whose
 * root of zz bounds that of z. Those of the method add up as ellipses do (outer bound of least
 * trace: F. L. Chernousko, State Estimation for Dynamic Systems, 1994); those of roundings and of w
 * as sums of squares, which times the number of steps are bounds by Cauchy and Schwarz. */

/* What a component of the equation has on the tape; NULL: zero. */
struct taylor_rows {
    double *z, *dz;     /* series */
    const double *by_z; /* where the step begins; its series is by_z_factor times that of turning */
    double *turning, *by_dz;
    double by_z_factor;
    int by_z_terms, by_dz_terms; /* up to TAPE_FEW + 1 */
    const double *noise;         /* see graph_noise */
    int is_driven;               /* there are errors of f itself */
    bool is_autonomous;          /* f depends on nothing but this component's z and z' */
    uint32_t live;               /* the lanes that have a point; others may be skipped */
};

/* A component's errors where the lanes stand. */
struct taylor_errors {
    tape_row f, df;         /* z'', z''' by the last polynomial */
    tape_row put[2];        /* what was put right there */
    tape_row local[2];      /* what is to be put right, */
    tape_row lost[2];       /* and what sums have rounded away */
    tape_row noise, source; /* of f, where the step began */
    tape_row method[3], rounding[3], drive[3];
    tape_row largest;   /* square of the error of z so far */
    tape_row size;      /* largest |z| or |z'| h so far, */
    tape_row speed;     /* and |z'| */
    tape_row peak;      /* largest |z| alone */
    tape_row share;     /* of the speed, that the last terms of a step may have */
    tape_row doubted;   /* of put[1], as its propagator is not exact */
    tape_row stiffness; /* largest |df/dz| */
    tape_row doubts;    /* the sum of the relative errors of the last propagators, ... */
    tape_row area;      /* ... and the product of their determinants */
    tape_row expansion; /* the largest such product that ends with the last step, ... */
    tape_row largest_expansion; /* ... or with any */
};

struct taylor {
    /* h becomes at most the step whose last terms are 2^tolerance of the speed, and over
     * which the few terms of the Jacobian still give an accurate propagator. */
    void (*choose)(const struct taylor_rows *c, const struct taylor_errors *e, int order,
                   const double *tolerance, double *h);
    /* Makes t + h exact. Returns the lanes, as bits, whose step is shorter than `least` or comes
     * near to the time `next`. */
    uint32_t (*limit)(const double *t, const double *next, const double *least, double *h);
    /* The errors of the last steps, of length h, are seen. trusted: 1, or 0 where the defect says
     * nothing of them. source: bound of an error of f itself, or NULL. Returns the lanes whose
     * error may be too large for the linearised equation. */
    uint32_t (*settle)(const struct taylor_rows *c, struct taylor_errors *e, int order,
                       const double *h, const double *trusted, const double *source);
    /* z, z' and their errors a time h later, in place. steps: their number so far. */
    void (*move)(const struct taylor_rows *c, struct taylor_errors *e, int order, const double *h,
                 const double *steps);
    /* Adds 1 to the numbers of steps. Returns the lanes that have now had `most` steps or more, or
     * a multiple of `interval`, which is a power of two. */
    uint32_t (*count)(double *steps, double interval, double most);
    /* As move, for lane k alone, into state[2] (z, z') and `to`, whose other lanes mean nothing. */
    void (*look)(const struct taylor_rows *c, const struct taylor_errors *e, int order, size_t k,
                 double h, double *state, struct taylor_errors *to);
};

ISA_DECLARE(taylor)

#endif
