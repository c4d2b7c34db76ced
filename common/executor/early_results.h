#ifndef COMMON_EXECUTOR_EARLY_RESULTS_H
#define COMMON_EXECUTOR_EARLY_RESULTS_H

#include "common/executor/model_outputs.h"
#include "common/results/point_failure.h"
#include "common/solver/method/point_listener.h"

/* Gives the caller of an executor the results of finished points before the call ends. They have
 * the same bytes as at its end. The call must be solved by a model plan, and its points must have
 * grid indices.
 *
 * The caller sets the first three members, perhaps listener.saved, and the executor's
 * `early_results`. All other members start as zeros. */

enum early_stage { EARLY_OPEN, EARLY_POSTPONED, EARLY_FINISHED, EARLY_DELIVERED };

struct early_results {
    /* Receives results with their indices in the grid, perhaps repeatedly. */
    void (*deliver)(void *arg, const uint64_t *index, size_t count, const struct arrays *results);
    void *arg;
    size_t points_left; /* at most; the last batch is not delivered when it ends */

    struct point_listener listener; /* has the states of lines */
    struct point_failure failure;   /* the first one that was delivered, if any */

    struct early_batch {
        const struct job *job;
        struct point_table *table; /* NULL between batches */
        struct model_outputs *outputs;
        uint8_t *stage;   /* [point] */
        uint32_t *cpu_ms; /* [point] */
        struct running_points running;
        uint32_t group_ms;   /* since a point has last finished */
        uint32_t blocked_ms; /* since the running points have begun to block their group */
    } batch;
};

/* ---- for the caller, within its yield function ---- */

/* Delivers the points that have finished since the last such call. A failed point waits until
 * `failure` has its reason or that of an earlier point. */
void early_results_collect(struct early_results *r);

/* Adds processor time to each of the running points. */
void early_results_charge(struct early_results *r, uint32_t cpu_ms);

struct running_point {
    uint64_t index; /* in the grid */
    uint32_t cpu_ms;
    char parameters[160]; /* as in "a = 1, b = 2" */
};

/* Lists at most `limit` running points, the slowest first. Returns their number. */
size_t early_results_list_slowest(const struct early_results *r, struct running_point *out,
                                  size_t limit);

/* ---- for the executor, around each batch; r may be NULL ---- */

void early_results_begin(struct early_results *r, const struct job *job, struct point_table *table,
                         struct model_outputs *outputs);
/* `results` is NULL if the batch was stopped. */
void early_results_end(struct early_results *r, const struct arrays *results);

#endif
