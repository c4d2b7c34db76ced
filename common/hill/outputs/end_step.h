#ifndef COMMON_HILL_OUTPUTS_END_STEP_H
#define COMMON_HILL_OUTPUTS_END_STEP_H

struct entry; /* monodromy.h */

/* The integration of a period ends at a double, which misses the true end by up to half a unit in
 * its last place. Far from t = 0 that is much more than the rounding of the period, and every
 * period would repeat it. One Euler step of
 *
 *     z'' + damping z' + (u + a v + q w) z = f + a g + q h
 *
 * covers the difference. Only + - * are used, so the bits are the same on every machine. */

/* A coefficient during the step. */
struct end_value {
    double value, error;
};

/* Transparent. */
struct end_step {
    double length; /* may be negative; 0: no step is needed */
    struct end_value u, v, w, damping;
    struct end_value force, force_by_a, force_by_q;
};

/* Advances a fundamental solution of 32 points. z and dz must have the same exponents. Their new
 * values and errors are in their own room. */
void end_step_advance(const struct end_step *s, const double *a, const double *q, struct entry *z,
                      struct entry *dz);

/* Advances (z, z') of one point of the forced equation. */
void end_step_advance_forced(const struct end_step *s, double a, double q, double state[2],
                             double error[2]);

#endif
