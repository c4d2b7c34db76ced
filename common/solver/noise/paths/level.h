#ifndef COMMON_SOLVER_NOISE_PATHS_LEVEL_H
#define COMMON_SOLVER_NOISE_PATHS_LEVEL_H

#include "common/solver/noise/scheme/kernel.h"
#include "common/solver/noise/paths/mesh.h"
#include "common/solver/stepping/events.h"

/* A block of 64 paths while it is integrated with one of the two step sizes.
 *
 *   level.c       the rows, the inputs of the codes, and a step
 *   records.c     the observables of each path
 *   peak_records.c  those with peak(x, drop)
 *   instant.c     the conditions and events at one time
 *   bridges.c     the crossings of thresholds within a step */

/* The initial distance of a path that starts on a threshold and moves away from it. */
#define DEPARTING TINY

/* The part of a level's state that belongs to the block, apart from its first rows. */
struct block_view {
    struct path_streams *streams;
    const uint32_t *path; /* [lane] the place of its path in `observed` */
    path_set *live;
    path_set *holds;   /* [threshold] its comparison is true */
    path_set *unfound; /* [watch] of first(condition) */
    size_t marks_passed;
};

struct threshold_work {
    path_set watched; /* a crossing could have an effect */
    path_set crossed; /* in this step, and not handled yet */
    path_set entered, outside;
};

/* How often each lane has crossed a threshold. A *reversal* is a change of its comparison that
 * undoes one of the previous step. As many crossings are missed as there are reversals, and both
 * numbers are proportional to the step size. */
struct crossing_counts {
    path_row recent;      /* since the caller has set it to 0 */
    path_row total;       /* since the start, as is ... */
    path_row reversals;   /* ... this sum, to which each adds the inverse of its step size */
    path_set has_changed; /* in the last step */
};

/* What differs between the lanes if each has its own point (run_block.h). */
struct lane_points {
    path_row begin, step; /* of the present step */
    const struct mesh *mesh[PATH_LANES];
    path_set *open;                    /* [observable_count] its window is open */
    struct crossing_counts *crossings; /* [moving_count] */
    const struct level *leader;        /* of twins: the level of their runs; otherwise NULL */
    size_t count;                      /* of the lanes in use */
};

struct level {
    path_row time, offset;      /* of each lane, for the codes of events */
    struct lane_points *points; /* borrowed; NULL if all lanes belong to the point of `mesh` */
    const struct scheme *scheme;
    const struct mesh *mesh;
    const struct noise_kernel *kernel;
    code_runner *run;
    struct block_view block;
    path_row *rows, *results;
    double step, fine_step;
    double loaded_step; /* that of the inputs in the rows */
    double **observed;  /* [observable_count][length][capacity] */
    size_t capacity;    /* paths */
    struct peak_record *peak;
    size_t peak_count;

    enum path_outcome outcome;
    path_set interrupted; /* the lanes with a crossing in the last step */
    bool has_jumped;      /* since the last step */
    bool is_rough;        /* the condition of a noisy event has stayed true */
    double *reset_count;  /* [size] within steps, summed over the lanes */
    double latest_end;    /* of the paths that ended early */

    struct threshold_work *threshold;
    struct events events;
    const double *event_time;      /* [lane] while the events of an instant occur */
    path_row *fraction;            /* [moving_count] of the step, at which each crossing occurs */
    struct variable_values *state; /* [state_count] the rows, as the inputs of an evaluator */
    struct variable_values *parameter;
    double *input_value, **column;
};

static inline const struct mesh *level_find_mesh(const struct level *l, uint64_t lane)
{
    return l->points != NULL ? l->points->mesh[lane] : l->mesh;
}

static inline double level_find_step(const struct level *l, uint64_t lane)
{
    return l->points != NULL ? l->points->step[lane] : l->step;
}

/* The time at which the step of a lane begins. */
static inline double level_find_begin(const struct level *l, uint64_t lane, double common_time)
{
    return l->points != NULL ? l->points->begin[lane] : common_time;
}

static inline void level_count_crossings(struct level *l, size_t threshold, path_set lanes)
{
    FOR_PATHS (k, l->points != NULL ? lanes : 0) {
        l->points->crossings[threshold].recent[k]++;
        l->points->crossings[threshold].total[k]++;
    }
}

/* ---- level.c ---- */

/* Borrows the mesh; returns owned. */
struct level *level_create(const struct mesh *mesh, enum isa isa, size_t capacity);
void level_destroy(struct level *l);

