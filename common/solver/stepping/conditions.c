/* See conditions.h. The comparisons are listed first, and then get their thresholds. */
#include "common/solver/stepping/conditions.h"

#include "common/model/analysis/discrete.h"
#include "common/model/rewrite/switch_scale.h"
#include <assert.h>

#define BRIEF_SHARE 0x1p-40 /* of the time; see widen_instants */

/* ---- conditions ---- */

/* `listed` has a struct truth_comparison for each clause. */
static struct condition *add_condition(struct conditions *c, struct buf *listed,
                                       const struct truth_comparison *comparison, size_t count)
{
    const size_t first = c->clause_count;
    for (size_t i = 0; i < count; i++) {
        struct truth_comparison x = comparison[i];
        for (size_t holds = 0; holds < 2; holds++)
            x.next[holds] += x.next[holds] < count ? first : 0;
        buf_add(listed, &x, sizeof x);
    }
    c->clause_count += count;
    c->condition[c->count] = (struct condition){
        .first_clause = first, .end_clause = c->clause_count, .next_together = NO_CONDITION};
    return &c->condition[c->count++];
}

static struct condition *add_single(struct conditions *c, struct buf *listed, node_id margin,
                                    bool includes_zero)
{
    const struct truth_comparison x = {margin, includes_zero, .next = {TRUTH_FALSE, TRUTH_TRUE}};
    return add_condition(c, listed, &x, 1);
}

static struct condition *add_compound(struct conditions *c, struct buf *listed,
                                      struct expr_graph *g, node_id truth)
{
    size_t count;
    struct truth_comparison *comparison AUTO_FREE = truth_list_comparisons(g, truth, &count);
    return add_condition(c, listed, comparison, count);
}

static void add_observables(struct conditions *c, struct buf *listed, struct model *m)
{
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable *o = &m->observable[i];
        if (o->trigger.kind != TRIGGER_POSITIVE)
            continue;
        const struct expr_node signal = m->graph.node[o->trigger.node];
        struct condition *condition =
            o->is_logical && signal.op == NODE_WHERE
                ? add_compound(c, listed, &m->graph, signal.a)
                : add_single(c, listed, o->trigger.node, o->trigger.includes_zero);
        condition->observable = i;
    }
}

static struct reset list_reset(const struct model *m, const struct model_event *e)
{
    struct reset r = {0};
    size_t count = 0;
    for (size_t i = 0; e->reset != NULL && i < m->state_count; i++)
        count += e->reset[i] != NODE_NONE;
    r.state = mem_alloc(count + 1, sizeof *r.state);
    r.value = mem_alloc(count + 1, sizeof *r.value);
    for (size_t i = 0; r.count < count; i++)
        if (e->reset[i] != NODE_NONE) {
            r.state[r.count] = i;
            r.value[r.count++] = e->reset[i];
        }
    return r;
}

static void add_events(struct conditions *c, struct buf *listed, struct model *m)
{
    for (size_t part = 0; part < m->event_count; part++) {
        const struct model_event *e = &m->event[part];
        if (model_is_compound(e) && part != e->first)
            continue;
        struct condition *condition = model_is_compound(e)
                                          ? add_compound(c, listed, &m->graph, e->whole)
                                          : add_single(c, listed, e->condition, e->includes_zero);
        condition->event = e;
        condition->reset = list_reset(m, e);
        condition->resets_by_clause = conditions_have_several_resets(m, e);
    }
}

static void add_clause_resets(struct conditions *c, const struct model *m)
{
    for (const struct condition *x = c->condition; x < c->condition + c->count; x++) {
        const size_t count = x->resets_by_clause ? x->end_clause - x->first_clause : 0;
        assert(count == 0 || count == x->event->end - x->event->first);
        for (size_t part = 0; part < count; part++)
            c->clause[x->first_clause + part].reset = list_reset(m, x->event + part);
    }
}

static size_t count_conditions(const struct model_event *e)
{
    return model_is_compound(e) ? 1 : e->end - e->first;
}

/* One crossing also triggers conditions that only begin alike, such as x > 2 with and without a
 * count. Otherwise the first reset would hide it from the second event. */
static bool occur_together(const struct model *m, const struct model_event *a,
                           const struct model_event *b)
{
    return model_is_same_trigger(a, b) || (a->condition == b->condition && a->first != b->first &&
                                           (m->graph.node[a->condition].uses & USES_STATE) != 0 &&
                                           !discrete_is_node(m, a->condition));
}

/* Two events with the same list of times are linked at each of these times. */
static void link_simultaneous(struct conditions *c, const struct model *m, size_t first)
{
    for (size_t i = first; i < c->count; i += count_conditions(c->condition[i].event)) {
        const struct model_event *e = c->condition[i].event;
        size_t j = i + count_conditions(e);
        while (j < c->count && !occur_together(m, e, c->condition[j].event))
            j += count_conditions(c->condition[j].event);
        for (size_t k = 0; j < c->count && k < count_conditions(e); k++)
            c->condition[i + k].next_together = j + k;
    }
}

