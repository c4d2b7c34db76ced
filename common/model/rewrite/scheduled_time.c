/* See scheduled_time.h. The argument of each jump is moved by a *slack*, its change within one
 * instant, toward the side that has the value of the threshold itself. */
#include "common/model/rewrite/scheduled_time.h"

#define INSTANT 0x1p-49 /* relative to the time, as in solver/observers/instant.h */

struct substitution {
    struct expr_graph *graph;
    node_id variable, time, radius;
    node_id *image; /* [node] for those that the roots use */
};

/* Takes an argument as it was written. Its rate is evaluated slightly later, so that it is finite
 * even for sqrt(t) at t = 0. */
static node_id find_slack(const struct substitution *s, node_id argument)
{
    struct expr_graph *g = s->graph;
    if ((g->node[argument].uses & USES_TABLE) != 0)
        return node_constant(g, 0);
    node_id rate = node_derivative(g, argument, s->variable);
    const node_id later = node_add(g, s->time, node_add(g, s->radius, node_constant(g, 0x1p-200)));
    rate = node_replace(g, rate, s->variable, later);
    return node_mul(g, node_call(g, NODE_ABS, rate), s->radius);
}

static node_id make_sign(struct expr_graph *g, node_id x, node_id slack)
{
    const node_id is_nonnegative = node_call(g, NODE_STEP, node_add(g, x, slack));
    return node_sub(g, is_nonnegative, node_call(g, NODE_STEP, node_sub(g, slack, x)));
}

static node_id replace_mod(const struct substitution *s, struct expr_node x)
{
    struct expr_graph *g = s->graph;
    const node_id a = s->image[x.a], b = s->image[x.b];
    const node_id slack = find_slack(s, node_div(g, x.a, x.b));
    const node_id whole = node_call(g, NODE_FLOOR, node_add(g, node_div(g, a, b), slack));
    return node_sub(g, a, node_mul(g, whole, b));
}

static node_id replace_operation(const struct substitution *s, struct expr_node x)
{
    struct expr_graph *g = s->graph;
    const node_id a = s->image[x.a], b = x.b != NODE_NONE ? s->image[x.b] : NODE_NONE;
    const node_id slack =
        node_op_jumps(x.op) || x.op == NODE_WHERE ? find_slack(s, x.a) : NODE_NONE;
    switch (x.op) {
    case NODE_STEP:
    case NODE_FLOOR:
        return node_call(g, x.op, node_add(g, a, slack));
    case NODE_CEIL:
        return node_call(g, x.op, node_sub(g, a, slack));
    case NODE_ROUND:
        return node_call(g, x.op, node_add(g, a, node_mul(g, node_call(g, NODE_SIGN, a), slack)));
    case NODE_SIGN:
        return node_is(g, slack, 0) ? node_call(g, x.op, a) : make_sign(g, a, slack);
    case NODE_MOD:
        return replace_mod(s, x);
    case NODE_WHERE:
        return node_where(g, node_is(g, slack, 0) ? a : make_sign(g, a, slack), b, s->image[x.c]);
    default:
        return node_apply(g, x.op, a, b);
    }
}

void scheduled_time_substitute(struct expr_graph *g, node_id *roots, size_t count, node_id time,
                               node_id origin)
{
    struct substitution s = {.graph = g, .variable = node_variable(g, NODE_TIME, 0), .time = time};
    const node_id end = (node_id)g->count, size = node_call(g, NODE_ABS, time);
    const node_id scale = node_add(g, size, node_call(g, NODE_ABS, origin));
    s.radius = node_mul(g, node_constant(g, INSTANT), scale);
    s.image = mem_alloc((size_t)end, sizeof *s.image);
    bool *is_used AUTO_FREE = node_reachable(g, roots, count);
    for (node_id n = 0; n < end; n++) {
        const struct expr_node x = g->node[n];
        if (!is_used[n] || (x.uses & USES_TIME) == 0 || x.op == NODE_TABLE)
            s.image[n] = n;
        else
            s.image[n] = x.op == NODE_TIME ? time : replace_operation(&s, x);
    }
    for (size_t i = 0; i < count; i++)
        roots[i] = roots[i] != NODE_NONE ? s.image[roots[i]] : NODE_NONE;
    mem_free(s.image);
}
