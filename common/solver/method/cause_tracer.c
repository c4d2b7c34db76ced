/* See cause_tracer.h. */
#include "common/solver/method/cause_tracer.h"

#include <math.h>

struct cause_tracer {
    /* The expression has a guard of model/builder/smoothness.h, which is a constant with an
     * infinite error. Its singularities are then points without a derivative. */
    bool has_guard;
    struct buf observables; /* their indices, as uint32_t */
};

struct cause_tracer *cause_tracer_create(const struct model *m, const node_id *roots, size_t count)
{
    struct cause_tracer *c = mem_alloc(1, sizeof *c);
    bool *is_used AUTO_FREE = node_reachable(&m->graph, roots, count);
    for (size_t n = 0; n < m->graph.count; n++) {
        const struct expr_node *x = &m->graph.node[n];
        c->has_guard |= is_used[n] && x->op == NODE_CONSTANT && isinf(x->rounding);
        if (is_used[n] && x->op == NODE_OBSERVABLE)
            buf_add(&c->observables, &x->index, sizeof x->index);
    }
    return c;
}

void cause_tracer_destroy(struct cause_tracer *c)
{
    if (c != NULL)
        buf_fini(&c->observables);
    mem_free(c);
}

/* Returns CAUSE_NONE if the observable has no infinite error. */
static cause_set read_causes(const struct point_table *t, size_t observable, size_t point)
{
    const size_t length = t->model->observable[observable].length;
    const struct observed *x = &t->observed[observable];
    const cause_set named = point_table_causes(t, point)[observable];
    for (size_t k = point * length; k < (point + 1) * length; k++)
        if (isinf(x->error[k]) || (isnan(x->error[k]) && !isnan(x->value[k])))
            return named != CAUSE_NONE ? named : CAUSE_UNKNOWN;
    return CAUSE_NONE;
}

cause_set cause_tracer_run(const struct cause_tracer *c, const struct point_table *t, size_t point)
{
    const uint32_t *observable = (const void *)c->observables.data;
    cause_set causes = CAUSE_NONE;
    for (size_t i = 0; i < c->observables.len / sizeof *observable; i++)
        causes |= read_causes(t, observable[i], point);
    if (causes == CAUSE_NONE && t->model->noise != NULL) /* sampling errors reach a singularity */
        return CAUSE_FEW_PATHS;
    if (causes != CAUSE_NONE && causes != CAUSE_SINGULAR_OUTPUT)
        return causes;
    return c->has_guard ? CAUSE_NO_DERIVATIVE : CAUSE_SINGULAR_OUTPUT;
}
