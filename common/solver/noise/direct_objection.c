/* See method.h: whether anything changes between the events of a model. */
#include "common/solver/noise/method.h"

#include "common/model/noise.h"
#include "common/solver/noise/algebra.h"

/* Whether the roots change with the time only by jumps, at times that no state affects. */
static bool are_piecewise_constant(struct expr_graph *g, const struct node_list *roots)
{
    const struct node_list parts = node_list_expand(g, roots->node, roots->count);
    const node_id time = node_variable(g, NODE_TIME, 0), one = NUMBER(1);
    struct node_list timed = {0};
    node_list_append(&timed, roots->node, roots->count);
    for (size_t k = 0; k < parts.count; k++) {
        const struct expr_node x = g->node[parts.node[k]];
        const node_id operand[] = {x.a, x.b, x.c};
        for (size_t j = 0; (x.uses & USES_STATE) != 0 && j < 3 && operand[j] != NODE_NONE; j++)
            if (!uses_states(g, operand[j]))
                node_list_add(&timed, operand[j]);
    }
    node_differentiate(g, timed.node, timed.count, &time, &one, 1, timed.node);
    bool are_constant = true;
    for (size_t k = 0; k < timed.count; k++)
        are_constant &= node_is(g, timed.node[k], 0);
    mem_free(timed.node);
    mem_free(parts.node);
    return are_constant;
}

/* Adds the comparisons of a condition that involve the states. The others have fixed times. */
static void add_comparisons(const struct expr_graph *g, node_id condition, bool is_logical,
                            struct node_list *list)
{
    if (condition != NODE_NONE && uses_states(g, condition))
        node_list_add(list, is_logical && g->node[condition].op == NODE_WHERE ? g->node[condition].a
                                                                              : condition);
}

static const char *find_timed_part(const struct model *m)
{
    struct node_list rates = {0}, others = {0};
    struct expr_graph g;
    expr_graph_copy(&g, &m->graph);
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++) {
        if (e->rate != NODE_NONE)
            node_list_add(&rates, e->rate);
        add_comparisons(&g, e->condition, false, &others);
    }
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++) {
        if (o->kind == OBSERVE_MEAN || o->kind == OBSERVE_MAX || o->kind == OBSERVE_MIN)
            node_list_add(&others, o->node);
        add_comparisons(&g, o->trigger.node, o->is_logical, &others);
    }
    const char *objection = !are_piecewise_constant(&g, &rates) ? "a rate changes between events"
                            : !are_piecewise_constant(&g, &others)
                                ? "a condition, mean or extremum changes between events"
                                : NULL;
    mem_free(rates.node);
    mem_free(others.node);
    expr_graph_fini(&g);
    return objection;
}

const char *direct_find_objection(const struct model *m)
{
    if (m->noise->term_count > 0 || !noise_has_draws(m))
        return "the job has white noise";
    for (size_t i = 0; i < m->state_count; i++)
        if (!node_is(&m->graph, m->state[i].rhs, 0))
            return "a variable changes between events";
    return find_timed_part(m);
}
