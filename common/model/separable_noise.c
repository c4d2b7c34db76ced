/* See separable_noise.h. The *driver* of a node is the noise that drives the states in it. */
#include "common/model/separable_noise.h"

/* Otherwise a driver is the number of its noise, plus 1. */
#define NO_DRIVER       0
#define SEVERAL_DRIVERS SIZE_MAX

static size_t join_drivers(size_t a, size_t b)
{
    return a == NO_DRIVER || a == b ? b : b == NO_DRIVER ? a : SEVERAL_DRIVERS;
}

/* Returns an owned driver for each node. */
static size_t *find_drivers(const struct model *m, const size_t *of_state)
{
    const struct expr_graph *g = &m->graph;
    size_t *driver = mem_alloc(g->count, sizeof *driver);
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        const node_id operand[] = {x->a, x->b, x->c};
        if (x->op == NODE_STATE && x->index < m->state_count)
            driver[n] = of_state[x->index];
        for (size_t k = 0; k < 3 && operand[k] != NODE_NONE; k++)
            driver[n] = join_drivers(driver[n], driver[operand[k]]);
    }
    return driver;
}

bool separable_noise_applies(const struct model *m)
{
    const struct noise_term *first = m->noise->term, *end = first + m->noise->term_count;
    if (!noise_has_runs(m->noise) || m->noise->count < 2)
        return false;
    size_t *of_state AUTO_FREE = mem_alloc(m->state_count, sizeof *of_state);
    for (const struct noise_term *t = first; t < end; t++)
        of_state[t->state] = join_drivers(of_state[t->state], t->noise + 1);
    size_t *driver AUTO_FREE = find_drivers(m, of_state);
    bool is_separable = true;
    for (const struct noise_term *t = first; t < end; t++)
        is_separable &= join_drivers(driver[t->factor], of_state[t->state]) == t->noise + 1;
    return is_separable;
}
