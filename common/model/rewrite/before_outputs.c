/* See before_outputs.h. The rules of an instant (solver/stepping/events.h) are unrolled into
 * expressions. Each *sweep* visits the events in their order, and applies the resets of those whose
 * condition has become true. Equal expressions are one node, so the sweeps end as soon as no
 * condition is a new node. */
#include "common/model/rewrite/before_outputs.h"

#include "common/expr/supplied.h"
#include "common/model/rewrite/scheduled_time.h"

/* Events that reset each other's conditions yield new nodes in every sweep. */
#define SWEEPS_MAX 8

/* The time just before an instant lies this far back, relative to the times. A comparison reaches
 * one radius of an instant (0x1p-49), and a method merges times within about one more. That limit
 * is uncertain, so the error of a sample near it includes the jump. */
#define LOOK_BACK       0x2.4p-49
#define LOOK_BACK_ERROR 0x0.cp-49

struct watched_event {
    node_id condition; /* a truth value; NODE_NONE if the event cannot occur before the outputs */
    node_id latest;    /* its value after the last visit, or else just before the instant */
};

struct unrolling {
    struct model *model;
    struct watched_event *watched; /* [event_count] */
    node_id *state, *reset;        /* [state_count] their present values; a workspace */
};

bool before_outputs_has_events(const struct model *m)
{
    for (size_t k = 0; k < m->event_count; k++)
        if (m->event[k].is_before_outputs)
            return true;
    return false;
}

static void substitute_states(struct expr_graph *g, const node_id *state, size_t state_count,
                              const node_id *roots, size_t count, node_id *out)
{
    node_id *image AUTO_FREE = mem_alloc(g->count, sizeof *image);
    for (node_id n = 0; n < (node_id)g->count; n++) {
        const struct expr_node *x = &g->node[n];
        if (x->op == NODE_STATE && x->index < state_count)
            image[n] = state[x->index];
        else
            image[n] = (x->uses & USES_STATE) == 0 || supplied_is_delayed(g, n) ? n : NODE_NONE;
    }
    node_transfer(g, g, roots, count, image, out);
}

node_id before_outputs_substitute(struct model *m, const node_id *after, size_t count, node_id node)
{
    if (after == NULL || node == NODE_NONE || (m->graph.node[node].uses & USES_STATE) == 0)
        return node;
    const struct expr_node x = m->graph.node[node];
    if (x.op == NODE_STATE && x.index < count) /* a shortcut for the outputs of a large array */
        return after[x.index];
    substitute_states(&m->graph, after, count, &node, 1, &node);
    return node;
}

/* ---- conditions ---- */

static node_id negate(struct expr_graph *g, node_id truth)
{
    return node_sub(g, node_constant(g, 1), truth);
}

static node_id is_nonnegative(struct expr_graph *g, node_id x)
{
    return node_call(g, NODE_STEP, x);
}

/* Returns the time just before the instant t. Only a scheduled event can occur at the initial time,
 * so the conditions of the others are not evaluated before it. */
static node_id look_back(struct model *m, bool is_scheduled)
{
    struct expr_graph *g = &m->graph;
    const node_id t = node_variable(g, NODE_TIME, 0), first = m->times.from;
    const node_id size = node_add(g, node_call(g, NODE_ABS, t), node_call(g, NODE_ABS, first));
    const node_id elapsed = node_call(g, NODE_ABS, node_sub(g, t, first));
    node_id shift = node_mul(g, node_rounded(g, LOOK_BACK, LOOK_BACK_ERROR), size);
    if (is_scheduled)
        shift = node_add(g, shift, node_constant(g, 0x1p-200)); /* for t = 0 */
    else
        shift = node_apply(g, NODE_MIN, shift, elapsed);
    const node_id is_forward = is_nonnegative(g, node_sub(g, m->times.to, first));
    return node_sub(g, t, node_where(g, is_forward, shift, node_neg(g, shift)));
}

static node_id find_comparison(struct expr_graph *g, const struct model_event *part)
{
    return part->is_scheduled || part->includes_zero
               ? is_nonnegative(g, part->condition)
               : negate(g, is_nonnegative(g, node_neg(g, part->condition)));
}

static node_id evaluate_at(struct model *m, node_id truth, node_id time)
{
    scheduled_time_substitute(&m->graph, &truth, 1, time, m->times.from);
    return truth;
}

/* Returns a node that is 0 unless the time makes one of the event's comparisons true at t.
 * It has no error at other times, even if a state rests on the threshold of another comparison. */
static node_id find_time_crossing(struct model *m, const struct model_event *e)
{
    struct expr_graph *g = &m->graph;
    const node_id now = node_variable(g, NODE_TIME, 0), before = look_back(m, e->is_scheduled);
    const struct model_event *end = model_is_compound(e) ? m->event + e->end : e + 1;
    node_id crosses = node_constant(g, 0);
    for (const struct model_event *part = e; part < end; part++) {
        if ((g->node[part->condition].uses & USES_TIME) == 0)
            continue;
        const node_id truth = find_comparison(g, part), holds = evaluate_at(m, truth, now);
        crosses =
            node_apply(g, NODE_MAX, crosses, node_sub(g, holds, evaluate_at(m, truth, before)));
    }
    return crosses;
}

