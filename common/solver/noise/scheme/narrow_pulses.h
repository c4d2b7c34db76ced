#ifndef COMMON_SOLVER_NOISE_SCHEME_NARROW_PULSES_H
#define COMMON_SOLVER_NOISE_SCHEME_NARROW_PULSES_H

#include "common/solver/noise/scheme/scheme.h"

/* A rate, a condition or a signal may have a pulse in a narrow range of the states, as in
 * exp(-(x/w)^2) or (x > a)*(x < b). Steps of both sizes can pass over it without any trace.
 *
 * Sets s->pulse_tests to a function of the states for each pulse. It is positive if the next step
 * is about to *skip* the pulse, and it may be NaN. m is the model of the job.
 *
 * The last s->score_count tests are *scores*, for the pulses that some steps may skip: those in a
 * mean that the steps sample at random, and those of varying width. A score is 1 before a skip,
 * and negative within the pulse. Only its sum over all steps counts. */
void narrow_pulses_write_tests(struct scheme *s, const struct model *m);

/* Whether such a sum shows enough steps within the pulse. With errors, it must not be positive. */
bool narrow_pulses_accept_score(double sum, bool has_errors);

#endif
