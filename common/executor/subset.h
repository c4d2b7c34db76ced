#ifndef COMMON_EXECUTOR_SUBSET_H
#define COMMON_EXECUTOR_SUBSET_H

#include "common/executor/executor.h"

/* For sweeps that select points of the grid themselves. */

/* Runs work under the executor's arena, with plan_of_grid as the executor's plan. Unlike with
 * arena_run, a failure of work frees nothing. Only work may call the functions below. */
[[nodiscard]] int executor_run_on_grid(struct executor *e, arena_work *work, void *arg,
                                       struct err *err);

/* As executor_block, for the points with these indices in the C order of the grid. The grid must be
 * solved by a model plan. */
[[nodiscard]] int executor_subset(struct executor *e, const uint64_t *index, size_t count,
                                  const struct arrays *out, struct progress *progress,
                                  struct err *err);

/* Returns memory that the executor keeps for the sweep between calls. It is zero at first, and
 * again after the arena has been freed. `bytes` must always be the same. */
void *executor_sweep_memory(struct executor *e, size_t bytes);

#endif
