/* See logic.h. */
#include "common/model/builder/logic.h"

#include "common/model/analysis/discrete.h"
#include "common/model/builder/diffusion.h"

struct condition {
    node_id truth;
    struct truth_comparison *comparison; /* owned */
    size_t count;
    bool is_lone_pair;        /* it is x == y, or x != y */
    bool has_moving_equality; /* which holds only for an instant */
};

static int split_condition(struct builder *b, const struct expr_value *x, struct condition *c)
{
    struct expr_graph *g = &b->m->graph;
    *c = (struct condition){.truth = x->node.re};
    struct truth_comparison *list = c->comparison = truth_list_comparisons(g, c->truth, &c->count);
    if (list == NULL) {
        build_fail(b, b->faulty, "the condition has too many comparisons; the limit is %d",
                   TRUTH_COMPARISONS_MAX);
        err_hint(b->parser.err, "describe a periodic schedule with mod, as in mod(t, 24) < 8");
        return -1;
    }
    for (size_t i = 0; i < c->count; i++)
        if (diffusion_check_comparison(b, list[i].margin)) {
            mem_free(list);
            return -1;
        }
    for (size_t i = 0; x->has_equality && i < c->count; i++)
        c->has_moving_equality |=
            list[i].is_paired && list[i].includes_zero && !discrete_is_node(b->m, list[i].margin);
    c->is_lone_pair = x->has_equality && c->count == 2 && list->is_paired;
    if (c->is_lone_pair && !list->includes_zero && !discrete_is_node(b->m, list->margin)) {
        list->margin = node_call(g, NODE_ABS, list[1].margin);
        c->count = 1;
    }
    return 0;
}

/* ---- events ---- */

static int refuse_event(struct builder *b, const struct model_text *when)
{
    build_fail(b, when, "the condition of an event must be an inequality");
    return err_hint(b->parser.err,
                    "write an inequality such as x < 0; to detect crossings in both "
                    "directions, use two events; for fixed times, use \"at\" or \"every\"");
}

static void add_parts(struct model *m, const char *name, const struct condition *c, bool has_limit)
{
    const size_t first = m->event_count;
    for (size_t i = 0; i < c->count; i++) {
        struct model_event *e = model_add_event(m, name, c->comparison[i].margin);
        e->includes_zero = c->comparison[i].includes_zero;
        for (size_t holds = 0; c->count > 1 && holds < 2; holds++) {
            const size_t next = c->comparison[i].next[holds];
            e->next[holds] = next < c->count ? first + next : next;
        }
    }
    for (struct model_event *e = m->event + first; has_limit && e < m->event + m->event_count; e++)
        for (size_t holds = 0; holds < 2; holds++)
            e->next[holds] = e->next[holds] == TRUTH_TRUE ? m->event_count : e->next[holds];
    if (has_limit)
        model_add_event(m, name, node_constant(&m->graph, 1))->includes_zero = true;
    model_join_events(m, first, c->truth);
}

int logic_read_event(struct builder *b, const struct model_text *when, bool has_limit)
{
    struct expr_value x;
    struct condition c;
    if (build_read(b, when, NULL, 0, &x)) {
        /* The parser stops at a single "=" and suggests "==", which few events can use. */
        const bool is_equation = b->parser.text == when->text && *b->parser.at == '=';
        return is_equation ? refuse_event(b, when) : -1;
    }
    if (!x.is_condition)
        return refuse_event(b, when);
    if (split_condition(b, &x, &c))
        return -1;
    add_parts(b->m, when->name, &c, has_limit);
    mem_free(c.comparison);
    if (!c.has_moving_equality)
        return 0;
    if (c.is_lone_pair)
        return refuse_event(b, when);
    build_fail(b, when, "an event can use == only for parameters and variables with the rate 0");
    return err_hint(b->parser.err, "for other quantities, write an inequality such as t >= 5");
}

/* ---- outputs ---- */

