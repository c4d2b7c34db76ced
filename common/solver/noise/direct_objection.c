/* See method.h: whether anything changes between the events of a model. */
#include "common/solver/noise/method.h"

#include "common/model/noise.h"
#include "common/solver/noise/scheme/algebra.h"
#include "common/solver/noise/scheme/thinning_code.h"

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
        if (e->rate != NODE_NONE && !thinning_code_accepts(&g, e->rate))
            node_list_add(&rates, e->rate);
        add_comparisons(&g, e->condition, false, &others);
    }
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++) {
        if (o->kind == OBSERVE_MEAN || o->kind == OBSERVE_MAX || o->kind == OBSERVE_MIN)
            node_list_add(&others, o->node);
        add_comparisons(&g, o->trigger.node, o->is_logical, &others);
    }
    const char *objection =
        !thinning_code_is_needless(&g, &rates)
            ? "a rate changes between events, in a way that thinning cannot bound"
        : !thinning_code_is_needless(&g, &others)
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
    for (size_t i = 0; i < m->observable_count; i++)
        if (m->observable[i].trigger.kind == TRIGGER_PEAK)
            return "an output has peaks";
    return find_timed_part(m);
}
