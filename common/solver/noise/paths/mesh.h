#ifndef COMMON_SOLVER_NOISE_PATHS_MESH_H
#define COMMON_SOLVER_NOISE_PATHS_MESH_H

#include "common/solver/method/point_times.h"
#include "common/solver/noise/scheme/scheme.h"
#include "common/solver/noise/paths/time_scan.h"

/* What all paths of one point share: its numbers, and its time steps. A *mark* is something that
 * happens at a fixed time. The marks of one instant begin a *segment*, whose steps are equal.
 * Steps are coarse ones, unless they are called fine. One thread's workspace; transparent. */

#define FINE_PER_COARSE 4

/* In the order of an instant (client/docs/events.md). */
enum mark_kind {
    MARK_RECORD,
    MARK_CLOSE_BEFORE,
    MARK_OPEN_BEFORE,
    MARK_JUMP, /* events may occur */
    MARK_CLOSE_AFTER,
    MARK_OPEN_AFTER,
    MARK_PIECE, /* the step size changes */
};

struct mark {
    double time;
    enum mark_kind kind;
    size_t observable, element;
};

struct mesh_segment {
    double begin, step, step_max;
    size_t first_mark;
    uint64_t first_step;
};

/* The numbers of the marks at which an observable begins and ends to collect. */
struct mesh_window {
    size_t open, close;
};

struct mesh {
    const struct scheme *scheme;
    struct time_scan scan; /* has the span, the limit on the steps, and the pace */
    struct variable_values *parameter;
    double seed, position, stated_step;    /* as in struct model_noise */
    const double *initial, *lower, *upper; /* [state_count] */
    const double *occurs_at_start;         /* [event_count] */
    const double *times;                   /* of the series */
    struct mark *mark;
    struct mesh_window *window;   /* [observable_count] */
    struct mesh_segment *segment; /* [segment_count + 2] then the last instant, and its end */
    size_t segment_count;
    uint64_t steps;
    double run_steps_max; /* of a single run, which chooses its steps itself */

    double density; /* steps per span, apart from those that short segments add */
    struct evaluator *evaluator;
    double *number, **column;
    struct point_times *point_times;
    struct buf marks, pieces;
    struct mesh_segment *own_segment; /* `segment`, unless that is borrowed */
};

/* Borrows all its arguments. `m` is the model of the job. */
void mesh_init(struct mesh *mesh, const struct model *m, const struct scheme *s,
               const struct time_functions *functions, struct pace *pace);
void mesh_fini(struct mesh *mesh);

/* Evaluates the numbers of a point, and checks its times. */
enum path_outcome mesh_load_point(struct mesh *mesh, const struct point_table *points,
                                  size_t point);

/* The same without the marks, so the span ends at the final time. */
void mesh_load_numbers(struct mesh *mesh, const struct point_table *points, size_t point);

/* Loads a point. If it has the same marks and segments as `other`, it borrows them and sets
 * *is_shared. Otherwise the point must be loaded in the usual way. */
enum path_outcome mesh_share(struct mesh *mesh, const struct point_table *points, size_t point,
                             const struct mesh *other, bool *is_shared);

/* Both find the segments of that point. The second also gives them the longest steps. */
enum path_outcome mesh_find_segments(struct mesh *mesh);
enum path_outcome mesh_divide(struct mesh *mesh);

/* Multiplies the number of steps by about `factor`. The longest path so far took `steps_taken`. */
enum path_outcome mesh_refine(struct mesh *mesh, double factor, double steps_taken);

/* The longest step of a single run, whose twin then takes coarse steps. */
static inline double mesh_limit_run_step(const struct mesh_segment *s)
{
    return s->step_max / 2;
}

/* How far from its ends a step of this size evaluates the functions of time. */
static inline double mesh_find_margin(const struct mesh *mesh, double time, double step)
{
    const double margin = time_scan_margin(&mesh->scan, fabs(time) + step);
    return margin < step / 4 ? margin : step / 4;
}

#endif
