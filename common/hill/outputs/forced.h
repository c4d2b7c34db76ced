#ifndef COMMON_HILL_OUTPUTS_FORCED_H
#define COMMON_HILL_OUTPUTS_FORCED_H

#include "common/hill/outputs/monodromy.h"

/* A solution with a force, N periods after a time r within the first one. From period to period its
 * state changes by s1 - s0, which M carries on, hence
 *
 *     z(r + N P) = z(r) + R(r) (1 + M + .. + M^(N-1)) (s1 - s0)
 *
 * with R(r) the row of the propagator. The sum is g + h X, X of monodromy.h, by squaring: what 2 k
 * periods add up to is (1 + M^k) times that of k. So nothing is divided by 1 - M, which a force in
 * resonance makes singular.
 *
 * What M is off by turns or stretches its powers: the sum is taken again with x and D off by their
 * errors, on both sides. Where a phase that still matters is lost the error is infinite. */

/* One point. */
struct forced {
    uint64_t periods;
    double time_error;              /* of the time that is asked for */
    double force;                   /* bound of |force| */
    double row[2], row_error[2];    /* of R(r) */
    double start[2];                /* s0, which is off by its rounding */
    double change[2], end_error[2]; /* s1 - s0; of s1 */
};

/* What comes to z(r), and its error, times 2^exponent. */
struct forced_number {
    double value, error, exponent;
};

struct forced_number forced_carry(const struct forced *f, const struct monodromy *m,
                                  const struct roots *roots, const struct monodromy_doubt *doubt,
                                  size_t lane);

#endif
