#ifndef WORKER_COMPUTE_SOLVE_H
#define WORKER_COMPUTE_SOLVE_H

#include "worker/compute/task.h"

/* Solves a task and those joined to it, into their results. Joined tiles share the solver's lanes,
 * which changes no byte. They are solved one after the other if their method cannot take scattered
 * points, or if the job is short of memory.
 *
 * `progress` counts the points of all of them. Returns what job_solver_solve would. */
int solve_task(struct task *task, unsigned thread, struct progress progress);

/* Returns the number of points of a task and those joined to it. */
size_t solve_count_points(const struct task *task);

#endif
