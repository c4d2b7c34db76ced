#ifndef COMMON_SOLVER_METHOD_METHOD_H
#define COMMON_SOLVER_METHOD_METHOD_H

#include "common/base/buf.h"
#include "common/leaf/encoder.h"
#include "common/outputs/fields.h"
#include "common/solver/method/batch.h"
#include "common/solver/method/ivp.h"

/* The interface of an integration method. A method says whether it applies and what it would cost;
 * only the planner (plan/planner.c) compares methods. Shared data is immutable after setup and is
 * read by any number of threads, each with a workspace of its own. Indirect calls happen once per
 * batch, never per point.
 *
 * Every result must depend on the problem and the point alone: not on the batch, the thread, the
 * instruction set or a clock. */

struct method;

/* Costs are nanoseconds on a reference machine, computed from the problem alone, so that every
 * machine chooses the same method. */
struct estimate {
    const struct method *method;
    const char *declined; /* why the method does not apply (static text), or NULL */
    bool is_requested;    /* the job asks for this method, whatever it costs */
    double setup_ns, point_ns;
    /* For a method that leaves some points to another one: that method and its cost per point. */
    const struct method *fallback;
    double fallback_point_ns;
};

/* Where a method delivers the solution of a batch. */
struct results {
    struct fields *fields;       /* evaluates the outputs and stores them in the target */
    struct target target;        /* arrays for the points of the batch */
    struct leaf_encoder *leaves; /* accepts a whole tile as polynomials; NULL: points only */
};

struct method {
    const char *name;
    /* It is chosen if it costs less than this fraction of the best method so far. Uncertain
     * estimates have a fraction below 1. */
    double margin;
    bool is_unbounded;                     /* points may lie outside the ranges of the grid */
    const struct model_method *for_models; /* of the reference method: its counterpart */

    /* `best` is the best estimate of the methods before this one in the planner's table, or NULL.
     */
    struct estimate (*estimate)(const struct ivp *ivp, const struct estimate *best);

    /* Borrows ivp for the life of *shared, which is returned owned, and spec for the call. */
    int (*setup)(const struct ivp *ivp, const struct sweep_spec *spec,
                 const struct estimate *estimate, void **shared, struct err *err);
    void (*destroy)(void *shared);

    /* The expected time per point on this machine. For reports only: no choice may depend on it. */
    double (*point_cost_ns)(const void *shared);

    void *(*workspace_create)(const void *shared, enum isa isa);
    void (*workspace_destroy)(void *workspace);

    /* Returns -1 if progress->yield stopped it; the results are then undefined. */
    int (*solve)(void *workspace, const struct batch *batch, const struct results *results,
                 struct progress *progress);
};

static inline struct estimate estimate_declined(const char *reason)
{
    return (struct estimate){.declined = reason};
}

#endif
