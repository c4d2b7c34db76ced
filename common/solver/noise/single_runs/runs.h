#ifndef COMMON_SOLVER_NOISE_SINGLE_RUNS_RUNS_H
#define COMMON_SOLVER_NOISE_SINGLE_RUNS_RUNS_H

#include "common/solver/noise/statistics/quantities.h"

/* Solves jobs whose outputs are samples of a few paths. A *run* is one path of one point, and takes
 * one lane. Its *twin* follows the same Brownian motion with double steps, and gives the errors.
 * One thread's workspace.
 *
 *   runs.c          which runs form a block, and which must be repeated
 *   supervisor.h    follows the runs of one block, and decides on their steps
 *   step_plan.h     these decisions
 *   probes.h        the measurements behind them
 *   pulses.h        the shorter steps within a pulse
 *   mixing.h        the noises that need shorter steps in a longer run
 *   run_block.h     the integration
 *   run_layout.h    the width of its rows
 *   brownian.h      its random increments
 *   run_errors.h    the results and their errors
 *   control_run.h   those of means that are not stationary */

struct runs;

/* Borrows its arguments; returns owned. The mesh serves as a pattern for those of the lanes. */
struct runs *runs_create(const struct model *m, const struct mesh *pattern,
                         const struct quantities *quantities, enum isa isa);
void runs_destroy(struct runs *r);

/* Solves the listed points, and sets outcome[point] of those that fail. The `fraction` of the pace
 * counts in points. Returns -1 if it was cancelled. */
int runs_solve(struct runs *r, struct point_table *points, const size_t *list, size_t count,
               enum path_outcome *outcome);

#endif
