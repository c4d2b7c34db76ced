/* See idle_stop.h. */
#include "common/model/rewrite/idle_stop.h"

enum { OPERANDS_MIN = 16, OPERANDS_MAX = 8192 };

static bool is_shared(const struct model *m, size_t event, node_id maximum, const node_id *signals,
                      size_t count)
{
    node_id *roots AUTO_FREE = mem_alloc(count + m->state_count + m->event_count, sizeof *roots);
    for (size_t i = 0; i < count; i++)
        roots[i] = signals[i];
    for (size_t i = 0; i < m->state_count; i++)
        roots[count++] = m->state[i].rhs;
    for (size_t i = 0; i < m->event_count; i++)
        roots[count++] = i != event ? m->event[i].condition : NODE_NONE;
    return node_contains(&m->graph, roots, count, maximum);
}

/* Writes at most OPERANDS_MAX operands of nested maxima, and returns their number. */
static size_t list_operands(const struct expr_graph *g, node_id maximum, node_id *operand)
{
    size_t count = 1;
    operand[0] = maximum;
    for (size_t i = 0; i < count; i++)
        while (g->node[operand[i]].op == NODE_MAX && count < OPERANDS_MAX) {
            operand[count++] = g->node[operand[i]].b;
            operand[i] = g->node[operand[i]].a;
        }
    return count;
}

/* The floors lie between 1/3 and 2/3 of the threshold. */
static node_id add_floors(struct expr_graph *g, node_id maximum, double threshold)
{
    node_id *operand AUTO_FREE = mem_alloc(OPERANDS_MAX, sizeof *operand);
    const size_t count = list_operands(g, maximum, operand);
    for (size_t i = 0; count >= OPERANDS_MIN && i < count; i++) {
        const node_id least = node_constant(g, threshold / 3 * (2 - (double)i / (double)count));
        const node_id term = node_apply(g, NODE_MAX, operand[i], least);
        maximum = i == 0 ? term : node_apply(g, NODE_MAX, maximum, term);
    }
    return maximum;
}

void idle_stop_rewrite(struct model *m, const node_id *signals, size_t count)
{
    struct expr_graph *g = &m->graph;
    for (size_t i = 0; i < m->event_count; i++) {
        struct model_event *e = &m->event[i];
        const struct expr_node x = g->node[e->condition];
        if (e->stops && !model_is_compound(e) && x.op == NODE_SUB && g->node[x.a].op == NODE_MAX &&
            g->node[x.b].op == NODE_CONSTANT && g->node[x.b].value > 0 &&
            !is_shared(m, i, x.a, signals, count))
            e->condition = node_sub(g, add_floors(g, x.a, g->node[x.b].value), x.b);
    }
}
