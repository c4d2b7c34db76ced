/* See delay_terms.h. */
#include "common/solver/runge_kutta/delay_terms.h"

#include "common/model/compact.h"
#include "common/model/delay.h"

static void list_sources(struct delay_terms *d, const struct delayed_term *term)
{
    for (size_t j = 0; j < d->own_count; j++) {
        if (j == 0 || term[j].state != term[j - 1].state)
            d->source[d->own_sources++] = (struct delay_source){term[j].state, .first_term = j};
        d->source[d->own_sources - 1].end_term = j + 1;
        d->source_of[j] = d->own_sources - 1;
    }
    d->count = d->own_count;
    d->source_count = d->own_sources;
}

static void add_tangent(struct delay_terms *d, size_t own_states)
{
    for (const struct delay_source *s = d->source; s < d->source + d->own_sources; s++)
        d->source[d->source_count++] = (struct delay_source){.state = own_states + s->state,
                                                             .first_term = d->count + s->first_term,
                                                             .end_term = d->count + s->end_term};
    for (size_t j = 0; j < d->own_count; j++)
        d->source_of[d->count++] = d->own_sources + d->source_of[j];
}

static void compile_start(struct delay_terms *d, const struct model *m,
                          const struct delayed_term *term)
{
    node_id *node = mem_alloc(d->own_count + d->own_sources, sizeof *node);
    for (size_t j = 0; j < d->own_count; j++)
        node[j] = term[j].lag;
    for (size_t i = 0; i < d->own_sources; i++)
        node[d->own_count + i] = m->state[d->source[i].state].initial;
    d->start = evaluator_create(m, node, d->own_count + d->own_sources);
    mem_free(node);
}

static void compile_histories(struct delay_terms *d, struct model *m)
{
    struct node_list functions = {mem_alloc(1, sizeof(node_id)), 0};
    for (struct delay_source *s = d->source; s < d->source + d->own_sources; s++) {
        const node_id history = m->state[s->state].history;
        if (history == NODE_NONE)
            continue;
        struct node_list nodes = {0};
        guards_add(&s->guards, &m->graph, &history, 1, false);
        node_list_add(&nodes, history);
        node_list_append(&nodes, s->guards.node, s->guards.count);
        s->history = evaluator_create(m, nodes.node, nodes.count);
        d->guards_max = s->guards.count > d->guards_max ? s->guards.count : d->guards_max;
        node_list_add(&functions, history);
        mem_free(nodes.node);
    }
    time_switches_init(&d->switches, m, &(struct conditions){0}, 0, functions.node,
                       functions.count);
    mem_free(functions.node);
}

static void replace_terms(struct delay_terms *d, struct model *m, const struct delayed_term *term,
                          node_id *signal, size_t signal_count)
{
    const size_t terms = d->own_count;
    node_id *from = mem_alloc(2 * terms, sizeof *from), *to = from + terms;
    struct node_list observed = {mem_alloc(1, sizeof(node_id)), 0};
    for (size_t j = 0; j < terms; j++) {
        from[j] = term[j].node;
        to[j] = node_variable(&m->graph, NODE_STATE, d->first_row + j);
    }
    model_substitute(m, from, to, terms);
    for (size_t j = 0; j < signal_count; j++)
        d->are_observed |= (m->graph.node[signal[j]].uses & USES_DELAY) != 0;
    node_substitute(&m->graph, signal, signal_count, from, to, terms, signal);
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++)
        node_list_append(&observed, (node_id[]){o->node, o->trigger.node}, 2);
    node_substitute(&m->graph, observed.node, observed.count, from, to, terms, observed.node);
    for (size_t j = 0; j < m->observable_count; j++) {
        m->observable[j].node = observed.node[2 * j];
        m->observable[j].trigger.node = observed.node[2 * j + 1];
    }
    mem_free(observed.node);
    mem_free(from);
}

void delay_terms_init(struct delay_terms *d, struct model *m, size_t first_row, bool has_tangent,
                      node_id *signal, size_t signal_count)
{
    *d = (struct delay_terms){0};
    if (!delay_is_in_model(m))
        return;
    struct delayed_term *term = delay_list_terms(m, &d->own_count);
    d->first_row = first_row;
    d->source = mem_alloc(2 * m->state_count, sizeof *d->source);
    d->source_of = mem_alloc(2 * d->own_count, sizeof *d->source_of);
    list_sources(d, term);
    if (has_tangent)
        add_tangent(d, m->state_count);
    compile_start(d, m, term);
    compile_histories(d, m);
    replace_terms(d, m, term, signal, signal_count);
    mem_free(term);
}

void delay_terms_fini(struct delay_terms *d)
{
    for (size_t i = 0; i < d->own_sources; i++) {
        evaluator_destroy(d->source[i].history);
        guards_fini(&d->source[i].guards);
    }
    time_switches_fini(&d->switches);
    evaluator_destroy(d->start);
    mem_free(d->source);
    mem_free(d->source_of);
}
