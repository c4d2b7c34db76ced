/* See precondition_check.h. */
#include "common/solver/plan/precondition_check.h"

#include "common/model/analysis/preconditions.h"

/* The evaluator gives 0, or 1 plus the number of the first violated precondition. It gives NaN if
 * an earlier one is undefined. */
void precondition_check_init(struct precondition_check *c, const struct model_problem *problem)
{
    struct model *m = preconditions_derive(problem->model);
    *c = (struct precondition_check){.model = m};
    if (m == NULL)
        return;
    struct expr_graph *g = &m->graph;
    node_id number = node_constant(g, 0);
    for (size_t k = m->output_count; k > 0; k--) {
        const node_id violation = m->output[k - 1].node;
        number =
            node_where(g, violation, node_mul(g, node_constant(g, (double)k), violation), number);
    }
    c->evaluator = evaluator_create(m, &number, 1);
}

void precondition_check_fini(struct precondition_check *c)
{
    evaluator_destroy(c->evaluator);
    model_destroy(c->model);
}

static void explain_violations(const struct precondition_check *c, const struct point_table *points,
                               const char **reason)
{
    double *number AUTO_FREE = mem_alloc(points->count + 1, sizeof *number);
    point_table_evaluate(points, c->evaluator, 0, points->count, &number, NULL);
    for (size_t i = 0; i < points->count; i++)
        if (number[i] > 0) /* the methods explain a NaN */
            reason[i] = c->model->output[(size_t)number[i] - 1].name;
}

int precondition_check_solve(const struct precondition_check *c, struct start_probe *probe,
                             struct point_solver next, struct point_table *points,
                             const struct progress *progress)
{
    if (c->model == NULL && probe == NULL)
        return point_solver_run(next, points, progress);
    enum joint_state *state AUTO_FREE = mem_alloc(points->count + 1, sizeof *state);
    const char **reason AUTO_FREE = (const char **)mem_alloc(points->count + 1, sizeof *reason);
    if (c->model != NULL)
        explain_violations(c, points, reason);
    if (probe != NULL && start_probe_run(probe, points, state, reason, progress) != 0)
        return -1;
    const struct progress later = joint_run_advance(progress, state, points->count);
    return joint_run_conclude(next, points, state, reason, &later);
}
