#ifndef COMMON_SOLVER_FLOQUET_POWER_KERNEL_H
#define COMMON_SOLVER_FLOQUET_POWER_KERNEL_H

#include "common/simd/isa.h"
#include <stdbool.h>
#include <stddef.h>

/* Computes F M^N x by repeated squaring, on lanes, with a bound on the effect of the errors of F, M
 * and x, and of rounding. The bound is of first order; it is infinite beyond a quarter of the
 * result. A forcing term is a last column of F and M, which acts on a further component 1. */

enum { POWER_STATES_MAX = 12, POWER_ORDER_MAX = POWER_STATES_MAX + 1, POWER_LANES = 8 };

typedef double power_row[POWER_LANES];

struct power_matrix {
    power_row value[POWER_STATES_MAX * POWER_ORDER_MAX]; /* [states][order] */
    power_row error[POWER_STATES_MAX * POWER_ORDER_MAX];
    power_row exponent; /* both are to be multiplied by 2^exponent; 0 with a forcing term */
};

/* The rows come first, so that they are aligned for vectors. */
struct power_batch {
    _Alignas(64) struct power_matrix monodromy; /* M */
    struct power_matrix remainder;              /* F */
    power_row periods;                          /* N, below 2^52 */
    /* x; then the result, which is to be multiplied by 2^exponent. */
    power_row value[POWER_STATES_MAX], error[POWER_STATES_MAX], exponent;
    power_row amplitude[POWER_STATES_MAX]; /* about the largest value within the last period */
    /* For an oscillator: the determinant of the values of M, which may be known better than they
     * are. If it is unknown, its error is infinite. */
    power_row determinant, determinant_error;

    size_t states, order; /* the order includes the forcing term */
    bool is_oscillator;   /* two states that act on each other, without a forcing term */
};

struct power_kernel {
    void (*run)(struct power_batch *b);
};

ISA_DECLARE(power_kernel)

#endif
