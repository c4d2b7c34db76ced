/* See net_rate.h. */
#include "common/model/rewrite/net_rate.h"

#include "common/base/arena.h"

struct term {
    node_id node;
    int sign; /* 0: the term has been cancelled */
};

/* Both arrays have an entry for each node of the original graph. */
struct scratch {
    struct term *term;
    int *balance; /* the sum of the signs of a node; all zero between two sums */
};

static struct term make_term(const struct expr_graph *g, node_id n, int sign)
{
    return g->node[n].op == NODE_NEG ? (struct term){g->node[n].a, -sign} : (struct term){n, sign};
}

/* Lists the terms of a sum from the last to the first, and returns their number. */
static size_t list_terms(const struct expr_graph *g, node_id n, struct term *term)
{
    size_t count = 0;
    for (; g->node[n].op == NODE_ADD || g->node[n].op == NODE_SUB; n = g->node[n].a)
        term[count++] = make_term(g, g->node[n].b, g->node[n].op == NODE_ADD ? 1 : -1);
    term[count++] = make_term(g, n, 1);
    return count;
}

static node_id cancel_terms(struct expr_graph *g, node_id sum, struct scratch s)
{
    struct term *const end = s.term + list_terms(g, sum, s.term);
    bool has_changed = false;
    for (const struct term *t = s.term; t < end; t++)
        s.balance[t->node] += t->sign;
    for (struct term *t = s.term; t < end; t++) {
        if (s.balance[t->node] * t->sign <= 0 && (g->node[t->node].uses & USES_STATE) != 0)
            t->sign = 0;
        s.balance[t->node] -= t->sign;
        has_changed |= t->sign == 0;
    }
    if (!has_changed)
        return sum;
    sum = node_constant(g, 0);
    for (const struct term *t = end; t > s.term; t--)
        if (t[-1].sign != 0)
            sum = node_apply(g, t[-1].sign > 0 ? NODE_ADD : NODE_SUB, sum, t[-1].node);
    return sum;
}

static node_id rewrite_rate(struct expr_graph *g, node_id rate, struct scratch s)
{
    const struct expr_node x = g->node[rate];
    if (x.op != NODE_MUL && x.op != NODE_DIV)
        return cancel_terms(g, rate, s);
    const node_id a = cancel_terms(g, x.a, s), b = x.op == NODE_MUL ? cancel_terms(g, x.b, s) : x.b;
    return a == x.a && b == x.b ? rate : node_apply(g, x.op, a, b);
}

void net_rate_rewrite(struct model *m)
{
    const struct scratch s = {mem_alloc(m->graph.count, sizeof *s.term),
                              mem_alloc(m->graph.count, sizeof *s.balance)};
    for (size_t i = 0; i < m->state_count && !m->state[i].is_auxiliary; i++) {
        m->state[i].rhs = rewrite_rate(&m->graph, m->state[i].rhs, s);
        cancel_poll();
    }
    mem_free(s.term);
    mem_free(s.balance);
}
