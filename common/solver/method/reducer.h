#ifndef COMMON_SOLVER_METHOD_REDUCER_H
#define COMMON_SOLVER_METHOD_REDUCER_H

#include "common/outputs/fields.h"
#include "common/solver/method/batch.h"
#include "common/solver/method/ivp.h"

/* Reductions over time, such as max(abs(z)), for methods that have no trajectory to read them from.
 * The planner sets up a chain of reducers, fastest first. Each handles the points that it can and
 * leaves the others to the next; the last one handles all. */

/* The points of a strip whose reductions are still to be computed. */
struct reduction_batch {
    struct strip *strip;         /* receives the values and errors */
    const double *q, *a;         /* [strip->count] parameter values */
    const double *q_coefficient; /* [strip->count]; NULL: all points have strip->q */
    char (*fault)[FAULT_BYTES];  /* [strip->count] receives the reason of a failure */
    uint16_t index[STRIP];       /* the remaining points, in increasing order */
    size_t count;
};

struct reducer_problem {
    const struct ivp *ivp;             /* borrowed for the life of the reducer */
    const struct sweep_spec *spec;     /* borrowed during setup */
    bool is_first;                     /* in the chain, so that it receives every point */
};

struct reducer {
    const char *name;
    bool is_complete; /* it leaves no points */

    /* Returns 0 with *shared NULL if the reducer does not apply. */
    int (*setup)(const struct reducer_problem *problem, void **shared, struct err *err);
    void (*destroy)(void *shared);
    double (*point_cost_ns)(const void *shared);

    void *(*workspace_create)(const void *shared, enum isa isa);
    void (*workspace_destroy)(void *workspace);

    /* Announces the coefficients q of the next rows, which are cheaper together. May be NULL. */
    void (*prepare_rows)(void *workspace, const double *q, size_t count);

    /* Removes the points that it completes from the batch. Returns -1 if yield stopped it. */
    int (*reduce)(void *workspace, struct reduction_batch *batch, const struct progress *progress);
};

enum { REDUCERS_MAX = 2 };

struct reducer_chain {
    const struct reducer *reducer[REDUCERS_MAX];
    void *shared[REDUCERS_MAX];
    size_t count;
};

void reducer_chain_fini(struct reducer_chain *chain);

/* One thread's workspaces for a chain, each created when a point first reaches it. */
struct reducers {
    const struct reducer_chain *chain; /* borrowed */
    enum isa isa;
    void *workspace[REDUCERS_MAX];
};

void reducers_fini(struct reducers *r);
void reducers_prepare_rows(struct reducers *r, const double *q, size_t count);

/* Computes the reductions of all points of batch->strip. Returns -1 if yield stopped it. */
int reducers_run(struct reducers *r, struct reduction_batch *batch,
                 const struct progress *progress);

#endif
