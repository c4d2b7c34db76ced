#ifndef COMMON_EXECUTOR_INTERNAL_H
#define COMMON_EXECUTOR_INTERNAL_H

#include "common/executor/executor.h"
#include "common/executor/job_model.h"
#include "common/executor/model_outputs.h"
#include "common/solver/plan/model_plan.h"

/* Between executor.c (the guard and the cache), block.c, points.c and trajectory.c, which solve
 * slices, and model_batch.c and model_trajectory.c, which solve model plans. */

enum {
    CACHED_SLICES = 8,        /* for later calls with the same outer values */
    CACHED_SLICES_MAX = 2048, /* if they are interleaved, and fit into ... */
    CACHED_BYTES = 36 << 20,
    CACHED_WORKSPACE_SLICES = 64, /* a job with more keeps only the workspaces in use */
};

/* A workspace for the plan of one range of a slice. */
struct range_solver {
    struct range_solver *next;
    unsigned range;
    struct solver *solver;
};

struct cached_slice {
    double at[JOB_AXES_MAX];
    struct slice *slice; /* the plan's shared one, or owned; NULL if it was refused */
    struct err refusal;
    struct range_solver *solvers;
};

/* The workspace of a model plan. Its members are created on demand, so zeros are valid. */
struct model_batch {
    struct model_solver *solver;
    struct model_outputs *outputs;
    struct point_table table;
};

struct executor_cache {
    struct cached_slice *slices[CACHED_SLICES_MAX]; /* the most recently used first */
    size_t slice_count;
    struct point_scratch *scratch; /* points.c */
    bool has_refused_slice;        /* during this call */
    /* This is created when first needed, if the plan lacks it. */
    struct model_plan *model_plan;
    bool has_sought_model_plan;
    struct route *route; /* if the plan has none */
    struct router *router;
    struct model_batch batch;
    struct model_trajectory *trajectory; /* of the last call */
    struct refined_cell *cells;          /* refine.c */
};

/* Runs work under the executor's arena. Unlike arena_run, a failure of work keeps the cache. */
int executor_run(struct executor *e, arena_work *work, void *arg, struct err *err);

/* The same, with plan_of_grid as the executor's plan. */
int executor_run_on_grid(struct executor *e, arena_work *work, void *arg, struct err *err);

/* Returns the slice with the outer values of `point`, [axis]. Before it sets one up, it shrinks the
 * cache so that at most `capacity` slices are held, unless the job's slices are interleaved.
 * Borrowed until the next call. */
struct cached_slice *executor_find_slice(struct executor *e, const double *point, size_t capacity);

/* Returns the workspace for a range of a slice that was not refused, or NULL. */
struct solver *executor_find_solver(struct cached_slice *c, unsigned range, struct err *err);

/* Keeps the first reason of a call, with the outer values. Ignores "". */
void executor_note_failure(struct executor *e, const struct cached_slice *c, const char *reason);

/* A solver_yield_fn for a struct progress whose `done` points precede the solver's call. */
int executor_yield(void *progress, size_t points_done);

/* Returns NULL if no method accepts the model. Borrowed until the executor's arena is freed. */
const struct model_plan *executor_find_model_plan(struct executor *e);

/* Returns NULL unless both slices and a model can solve the job. */
struct router *executor_find_router(struct executor *e);

/* Sets the error of a call that yield has stopped; returns -1. */
int executor_stopped(struct err *err);

/* ---- retry.c; these run under executor_run ---- */

/* Points that slices have solved: a rectangle of the grid, or else scattered ones. */
struct solved_points {
    const struct job_tile *rectangle;
    const struct point_set *points;
    size_t count;
    const struct arrays *out;
};

/* Solves the failed ones by the model plan, if that may help, and updates the executor's reason. */
int executor_retry(struct executor *e, struct solved_points solved, struct progress *progress,
                   struct err *err);

/* Points of one range of a slice that have been solved: a block, or else (q[i], a[i]). */
struct solved_part {
    struct cached_slice *slice;
    unsigned range;
    const struct block *block;
    const double *q, *a;
    size_t count;
    const struct arrays *out;
    struct layout layout; /* of a block in `out` */
};

/* Solves the limited ones again if their plan took a shortcut. Returns -1 if yield stopped it. */
int executor_retry_limited(struct executor *e, const struct solved_part *part,
                           struct progress *progress);

/* ---- model_batch.c ---- */

/* Returns the table, reset for the next batch: `count` points, or as many as a batch may have. */
struct point_table *model_batch_begin(struct model_batch *b, const struct model_plan *plan,
                                      size_t count);
void model_batch_fini(struct model_batch *b);

/* Keeps the first reason of a call, with the parameters of its point. */
void model_batch_note_failure(struct executor *e, const struct point_table *t);

/* As executor_block and executor_points, under executor_run. */
int model_batch_block(struct executor *e, const struct job_tile *rectangle,
                      const struct arrays *out, struct progress *progress, struct err *err);
int model_batch_points(struct executor *e, const struct point_set *points, bool is_alone,
                       const struct arrays *out, struct progress *progress, struct err *err);
/* The same for points of the grid, numbered in its C order. */
int model_batch_subset(struct executor *e, const uint64_t *index, size_t count,
                       const struct arrays *out, struct progress *progress, struct err *err);

/* ---- model_trajectory.c ---- */

/* As a variable of a request: the derivative of the first one. */
#define TRAJECTORY_FIRST_DERIVATIVE SIZE_MAX

/* Returns an owned copy of the model whose outputs are the requested series. */
struct model *model_trajectory_derive(const struct model *from, const struct trajectory_request *r,
                                      double start);

/* These run under executor_run. */
int model_trajectory_solve(struct executor *e, const struct trajectory_request *r, uint8_t *status,
                           struct err *err);
void model_trajectory_span(struct executor *e, const double *coordinates, double span[2]);
double model_trajectory_period(struct executor *e, const double *coordinates);
/* Returns whether a tabulated function is undefined at the time t. */
bool model_trajectory_exceeds_table(struct executor *e, const double *coordinates, double t);
void model_trajectory_destroy(struct model_trajectory *d);

#endif
