/* See precondition_check.h. */
#include "common/solver/plan/precondition_check.h"

#include "common/model/analysis/preconditions.h"
#include "common/model/search.h"
#include "common/solver/method/point_listener.h"
#include "common/solver/method/point_subset.h"
#include <math.h>

/* A line of "carry" fails as a whole if its first point does. */
static node_id insert_first_point(struct model *m, const struct model_axis *axes, node_id node)
{
    struct expr_graph *g = &m->graph;
    const struct carry_search *carry = &m->search->carry;
    const struct model_axis *axis = &axes[carry->axis];
    const node_id parameter = node_variable(g, NODE_PARAMETER, (size_t)carry->axis);
    node_id first = node_constant(g, axis->value[0]);
    if (carry->direction >= 0) {
        const node_id direction = node_variable(g, NODE_PARAMETER, (size_t)carry->direction);
        const node_id last = node_constant(g, axis->value[axis->count - 1]);
        first = node_where(g, node_call(g, NODE_STEP, direction), first, last);
    }
    return node_replace(g, node, parameter, first);
}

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
    if (m->search != NULL)
        number = insert_first_point(m, problem->axis, number);
    c->evaluator = evaluator_create(m, &number, 1);
}

void precondition_check_fini(struct precondition_check *c)
{
    evaluator_destroy(c->evaluator);
    model_destroy(c->model);
}

static void fail_point(struct point_table *t, size_t point, const char *reason)
{
    point_table_fail(t, point, "%s", reason);
    for (size_t j = 0; j < t->model->observable_count; j++) {
        const size_t length = t->model->observable[j].length;
        float *borrowed_error = t->series != NULL ? t->series->error[j] : NULL;
        for (size_t i = point * length; i < (point + 1) * length; i++) {
            t->observed[j].value[i] = NAN;
            if (t->observed[j].error != NULL)
                t->observed[j].error[i] = NAN;
            if (borrowed_error != NULL)
                borrowed_error[i] = NAN;
        }
    }
    point_listener_report(t, point);
}

int precondition_check_solve(const struct precondition_check *c, const struct method *method,
                             void *workspace, struct point_table *points,
                             const struct progress *progress)
{
    if (c->model == NULL)
        return method->solve(workspace, points, progress);
    double *number AUTO_FREE = mem_alloc(points->count + 1, sizeof *number);
    bool *is_valid AUTO_FREE = mem_alloc(points->count + 1, sizeof *is_valid);
    point_table_evaluate(points, c->evaluator, 0, points->count, &number, NULL);
    for (size_t i = 0; i < points->count; i++) {
        is_valid[i] = !(number[i] > 0); /* the methods explain an undefined start */
        if (!is_valid[i])
            fail_point(points, i, c->model->output[(size_t)number[i] - 1].name);
    }
    return point_subset_solve(method, workspace, points, is_valid, progress);
}
