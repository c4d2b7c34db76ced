#ifndef COMMON_SOLVER_RUNGE_KUTTA_TABLEAU_H
#define COMMON_SOLVER_RUNGE_KUTTA_TABLEAU_H

#include <stdint.h>

/* Verner's explicit Runge-Kutta pair of the orders 8 and 7 (J. H. Verner, Numer. Algorithms 53
 * (2010) 383), with a continuous extension of order 7. The last three stages and the interpolant
 * solve the order conditions of the orders 6 and 7; their free parameters minimise the error
 * coefficients of the next order. tableau_test.c checks the orders. */

enum {
    STAGE_FIRST_WEIGHTED = 5, /* the stages between 0 and this one serve only later stages */
    STAGE_ERROR = 12,         /* serves only the error estimate; the result needs those before it */
    STAGE_RESULT = 13,        /* its state is the result of the step */
    STAGES_DENSE = 17,
    INTERPOLANT_SUMS = 4,
    INTERPOLANT_ORDER = 7,
};

/* A linear combination of the rates k of some stages. */
struct stage_sum {
    uint8_t count, stage[11];
    double weight[11];
};

/* A stage has the time t + h node, and the state y + h sum. */
extern const double tableau_nodes[STAGES_DENSE];
extern const struct stage_sum tableau_stages[STAGES_DENSE];

/* The difference between the two results, over h. */
extern const struct stage_sum tableau_error;

/* The state at t + s h is the cubic Hermite interpolant plus h s^2 (1 - s)^2 Q(s - 1/2). These sums
 * give the coefficients of the cubic Q. They apply to the differences k - k[0]. */
extern const struct stage_sum tableau_interpolant[INTERPOLANT_SUMS];

#endif
