#ifndef COMMON_SOLVER_NOISE_SCHEME_NARROW_PULSES_H
#define COMMON_SOLVER_NOISE_SCHEME_NARROW_PULSES_H

#include "common/solver/noise/scheme/scheme.h"

/* A rate, a condition or a signal may have a pulse in a narrow range of a state, as in
 * exp(-(x/w)^2) or (x > a)*(x < b). Steps of both sizes can pass over it without any trace.
 *
 * Returns an owned list with a function of the states for each pulse. It is positive if the drift
 * is about to carry a path over the whole pulse in one step, and it may be NaN. The search finds
 * pulses in one expression, such as x or x - y, whose widths depend only on the parameters. */
struct node_list narrow_pulses_write_tests(const struct scheme *s);

#endif
