/* See start.h. */
#include "common/hill/outputs/start.h"

void start_init(struct start *s, const struct hill_slice *slice)
{
    struct expr_graph g = {.is_literal = true};
    node_id node[2];
    for (int row = 0; row < 2; row++) {
        node[row] = hill_slice_bind(slice, slice->form->start[row], &g, NODE_NONE);
        s->value[row] = g.node[node[row]].value;
    }
    const uint64_t axes = node_find_variables(&g, node, 2, NODE_PARAMETER);
    for (int k = 0; k < 2; k++)
        s->uses[k] = (axes >> k & 1) != 0;
    s->is_constant = axes == 0;
    s->evaluator = evaluator_create_for_graph(&g, node, 2);
    expr_graph_fini(&g);
}

void start_fini(struct start *s)
{
    evaluator_destroy(s->evaluator);
}

void start_evaluate(const struct start *s, size_t count, const double *q, const double *a,
                    double *const *value, double *const *error)
{
    const struct variable_values axes[] = {[HILL_Q] = {q, NULL, 1}, [HILL_A] = {a, NULL, 1}};
    evaluator_run(s->evaluator, &(struct evaluator_inputs){.parameter = axes}, count, value, error);
}
