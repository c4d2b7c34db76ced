#ifndef COMMON_EXECUTOR_PLANNED_MODEL_H
#define COMMON_EXECUTOR_PLANNED_MODEL_H

#include "common/job/job.h"
#include "common/solver/plan/model_plan.h"
#include "common/solver/plan/route.h"

/* A job of either form as a model, and the plan of that model. Transparent and read-only. */
struct planned_model {
    const struct model *model;
    struct model *own_model; /* NULL if the model is the job's */
    struct model_axis axis[JOB_AXES_MAX];
    struct route *route;     /* NULL if there are no slices, or they are always better */
    struct model_plan *plan; /* NULL if no method computes the outputs */
};

/* Borrows the job. `slicing` is NULL if no slices solve it. Returns owned, or NULL if the job has
 * no model. `refusal`, which may be NULL, is set if it has a model but no plan. */
struct planned_model *planned_model_create(const struct job *job, const struct slicing *slicing,
                                           struct err *refusal);
/* The same for a job that has a model, whose trajectories `integrator` solves at the tolerance of
 * the job, which may differ from that of its model. */
struct planned_model *planned_model_create_with(const struct job *job,
                                                const struct model_method *integrator,
                                                struct err *refusal);
void planned_model_destroy(struct planned_model *m);

#endif
