/* See dose_sum.h. A long sum is expanded into its doses, which are added in the order of time. */
#include "common/model/rewrite/dose_sum.h"

#include <math.h>

enum {
    DOSES_MIN = 12, /* fewer doses cost little */
    DEPTH_MAX = 5,  /* of the operations within an exponent or a condition */
};

/* The recurrence adds rounding errors. They must be negligible beside the tolerance. */
#define TOLERANCE_PER_DOSE 0x1p-44

/* A term is amount * node from the time `start` on, or always if that is NODE_NONE. */
struct term {
    node_id amount, node, start;
    double time;    /* the value of the constant `start`, or minus infinity */
    bool is_branch; /* it lies in a branch of a NODE_WHERE */
};

/* If the node is r (t - c), returns the point node r and sets *zero to the constant c. Otherwise
 * returns NODE_NONE. */
static node_id find_slope(struct expr_graph *g, node_id n, node_id *zero, int depth)
{
    const struct expr_node x = g->node[n];
    if (x.op == NODE_TIME) {
        *zero = node_constant(g, 0);
        return node_constant(g, 1);
    }
    if (depth == 0 || x.op == NODE_ADD || x.op > NODE_DIV)
        return NODE_NONE;
    const bool is_first = x.op == NODE_NEG || x.op == NODE_DIV || node_varies(g, x.a);
    const node_id inner = is_first ? x.a : x.b, other = is_first ? x.b : x.a;
    if (x.op == NODE_SUB) {
        *zero = other;
        const bool is_number = g->node[other].op == NODE_CONSTANT && isfinite(g->node[other].value);
        return is_number && g->node[inner].op == NODE_TIME ? node_constant(g, is_first ? 1 : -1)
                                                           : NODE_NONE;
    }
    const node_id slope = find_slope(g, inner, zero, depth - 1);
    return slope == NODE_NONE || (other != NODE_NONE && node_varies(g, other))
               ? NODE_NONE
               : node_apply(g, x.op, slope, other);
}

/* A *gate* changes only at one fixed time. Returns its value before or after that time, or
 * NODE_NONE if the node is no gate. Sets *time, which must start as NODE_NONE, if it changes at
 * all. */
static node_id evaluate_gate(struct expr_graph *g, node_id n, bool is_after, node_id *time,
                             int depth)
{
    const struct expr_node x = g->node[n];
    if (!node_varies(g, n))
        return n;
    if (x.op == NODE_STEP) {
        const node_id known = *time, slope = find_slope(g, x.a, time, DEPTH_MAX);
        if (slope == NODE_NONE || fabs(g->node[slope].value) != 1 ||
            (known != NODE_NONE && known != *time))
            return NODE_NONE;
        return node_constant(g, (g->node[slope].value > 0) == is_after);
    }
    if (depth == 0 || (x.op > NODE_DIV && x.op != NODE_WHERE))
        return NODE_NONE;
    node_id y[] = {x.a, x.b, x.c};
    for (int i = 0; i < 3 && y[i] != NODE_NONE; i++) {
        y[i] = evaluate_gate(g, y[i], is_after, time, depth - 1);
        if (y[i] == NODE_NONE)
            return NODE_NONE;
    }
    return x.op == NODE_WHERE ? node_where(g, y[0], y[1], y[2]) : node_apply(g, x.op, y[0], y[1]);
}

/* Takes one operand of the term's node into its amount and its start. Returns false unless that is
 * a constant factor, or a gate that switches the term on. */
static bool absorb_gate(struct expr_graph *g, struct term *t, node_id gate, node_id other)
{
    const struct expr_node x = g->node[t->node];
    node_id time = NODE_NONE, before = evaluate_gate(g, gate, false, &time, DEPTH_MAX);
    if (before == NODE_NONE)
        return false;
    const node_id after = evaluate_gate(g, gate, true, &time, DEPTH_MAX);
    if (x.op == NODE_WHERE) {
        if (g->node[after].op != NODE_CONSTANT || !node_is(g, node_where(g, before, x.b, x.c), 0))
            return false;
        t->node = node_where(g, after, x.b, x.c);
        t->is_branch = true;
    } else {
        if (time != NODE_NONE && (x.op == NODE_DIV || !node_is(g, before, 0)))
            return false;
        t->amount = node_apply(g, x.op, t->amount, after);
        t->node = other;
    }
    if (time != NODE_NONE && g->node[time].value > t->time)
        *t = (struct term){t->amount, t->node, time, g->node[time].value, t->is_branch};
    return true;
}

/* Writes a term as a sum of terms in the operands of its node. Returns their number, or 0 if it
 * cannot. */
static size_t split_term(struct expr_graph *g, struct term t, struct term part[2])
{
    const struct expr_node x = g->node[t.node];
    part[0] = part[1] = t;
    if (x.op == NODE_MUL || x.op == NODE_DIV || x.op == NODE_WHERE)
        return (x.op != NODE_DIV && absorb_gate(g, part, x.a, x.b)) ||
               (x.op != NODE_WHERE && absorb_gate(g, part, x.b, x.a));
    if (x.op != NODE_NEG && x.op != NODE_ADD && x.op != NODE_SUB)
        return 0;
    const size_t count = x.op == NODE_NEG ? 1 : 2;
    part[0].node = x.a;
    part[1].node = x.b;
    part[count - 1].amount = x.op == NODE_ADD ? t.amount : node_neg(g, t.amount);
    return count;
}

static int compare_doses(const void *x, const void *y)
{
    const struct term *a = x, *b = y;
    if (a->time != b->time)
        return a->time < b->time ? -1 : 1;
    return a->start != b->start ? a->start - b->start : a->amount - b->amount;
}

