#ifndef COMMON_SWEEP_REFINE_H
#define COMMON_SWEEP_REFINE_H

#include "common/executor/executor.h"

/* "solver": "refine" solves a subset of the grid and interpolates the other points. It works above
 * the methods: a solved point has the result that executor_block would give it.
 *
 * Each cell of the grid (common/job/cells.h) is refined as a whole, so no result depends on how
 * calls divide the grid. A call for a part of a cell costs as much as the cell, unless the executor
 * still has it from an earlier call. */

/* Returns false also if slices solve the grid, since they already share work between points. */
bool refine_applies(const struct plan *plan);

/* Whether refinement would apply if this job, which has the default solver, asked for it. */
bool refine_would_apply(const struct job *job, const struct plan *plan);

/* As sweep_tile, for a plan to which refinement applies. */
[[nodiscard]] int refine_block(struct executor *e, const struct job *job,
                               const struct job_tile *rectangle, const struct arrays *out,
                               struct progress *progress, struct err *err);

#endif
