/* See ties.h. The *scale* of a node is a point node: the size of its smallest inexact jump. It is
 * NODE_NONE unless the node is a piecewise linear function of variables that change only by jumps.
 */
#include "common/solver/noise/scheme/ties.h"

#include "common/model/noise.h"
#include <math.h>

#define WIDTH_SHARE     0x1p-26 /* of the scale; a million jumps to 1,000 scales round by less */
#define THRESHOLD_SHARE 0x1p-47 /* covers the rounding errors of a logarithmic axis */
#define THRESHOLD_MAX   0x1p45  /* keeps the width below a whole jump */

struct widening {
    struct model *model;
    node_id zero;
    node_id *state_scale;   /* [state_count] */
    node_id *scale, *image; /* [node], also for NODE_NONE */
};

static node_id magnitude(struct expr_graph *g, node_id n)
{
    return node_call(g, NODE_ABS, n);
}

static bool is_whole(const struct expr_node *x)
{
    return x->op == NODE_CONSTANT && x->value == floor(x->value);
}

/* A scale of 0 means that there is no inexact jump. */
static node_id join_scales(struct expr_graph *g, node_id a, node_id b)
{
    return node_is(g, a, 0) ? b : node_is(g, b, 0) || b == a ? a : node_apply(g, NODE_MIN, a, b);
}

/* Lowers a scale to those terms of a sum that are constant, and may not be whole numbers. It is at
 * most 1, because other jumps may be whole. */
static node_id include_terms(struct expr_graph *g, node_id scale, node_id sum)
{
    const struct expr_node x = g->node[sum];
    const node_id one = node_constant(g, 1);
    if (is_whole(&x))
        return scale;
    if (!node_varies(g, sum))
        return join_scales(g, scale,
                           join_scales(g, node_where(g, sum, magnitude(g, sum), one), one));
    if (x.op != NODE_ADD && x.op != NODE_SUB)
        return scale;
    return include_terms(g, include_terms(g, scale, x.a), x.b);
}

/* Returns whether any state changes only by jumps, or any event is random. */
static bool find_state_scales(struct widening *w)
{
    struct model *m = w->model;
    bool is_any = false;
    for (size_t i = 0; i < m->state_count; i++)
        w->state_scale[i] = node_is(&m->graph, m->state[i].rhs, 0) ? w->zero : NODE_NONE;
    for (size_t k = 0; k < m->noise->term_count; k++)
        w->state_scale[m->noise->term[k].state] = NODE_NONE;
    for (const struct model_event *e = m->event; e < m->event + m->event_count; e++)
        for (size_t i = 0; e->reset != NULL && i < m->state_count; i++) {
            if (w->state_scale[i] == NODE_NONE || e->reset[i] == NODE_NONE)
                continue;
            w->state_scale[i] = include_terms(&m->graph, w->state_scale[i], e->reset[i]);
            is_any = true;
        }
    return is_any || noise_has_draws(m);
}

static bool reads_value(const struct observable *o)
{
    return o->kind == OBSERVE_VALUE || o->kind == OBSERVE_SERIES || o->kind == OBSERVE_VALUE_AT ||
           o->kind == OBSERVE_MAX || o->kind == OBSERVE_MIN;
}

static bool depends_on_path(const struct expr_graph *g, node_id n)
{
    return (g->node[n].uses & (USES_TIME | USES_STATE | USES_OBSERVABLE)) != 0;
}

static node_id find_scale(const struct widening *w, node_id n)
{
    struct expr_graph *g = &w->model->graph;
    const struct expr_node x = g->node[n];
    if (!depends_on_path(g, n))
        return w->zero;
    if (x.op == NODE_STATE)
        return x.index < w->model->state_count ? w->state_scale[x.index] : NODE_NONE;
    if (x.op == NODE_OBSERVABLE && x.index < w->model->observable_count) {
        const struct observable *o = &w->model->observable[x.index];
        return reads_value(o) ? w->scale[o->node] : o->kind == OBSERVE_COUNT ? w->zero : NODE_NONE;
    }
    const node_id a = w->scale[x.a], b = w->scale[x.b];
    if (x.op == NODE_NEG || x.op == NODE_ABS)
        return a;
    if (a == NODE_NONE || b == NODE_NONE)
        return NODE_NONE;
    if (x.op == NODE_ADD || x.op == NODE_SUB || x.op == NODE_MIN || x.op == NODE_MAX)
        return join_scales(g, a, b);
    const bool is_first_constant = x.op == NODE_MUL && a == w->zero && !node_varies(g, x.a) &&
                                   (g->node[x.a].uses & USES_OBSERVABLE) == 0;
    const node_id factor = is_first_constant ? x.a : x.b, other = is_first_constant ? b : a;
    if ((x.op != NODE_MUL && x.op != NODE_DIV) || node_varies(g, factor) ||
        (g->node[factor].uses & USES_OBSERVABLE) != 0)
        return NODE_NONE;
    return other == w->zero ? other : node_apply(g, x.op, other, magnitude(g, factor));
}

