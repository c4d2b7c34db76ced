#ifndef COMMON_HILL_METHODS_CHOICE_H
#define COMMON_HILL_METHODS_CHOICE_H

#include "common/hill/methods/phase/phase.h"
#include "common/hill/methods/propagator/propagator.h"

/* Chooses between the propagator and the phase function. The costs are nanoseconds on a reference
 * machine. They follow from the problem alone, so that every machine makes the same choice. */

/* Returns the phase function, set up and owned, if it is the better method. Otherwise returns NULL,
 * and *why_not is static text. `coarse` is the subdivision that the propagator would use. */
struct phase *choice_try_phase(const struct ivp *ivp, struct subdivision coarse,
                               const char **why_not);

#endif