/* Prepares for new paths of the mesh's point, and sets their observables to "not found". */
void level_begin(struct level *l, size_t paths);
void level_set_step(struct level *l, double step, double fine_step);

/* Writes the inputs that do not depend on the time. */
void level_load_fixed(struct level *l, const struct code_inputs *in);

/* For lanes with their own points. Writes the inputs of the step, those of the time or the others,
 * to rows of `width` numbers. These rows also hold the times and the sizes of the steps. */
void level_load_step_rows(struct level *l, bool are_timed, double *rows, size_t width);

/* These write the inputs that depend on the time: for all lanes, or from l->time and l->offset. */
void level_load_time(struct level *l, const struct code_inputs *in, double time, double offset);
void level_load_lane_times(struct level *l);

struct step_list {
    const double *time, *size, *offset; /* [count] */
    size_t count;
};

/* Writes the step's input j of the time to table[j * stride + k], for each listed step k. */
void level_tabulate(struct level *l, const struct step_list *steps, double *table, size_t stride);

/* Runs a code, if it is not NULL, into l->results. */
void level_run(struct level *l, const struct code *code);

/* Takes a step, whose increments and inputs have been written. */
void level_step(struct level *l, double time);

/* Completes a step whose code has run: handles its crossings, and moves the states to its end. */
void level_end_step(struct level *l, double time);

/* The approximate time of a step, on a core with AVX2. */
double level_step_ns(const struct scheme *s);

/* ---- records.c ---- */

/* Returns the lanes in which the window of an observable is open. */
path_set records_find_open(const struct level *l, size_t observable);

/* Performs a mark that records a value, or that opens or closes a window. */
void records_pass_mark(struct level *l, const struct mark *mark);

/* Performs a mark on one lane, if it records a value. */
void records_take_value(struct level *l, const struct mark *mark, uint64_t lane);

/* Records the state that is the node of an observable, as one of its elements. */
void records_take_states(struct level *l, size_t observable, size_t element, path_set lanes);

/* Ends the paths that have found all their observables. */
void records_end_complete(struct level *l, path_set lanes, const double *time);

/* These use the current states, and a time for each lane. */
void records_note_watch(struct level *l, const struct watch *w, path_set lanes, const double *time);
void records_end_paths(struct level *l, path_set lanes, const double *time);

/* ---- peak_records.c ---- */

/* The elements in `observed` of a value at a peak. Only the first is its result. */
enum peak_row {
    PEAK_ROW_TOP = 1,
    PEAK_ROW_BEFORE_TOP,
    PEAK_ROW_PREVIOUS,
    PEAK_ROW_PRESENT,
    PEAK_ROWS,
};

void peak_records_create(struct level *l);
void peak_records_destroy(struct level *l);
void peak_records_begin(struct level *l, size_t paths);

/* Returns the factor by which the steps are too long for the peaks that the lanes have had in so
 * many steps in all. Peaks count since the beginning, or since those of a lane were forgotten. */
double peak_records_find_excess(const struct level *l, path_set lanes, double steps);
void peak_records_forget(struct level *l, uint64_t lane);

/* Notes the current states of the lanes, with a time for each. */
void peak_records_follow(struct level *l, path_set lanes, const double *time, bool follows_reset);

/* ---- instant.c ---- */

/* For a struct events whose method is the level. */
extern const struct event_actions instant_actions;

/* Starts all 64 paths, before the first marks. */
void instant_start(struct level *l);

/* Performs the marks at the beginning of a segment. */
void instant_pass_marks(struct level *l, size_t segment);

/* Notes which conditions hold before a change; `at_start` is as for events_begin. */
void instant_begin(struct level *l, path_set at_start);

/* Updates the distances, the comparisons and the extrema of the lanes from their states. */
void instant_measure(struct level *l, path_set lanes);

/* Fires the watches that have become true since instant_begin, and those that their resets make
 * true. Returns the live lanes that were reset. */
path_set instant_fire(struct level *l, path_set lanes, const double *time);

/* Mirrors the lanes that have ended a step beyond a wall (walls.h), and returns them. */
path_set instant_reflect(struct level *l, double step_begin);

void instant_update_watched(struct level *l);

/* ---- bridges.c ---- */

/* Handles the crossings of the step from `time`, and corrects its results. */
void bridges_cross(struct level *l, double time);

#endif
