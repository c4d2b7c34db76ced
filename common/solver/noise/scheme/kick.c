/* See kick.h. */
#include "common/solver/noise/scheme/kick.h"

#include "common/expr/supplied.h"

#define PRODUCT_ENTRIES_MIN 4096

struct multiple {
    double number;
    node_id scale;
};

static struct multiple split_factor(struct expr_graph *g, node_id factor)
{
    const struct expr_node x = g->node[factor];
    if (x.op == NODE_CONSTANT)
        return (struct multiple){x.value, NUMBER(1)};
    if (x.op == NODE_MUL && g->node[x.a].op == NODE_CONSTANT)
        return (struct multiple){g->node[x.a].value, x.b};
    if (x.op == NODE_MUL && g->node[x.b].op == NODE_CONSTANT)
        return (struct multiple){g->node[x.b].value, x.a};
    return (struct multiple){1, factor};
}

/* Adds the product of the terms that have the scale of their column, and flags them. Does nothing
 * unless they fill half of the matrix. */
static void add_product(const struct scheme *s, const node_id *factor, node_id *x, bool *is_added)
{
    struct expr_graph *g = s->sde.graph;
    const struct model_noise *noise = s->sde.model->noise;
    const size_t rows = noise->variable_count, columns = noise->count;
    const struct supplied_term matrix = {SUPPLIED_PRODUCT, rows, columns,
                                         mem_alloc(rows * columns, sizeof(double))};
    node_id *vector AUTO_FREE = mem_alloc(columns, sizeof *vector), scale = NODE_NONE;
    size_t entries = 0;
    for (size_t j = 0; j < columns; j++)
        vector[j] = NUMBER(0);
    for (size_t k = 0; k < noise->term_count; k++) {
        const struct noise_term *term = &noise->term[k];
        const struct multiple m = split_factor(g, factor[k]);
        if (k == 0 || term->noise != term[-1].noise) {
            scale = m.scale;
            vector[term->noise] = MUL(scale, ROW(s->row.increment + term->noise));
        }
        is_added[k] = m.scale == scale && isfinite(m.number);
        matrix.entry[term->state * columns + term->noise] = is_added[k] ? m.number : 0;
        entries += is_added[k];
    }
    if (2 * entries >= rows * columns) {
        const node_id bound = supplied_bind_vector(g, supplied_add_term(g, &matrix), vector);
        for (size_t i = 0; i < rows; i++)
            x[i] = ADD(x[i], node_apply(g, NODE_BIND, bound, NUMBER((double)i)));
    } else {
        memset(is_added, 0, noise->term_count * sizeof *is_added);
    }
    mem_free(matrix.entry);
}

void kick_add(const struct scheme *s, const node_id *factor, node_id *x)
{
    struct expr_graph *g = s->sde.graph;
    const struct model_noise *noise = s->sde.model->noise;
    bool *is_added AUTO_FREE = mem_alloc(noise->term_count, sizeof *is_added);
    if (s->has_runs && noise->term_count >= PRODUCT_ENTRIES_MIN && noise->count > 1 &&
        2 * noise->term_count >= noise->variable_count * noise->count)
        add_product(s, factor, x, is_added);
    for (size_t k = 0; k < noise->term_count; k++) {
        const struct noise_term *term = &noise->term[k];
        if (!is_added[k])
            x[term->state] =
                ADD(x[term->state], MUL(factor[k], ROW(s->row.increment + term->noise)));
    }
}