static node_id make_decay(struct expr_graph *g, node_id rate, node_id from, node_id to)
{
    return node_call(g, NODE_EXP, node_mul(g, rate, node_sub(g, to, from)));
}

/* Returns the sum of the doses. Before the first, its rate is 0, so that it cannot overflow. A sum
 * of branches remains a branch, because the Taylor method factors other exponentials out of
 * quotients and logarithms. */
static node_id add_doses(struct expr_graph *g, struct term *dose, size_t count, node_id rate)
{
    qsort(dose, count, sizeof *dose, compare_doses);
    const node_id t = node_variable(g, NODE_TIME, 0), zero = node_constant(g, 0);
    node_id total = zero, amplitude = zero, has_begun = zero, origin = node_constant(g, dose->time);
    bool is_branch = true;
    for (const struct term *d = dose; d < dose + count; d++) {
        const node_id is_given = node_call(g, NODE_STEP, node_sub(g, t, d->start));
        const node_id time = node_constant(g, d->time);
        if (d == dose)
            has_begun = is_given;
        else
            total = node_mul(g, total, make_decay(g, rate, node_constant(g, d[-1].time), time));
        /* This factor is 1, with the error that the rounding of its time gives to the dose. */
        total = node_add(g, total, node_mul(g, d->amount, make_decay(g, rate, d->start, time)));
        amplitude = node_where(g, is_given, total, amplitude);
        origin = node_where(g, is_given, time, origin);
        is_branch &= d->is_branch;
    }
    rate = node_where(g, has_begun, rate, zero);
    const node_id sum = node_mul(g, amplitude, make_decay(g, rate, origin, t));
    return is_branch ? node_where(g, has_begun, sum, zero) : sum;
}

/* Returns the new form of a sum, or the sum itself unless its gated terms are doses of one rate. */
static node_id rewrite_sum(struct expr_graph *g, const size_t *length, node_id sum)
{
    struct term t = {node_constant(g, 1), sum, NODE_NONE, -INFINITY, false}, part[2];
    struct buf stack AUTO_FINI = {0}, doses AUTO_FINI = {0};
    node_id rest = node_constant(g, 0), rate = NODE_NONE, origin = NODE_NONE;
    buf_add(&stack, &t, sizeof t);
    while (stack.len > 0 && rest != NODE_NONE) {
        stack.len -= sizeof t;
        t = *(struct term *)(void *)(stack.data + stack.len);
        const struct expr_node x = g->node[t.node];
        const node_id own = x.op == NODE_EXP ? find_slope(g, x.a, &origin, DEPTH_MAX) : NODE_NONE;
        rate = doses.len == 0 ? own : rate;
        if (x.op != NODE_EXP && length[t.node] > 0)
            for (size_t i = split_term(g, t, part); i-- > 0;)
                buf_add(&stack, &part[i], sizeof t);
        else if (t.start == NODE_NONE)
            rest = node_add(g, rest, node_mul(g, t.amount, t.node));
        else if (own != NODE_NONE && own == rate && origin == t.start)
            buf_add(&doses, &t, sizeof t);
        else
            rest = NODE_NONE;
    }
    if (rest != NODE_NONE && doses.len > sizeof t)
        sum = node_add(g, rest, add_doses(g, (void *)doses.data, doses.len / sizeof t, rate));
    return sum;
}

/* Returns the *length* of a node, which is the number of exponentials in its expansion, and marks
 * the operands that it expands. A long sum is extended only by a gate or by a few more doses, so
 * that the equations keep sharing it. */
static size_t find_length(struct expr_graph *g, const size_t *length, bool *is_inner, node_id n)
{
    struct term whole = {node_constant(g, 1), n, NODE_NONE, -INFINITY, false}, part[2];
    const size_t parts = split_term(g, whole, part);
    if (parts == 0)
        return g->node[n].op == NODE_EXP;
    const size_t a = length[part[0].node], b = parts > 1 ? length[part[1].node] : 0;
    const size_t added = a < b ? a : b;
    if (a + b >= DOSES_MIN && part[0].start == NODE_NONE && (added == 0 || added >= DOSES_MIN))
        return 0;
    is_inner[part[0].node] = is_inner[part[parts - 1].node] = true;
    return a + b;
}

void dose_sum_rewrite(struct model *m)
{
    struct expr_graph *g = &m->graph;
    if (m->event_count > 0 || !expr_graph_contains(g, NODE_STEP) ||
        !expr_graph_contains(g, NODE_EXP))
        return;
    const node_id end = (node_id)g->count;
    node_id *rhs AUTO_FREE = model_list_rates(m, 0);
    bool *is_inner AUTO_FREE = mem_alloc(g->count, sizeof *is_inner);
    size_t *length AUTO_FREE = mem_alloc(g->count, sizeof *length);
    FOR_REACHABLE (n, g, rhs, m->state_count)
        if ((g->node[n].uses & USES_TIME) != 0)
            length[n] = find_length(g, length, is_inner, n);
    for (node_id n = end; n-- > 0;) { /* outer sums first */
        const bool applies = length[n] >= DOSES_MIN && !is_inner[n] &&
                             m->tolerance >= TOLERANCE_PER_DOSE * (double)length[n];
        const node_id sum = applies ? rewrite_sum(g, length, n) : n;
        if (sum != n)
            node_substitute(g, rhs, m->state_count, &n, &sum, 1, rhs);
    }
    for (size_t i = 0; i < m->state_count; i++)
        m->state[i].rhs = rhs[i];
}
