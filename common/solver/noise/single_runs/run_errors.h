#ifndef COMMON_SOLVER_NOISE_SINGLE_RUNS_RUN_ERRORS_H
#define COMMON_SOLVER_NOISE_SINGLE_RUNS_RUN_ERRORS_H

#include "common/solver/noise/statistics/quantities.h"
#include "common/solver/noise/single_runs/control_run.h"
#include "common/solver/noise/single_runs/run_block.h"

/* Stores the results of the runs in a block, with their errors.
 *
 * By default, an error refers to the path of its run. It is a multiple of the largest distance from
 * the twin during the whole run, because the two may agree by chance at any one time. For a value
 * that has decayed, the largest relative distance gives a smaller bound.
 *
 * A motion that has parted the two, even briefly, amplifies errors. They may then make the same
 * jumps between two wells, while the exact path makes others. So the error of such a mean or count
 * is at least its statistical error (observers/time_average.h). A mean without a finite one
 * includes its fluctuation. Neither applies if a transient or a drive explains it (control_run.h).
 *
 * Under statistical control, only means and counts have errors, and the twin adds the bias of the
 * step to them. Under local control, there are no twins and no errors. */

struct run_errors;

/* Borrows its arguments; returns owned. */
struct run_errors *run_errors_create(struct run_block *b, const struct quantities *quantities);
void run_errors_destroy(struct run_errors *e);

/* Is called when the block has started. */
void run_errors_start(struct run_errors *e);

/* Compares these lanes with their twins, and extends their averages. It must be called at the end
 * of each segment, before the marks. */
void run_errors_observe(struct run_errors *e, path_set lanes);

/* As run_block_advance, but it also observes all lanes every few steps. */
void run_errors_advance(struct run_errors *e, uint64_t steps);

/* Stores the samples of a lane whose run has ended. Any `doubts` make its errors infinite. Fills
 * `control` if the run needs a control run. */
void run_errors_store(struct run_errors *e, uint64_t lane, cause_set doubts,
                      struct point_table *points, size_t point, struct control_run *control);

/* Takes its place for a lane that is such a control run. */
void run_errors_revise(const struct run_errors *e, uint64_t lane,
                       const struct control_run *control);

#endif