static node_id multiply_pairwise(struct expr_graph *g, const node_id *factor, size_t count)
{
    if (count == 1)
        return *factor;
    const node_id earlier = multiply_pairwise(g, factor + count / 2, count - count / 2);
    return node_mul(g, earlier, multiply_pairwise(g, factor, count / 2));
}

/* Returns the same truth value with each chain of "and" or "or" as a balanced tree. A comparison
 * then enters a logarithmic number of nodes, which find_influence must copy. */
static node_id balance_truth(struct expr_graph *g, node_id truth)
{
    struct expr_node x = g->node[truth];
    if (x.op != NODE_MUL)
        return x.op == NODE_SUB ? node_sub(g, x.a, balance_truth(g, x.b)) : truth;
    struct buf factors AUTO_FINI = {0}; /* from the last to the first */
    for (; x.op == NODE_MUL; x = g->node[truth]) {
        buf_add(&factors, &(node_id){balance_truth(g, x.b)}, sizeof truth);
        truth = x.a;
        while (g->node[truth].op == NODE_SUB && g->node[g->node[truth].b].op == NODE_SUB)
            truth = g->node[g->node[truth].b].b; /* a double negation */
    }
    buf_add(&factors, &(node_id){balance_truth(g, truth)}, sizeof truth);
    truth = multiply_pairwise(g, (const void *)factors.data, factors.len / sizeof truth);
    return truth;
}

/* Returns a node that is 0 unless the truth value depends on the sign of the margin. */
static node_id find_influence(struct model *m, node_id truth, node_id margin)
{
    struct expr_graph *g = &m->graph;
    const node_id below = truth_assume_sign(g, truth, margin, -1);
    const node_id above = truth_assume_sign(g, truth, margin, 1);
    if (!discrete_is_node(m, margin))
        return below != above ? node_sub(g, above, below) : node_constant(g, 0);
    const node_id on = truth_assume_sign(g, truth, margin, 0), rise = node_sub(g, above, on);
    return node_add(g, rise, node_sub(g, below, on)); /* the two never have opposite signs */
}

/* The distance from a threshold. It is ignored wherever `matters` is 0. */
struct distance {
    node_id value, matters;
};

/* Unless both distances matter, min gets constants, so that its kink ends no step. */
static struct distance find_nearer(struct expr_graph *g, struct distance a, struct distance b)
{
    if (node_is(g, a.matters, 0))
        return b;
    if (node_is(g, b.matters, 0))
        return a;
    const node_id both = node_mul(g, a.matters, b.matters);
    const node_id first = node_where(g, both, a.value, node_constant(g, 1));
    const node_id second = node_where(g, both, b.value, node_constant(g, 2));
    const node_id least = node_apply(g, NODE_MIN, first, second);
    const node_id only = node_where(g, a.matters, a.value, b.value);
    const node_id value = node_where(g, both, least, only);
    return (struct distance){value, node_where(g, a.matters, a.matters, b.matters)};
}

/* Returns the only operand of a sum, product or quotient that varies, or NODE_NONE. */
static node_id find_varying_operand(const struct expr_graph *g, node_id n)
{
    const struct expr_node x = g->node[n];
    if ((x.op != NODE_ADD && x.op != NODE_SUB && x.op != NODE_MUL && x.op != NODE_DIV) ||
        node_varies(g, x.a) == node_varies(g, x.b))
        return NODE_NONE;
    return node_varies(g, x.a) ? x.a : x.b;
}

/* Whether a state stops beyond the level of this margin, but not on it. */
static bool is_strict_cutoff(struct model *m, node_id margin)
{
    struct expr_graph *g = &m->graph;
    node_id core = margin;
    while (find_varying_operand(g, core) != NODE_NONE)
        core = find_varying_operand(g, core);
    const struct expr_node state = g->node[core];
    const node_id rate = state.op == NODE_STATE ? m->state[state.index].rhs : NODE_NONE;
    return rate != NODE_NONE && !node_is(g, truth_assume_sign(g, rate, margin, 0), 0) &&
           (node_is(g, truth_assume_sign(g, rate, margin, -1), 0) ||
            node_is(g, truth_assume_sign(g, rate, margin, 1), 0));
}

