/* See analyticity.h. */
#include "common/model/analysis/analyticity.h"

/* Whether the operation is analytic in its dependent operands, except at points that a bound can
 * find. A kink that moves in time is no such point. */
static bool is_analytic(const struct expr_node *n, const bool *depends)
{
    if (n->op == NODE_MIN || n->op == NODE_MAX)
        return (n->uses & (USES_TIME | USES_STATE)) == 0;
    if (n->op == NODE_WHERE)
        return !depends[n->a];
    return n->op <= NODE_ABS || n->op == NODE_HYPOT || n->op == NODE_STATE ||
           n->op == NODE_PARAMETER ||
           (n->op >= NODE_EXP && n->op <= NODE_ERFC && n->op != NODE_ATAN2 && n->op != NODE_ACOSH);
}

/* The rate of a state, its start and its new values. Returns their number. */
static size_t list_changes(const struct model *m, size_t state, node_id *root)
{
    root[0] = m->state[state].rhs;
    root[1] = m->state[state].initial;
    for (size_t e = 0; e < m->event_count; e++)
        root[2 + e] = model_find_reset(&m->event[e], state);
    return 2 + m->event_count;
}

static void find_sources(const struct model *m, uint64_t parameters, node_id *root,
                         uint64_t *source)
{
    uint64_t direct = 0;
    for (size_t i = 0; i < m->state_count; i++) {
        const size_t count = list_changes(m, i, root);
        source[i] = node_find_variables(&m->graph, root, count, NODE_STATE) | (uint64_t)1 << i;
        if ((node_find_variables(&m->graph, root, count, NODE_PARAMETER) & parameters) != 0 ||
            m->state[i].is_matrix_entry)
            direct |= (uint64_t)1 << i;
    }
    for (size_t k = 0; k < m->state_count; k++)
        for (size_t i = 0; i < m->state_count; i++)
            source[i] |= (source[i] >> k & 1) != 0 ? source[k] : 0;
    for (size_t i = 0; i < m->state_count; i++)
        source[i] = (source[i] & direct) != 0 ? source[i] : 0;
}

static bool has(const bool *flag, node_id n)
{
    return n != NODE_NONE && flag[n];
}

/* Whether the parameters move no event and no time, and all observables are linear in a signal. */
static bool has_fixed_times(const struct model *m, const bool *depends, const bool *is_rough)
{
    bool holds = !has(depends, m->times.from) && !has(depends, m->times.to);
    for (size_t k = 0; m->times.node != NULL && k < m->times.count; k++)
        holds &= !has(depends, m->times.node[k]);
    for (const struct model_event *e = m->event; e != m->event + m->event_count; e++)
        holds &= !e->stops && !has(depends, e->condition) && !has(depends, e->start.occurs);
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++)
        holds &= (o->kind == OBSERVE_VALUE || o->kind == OBSERVE_SERIES || o->kind == OBSERVE_END ||
                  (o->kind == OBSERVE_MEAN && o->moment == 0)) &&
                 !o->passes_final_time && !has(is_rough, o->node) && !has(depends, o->time) &&
                 !has(depends, o->from) && !has(depends, o->to);
    return holds;
}

/* These include delayed values. */
static bool has_supplied_terms(const struct expr_graph *g)
{
    bool has_one = g->term_count > 0;
    for (size_t k = 0; k < g->count; k++)
        has_one |= (g->node[k].uses & (USES_DELAY | USES_SUPPLIED)) != 0;
    return has_one;
}

bool *analyticity_analyse(const struct model *m, uint64_t parameters, uint64_t *source)
{
    const struct expr_graph *g = &m->graph;
    if (m->state_count > ANALYTIC_STATES_MAX || m->parameter_count > MODEL_PARAMETERS_MAX ||
        has_supplied_terms(g) || m->noise != NULL || m->search != NULL || m->observable_count == 0)
        return NULL;
    node_id *root AUTO_FREE = mem_alloc(m->event_count + 2, sizeof *root);
    bool *depends = mem_alloc(2 * g->count, sizeof *depends), *is_rough = depends + g->count;
    node_id node_of_state[ANALYTIC_STATES_MAX] = {0};
    find_sources(m, parameters, root, source);
    for (size_t k = 0; k < g->count; k++) {
        const struct expr_node *n = &g->node[k];
        const bool is_state = n->op == NODE_STATE && n->index < m->state_count;
        if (is_state)
            node_of_state[n->index] = (node_id)k;
        depends[k] =
            has(depends, n->a) || has(depends, n->b) || has(depends, n->c) ||
            (is_state && source[n->index] != 0) || n->op == NODE_OBSERVABLE ||
            (n->op == NODE_PARAMETER && n->index < 64 && (parameters >> n->index & 1) != 0);
        is_rough[k] = has(is_rough, n->a) || has(is_rough, n->b) || has(is_rough, n->c) ||
                      (depends[k] && !is_analytic(n, depends));
    }
    bool holds = has_fixed_times(m, depends, is_rough);
    for (size_t i = 0; holds && i < m->state_count; i++) {
        node_id loop[ANALYTIC_STATES_MAX];
        size_t length = 0, count = list_changes(m, i, root);
        for (size_t k = 0; source[i] != 0 && k < m->state_count; k++)
            if (source[k] == source[i])
                loop[length++] = node_of_state[k];
        holds = length == 0 || node_is_affine(g, root, count, loop, length);
        while (count > 0)
            holds &= !has(is_rough, root[--count]);
    }
    if (!holds)
        mem_free(depends);
    return holds ? depends : NULL;
}
