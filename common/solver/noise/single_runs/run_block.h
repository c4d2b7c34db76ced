#ifndef COMMON_SOLVER_NOISE_SINGLE_RUNS_RUN_BLOCK_H
#define COMMON_SOLVER_NOISE_SINGLE_RUNS_RUN_BLOCK_H

#include "common/solver/noise/paths/blocks.h"
#include "common/solver/noise/single_runs/brownian.h"
#include "common/solver/noise/single_runs/pulses.h"
#include "common/solver/noise/single_runs/run_layout.h"

/* Integrates up to 64 runs in lockstep, with the steps that its caller has chosen. Each lane has
 * its own point, time and step size, so no result depends on the other lanes. Transparent.
 *
 * A block of few runs takes its steps in narrow rows (run_layout.h). The levels keep their 64 lanes
 * for the marks and the events, and the states are copied between the two kinds of rows. */

/* The caller sets the members up to `depth` before the block starts. */
struct run_lane {
    const struct mesh *mesh;
    size_t path;
    bool has_lost_twin;
    /* A segment is divided into equal steps of at most `step`, which are halved `depth` times. */
    double step;
    int depth;
    struct pulse_limit pulse;
    size_t segment;
    uint64_t end;        /* the value of `taken` at which the segment ends */
    double longest_step; /* of all segments since the caller has set it to 0 */
};

/* The runs (LEVEL_FINE), or their twins (LEVEL_COARSE). */
struct run_side {
    struct lane_points points;
    struct level *level;
    struct path_block *paths;
    double *rows; /* those of the level, or the narrow ones */
    double *narrow_rows;
    size_t narrow_size; /* numbers */
    /* [scheme_count_checks][width] the largest since the caller set it to 0; for a score of the
     * fine side, its sum over the run. */
    double *overshoot;
};

struct run_block {
    /* Since `taken` had the value `origin`, at the time `begin`, a lane's steps have been equal. */
    _Alignas(64) path_row begin, origin, root; /* the last is the square root of the step size */
    struct run_side side[LEVELS];
    struct run_lane lane[PATH_LANES];
    const struct scheme *scheme;
    struct pace *pace;
    struct brownian *brownian;
    struct pulses *pulses; /* may be NULL */
    struct run_layout layout;
    path_row *parameter;
    enum isa isa;
    bool has_twins, uses_time;
    size_t capacity; /* lanes; it depends on the job alone */

    size_t count, width; /* the lanes that have started, and the length of a row */
    size_t side_count;
    code_runner *execute; /* NULL for the width 1, which uses the next */
    loops_runner *execute_loops;
    path_set running;
    uint64_t taken; /* steps */
    bool is_prepared, follows_pulses;
    double step_ns;
};

/* Borrows the mesh, which may be that of any point; returns owned. */
struct run_block *run_block_create(const struct model *m, const struct mesh *mesh, enum isa isa);
void run_block_destroy(struct run_block *b);

/* Returns how many of so many waiting runs should form a block. */
size_t run_block_choose_count(struct run_block *b, size_t runs);

static inline double *run_block_find_row(const struct run_block *b, size_t side, size_t row)
{
    return b->side[side].rows + row * b->width;
}

/* Returns the lanes whose paths have not ended by an event. */
static inline path_set run_block_find_live(const struct run_block *b, size_t side)
{
    return *b->side[side].level->block.live;
}

static inline double run_block_find_time(const struct run_block *b, uint64_t lane)
{
    const double step = b->side[LEVEL_FINE].points.step[lane];
    return b->begin[lane] + ((double)b->taken - b->origin[lane]) * step;
}

/* A level does not say which of its lanes has failed. */
static inline enum path_outcome run_block_find_outcome(const struct run_block *b)
{
    const enum path_outcome fine = b->side[LEVEL_FINE].level->outcome;
    return fine != PATHS_DONE || b->side_count == 1 ? fine : b->side[LEVEL_COARSE].level->outcome;
}

/* Starts the first `count` lanes at their initial times, and passes the marks there. A trial has no
 * twins, no shorter steps in pulses, and Brownian increments of its own. */
void run_block_start(struct run_block *b, size_t count, bool is_trial);

/* Gives a lane the increments of a later stretch (step_plan.h), and divides the rest of its segment
 * by its new step. `taken` must be a multiple of BROWNIAN_PERIOD. */
void run_block_begin_stretch(struct run_block *b, uint64_t lane, size_t stretch);

/* Moves these lanes from the end of a segment into the next one, and passes the marks there. */
void run_block_pass_marks(struct run_block *b, path_set lanes);

/* Writes the times and the increments of the runs' next step, unless it has done so already. */
void run_block_prepare(struct run_block *b);

/* Runs the code of a step on the rows as they are, without any events. */
void run_block_execute(struct run_block *b, size_t side);

/* Takes so many steps, unless a level fails. No segment may end before the last of them. */
void run_block_advance(struct run_block *b, uint64_t steps);

/* Whether the states of a lane are small enough to be squared, and its open means are finite. */
bool run_block_is_bounded(const struct run_block *b, size_t side, uint64_t lane);

/* Whether the run has skipped a pulse too often; see narrow_pulses.h. */
bool run_block_has_missed_pulse(const struct run_block *b, uint64_t lane);

void run_block_drop_twin(struct run_block *b, uint64_t lane);
void run_block_release(struct run_block *b, uint64_t lane);

#endif
