#ifndef COMMON_HILL_DRIVE_TERMS_H
#define COMMON_HILL_DRIVE_TERMS_H

#include "common/hill/drive/spec.h"

/* The terms of a slice and the rates of their background in one model, so that analysis/period.h
 * can derive their period, and the method for periods can find that of the background. Transparent.
 */
struct terms {
    struct model *model; /* has only a graph; owned by the caller of terms_collect */
    node_id root[HILL_TERMS + HILL_BACKGROUND_MAX + 1];
    size_t count;
    size_t first_rate, rate_count; /* no rates unless a term uses the background */
};

void terms_collect(struct terms *t, const struct drive_spec *spec);

/* Whether a root from `first` on depends on the time explicitly. */
bool terms_use_time(const struct terms *t, size_t first);

/* Removes the products with 0. */
void terms_simplify(struct terms *t);

/* Returns the period of the explicit dependence on time: 0 if there is no such dependence, and NaN
 * if it has no period. A term with an amplitude of 0 counts, unless it alone lacks the period. */
double terms_derive_period(const struct drive_spec *spec);

/* What the equations prove for all time. No comparison over a few periods can do that: a weak
 * damping of the background, or the last bit of a frequency, shows only after many. */
struct proven_period {
    double period; /* without a background, or if that is a harmonic oscillator; else 0 */
    /* The background is x' = f(p), p' = g(x), and nothing else depends on time. It conserves an
     * energy, so an orbit that returns once is periodic. */
    bool is_conservative;
};

struct proven_period terms_prove_period(const struct drive_spec *spec);

/* Returns a bound on the relative mismatch of frequencies that are commensurate only to machine
 * precision, as the doubles 0.1 and 0.3 are; 0 if they are exactly so. */
double terms_find_mismatch(const struct drive_spec *spec);

#endif
