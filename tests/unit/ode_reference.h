#ifndef TESTS_UNIT_ODE_REFERENCE_H
#define TESTS_UNIT_ODE_REFERENCE_H

/* A judge for equations z'' = ddz(t, z, z', a, q): Taylor's series of order 28 in long double,
 * straight from the compiled expression, in steps far shorter than they need be, which end at kinks
 * and jumps. It shares no code with the solver but the expression compiler. */

#include "tests/unit/text_expr.h"

#define REFERENCE_TIMES 4

struct reference_point {
    double a, q, from, start[2];
    double time[REFERENCE_TIMES]; /* at which z and z' are wanted, increasing */
    double longest;               /* step: no feature of ddz is as short, ... */
    double pulse_at, pulse_width; /* ... but for one; a width of 0: none */
};

struct reference_answer {
    int reached;                           /* so many of the times; of each: */
    long double state[REFERENCE_TIMES][2]; /* z, z' */
    double doubt[REFERENCE_TIMES][2]; /* by how much a second solution, with other steps, differs */
    double largest[REFERENCE_TIMES][2]; /* |z|, |z'| on the way there */
};

struct reference_answer reference_solve(const struct expr *ddz, const struct reference_point *p);

/* ddz of t, z, dz, a, q. */
struct expr *reference_compile(const char *text);

#endif
