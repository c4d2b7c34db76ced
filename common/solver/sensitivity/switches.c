/* See switches.h. */
#include "common/solver/sensitivity/switches.h"

#include "common/model/rewrite/one_sided.h"
#include "common/model/table_knots.h"

static bool is_discontinuous(const struct model *m, const struct expr_node *x)
{
    if (x->op == NODE_TABLE)
        return table_knots_have_jump(&m->table[x->index], x->order);
    return node_op_jumps(x->op) || (x->op == NODE_ATAN && m->graph.node[x->a].op == NODE_TAN);
}

/* Properties that a node inherits from its operands. */
enum {
    IS_VARIED = 1,  /* it depends on a state or on a varied parameter */
    IS_FLOWING = 2, /* it changes between events, unlike a mode or a counter */
};

/* Returns owned flags for the moving discontinuities that the roots contain. */
static bool *find_moving_jumps(const struct model *m, const node_id *roots, size_t count,
                               const struct variables *v)
{
    const struct expr_graph *g = &m->graph;
    bool *is_jump = node_reachable(g, roots, count);
    unsigned *storage AUTO_FREE = mem_alloc(g->count + 1, sizeof *storage);
    unsigned *flags = storage + 1; /* NODE_NONE has none */
    for (size_t j = 0; j < v->states + v->parameters; j++)
        flags[v->node[j]] = IS_VARIED;
    for (size_t i = 0; i < v->states; i++)
        flags[v->node[i]] |= node_is(g, m->state[i].rhs, 0) ? 0 : IS_FLOWING;
    flags[v->node[v->states + v->parameters]] = IS_FLOWING;
    for (size_t n = 0; n < g->count; n++) {
        const struct expr_node *x = &g->node[n];
        flags[n] |= flags[x->a] | flags[x->b] | flags[x->c];
        is_jump[n] = is_jump[n] && flags[n] == (IS_VARIED | IS_FLOWING) && is_discontinuous(m, x);
    }
    return is_jump;
}

/* A schedule's condition jumps only between two firings. */
static bool has_jumping_condition(const struct model *m, const struct variables *v)
{
    node_id *condition AUTO_FREE = mem_alloc(m->event_count + 1, sizeof *condition);
    for (size_t e = 0; e < m->event_count; e++) {
        const struct model_event *event = &m->event[e];
        condition[e] = event->is_scheduled || event->reset == NULL ? NODE_NONE : event->condition;
    }
    bool *is_jump AUTO_FREE = find_moving_jumps(m, condition, m->event_count, v), has_jump = false;
    for (size_t n = 0; n < m->graph.count; n++)
        has_jump |= is_jump[n];
    return has_jump;
}

/* The solution may slide along a jump that changes the rate of its own margin. */
static bool add_switch(struct model *m, const node_id *rate, node_id node, struct buf *list)
{
    struct expr_graph *g = &m->graph;
    const struct expr_node x = g->node[node];
    if (x.op != NODE_STEP && x.op != NODE_SIGN)
        return false;
    const node_id margin_rate = model_find_rate(m, x.a);
    struct moving_switch s = {.node = node, .speed = {NODE_NONE, NODE_NONE}};
    s.is_kink = one_sided_limits_agree(g, rate, m->state_count, x.a);
    s.may_rest = !s.is_kink && (g->node[margin_rate].uses & USES_STATE) != 0;
    if (!s.is_kink && !one_sided_limits_agree(g, &margin_rate, 1, x.a)) {
        s.speed[0] = s.speed[1] = margin_rate;
        one_sided_take_limits(g, &s.speed[0], 1, x.a, -1);
        one_sided_take_limits(g, &s.speed[1], 1, x.a, 1);
    }
    buf_add(list, &s, sizeof s);
    return true;
}

bool switches_list_moving(struct model *m, const node_id *rate, const struct variables *v,
                          const struct buf *seams, struct buf *list)
{
    const node_id end = (node_id)m->graph.count, *seam = (const void *)seams->data;
    bool *is_jump AUTO_FREE = find_moving_jumps(m, rate, m->state_count, v);
    bool is_regular = !has_jumping_condition(m, v);
    for (size_t i = 0; i < seams->len / sizeof *seam; i++)
        is_jump[seam[i]] = false;
    for (node_id n = 0; is_regular && n < end; n++)
        is_regular = !is_jump[n] || add_switch(m, rate, n, list);
    return is_regular;
}

bool switches_jump_in_time(const struct model *m, const node_id *roots, size_t count)
{
    const struct expr_node *x = m->graph.node;
    return ANY_REACHABLE(n, &m->graph, roots, count,
                         (x[n].uses & (USES_TIME | USES_STATE)) == USES_TIME &&
                             is_discontinuous(m, &x[n]));
}
