/* See coincidence_tests.h. */
#include "common/solver/runge_kutta/coincidence_tests.h"

#include "common/solver/stepping/node_list.h"
#include <string.h>

static bool reads_at_crossing(const struct observable *o)
{
    return o->kind == OBSERVE_VALUE_AT || o->kind == OBSERVE_SECTION;
}

/* Takes the list. */
static struct node_test compile_test(struct coincidence_tests *t, const struct model *m,
                                     struct node_list list)
{
    const struct node_test test = {
        list.count > 0 ? evaluator_create(m, list.node, list.count) : NULL, list.count};
    t->largest_count = list.count > t->largest_count ? list.count : t->largest_count;
    mem_free(list.node);
    return test;
}

/* Each backward pass over the graph follows 64 readers. */
static void find_readers(struct coincidence_tests *t, const struct model *m,
                         const struct conditions *c, size_t states)
{
    const struct expr_graph *g = &m->graph;
    uint64_t *storage = mem_alloc(g->count + 1, sizeof *storage), *bits = storage + 1;
    t->observer_bit = c->moving_count;
    t->words = t->observer_bit / 64 + 1;
    t->readers = mem_alloc(states * t->words + 1, sizeof *t->readers);
    for (size_t word = 0; word < t->words; word++) {
        memset(bits, 0, g->count * sizeof *bits);
        for (size_t j = 64 * word; j < c->moving_count && j / 64 == word; j++)
            bits[c->threshold[j].margin] |= UINT64_C(1) << j % 64;
        for (size_t i = 0; word == t->words - 1 && i < m->observable_count; i++)
            if (reads_at_crossing(&m->observable[i]) &&
                observable_timing(m, &m->observable[i])->trigger.kind != TRIGGER_NONE)
                bits[m->observable[i].node] |= UINT64_C(1) << t->observer_bit % 64;
        for (size_t n = g->count; n-- > 0;) {
            const struct expr_node *x = &g->node[n];
            bits[x->a] |= bits[n];
            bits[x->b] |= bits[n];
            bits[x->c] |= bits[n];
            if (x->op == NODE_STATE && x->index < m->state_count)
                t->readers[x->index * t->words + word] = bits[n];
        }
    }
    mem_free(storage);
}

static void compile_observables(struct coincidence_tests *t, const struct model *m)
{
    struct node_list times = {0}, crossings = {0};
    const struct observable *end = m->observable + m->observable_count;
    node_list_add(&times, m->times.to);
    for (const struct observable *o = m->observable; o < end; o++) {
        const struct trigger *trigger = &observable_timing(m, o)->trigger;
        const node_id time[] = {o->time, o->from, o->to};
        for (size_t k = 0; k < sizeof time / sizeof *time; k++)
            if (time[k] != NODE_NONE)
                node_list_include(&times, time[k]);
        if (reads_at_crossing(o) &&
            (trigger->kind == TRIGGER_POSITIVE || trigger->kind == TRIGGER_ZERO))
            node_list_include(&crossings, trigger->node);
        t->observes_events |= trigger->kind == TRIGGER_EVENT;
    }
    t->first_period = times.count;
    for (const struct observable *o = m->observable; o < end; o++)
        if (o->trigger.kind == TRIGGER_PERIODIC)
            node_list_add(&times, o->trigger.node);
    t->times = compile_test(t, m, times);
    t->crossings = compile_test(t, m, crossings);
}

static struct node_list list_jumps(struct expr_graph *g, const struct reset *reset)
{
    struct node_list parts = node_list_expand(g, reset->value, reset->count), jumps = {0};
    for (size_t k = 0; k < parts.count; k++) {
        const struct expr_node x = g->node[parts.node[k]];
        if (!node_op_jumps(x.op) || (x.uses & USES_STATE) == 0)
            continue;
        node_id jump = parts.node[k];
        if (x.op == NODE_MOD)
            jump = node_apply(g, NODE_FLOOR, node_div(g, x.a, x.b), NODE_NONE);
        if (x.op == NODE_ATAN2) /* 0, except on the two sides of the branch cut */
            jump = node_apply(g, NODE_ROUND, node_div(g, jump, node_constant(g, 6)), NODE_NONE);
        node_list_add(&jumps, jump);
    }
    mem_free(parts.node);
    return jumps;
}

static void compile_reset_jumps(struct coincidence_tests *t, struct model *m,
                                const struct conditions *c)
{
    struct expr_graph *g = &m->graph;
    bool *storage = mem_alloc(g->count + 1, sizeof *storage), *has_jump = storage + 1;
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        has_jump[n] = (node_op_jumps(x->op) && (x->uses & USES_STATE) != 0) || has_jump[x->a] ||
                      has_jump[x->b] || has_jump[x->c];
    }
    for (size_t i = 0; i < c->count; i++) {
        const struct reset *reset = &c->condition[i].reset;
        bool jumps = false;
        for (size_t j = 0; j < reset->count; j++)
            jumps |= has_jump[reset->value[j]];
        if (jumps)
            t->reset_jumps[i] = compile_test(t, m, list_jumps(g, reset));
    }
    mem_free(storage);
}

void coincidence_tests_init(struct coincidence_tests *t, struct model *m,
                            const struct conditions *c, size_t states)
{
    *t = (struct coincidence_tests){.reset_jumps = mem_alloc(c->count, sizeof *t->reset_jumps),
                                    .condition_count = c->count};
    compile_observables(t, m);
    if (c->count == 0)
        return;
    find_readers(t, m, c, states);
    compile_reset_jumps(t, m, c);
}

void coincidence_tests_fini(struct coincidence_tests *t)
{
    for (size_t i = 0; i < t->condition_count; i++)
        evaluator_destroy(t->reset_jumps[i].evaluator);
    evaluator_destroy(t->times.evaluator);
    evaluator_destroy(t->crossings.evaluator);
    mem_free(t->reset_jumps);
    mem_free(t->readers);
}

bool coincidence_tests_is_read(const struct coincidence_tests *t, const struct reset *reset,
                               size_t bit)
{
    uint64_t readers = 0;
    for (size_t j = 0; j < reset->count; j++)
        readers |= t->readers[reset->state[j] * t->words + bit / 64];
    return (readers >> bit % 64 & 1) != 0;
}
