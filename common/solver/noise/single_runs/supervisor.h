#ifndef COMMON_SOLVER_NOISE_SINGLE_RUNS_SUPERVISOR_H
#define COMMON_SOLVER_NOISE_SINGLE_RUNS_SUPERVISOR_H

#include "common/solver/noise/statistics/quantities.h"
#include "common/solver/noise/single_runs/control_run.h"
#include "common/solver/noise/single_runs/step_plan.h"

/* Makes one attempt at each run of a block. Unless the job states the step, a run first has short
 * *trials*, until one of them has found a step that is short enough. The run itself is then probed
 * throughout. Its step follows the solution, and if it has been much too long, the run must be
 * repeated. What happens to a run depends only on its own numbers and on the count of its steps. */

enum run_stage { RUN_IN_TRIAL, RUN_READY, RUN_ENDED };

struct run {
    size_t point, path;
    const struct run *of_point; /* [paths] all runs of its point */
    enum run_stage stage;
    enum path_outcome outcome; /* of a run that has ended */
    struct step_plan plan;     /* it has no stretch before the first attempt */
    double steps;              /* the expected number */
    int overshoots;            /* the attempts that have ended with one (scheme.h) */
    double overshoot_step;     /* of the first of them */
    bool is_thrown;            /* shorter steps have not prevented them */
    bool has_diverged, has_lost_twin;
    /* Once this is needed, the results are stored, and the run continues as its control run. */
    struct control_run control;
};

struct supervisor;

/* Borrows its arguments; returns owned. The mesh may be that of any point. */
struct supervisor *supervisor_create(const struct model *m, const struct mesh *mesh,
                                     const struct quantities *quantities, enum isa isa);
void supervisor_destroy(struct supervisor *s);

/* Returns how many of so many waiting runs should form a block. */
size_t supervisor_choose_count(struct supervisor *s, size_t runs);

/* Attempts runs of one stage, each with the mesh of its point. A run that succeeds moves to the
 * next stage, and finally stores its results in the table. The others have failed, or have a new
 * plan.
 *
 * Returns PATHS_DONE or PATHS_CANCELLED, unless the block has several runs, and one of them has met
 * a fault that cannot be traced to its lane. The unfinished runs are then unchanged. */
enum path_outcome supervisor_attempt(struct supervisor *s, struct run *const *run,
                                     const struct mesh *const *mesh, size_t count,
                                     struct point_table *points);

#endif
