#ifndef COMMON_SOLVER_NOISE_GILLESPIE_DIRECT_H
#define COMMON_SOLVER_NOISE_GILLESPIE_DIRECT_H

#include "common/solver/noise/statistics/estimates.h"

/* Gillespie's direct method (1977), for models whose variables are constant between events. Its
 * paths are exact, also if the rates change with the time (thinning.h). One thread's workspace.
 *
 * An *epoch* is a time span without marks, other than those that record a value. The paths of a
 * group pass through each epoch one after another, 64 at a time. In each *round*, every lane moves
 * to its own next event. A lane whose path has reached the end of the epoch takes the next path.
 * The marks between the epochs, and all conditions, are handled as for paths with steps. */

struct direct;

/* Borrows its arguments; returns owned. `m` is the model of the job. */
struct direct *direct_create(const struct model *m, struct mesh *mesh, const struct quantities *q,
                             enum isa isa);
void direct_destroy(struct direct *d);

/* Solves the point that the mesh has loaded. After a failure, its results are not valid. */
enum path_outcome direct_solve(struct direct *d, struct point_table *points, size_t point);

#endif
