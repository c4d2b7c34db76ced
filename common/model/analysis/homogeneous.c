/* See homogeneous.h. */
#include "common/model/analysis/homogeneous.h"

#include <string.h>

static bool depends_on_block(const struct model *m, node_id root, const bool *is_member)
{
    const struct expr_graph *g = &m->graph;
    return ANY_REACHABLE(n, g, &root, 1,
                         g->node[n].op == NODE_STATE && is_member[g->node[n].index]);
}

static void add_dependents(const struct model *m, bool *is_member)
{
    for (bool has_grown = true; has_grown;) {
        has_grown = false;
        for (size_t i = 0; i < m->state_count; i++)
            if (!is_member[i] && depends_on_block(m, m->state[i].rhs, is_member))
                is_member[i] = has_grown = true;
    }
}

static bool is_homogeneous(struct model *m, const bool *is_member)
{
    struct expr_graph *g = &m->graph;
    node_id *state AUTO_FREE = mem_alloc(3 * m->state_count, sizeof *state);
    node_id *zero = state + m->state_count, *rhs = zero + m->state_count;
    size_t n = 0;
    for (size_t i = 0; i < m->state_count; n += is_member[i++]) {
        state[n] = node_variable(g, NODE_STATE, i);
        zero[n] = node_constant(g, 0);
        rhs[n] = m->state[i].rhs;
    }
    bool result = node_is_affine(g, rhs, n, state, n);
    node_substitute(g, rhs, n, state, zero, n, rhs);
    for (size_t i = 0; i < n; i++)
        result &= node_is(g, rhs[i], 0);
    return result;
}

bool *homogeneous_find_block(struct model *m, const node_id *node, size_t count)
{
    for (size_t j = 0; j < count; j++)
        if (m->graph.node[node[j]].op != NODE_STATE || m->event_count > 0)
            return NULL;
    bool *is_member = mem_alloc(m->state_count, sizeof *is_member);
    memset(is_member, true, m->state_count);
    if (is_homogeneous(m, is_member))
        return is_member;
    memset(is_member, false, m->state_count);
    for (size_t j = 0; j < count; j++)
        is_member[m->graph.node[node[j]].index] = true;
    add_dependents(m, is_member);
    if (is_homogeneous(m, is_member))
        return is_member;
    mem_free(is_member);
    return NULL;
}
