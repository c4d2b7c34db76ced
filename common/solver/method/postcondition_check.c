/* See postcondition_check.h. */
#include "common/solver/method/postcondition_check.h"

struct evaluator *postcondition_check_compile(const struct model *m)
{
    node_id *root AUTO_FREE = mem_alloc(m->postcondition_count + 1, sizeof *root);
    for (size_t k = 0; k < m->postcondition_count; k++)
        root[k] = m->postcondition[k].violation;
    return m->postcondition_count > 0 ? evaluator_create(m, root, m->postcondition_count) : NULL;
}

void postcondition_check_run(struct evaluator *check, struct point_table *points)
{
    if (check == NULL)
        return;
    const struct model *m = points->model;
    const size_t count = m->postcondition_count;
    double *violation AUTO_FREE = mem_alloc(count, sizeof *violation);
    double **row AUTO_FREE = mem_alloc(count, sizeof *row);
    for (size_t k = 0; k < count; k++)
        row[k] = &violation[k];
    for (size_t i = 0; i < points->count; i++) {
        point_table_evaluate(points, check, i, 1, row, NULL);
        for (size_t k = 0; k < count; k++)
            if (violation[k] > 0)
                point_table_reject(points, i, m->postcondition[k].reason);
    }
}
