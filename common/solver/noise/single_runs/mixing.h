#ifndef COMMON_SOLVER_NOISE_SINGLE_RUNS_MIXING_H
#define COMMON_SOLVER_NOISE_SINGLE_RUNS_MIXING_H

#include "common/model/noise.h"

/* A noise is *mixing* if it drives several states, each with a factor that depends on another
 * state. A random rotation of a spin is an example. Such a noise can conserve a nonlinear quantity,
 * which the numerical steps do not. The roots in the Langevin equations of reactions do not count,
 * because reactions conserve only sums. */

/* Returns an owned flag for each state that such a noise drives, or NULL if there is none. */
bool *mixing_find_states(const struct model *m);

#endif