/* Returns the sum of the magnitudes of the constant terms of a margin. A whole number is left out,
 * unless it is compared with a product or a quotient. */
static node_id measure_threshold(const struct widening *w, node_id margin)
{
    struct expr_graph *g = &w->model->graph;
    const struct expr_node x = g->node[margin];
    if (x.op == NODE_NEG || x.op == NODE_ABS)
        return measure_threshold(w, x.a);
    if ((x.op != NODE_ADD && x.op != NODE_SUB) ||
        depends_on_path(g, x.a) == depends_on_path(g, x.b))
        return w->zero;
    const node_id rest = depends_on_path(g, x.a) ? x.a : x.b, term = rest == x.a ? x.b : x.a;
    const bool is_exact =
        is_whole(&g->node[term]) && g->node[rest].op != NODE_MUL && g->node[rest].op != NODE_DIV;
    const node_id inner = measure_threshold(w, rest);
    if (is_exact)
        return inner;
    const node_id size = magnitude(g, term); /* it may be infinite */
    return node_add(g, inner, node_apply(g, NODE_MIN, size, node_constant(g, THRESHOLD_MAX)));
}

/* Returns the image of a margin, raised or lowered so that a tie has that sign. */
static node_id shift_margin(const struct widening *w, node_id margin, bool is_raised)
{
    struct expr_graph *g = &w->model->graph;
    const node_id scale = w->scale[margin];
    if (scale == NODE_NONE)
        return w->image[margin];
    const node_id size = scale != w->zero ? scale : measure_threshold(w, margin);
    const node_id width =
        node_mul(g, node_constant(g, scale != w->zero ? WIDTH_SHARE : THRESHOLD_SHARE), size);
    return node_apply(g, is_raised ? NODE_ADD : NODE_SUB, w->image[margin], width);
}

static node_id find_image(const struct widening *w, node_id n)
{
    struct expr_graph *g = &w->model->graph;
    const struct expr_node x = g->node[n];
    const node_id *image = w->image;
    if (x.op == NODE_STEP || x.op == NODE_FLOOR || x.op == NODE_CEIL)
        return node_call(g, x.op, shift_margin(w, x.a, x.op != NODE_CEIL));
    if (image[x.a] == x.a && image[x.b] == x.b && image[x.c] == x.c)
        return n;
    if (x.op == NODE_TABLE)
        return node_table_of(g, x.index, x.order, image[x.a], image[x.b]);
    return x.op == NODE_WHERE ? node_where(g, image[x.a], image[x.b], image[x.c])
                              : node_apply(g, x.op, image[x.a], image[x.b]);
}

static void replace_roots(const struct widening *w)
{
    struct model *m = w->model;
    const node_id *image = w->image;
    for (size_t i = 0; i < m->state_count; i++)
        m->state[i].rhs = image[m->state[i].rhs];
    for (size_t k = 0; k < m->noise->term_count; k++)
        m->noise->term[k].factor = image[m->noise->term[k].factor];
    for (struct model_event *e = m->event; e < m->event + m->event_count; e++) {
        e->condition = shift_margin(w, e->condition, e->includes_zero);
        e->whole = image[e->whole];
        e->rate = image[e->rate];
        for (size_t i = 0; e->reset != NULL && i < m->state_count; i++)
            e->reset[i] = image[e->reset[i]];
    }
    for (struct observable *o = m->observable; o < m->observable + m->observable_count; o++) {
        o->node = image[o->node];
        if (o->trigger.kind == TRIGGER_POSITIVE)
            o->trigger.node = shift_margin(w, o->trigger.node, o->trigger.includes_zero);
    }
}

void ties_widen(struct model *m)
{
    struct widening w = {m, node_constant(&m->graph, 0), NULL, NULL, NULL};
    w.state_scale = mem_alloc(m->state_count, sizeof *w.state_scale);
    if (find_state_scales(&w)) {
        const node_id end = (node_id)m->graph.count;
        node_id *storage AUTO_FREE = mem_alloc(2 * ((size_t)end + 1), sizeof *storage);
        w.scale = storage + 1;
        w.image = w.scale + end + 1;
        for (node_id n = NODE_NONE; n < end; n++)
            w.scale[n] = w.image[n] = NODE_NONE;
        for (int pass = 0; pass < 2; pass++) /* an observable may precede its argument */
            for (node_id n = 0; n < end; n++)
                w.scale[n] = find_scale(&w, n);
        for (node_id n = 0; n < end; n++)
            w.image[n] = find_image(&w, n);
        replace_roots(&w);
    }
    mem_free(w.state_scale);
}
