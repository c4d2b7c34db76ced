#ifndef COMMON_SOLVER_NOISE_NOISELESS_H
#define COMMON_SOLVER_NOISE_NOISELESS_H

#include "common/solver/method/method.h"
#include "common/solver/noise/statistics/combinations.h"

/* The points at which the noise vanishes, as it does where an axis of intensities starts at 0. All
 * their paths are equal, so the deterministic methods solve one of them. Those are faster, and
 * recognise chaos and stiffness. One thread's workspace. */

struct noiseless;

/* Borrows its arguments; returns owned. The methods are planned when they are first needed. */
struct noiseless *noiseless_create(const struct model_problem *problem,
                                   const struct combinations *combinations, enum isa isa);
void noiseless_destroy(struct noiseless *n);

/* Whether the parameters make every noise term and every rate 0, or these have no time to act;
 * whether the start is fixed; and whether another method accepts what remains. */
bool noiseless_applies(struct noiseless *n, const struct variable_values *parameter, bool has_span);

/* Stores the statistics of such a point. `times` are those of its series. Returns -1 if it was
 * cancelled. */
int noiseless_solve(struct noiseless *n, struct point_table *points, size_t point,
                    const double *times, const struct progress *progress);

#endif
