#include "common/executor/job_model.h"

#include "common/job/convert.h"

struct job_model *job_model_create(const struct job *job, const struct slicing *slicing)
{
    struct model *own = job->model == NULL ? job_to_model(job) : NULL;
    if (job->model == NULL && own == NULL)
        return NULL;
    if (own == NULL && job->solver == JOB_GSL) { /* a crosscheck changes the job's tolerance */
        own = model_copy(job->model);
        own->tolerance = job->tolerance;
    }
    struct job_model *m = mem_alloc(1, sizeof *m);
    *m = (struct job_model){.model = own != NULL ? own : job->model, .own_model = own};
    for (size_t i = 0; i < job->axis_count; i++)
        m->axis[i] = (struct model_axis){job->axis[i].values.values, job->axis[i].values.count};
    m->route = slicing != NULL ? route_create(m->model, slicing) : NULL;
    return m;
}

void job_model_destroy(struct job_model *m)
{
    if (m == NULL)
        return;
    route_destroy(m->route);
    model_destroy(m->own_model);
    mem_free(m);
}
