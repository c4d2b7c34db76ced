/* See mixing.h. */
#include "common/solver/noise/single_runs/mixing.h"

/* What a node reads. */
struct dependence {
    size_t first, end; /* the range of its states, which is empty if `end` is 0 */
    bool is_root;      /* it is a multiple of a root of states */
};

static void include_operand(struct dependence *d, const struct dependence *operand)
{
    if (operand->end == 0)
        return;
    d->first = d->end == 0 || operand->first < d->first ? operand->first : d->first;
    d->end = operand->end > d->end ? operand->end : d->end;
}

/* Returns an owned entry for each node. */
static struct dependence *find_dependences(const struct expr_graph *g)
{
    struct dependence *all = mem_alloc(g->count, sizeof *all);
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        const node_id operand[] = {x->a, x->b, x->c};
        if (x->op == NODE_STATE)
            all[n] = (struct dependence){.first = x->index, .end = (size_t)x->index + 1};
        for (size_t k = 0; k < 3 && operand[k] != NODE_NONE; k++) {
            include_operand(&all[n], &all[operand[k]]);
            if (x->op == NODE_MUL || x->op == NODE_NEG || (x->op == NODE_DIV && k == 0))
                all[n].is_root |= all[operand[k]].is_root;
        }
        all[n].is_root |= x->op == NODE_SQRT && all[n].end > 0;
    }
    return all;
}

static bool reads_another_state(const struct dependence *all, const struct noise_term *term)
{
    const struct dependence *d = &all[term->factor];
    return !d->is_root && d->end > 0 && (d->first != term->state || d->end != term->state + 1);
}

bool *mixing_find_states(const struct model *m)
{
    const struct model_noise *noise = m->noise;
    struct dependence *all AUTO_FREE = find_dependences(&m->graph);
    bool *is_mixed = NULL;
    for (size_t first = 0, end; first < noise->term_count; first = end) {
        size_t count = 0;
        end = noise_find_column_end(noise, first);
        for (size_t k = first; k < end; k++)
            count += reads_another_state(all, &noise->term[k]);
        if (count < 2)
            continue;
        is_mixed = is_mixed != NULL ? is_mixed : mem_alloc(m->state_count, sizeof *is_mixed);
        for (size_t k = first; k < end; k++)
            is_mixed[noise->term[k].state] = true;
    }
    return is_mixed;
}