/* A comparison that is exactly on its threshold is decided by its strictness, and is left out. So
 * is a cutoff: its state rests next to the level, and the integrator watches for near misses. */
static struct distance find_distance(struct model *m, const struct condition *c, size_t i)
{
    struct expr_graph *g = &m->graph;
    const node_id margin = c->comparison[i].margin;
    bool is_needed = (g->node[margin].uses & USES_STATE) != 0 && !is_strict_cutoff(m, margin);
    for (size_t j = 0; is_needed && j < i; j++)
        is_needed = !truth_share_threshold(g, margin, c->comparison[j].margin);
    if (!is_needed)
        return (struct distance){node_constant(g, 1), node_constant(g, 0)};
    const node_id side = node_call(g, NODE_SIGN, margin);
    const node_id matters = node_mul(g, side, find_influence(m, c->truth, margin));
    return (struct distance){node_mul(g, side, margin), matters};
}

/* The minima form a balanced tree, because nested switches settle one after the other. */
static struct distance find_nearest(struct model *m, const struct condition *c, size_t first,
                                    size_t count)
{
    if (count == 1)
        return find_distance(m, c, first);
    const size_t half = (count + 1) / 2;
    const struct distance earlier = find_nearest(m, c, first, half);
    return find_nearer(&m->graph, earlier, find_nearest(m, c, first + half, count - half));
}

/* Returns the truth value as a sign, times the least distance to a threshold that could change it.
 * An observer thus sees when the error of a state leaves the condition undecided. */
static node_id make_signal(struct model *m, const struct condition *c)
{
    struct expr_graph *g = &m->graph;
    const node_id one = node_constant(g, 1);
    struct condition balanced = *c;
    balanced.truth = balance_truth(g, c->truth);
    const struct distance nearest = find_nearest(m, &balanced, 0, c->count);
    const node_id size = node_where(g, nearest.matters, nearest.value, one);
    const node_id positive = node_mul(g, c->truth, size); /* NaN if the truth value is */
    return node_where(g, c->truth, positive, node_neg(g, size));
}

/* The rounding of N / V would hide on which side of its level the state N rests. */
static bool is_scaled_cutoff(struct model *m, node_id margin)
{
    const node_id operand = find_varying_operand(&m->graph, margin);
    return operand != NODE_NONE && m->graph.node[operand].op != NODE_STATE && m->noise == NULL &&
           is_strict_cutoff(m, margin);
}

int logic_set_trigger(struct builder *b, struct expr_word w, const struct expr_value *condition,
                      struct observable *o)
{
    struct condition c;
    if (split_condition(b, condition, &c))
        return build_place(b, w.at);
    const struct truth_comparison first = c.comparison[0];
    const bool is_discrete =
        b->m->graph.node[c.truth].op != NODE_CONSTANT && discrete_is_node(b->m, c.truth);
    if (c.is_lone_pair && first.includes_zero && !discrete_is_exact(b->m, first.margin)) {
        o->trigger = (struct trigger){TRIGGER_ZERO, first.margin, 0, false};
    } else if (c.count == 1 && !is_discrete && !is_scaled_cutoff(b->m, first.margin)) {
        o->trigger = (struct trigger){TRIGGER_POSITIVE, first.margin, 0, first.includes_zero};
    } else {
        o->trigger = (struct trigger){TRIGGER_POSITIVE, make_signal(b->m, &c), 0, false};
        o->is_logical = true;
    }
    mem_free(c.comparison);
    if (!c.has_moving_equality || c.is_lone_pair)
        return 0;
    parse_fail(&b->parser, w.at,
               "the condition in \"%.*s\" cannot combine an equality with another comparison",
               EXPR_SHOW(w));
    return err_hint(b->parser.err, "use only inequalities, or a single equality");
}
