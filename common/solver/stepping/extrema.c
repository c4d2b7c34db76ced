/* See extrema.h, and expr/truth.h for the form of a condition. */
#include "common/solver/stepping/extrema.h"

#include "common/solver/stepping/conditions.h"

#define KINKS_MIN 4 /* fewer cost little */

struct expansion {
    struct expr_graph *graph;
    size_t kinks; /* that have been removed */
};

static node_id negate(struct expr_graph *g, node_id truth)
{
    const struct expr_node x = g->node[truth];
    return x.op == NODE_SUB ? x.b : node_sub(g, node_constant(g, 1), truth);
}

static bool is_extremum(const struct expr_node *x)
{
    return (x->uses & USES_STATE) != 0 &&
           (x->op == NODE_MAX || x->op == NODE_MIN || x->op == NODE_ABS);
}

/* Returns the truth value of left >= right. */
static node_id compare(struct expansion *e, node_id left, node_id right)
{
    struct expr_graph *g = e->graph;
    const bool is_left = is_extremum(&g->node[left]);
    const struct expr_node x = g->node[is_left ? left : right];
    if (!is_extremum(&x) || e->kinks++ >= TRUTH_COMPARISONS_MAX)
        return node_call(g, NODE_STEP, node_sub(g, left, right));
    const node_id operand[] = {x.a, x.op == NODE_ABS ? node_neg(g, x.a) : x.b};
    const bool needs_both = (x.op == NODE_MIN) == is_left;
    node_id truth[2];
    for (size_t k = 0; k < 2; k++) {
        truth[k] = is_left ? compare(e, operand[k], right) : compare(e, left, operand[k]);
        truth[k] = needs_both ? truth[k] : negate(g, truth[k]);
    }
    const node_id both = node_mul(g, truth[0], truth[1]);
    return needs_both ? both : negate(g, both);
}

/* Returns the truth value of margin >= 0, or of margin > 0. */
static node_id expand_margin(struct expansion *e, node_id margin, bool includes_zero)
{
    struct expr_graph *g = e->graph;
    const struct expr_node x = g->node[margin];
    const node_id zero = node_constant(g, 0);
    const node_id left = x.op == NODE_SUB ? x.a : x.op == NODE_NEG ? zero : margin;
    const node_id right = x.op == NODE_SUB ? x.b : x.op == NODE_NEG ? x.a : zero;
    return includes_zero ? compare(e, left, right) : negate(g, compare(e, right, left));
}

static node_id expand_truth(struct expansion *e, node_id truth)
{
    const struct expr_node x = e->graph->node[truth];
    if (x.op == NODE_STEP)
        return expand_margin(e, x.a, true);
    if (x.op == NODE_SUB)
        return negate(e->graph, expand_truth(e, x.b));
    if (x.op != NODE_MUL)
        return truth;
    const node_id first = expand_truth(e, x.a);
    return node_mul(e->graph, first, expand_truth(e, x.b));
}

void extrema_expand_conditions(struct model *m)
{
    for (struct model_event *v = m->event; v < m->event + m->event_count; v = m->event + v->end) {
        if (v->is_scheduled || conditions_have_several_resets(m, v))
            continue;
        struct expansion e = {&m->graph, 0};
        const node_id truth = model_is_compound(v)
                                  ? expand_truth(&e, v->whole)
                                  : expand_margin(&e, v->condition, v->includes_zero);
        size_t count = 0;
        if (e.kinks >= KINKS_MIN)
            mem_free(truth_list_comparisons(&m->graph, truth, &count));
        for (size_t part = v->first; count > 0 && part < v->end; part++)
            m->event[part].whole = truth;
    }
}
