#ifndef COMMON_SOLVER_METHOD_METHOD_H
#define COMMON_SOLVER_METHOD_METHOD_H

#include "common/base/err.h"
#include "common/simd/isa.h"
#include "common/solver/method/batch.h"
#include "common/solver/method/point_table.h"

/* The interface of a method that solves a model with any number of states and parameters. A method
 * computes some kinds of observables, and the planner chooses a method for each kind that the model
 * has. Shared data is immutable after setup; each thread has a workspace of its own.
 *
 * Every result must depend on the problem and the point alone: not on the batch, the thread, the
 * instruction set or a clock. */

struct model_axis {
    const double *value;
    size_t count;
};

/* Everything is borrowed for the life of the shared data. */
struct model_problem {
    const struct model *model;
    const struct model_axis *axis; /* [parameter_count] the grid; scattered points may leave it */
    /* The method for trajectories, for a method that integrates models derived from this one. */
    const struct method *integrator;
    const struct method *reference; /* the same if it is the reference method; otherwise NULL */
    /* All methods as one, for derived models with any observables. Its setup copies the problem. */
    const struct method *planner;
    bool is_search_stage; /* a search continues from the results of the model */
    bool is_nested_stage; /* it is a level of a nested result */
    bool is_variant;      /* it is a variant with or without its epsilons (epsilon/method.h) */
};

struct method {
    const char *name;
    bool (*computes)(const struct observable *o);

    /* *shared is returned owned, or NULL to leave the problem to the next method. A problem that no
     * other method could solve either is refused with ERR_JOB_REFUSED. */
    int (*setup)(const struct model_problem *problem, void **shared, struct err *err);
    void (*destroy)(void *shared);

    /* The expected time per point on this machine. It may solve trial points. For reports only. */
    double (*point_cost_ns)(const void *shared);

    void *(*workspace_create)(const void *shared, enum isa isa);
    void (*workspace_destroy)(void *workspace);

    /* Computes its observables for all points of the table. It reports progress->done plus its
     * completed points to progress->yield, and returns -1 if that stopped it. */
    int (*solve)(void *workspace, struct point_table *points, const struct progress *progress);
};

/* Whatever solves a table of points next: a method with its workspace, or the rest of a route. */
struct point_solver {
    int (*solve)(void *state, struct point_table *points, const struct progress *progress);
    void *state;
};

/* Returns as the `solve` of a method does. */
static inline int point_solver_run(struct point_solver solver, struct point_table *points,
                                   const struct progress *progress)
{
    return solver.solve(solver.state, points, progress);
}

static inline int progress_repeat(void *arg, size_t points_done)
{
    const struct progress *progress = arg;
    (void)points_done;
    return progress->yield != NULL && progress->yield(progress->arg, progress->done) != 0;
}

/* For work that completes no point: it yields to `progress`, which it borrows, without advancing.
 */
static inline struct progress progress_waiting(const struct progress *progress)
{
    return (struct progress){.yield = progress_repeat, .arg = (void *)progress};
}

#endif
