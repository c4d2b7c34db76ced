#ifndef WORKER_COMPUTE_TILE_INPUT_H
#define WORKER_COMPUTE_TILE_INPUT_H

#include "worker/compute/task.h"

/* Solves a task whose tile has an input: its rows of the job's table of points, followed by its
 * block of reused results (common/results/reused.h). Either may be empty. Reused results are
 * copied, unless their block is damaged, and the other points are solved. The method depends on the
 * tile alone, so the results are the same however the tile is cut into pieces.
 *
 * Returns what job_solver_solve would. */
int tile_input_solve(struct task *task, unsigned thread, struct progress progress);

/* Whether the task has an input, and its failed points get a second attempt. */
bool tile_input_retries_failures(const struct task *task);

#endif