/* Returns a node that is 1 at the initial time if the event occurs there without a crossing. */
static node_id find_first_occurrence(struct model *m, const struct model_event *e)
{
    struct expr_graph *g = &m->graph;
    const node_id zero = node_constant(g, 0), t = node_variable(g, NODE_TIME, 0);
    if (!e->is_before_outputs || e->start.occurs == NODE_NONE)
        return zero;
    return node_where(g, node_sub(g, t, m->times.from), zero, e->start.occurs);
}

/* An event without the key can be triggered by a reset, but the time reaches its threshold only
 * after the outputs. */
static struct watched_event watch_event(struct model *m, size_t k)
{
    const struct model_event *e = &m->event[k];
    const bool is_first_part = e->is_scheduled || e->first == k;
    const bool may_occur = e->is_before_outputs || (!e->is_scheduled && e->rate == NODE_NONE);
    if (!is_first_part || !may_occur || e->reset == NULL || e->stops || e->is_auxiliary)
        return (struct watched_event){.condition = NODE_NONE};
    const node_id truth = model_is_compound(e) ? e->whole : find_comparison(&m->graph, e);
    const node_id before = evaluate_at(m, truth, look_back(m, e->is_scheduled));
    const node_id now = node_variable(&m->graph, NODE_TIME, 0);
    const node_id latest =
        node_where(&m->graph, find_first_occurrence(m, e), node_constant(&m->graph, 0), before);
    return (struct watched_event){e->is_before_outputs ? evaluate_at(m, truth, now) : before,
                                  latest};
}

/* ---- resets ---- */

static node_id substitute_present(const struct unrolling *u, node_id node)
{
    return before_outputs_substitute(u->model, u->state, u->model->state_count, node);
}

static void apply_resets(struct unrolling *u, const struct model_event *e, node_id occurs)
{
    struct expr_graph *g = &u->model->graph;
    const size_t n = u->model->state_count;
    substitute_states(g, u->state, n, e->reset, n, u->reset);
    for (size_t i = 0; i < n; i++)
        if (u->reset[i] != NODE_NONE)
            u->state[i] = node_where(g, occurs, u->reset[i], u->state[i]);
}

static bool is_same_trigger(struct watched_event a, struct watched_event b)
{
    return a.condition == b.condition && a.latest == b.latest;
}

/* Events with the same condition occur together, even if the first one makes it false. Returns
 * whether their condition was a new node. */
static bool visit_group(struct unrolling *u, size_t first)
{
    struct model *m = u->model;
    struct expr_graph *g = &m->graph;
    const struct watched_event w = u->watched[first];
    const node_id holds = substitute_present(u, w.condition);
    if (holds == w.latest)
        return false;
    const node_id occurs = node_mul(g, holds, negate(g, w.latest));
    for (size_t k = first; k < m->event_count; k++)
        if (is_same_trigger(u->watched[k], w))
            apply_resets(u, &m->event[k], occurs);
    const node_id still_holds = substitute_present(u, w.condition);
    for (size_t k = first; k < m->event_count; k++)
        if (is_same_trigger(u->watched[k], w))
            u->watched[k].latest = still_holds;
    return true;
}

static bool sweep_events(struct unrolling *u)
{
    bool has_changed = false;
    for (size_t k = 0; k < u->model->event_count; k++)
        if (u->watched[k].condition != NODE_NONE)
            has_changed |= visit_group(u, k);
    return has_changed;
}

/* Returns a node that is 0, or NaN where an event is still due. */
static node_id forbid_due_events(const struct unrolling *u)
{
    struct expr_graph *g = &u->model->graph;
    node_id due = node_constant(g, 0);
    for (size_t k = 0; k < u->model->event_count; k++) {
        const struct watched_event w = u->watched[k];
        const node_id holds = substitute_present(u, w.condition);
        if (holds != NODE_NONE && holds != w.latest)
            due = node_add(g, due, node_mul(g, holds, negate(g, w.latest)));
    }
    return node_call(g, NODE_SQRT, node_neg(g, due));
}

node_id *before_outputs_find_states(struct model *m)
{
    if (!before_outputs_has_events(m))
        return NULL;
    struct expr_graph *g = &m->graph;
    struct unrolling u = {.model = m,
                          .watched = mem_alloc(m->event_count, sizeof *u.watched),
                          .state = mem_alloc(m->state_count + 1, sizeof *u.state),
                          .reset = mem_alloc(m->state_count + 1, sizeof *u.reset)};
    for (size_t i = 0; i < m->state_count; i++)
        u.state[i] = node_variable(g, NODE_STATE, i);
    node_id is_instant = node_constant(g, 0);
    for (size_t k = 0; k < m->event_count; k++) {
        u.watched[k] = watch_event(m, k);
        if (u.watched[k].condition == NODE_NONE || !m->event[k].is_before_outputs)
            continue;
        is_instant = node_apply(g, NODE_MAX, is_instant, find_time_crossing(m, &m->event[k]));
        is_instant = node_add(g, is_instant, find_first_occurrence(m, &m->event[k]));
    }
    for (int sweep = 0; sweep < SWEEPS_MAX && sweep_events(&u); sweep++)
        continue;
    const node_id unfinished = forbid_due_events(&u);
    for (size_t i = 0; i < m->state_count; i++) {
        const node_id x = node_variable(g, NODE_STATE, i);
        if (u.state[i] != x) /* at other times, an undecided condition must not add an error */
            u.state[i] = node_where(g, is_instant, node_add(g, u.state[i], unfinished), x);
    }
    mem_free(u.reset);
    mem_free(u.watched);
    return u.state;
}
