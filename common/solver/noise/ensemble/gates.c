/* See gates.h. A state can be behind a gate only if something random can affect it. */
#include "common/solver/noise/ensemble/gates.h"

/* Of the propagation. In a longer chain of states, all count as random. */
enum { PASSES_MAX = 32 };

static bool has_thresholds(const struct sde *e)
{
    const struct model *m = e->model;
    const struct expr_graph *g = &m->graph;
    struct node_list roots = {0};
    bool has_threshold = false;
    for (size_t i = 0; i < m->state_count; i++)
        node_list_add(&roots, m->state[i].rhs);
    for (size_t i = 0; i < m->event_count; i++) {
        has_threshold |= uses_states(g, m->event[i].condition);
        node_list_append(&roots, m->event[i].reset, m->event[i].reset != NULL ? m->state_count : 0);
    }
    has_threshold |=
        contains_operation(g, roots.node, roots.count, has_plateaus, USES_STATE) ||
        contains_operation(g, e->factor, m->noise->term_count, node_op_jumps, USES_STATE);
    mem_free(roots.node);
    return has_threshold;
}

/* Flags the nodes that use a flagged state. `uses` also has an entry for NODE_NONE. */
static void flag_nodes(const struct expr_graph *g, size_t states, const bool *is_random, bool *uses)
{
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        uses[n] = x->op == NODE_STATE ? x->index < states && is_random[x->index]
                                      : uses[x->a] || uses[x->b] || uses[x->c];
    }
}

/* Flags the states that the flagged nodes affect directly. Returns how many are flagged. */
static size_t flag_states(const struct model *m, const bool *uses, bool *is_random)
{
    size_t count = 0;
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        for (size_t i = 0; e->reset != NULL && i < m->state_count; i++)
            is_random[i] |= e->reset[i] != NODE_NONE && (uses[e->reset[i]] || uses[e->condition]);
    for (size_t i = 0; i < m->state_count; i++)
        count += is_random[i] |= uses[m->state[i].rhs];
    return count;
}

bool *gates_find_states(const struct sde *e)
{
    const struct model *m = e->model;
    bool *is_random = mem_alloc(m->state_count, sizeof *is_random);
    if (!has_thresholds(e))
        return is_random;
    bool *uses AUTO_FREE = mem_alloc(m->graph.count + 1, sizeof *uses);
    for (size_t i = 0; i < m->state_count; i++) /* the hidden states are variates and clocks */
        is_random[i] = i >= m->noise->variable_count || noise_has_random_start(m, i);
    for (size_t k = 0; k < m->noise->term_count; k++)
        is_random[m->noise->term[k].state] = true;
    size_t pass = 0;
    for (size_t before = SIZE_MAX, count = 0; count != before && pass < PASSES_MAX; pass++) {
        before = count;
        flag_nodes(&m->graph, m->state_count, is_random, uses + 1);
        count = flag_states(m, uses + 1, is_random);
    }
    for (size_t i = 0; i < m->state_count && pass == PASSES_MAX; i++)
        is_random[i] = true;
    return is_random;
}
