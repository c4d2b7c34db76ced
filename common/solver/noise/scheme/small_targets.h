#ifndef COMMON_SOLVER_NOISE_SCHEME_SMALL_TARGETS_H
#define COMMON_SOLVER_NOISE_SCHEME_SMALL_TARGETS_H

#include "common/solver/noise/scheme/sde.h"

/* A Brownian bridge treats a threshold as a plane. A target that is smaller than the random motion
 * in one step thus acts as if it had the size of that motion. In two dimensions, the resulting bias
 * falls only like 1/log h, so two step sizes h agree although both are wrong. */

/* Returns a truth value: whether the path is next to such a target. The target is the region in
 * which `distance` is negative. */
node_id small_targets_test(const struct sde *e, node_id distance);

#endif
