/* See node_solver.h. */
#include "common/solver/interpolation/node_solver.h"

#include "common/base/extremes.h"
#include <math.h>

#define NODE_TOLERANCE     1e-3 /* of the job's, ... */
#define NODE_TOLERANCE_MIN 1e-13

void node_solver_fini(struct node_solver *s)
{
    if (s->plan != NULL) {
        s->plane->problem->planner->workspace_destroy(s->solver);
        s->plane->problem->planner->destroy(s->plan);
    }
    model_destroy(s->model);
}

bool node_solver_prepare(struct node_solver *s)
{
    const struct model_problem *job = s->plane->problem;
    if (s->model != NULL)
        return s->solver != NULL;
    struct model *m = s->model = model_copy(job->model);
    m->tolerance =
        find_lesser(m->tolerance, find_greater(NODE_TOLERANCE * m->tolerance, NODE_TOLERANCE_MIN));
    for (size_t i = 0; i < m->state_count; i++)
        m->state[i].atol *= m->tolerance / job->model->tolerance;
    if (job->planner->setup(&(struct model_problem){.model = m, .axis = job->axis}, &s->plan,
                            NULL) == 0)
        s->solver = job->planner->workspace_create(s->plan, s->isa);
    return s->solver != NULL;
}

static void read_nodes(const struct node_solver *s, const struct point_table *t,
                       struct node_value *out)
{
    const double tolerance = s->plane->problem->model->tolerance;
    const double slack = tolerance / s->model->tolerance;
    for (size_t k = 0; k < t->count; k++)
        for (size_t j = 0; j < s->model->observable_count; j++)
            for (size_t i = 0, length = s->model->observable[j].length; i < length; i++) {
                const double value = t->observed[j].value[k * length + i];
                const double error = t->observed[j].error[k * length + i];
                *out++ = (struct node_value){
                    value, !t->has_failed[k] && fabs(value) + error < INFINITY ? error : NAN,
                    find_greater(t->is_limited[k] ? 0 : slack * error, tolerance * fabs(value))};
            }
}

int node_solver_run(struct node_solver *s, uint64_t origin, const double *at, size_t count,
                    struct node_value *out, const struct progress *progress)
{
    double point[MODEL_PARAMETERS_MAX];
    struct point_table t;
    point_table_init(&t, s->model, count);
    point_table_reset(&t, count);
    int *steps AUTO_FREE = t.steps = mem_alloc(count, sizeof *steps);
    for (size_t k = 0; k < count; k++) {
        plane_write_point(s->plane, origin, at + 2 * k, point);
        for (size_t j = 0; j < s->model->parameter_count; j++)
            t.parameter[j][k] = point[j];
    }
    const int status = s->plane->problem->planner->solve(s->solver, &t, progress);
    if (status == 0)
        read_nodes(s, &t, out);
    s->steps = 0;
    for (size_t k = 0; k < count; k++)
        s->steps += steps[k] / (double)count;
    point_table_fini(&t);
    return status;
}
