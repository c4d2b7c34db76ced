#ifndef COMMON_SOLVER_NOISE_ENSEMBLE_REFINEMENT_H
#define COMMON_SOLVER_NOISE_ENSEMBLE_REFINEMENT_H

#include "common/solver/noise/ensemble/ensemble.h"
#include "common/solver/noise/statistics/estimates.h"

/* Chooses the step size of a point. An *attempt* integrates ever larger groups of paths on one
 * mesh, and ends as soon as the survey or the estimates reject that mesh. Most rejections thus cost
 * only one block. The next attempt starts again with more steps.
 *
 * The two step sizes of an attempt may agree by accident, as happens somewhere in every large
 * sweep. So the first block must also pass on the next finer mesh. */

/* Borrows all its parts. */
struct refinement {
    struct mesh *mesh;
    struct ensemble *ensemble;
    struct estimates *estimates;
    double attempt_began_ns; /* on the pace, for the current attempt */
};

/* Solves the point that the mesh has loaded. After a failure, its results are not valid. */
enum path_outcome refinement_solve(struct refinement *r, struct point_table *points, size_t point);

#endif
