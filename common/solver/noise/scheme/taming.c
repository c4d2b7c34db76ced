/* See taming.h. */
#include "common/solver/noise/scheme/taming.h"

#include <assert.h>
#include <math.h>

/* In one step, an exponent may rise by this much, or else to its value at the event. */
#define RISE_MIN 16.0

/* Whether the rate of any state but i contains the node. */
static bool is_shared(const struct sde *e, size_t i, node_id node)
{
    return node_contains(e->graph, e->drift, i, node) ||
           node_contains(e->graph, e->drift + i + 1, e->size - i - 1, node);
}

/* Returns the factor of an exponential in a drift, or NODE_NONE unless it enters linearly. */
static node_id find_weight(const struct sde *e, node_id drift, node_id exponential)
{
    struct expr_graph *g = e->graph;
    const node_id spare = ROW(e->size);
    drift = node_replace(g, drift, exponential, spare);
    const node_id weight = node_derivative(g, drift, spare);
    return node_contains(g, &weight, 1, spare) || node_is(g, weight, 0) ? NODE_NONE : weight;
}

static bool depends_on(const struct sde *e, node_id n, size_t i)
{
    return node_contains(e->graph, &n, 1, e->variable[i]);
}

/* If the node grows like exp(u) for a large u, returns u. Otherwise returns NODE_NONE. */
static node_id find_exponent(struct expr_graph *g, node_id n)
{
    const struct expr_node x = g->node[n];
    if (x.op == NODE_EXP || x.op == NODE_EXPM1 || x.op == NODE_SINH || x.op == NODE_COSH)
        return x.a;
    if (x.op == NODE_EXP2)
        return SCALE(M_LN2, x.a);
    if (x.op == NODE_POW && !node_varies(g, x.a))
        return MUL(CALL(NODE_LOG, x.a), x.b);
    if (x.op == NODE_POWI && g->node[x.a].op == NODE_EXP)
        return MUL(x.b, g->node[x.a].a);
    if (x.op == NODE_DIV && node_is(g, x.a, 1) && g->node[x.b].op == NODE_EXP)
        return NEG(g->node[x.b].a);
    return NODE_NONE;
}

/* The limit applies only where the term amplifies itself, and drives state i toward the event.
 * `resolved` is moved back to the state at which the runaway becomes faster than a step. */
static void tame_term(struct sde *e, size_t i, node_id condition, node_id exponential,
                      node_id *resolved)
{
    struct expr_graph *g = e->graph;
    const node_id exponent = find_exponent(g, exponential);
    const node_id slope = node_derivative(g, exponent, e->variable[i]);
    const node_id approach = node_derivative(g, condition, e->variable[i]);
    if (node_is(g, slope, 0) || depends_on(e, slope, i) || is_shared(e, i, exponential))
        return;
    const node_id weight = find_weight(e, e->slow_drift[i], exponential);
    if (weight == NODE_NONE)
        return;
    const node_id gain =
        WHERE(EXCEEDS(MUL(slope, approach), NUMBER(0)), MUL(weight, slope), NUMBER(0));
    if (g->node[gain].op == NODE_CONSTANT && !(g->node[gain].value > 0))
        return;
    const node_id applies = EXCEEDS(gain, NUMBER(0));
    const node_id omitted = WHERE(applies, NUMBER(0), exponential);
    e->slow_drift[i] = node_replace(g, e->slow_drift[i], exponential, omitted);
    /* The limit exceeds the opposing terms, which would otherwise form a false equilibrium. */
    const node_id opposition = LARGER(MUL(NEG(slope), e->slow_drift[i]), NUMBER(0));
    const node_id gap =
        depends_on(e, approach, i) ? NUMBER(0) : MUL(NEG(DIV(slope, approach)), condition);
    const node_id rise = LARGER(gap, NUMBER(RISE_MIN));
    const node_id limit = DIV(ADD(DIV(rise, e->step), opposition), gain);
    const node_id tamed = WHERE(applies, SMALLER(exponential, limit), exponential);
    e->drift[i] = node_replace(g, e->drift[i], exponential, tamed);
    const node_id excess = DIV(ADD(exponent, CALL(NODE_LOG, MUL(e->step, gain))), slope);
    const node_id onset = SUB(e->variable[i], excess);
    const node_id earlier =
        WHERE(EXCEEDS(slope, NUMBER(0)), SMALLER(*resolved, onset), LARGER(*resolved, onset));
    *resolved = WHERE(applies, earlier, *resolved);
    e->is_tamed = true;
}

static void tame_state(struct sde *e, size_t i, node_id condition, node_id *resolved)
{
    const struct node_list parts = node_list_expand(e->graph, &e->slow_drift[i], 1);
    for (size_t k = 0; k < parts.count; k++)
        if (uses_states(e->graph, parts.node[k]) &&
            find_exponent(e->graph, parts.node[k]) != NODE_NONE)
            tame_term(e, i, condition, parts.node[k], resolved);
    mem_free(parts.node);
}

/* Tames the states that the comparison of this part reads, and whose runaway the event ends. */
static void tame_event(struct sde *e, const struct model_event *event, node_id *resolved)
{
    const struct node_list parts = node_list_expand(e->graph, &event->condition, 1);
    for (size_t k = 0; k < parts.count; k++) {
        const struct expr_node x = e->graph->node[parts.node[k]];
        if (x.op == NODE_STATE && (event->stops || model_find_reset(event, x.index) != NODE_NONE))
            tame_state(e, x.index, event->condition, &resolved[x.index]);
    }
    mem_free(parts.node);
}

void taming_apply(struct sde *e)
{
    const struct model *m = e->model;
    struct node_list slow = {0}, resolved = {0};
    node_list_append(&resolved, e->variable, e->size);
    node_list_append(&slow, e->drift, e->size);
    assert(slow.node != NULL && resolved.node != NULL);
    e->slow_drift = slow.node;
    for (size_t k = 0; k < m->event_count; k++)
        tame_event(e, &m->event[k], resolved.node);
    sde_evaluate(e, e->slow_drift, e->size, resolved.node, e->time, e->slow_drift);
    mem_free(resolved.node);
}