/* ---- thresholds ---- */

static size_t add_threshold(struct conditions *c, struct threshold t, bool is_shared)
{
    for (size_t j = 0; is_shared && j < c->threshold_count; j++)
        if (c->threshold[j].margin == t.margin && c->threshold[j].includes_zero == t.includes_zero)
            return j;
    c->threshold[c->threshold_count] = t;
    return c->threshold_count++;
}

static void add_thresholds(struct conditions *c, const struct expr_graph *g,
                           const struct truth_comparison *listed, bool are_moving)
{
    for (const struct condition *x = c->condition; x < c->condition + c->count; x++)
        for (size_t k = x->first_clause; k < x->end_clause; k++) {
            const struct threshold t = {listed[k].margin, listed[k].includes_zero,
                                        x->event != NULL && x->event->is_scheduled};
            if (((g->node[t.margin].uses & USES_STATE) != 0) == are_moving)
                c->clause[k] = (struct clause){.threshold = add_threshold(c, t, are_moving),
                                               .next = {listed[k].next[0], listed[k].next[1]}};
        }
}

/* Returns a for mod(a, b), a - floor(a) and floor(a) - a; otherwise NODE_NONE. */
static node_id find_dividend(const struct expr_graph *g, node_id remainder)
{
    const struct expr_node *x = &g->node[remainder];
    if (x->op != NODE_SUB)
        return x->op == NODE_MOD ? x->a : NODE_NONE;
    if (g->node[x->b].op == NODE_FLOOR && g->node[x->b].a == x->a)
        return x->a;
    return g->node[x->a].op == NODE_FLOOR && g->node[x->a].a == x->b ? x->b : NODE_NONE;
}

/* A comparison such as mod(t, 12) <= 0 holds only at single instants, but the methods evaluate it
 * just after a jump. It is therefore made to hold for a brief time. */
static void widen_instants(struct expr_graph *g, struct threshold *t)
{
    const node_id remainder = switch_scale_strip(g, t->margin);
    const node_id dividend = find_dividend(g, remainder);
    if (!t->includes_zero || t->is_scheduled || dividend == NODE_NONE)
        return;
    const struct expr_node x = g->node[remainder];
    const node_id divisor = x.op == NODE_MOD ? x.b : node_constant(g, 1);
    const node_id size =
        node_add(g, node_call(g, NODE_ABS, dividend), node_call(g, NODE_ABS, divisor));
    node_id width = node_mul(g, node_constant(g, BRIEF_SHARE), size);
    width = node_replace(g, t->margin, remainder, width);
    t->margin = node_add(g, t->margin, node_call(g, NODE_ABS, width));
}

void conditions_init(struct conditions *c, struct model *m, bool includes_observables)
{
    struct buf listed = {0};
    *c = (struct conditions){
        .condition = mem_alloc(m->observable_count + m->event_count + 1, sizeof *c->condition)};
    if (includes_observables)
        add_observables(c, &listed, m);
    const size_t first_event = c->count;
    add_events(c, &listed, m);
    link_simultaneous(c, m, first_event);
    c->clause = mem_alloc(c->clause_count + 1, sizeof *c->clause);
    c->threshold = mem_alloc(c->clause_count + 1, sizeof *c->threshold);
    if (listed.data == NULL)
        return;
    add_thresholds(c, &m->graph, (const void *)listed.data, true);
    c->moving_count = c->threshold_count;
    add_thresholds(c, &m->graph, (const void *)listed.data, false);
    add_clause_resets(c, m);
    for (size_t j = c->moving_count; j < c->threshold_count; j++)
        widen_instants(&m->graph, &c->threshold[j]);
    buf_fini(&listed);
}

void conditions_fini(struct conditions *c)
{
    for (size_t i = 0; i < c->count; i++) {
        mem_free(c->condition[i].reset.state);
        mem_free(c->condition[i].reset.value);
    }
    for (size_t k = 0; k < c->clause_count; k++) {
        mem_free(c->clause[k].reset.state);
        mem_free(c->clause[k].reset.value);
    }
    mem_free(c->condition);
    mem_free(c->clause);
    mem_free(c->threshold);
}

bool conditions_have_several_resets(const struct model *m, const struct model_event *e)
{
    if (!model_is_compound(e))
        return false;
    for (size_t n = m->state_count; n > 0 && m->state[n - 1].is_auxiliary; n--)
        for (size_t part = e->first; part < e->end; part++)
            if (model_find_reset(&m->event[part], n - 1) != model_find_reset(e, n - 1))
                return true;
    return false;
}
