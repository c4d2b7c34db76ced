#ifndef COMMON_HILL_METHODS_PROPAGATOR_TAYLOR_PARTS_H
#define COMMON_HILL_METHODS_PROPAGATOR_TAYLOR_PARTS_H

#include "common/hill/methods/propagator/propagator.h"

/* Parts without polynomials in (a, q). Each step keeps only the power series in time of the
 * equation's coefficients, and each point computes its matrices from the Taylor series of the
 * fundamental solutions (taylor_kernel.h). A step then costs a point about ten times as much. In
 * return the setup is negligible, and neither it nor the memory depends on the ranges of a and q.
 *
 * The parts have dense output and machine precision. A step lies within one segment of every
 * curve, and is at most one radian long. */

enum taylor_curve {
    TAYLOR_U,
    TAYLOR_V,
    TAYLOR_W,
    TAYLOR_DAMPING,
    TAYLOR_FORCE,
    TAYLOR_CURVES = TAYLOR_FORCE + FORCES
};

enum { TAYLOR_ORDER_MAX = 32 };

/* The equation of a step, in the variable (t - t0) / unit. */
struct taylor_step {
    double t0, t1;
    double unit;                  /* a power of two */
    double error, force_error;    /* as parts.cross and force_parts.own */
    size_t coef;                  /* the series of the curves follow each other from here on */
    uint8_t terms[TAYLOR_CURVES]; /* of each series */
    uint8_t order;                /* of the solutions */
};

/* Returns owned parts whose `coef` is the index of their step in parts.taylor_step. Returns NULL if
 * the drive has too many segments, each of which would add its rounding errors. */
struct parts *taylor_parts_create(const struct ivp *ivp);

#endif
