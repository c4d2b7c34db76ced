/* See stages.h. A *latch* is a state with the rate 0 that events set at rest, and that no relay
 * sets back: an alarm, a breaker or a counter. The transient of the search begins at an arbitrary
 * guess, so it must not raise a latch without need.
 *
 * A latch that the resting system does not read keeps its start. The others change only where the
 * hidden parameter `latches` is 1, which the solver tries if it finds no rest without them. */
#include "common/model/builder/search/stages.h"

#include "common/model/analysis/start_rule.h"
#include <string.h>

/* A latch has the value that a reset gives it if they differ by less than this share. */
constexpr double LATCH_ROUNDING = 1e-9;

bool latches_admit_event(const struct builder *b, const struct model_event *e)
{
    const unsigned uses = b->m->graph.node[model_is_compound(e) ? e->whole : e->condition].uses;
    bool acts = e->reset != NULL && !e->stops && (uses & (USES_TIME | USES_STATE)) == USES_STATE;
    for (const struct model_event_text *x = b->d->event; x < b->d->event + b->d->event_count; x++)
        acts &= x->count.text == NULL || strcmp(x->when.name, e->name) != 0;
    return acts && !b->d->search->only_constraints;
}

static bool is_relay(struct model *m, const bool *acts, size_t state)
{
    for (size_t j = 0; j < m->event_count; j++) {
        const struct model_event *e = &m->event[j];
        for (size_t k = 0; acts[j] && e->reset[state] != NODE_NONE && k < j; k++) {
            const struct model_event *x = &m->event[k];
            if (!acts[k] || x->reset[state] == NODE_NONE || x->reset[state] == e->reset[state])
                continue;
            const node_id opposes = start_rule_find_opposition(m, e->condition, x->condition);
            if (node_is(&m->graph, start_rule_insert_start(m, opposes, m->times.from), 1))
                return true;
        }
    }
    return false;
}

/* Flags the states that the rates read, or the events that change other states than latches. */
static void mark_read_states(const struct model *m, const bool *acts, const bool *is_latch,
                             bool *is_read)
{
    struct buf roots AUTO_FINI = {0};
    for (size_t i = 0; i < m->state_count; i++) {
        buf_add(&roots, &m->state[i].rhs, sizeof(node_id));
        for (size_t k = 0; !is_latch[i] && k < m->event_count; k++)
            if (acts[k] && m->event[k].reset[i] != NODE_NONE)
                buf_add(&roots, (node_id[]){m->event[k].condition, m->event[k].reset[i]},
                        2 * sizeof(node_id));
    }
    node_mark_variables(&m->graph, (const void *)roots.data, roots.len / sizeof(node_id),
                        NODE_STATE, is_read);
}

void latches_classify(struct builder *b, size_t declared)
{
    struct search_builder *s = b->search;
    struct steady_search *steady = &s->search->steady;
    struct model *m = b->m;
    bool *acts AUTO_FREE = mem_alloc(m->event_count + 1, sizeof *acts);
    bool is_set[STEADY_STATES_MAX] = {0}, is_read[STEADY_STATES_MAX] = {0};
    for (size_t k = 0; k < m->event_count; k++)
        acts[k] = latches_admit_event(b, &m->event[k]);
    for (size_t i = 0; i < b->own_states; i++) {
        for (size_t k = 0; k < m->event_count; k++)
            is_set[i] |= acts[k] && m->event[k].reset[i] != NODE_NONE;
        s->is_latch[i] =
            is_set[i] && node_is(&m->graph, m->state[i].rhs, 0) && !is_relay(m, acts, i);
    }
    mark_read_states(m, acts, s->is_latch, is_read);
    for (size_t i = 0; i < b->own_states; i++) {
        s->preset[i] = s->is_latch[i] ? !is_read[i] : i >= declared && !is_set[i];
        steady->has_latches |= s->is_latch[i];
        steady->reads_latches |= s->is_latch[i] && is_read[i];
    }
    if (steady->reads_latches)
        s->search->at.latches = stages_add_parameter(b, "latches", 0);
}

node_id latches_choose(const struct builder *b, size_t state, node_id raised, node_id kept)
{
    struct expr_graph *g = &b->m->graph;
    if (b->search->preset[state] || !b->search->is_latch[state])
        return b->search->preset[state] ? kept : raised;
    return node_where(g, node_variable(g, NODE_PARAMETER, b->search->search->at.latches), raised,
                      kept);
}

node_id latches_find_idle(const struct search_builder *s, struct model *m,
                          const struct model_event *e)
{
    struct expr_graph *g = &m->graph;
    const node_id zero = node_constant(g, 0);
    if (!s->search->steady.reads_latches || !start_rule_is_discrete(m, e))
        return zero;
    node_id is_idle = node_variable(g, NODE_PARAMETER, s->search->at.latches);
    for (size_t i = 0; i < m->state_count; i++) {
        if (e->reset[i] == NODE_NONE)
            continue;
        const node_id x = node_variable(g, NODE_STATE, i);
        const node_id gap = node_call(g, NODE_ABS, node_sub(g, e->reset[i], x));
        const node_id limit =
            node_mul(g, node_constant(g, LATCH_ROUNDING), node_call(g, NODE_ABS, x));
        is_idle = node_where(g, node_at_least(g, limit, gap), is_idle, zero);
    }
    return is_idle;
}
