/* See precondition_check.h. */
#include "common/solver/plan/precondition_check.h"

#include "common/model/analysis/preconditions.h"
#include "common/solver/method/point_listener.h"
#include "common/solver/method/point_subset.h"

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

static void fail_point(struct point_table *t, size_t point, const char *reason)
{
    point_table_reject(t, point, reason);
    point_listener_report(t, point);
}

static void fail_violations(const struct precondition_check *c, struct point_table *points,
                            bool *is_valid)
{
    double *number AUTO_FREE = mem_alloc(points->count + 1, sizeof *number);
    if (c->model != NULL)
        point_table_evaluate(points, c->evaluator, 0, points->count, &number, NULL);
    for (size_t i = 0; i < points->count; i++) {
        is_valid[i] = c->model == NULL || !(number[i] > 0); /* the methods explain a NaN */
        if (!is_valid[i])
            fail_point(points, i, c->model->output[(size_t)number[i] - 1].name);
    }
}

static int fail_ambiguous_waits(struct start_probe *probe, struct point_table *points,
                                bool *is_valid, const struct progress *progress)
{
    const struct model_event **culprit AUTO_FREE =
        mem_alloc(points->count + 1, sizeof(const struct model_event *));
    if (start_probe_run(probe, points, culprit, progress) != 0)
        return -1;
    for (size_t i = 0; i < points->count; i++) {
        if (culprit[i] == NULL || !is_valid[i])
            continue;
        struct buf reason AUTO_FINI = {0};
        preconditions_explain_start(culprit[i], &reason);
        fail_point(points, i, buf_text(&reason));
        is_valid[i] = false;
    }
    return 0;
}

int precondition_check_solve(const struct precondition_check *c, struct start_probe *probe,
                             struct point_solver next, struct point_table *points,
                             const struct progress *progress)
{
    if (c->model == NULL && probe == NULL)
        return point_solver_run(next, points, progress);
    bool *is_valid AUTO_FREE = mem_alloc(points->count + 1, sizeof *is_valid);
    fail_violations(c, points, is_valid);
    if (probe != NULL && fail_ambiguous_waits(probe, points, is_valid, progress) != 0)
        return -1;
    return point_subset_solve(next, points, is_valid, progress);
}
