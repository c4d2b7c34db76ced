/* See point_values.h. */
#include "common/solver/floquet/point_values.h"

void point_values_init(struct point_values *v, const struct model *m, const node_id *nodes,
                       size_t count, size_t capacity)
{
    v->evaluator = evaluator_create(m, nodes, count);
    v->parameter = mem_alloc(m->parameter_count + 1, sizeof *v->parameter);
    v->value = mem_alloc(2 * count + 1, sizeof *v->value);
    v->error = v->value + count;
    v->value[0] = mem_alloc(2 * count * capacity + 1, sizeof(double));
    for (size_t k = 1; k < 2 * count; k++)
        v->value[k] = v->value[0] + k * capacity;
}

void point_values_fini(struct point_values *v)
{
    if (v->evaluator == NULL)
        return;
    evaluator_destroy(v->evaluator);
    mem_free(v->parameter);
    mem_free(v->value[0]);
    mem_free(v->value);
    *v = (struct point_values){0};
}

void point_values_evaluate(struct point_values *v, const double *point, size_t parameter_count,
                           size_t count)
{
    for (size_t j = 0; j < parameter_count; j++)
        v->parameter[j] = (struct variable_values){point + j, NULL, parameter_count};
    const struct evaluator_inputs in = {.parameter = v->parameter};
    evaluator_run(v->evaluator, &in, count, v->value, v->error);
}
