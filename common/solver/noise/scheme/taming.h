#ifndef COMMON_SOLVER_NOISE_SCHEME_TAMING_H
#define COMMON_SOLVER_NOISE_SCHEME_TAMING_H

#include "common/solver/noise/scheme/sde.h"

/* In an exponential integrate-and-fire neuron, a term exp(v) drives v to the threshold of an event
 * faster than any affordable step can follow. Such a term is *tamed*: it is limited so that the
 * runaway takes a few steps. The limit grows like 1/h, so the event is delayed by a time of the
 * order of the step size h, which the comparison of two step sizes reveals as a bias. */

/* Tames the drift, and sets `slow_drift` and `is_tamed`. */
void taming_apply(struct sde *e);

#endif
