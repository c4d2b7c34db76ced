/* See taming.h. */
#include "common/solver/noise/taming.h"

#include <assert.h>

/* In one step, an exponent may rise by this much, or else to its value at the event. */
#define RISE_MIN 16.0

/* Whether the rate of any state but i contains the node. */
static bool is_shared(const struct sde *e, size_t i, node_id node)
{
    bool *before = node_reachable(e->graph, e->drift, i);
    bool *after = node_reachable(e->graph, e->drift + i + 1, e->size - i - 1);
    const bool is_found = before[node] || after[node];
    mem_free(before);
    mem_free(after);
    return is_found;
}

/* Returns the factor of an exponential in a drift, or NODE_NONE unless it enters linearly. */
static node_id find_weight(const struct sde *e, node_id drift, node_id exponential)
{
    struct expr_graph *g = e->graph;
    const node_id spare = ROW(e->size);
    node_substitute(g, &drift, 1, &exponential, &spare, 1, &drift);
    const node_id weight = node_derivative(g, drift, spare);
    bool *is_used = node_reachable(g, &weight, 1);
    const bool is_linear = !is_used[spare] && !node_is(g, weight, 0);
    mem_free(is_used);
    return is_linear ? weight : NODE_NONE;
}

/* The limit applies only where the term amplifies itself, and drives state i toward the event.
 * `resolved` is lowered to the state at which the runaway becomes faster than a step. */
static void tame_term(struct sde *e, size_t i, node_id condition, node_id exponential,
                      node_id *resolved)
{
    struct expr_graph *g = e->graph;
    const node_id slope = node_derivative(g, g->node[exponential].a, e->variable[i]);
    const node_id scale = DIV(slope, node_derivative(g, condition, e->variable[i]));
    if (node_is(g, slope, 0) || node_varies(g, scale) || is_shared(e, i, exponential))
        return;
    const node_id weight = find_weight(e, e->slow_drift[i], exponential);
    if (weight == NODE_NONE)
        return;
    const node_id gain = WHERE(EXCEEDS(scale, NUMBER(0)), MUL(weight, slope), NUMBER(0));
    if (g->node[gain].op == NODE_CONSTANT && !(g->node[gain].value > 0))
        return;
    const node_id applies = EXCEEDS(gain, NUMBER(0));
    const node_id omitted = WHERE(applies, NUMBER(0), exponential);
    node_substitute(g, &e->slow_drift[i], 1, &exponential, &omitted, 1, &e->slow_drift[i]);
    /* The limit exceeds the opposing terms, which would otherwise form a false equilibrium. */
    const node_id opposition = LARGER(MUL(NEG(slope), e->slow_drift[i]), NUMBER(0));
    const node_id rise = LARGER(MUL(NEG(scale), condition), NUMBER(RISE_MIN));
    const node_id limit = DIV(ADD(DIV(rise, e->step), opposition), gain);
    const node_id tamed = WHERE(applies, SMALLER(exponential, limit), exponential);
    node_substitute(g, &e->drift[i], 1, &exponential, &tamed, 1, &e->drift[i]);
    const node_id exponent = g->node[exponential].a;
    const node_id excess = DIV(ADD(exponent, CALL(NODE_LOG, MUL(e->step, gain))), slope);
    *resolved = WHERE(applies, SMALLER(*resolved, SUB(e->variable[i], excess)), *resolved);
    e->is_tamed = true;
}

static void tame_state(struct sde *e, size_t i, node_id condition, node_id *resolved)
{
    const struct node_list parts = node_list_expand(e->graph, &e->slow_drift[i], 1);
    for (size_t k = 0; k < parts.count; k++)
        if (e->graph->node[parts.node[k]].op == NODE_EXP && uses_states(e->graph, parts.node[k]))
            tame_term(e, i, condition, parts.node[k], resolved);
    mem_free(parts.node);
}

/* Returns the state on the greater side of a comparison, or NO_INDEX. */
static size_t find_rising_state(const struct expr_graph *g, node_id condition)
{
    const struct expr_node *x = &g->node[condition];
    if (x->op == NODE_SUB || x->op == NODE_ADD)
        x = &g->node[x->a];
    return x->op == NODE_STATE ? x->index : NO_INDEX;
}

void taming_apply(struct sde *e)
{
    const struct model *m = e->model;
    struct node_list slow = {0}, resolved = {0};
    node_list_append(&resolved, e->variable, e->size);
    node_list_append(&slow, e->drift, e->size);
    assert(slow.node != NULL && resolved.node != NULL);
    e->slow_drift = slow.node;
    for (size_t k = 0; k < m->event_count; k++) {
        const struct model_event *event = &m->event[k];
        const size_t i = find_rising_state(e->graph, event->condition);
        if (i != NO_INDEX && !model_is_compound(event) &&
            (event->stops || (event->reset != NULL && event->reset[i] != NODE_NONE)))
            tame_state(e, i, event->condition, &resolved.node[i]);
    }
    sde_evaluate(e, e->slow_drift, e->size, resolved.node, e->time, e->slow_drift);
    mem_free(resolved.node);
}
