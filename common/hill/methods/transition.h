#ifndef COMMON_HILL_METHODS_TRANSITION_H
#define COMMON_HILL_METHODS_TRANSITION_H

#include "common/solver/method/transition.h"

/* The polynomial propagator as a source of transition matrices. The general solver
 * derives Floquet outputs and late values from them. */
extern const struct transition_method hill_transition_method;

#endif
