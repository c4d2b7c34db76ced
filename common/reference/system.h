#ifndef COMMON_REFERENCE_SYSTEM_H
#define COMMON_REFERENCE_SYSTEM_H

#include "common/reference/equation.h"
#include "common/reference/table.h"
#include <math.h>

/* The first-order system of one point. Its components are, in this order: the background; a copy of
 * it that restarts every period, if a repeated drive is made of it; the solutions (z, z') that are
 * wanted; the integral of the damping; integrals of the functions of reductions. */

enum { INTEGRALS_MAX = 16, COMPONENTS_MAX = 2 * Y_VARIABLES_MAX + 7 + INTEGRALS_MAX };
#define NO_COMPONENT SIZE_MAX

struct reference_system {
    const struct reference_equation *equation;
    struct reference_table *table;
    double a, q; /* the point's parameter values */
    size_t dimension;
    size_t drive_y;                /* the background of the drive; 0 if it is the true one */
    size_t solution[VECTOR_COUNT]; /* or NO_COMPONENT */
    size_t damping;                /* or NO_COMPONENT */
    size_t integral, integral_count;
    const struct reduction *integrand[INTEGRALS_MAX];
};

/* The state, and the interval between two breakpoints that it belongs to. */
struct reference_state {
    double t, y[COMPONENTS_MAX];
    /* A solution of a linear equation is y times 2^exponent, so that it cannot overflow. */
    double exponent[VECTOR_COUNT];
    double from, to; /* coefficients are evaluated strictly inside, where they are smooth */
    double shift;    /* whole periods, which the time of a repeated drive lacks */
};

/* Returns x times 2^exponent, for an integer exponent of any size. */
static inline double reference_scale(double x, double exponent)
{
    return exponent == 0 ? x : ldexp(x, (int)fmax(-4096, fmin(exponent, 4096)));
}

/* Writes dy/dt at (t, y), with the exponents and the interval of `state`. */
void reference_system_rate(const struct reference_system *s, const struct reference_state *state,
                           double t, const double *y, double *rate);

/* Evaluates the function of a reduction at a state. */
double reference_system_observe(const struct reference_system *s,
                                const struct reference_state *state, const struct reduction *r);

#endif
