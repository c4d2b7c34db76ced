#include "common/executor/planned_model.h"

#include "common/job/convert.h"

/* Takes `own`, which may be NULL. */
static struct planned_model *create_unplanned(const struct job *job, struct model *own)
{
    struct planned_model *m = mem_alloc(1, sizeof *m);
    *m = (struct planned_model){.model = own != NULL ? own : job->model, .own_model = own};
    for (size_t i = 0; i < job->axis_count; i++)
        m->axis[i] = (struct model_axis){job->axis[i].values.values, job->axis[i].values.count};
    return m;
}

struct planned_model *planned_model_create(const struct job *job, const struct slicing *slicing,
                                           struct err *refusal)
{
    struct model *own = job->model == NULL ? job_to_model(job) : NULL;
    if (job->model == NULL && own == NULL)
        return NULL;
    struct planned_model *m = create_unplanned(job, own);
    m->route = slicing != NULL ? route_create(m->model, slicing) : NULL;
    model_plan_create(m->model, m->axis, &m->plan, refusal);
    return m;
}

struct planned_model *planned_model_create_with(const struct job *job,
                                                const struct model_method *integrator,
                                                struct err *refusal)
{
    struct model *own = model_copy(job->model);
    own->tolerance = job->tolerance;
    struct planned_model *m = create_unplanned(job, own);
    model_plan_create_with(&(struct model_problem){m->model, m->axis, integrator}, &m->plan,
                           refusal);
    return m;
}

void planned_model_destroy(struct planned_model *m)
{
    if (m == NULL)
        return;
    model_plan_destroy(m->plan);
    route_destroy(m->route);
    model_destroy(m->own_model);
    mem_free(m);
}
