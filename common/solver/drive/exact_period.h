#ifndef COMMON_SOLVER_DRIVE_EXACT_PERIOD_H
#define COMMON_SOLVER_DRIVE_EXACT_PERIOD_H

#include "common/solver/drive/spec.h"

/* Whether a drive stays periodic for all time. No comparison over a few periods can show that: a
 * weak damping of the background, or the last bit of a frequency, tells only after many. */

/* What the equations of the background prove about the coefficients. */
struct background_period {
    double period; /* of all terms, if the background is a harmonic oscillator; else 0 */
    /* The background is x' = f(p), p' = g(x), and nothing else depends on time. It conserves an
     * energy, so an orbit that returns once is periodic. */
    bool is_conservative;
    /* If x is an angle: the period in x of that energy and of the coefficients; else 0. */
    double turn;
};

struct background_period exact_period_of_background(const struct sweep_spec *spec);

/* Returns a bound on the relative mismatch of frequencies that are commensurate only to machine
 * precision, as the doubles 0.1 and 0.3 are; 0 if they are exactly so. */
double exact_period_mismatch(const struct sweep_spec *spec);

#endif
