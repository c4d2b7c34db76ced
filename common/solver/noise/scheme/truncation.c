/* See truncation.h. Edges are found by substituting likely levels into the noise of a state. */
#include "common/solver/noise/scheme/truncation.h"

#include "common/solver/noise/scheme/walls.h"
#include <math.h>

/* The noise of one state. */
struct state_noise {
    size_t state;
    struct node_list factors, parts; /* `parts` has all subexpressions of the factors */
};

static bool is_root(const struct expr_graph *g, node_id n)
{
    return (g->node[n].op == NODE_SQRT || g->node[n].op == NODE_POW) &&
           uses_states(g, g->node[n].a);
}

static bool has_roots(const struct expr_graph *g, const node_id *nodes, size_t count)
{
    const struct node_list parts = node_list_expand(g, nodes, count);
    bool is_found = false;
    for (size_t k = 0; k < parts.count; k++)
        is_found |= is_root(g, parts.node[k]);
    mem_free(parts.node);
    return is_found;
}

bool truncation_floor_roots(struct expr_graph *g, node_id *nodes, size_t count, double least)
{
    struct node_list parts = node_list_expand(g, nodes, count), from = {0}, to = {0};
    for (size_t k = 0; k < parts.count; k++) {
        if (!is_root(g, parts.node[k]))
            continue;
        struct expr_node root = g->node[parts.node[k]];
        node_id limit = NUMBER(least);
        if (root.op == NODE_POW) /* a swept exponent may be an integer */
            limit = WHERE(SUB(root.b, CALL(NODE_FLOOR, root.b)), limit, NUMBER(-INFINITY));
        node_substitute(g, &root.a, 1, from.node, to.node, from.count, &root.a);
        node_list_add(&from, parts.node[k]);
        node_list_add(&to, node_apply(g, root.op, LARGER(root.a, limit), root.b));
    }
    node_substitute(g, nodes, count, from.node, to.node, from.count, nodes);
    mem_free(parts.node);
    mem_free(from.node);
    mem_free(to.node);
    return from.count > 0;
}

/* Returns c if the node is x - c, c - x or 1 - x/c for a point node c; otherwise NODE_NONE. */
static node_id find_zero(const struct expr_graph *g, node_id n, node_id x)
{
    const struct expr_node *d = &g->node[n];
    node_id c = NODE_NONE;
    if (d->op == NODE_SUB && (d->a == x || d->b == x))
        c = d->a == x ? d->b : d->a;
    else if (d->op == NODE_SUB && node_is(g, d->a, 1) && g->node[d->b].op == NODE_DIV &&
             g->node[d->b].a == x)
        c = g->node[d->b].b;
    return c != NODE_NONE && !node_varies(g, c) ? c : NODE_NONE;
}

/* The state is confined to the side on which the argument of the root is positive, provided that it
 * starts there. `slope` is the derivative of that argument at the edge. */
static node_id find_side(const struct sde *e, const struct state_noise *s, node_id level,
                         struct expr_node root, node_id slope)
{
    struct expr_graph *g = e->graph;
    const node_id zero = NUMBER(0), start = e->initial[s->state];
    if (node_is(g, slope, 0))
        return zero;
    node_id at_start[] = {slope, root.op == NODE_POW ? EXCEEDS(root.b, zero) : NUMBER(1)};
    sde_evaluate(e, at_start, 2, e->initial, e->model->times.from, at_start);
    /* The slope of sqrt(x*y) vanishes if y starts at 0, but x is still a population. */
    const node_id rises =
        node_is(g, level, 0) ? AT_LEAST(at_start[0], zero) : EXCEEDS(at_start[0], zero);
    const node_id is_lower = MUL(rises, AT_LEAST(start, level));
    const node_id is_upper = MUL(EXCEEDS(zero, at_start[0]), AT_LEAST(level, start));
    return MUL(at_start[1], SUB(is_lower, is_upper));
}

/* Adds an edge if a root vanishes at the level, and so does all the noise of the state. */
static void try_level(struct sde *e, const struct state_noise *s, node_id level)
{
    struct expr_graph *g = e->graph;
    const node_id x = e->variable[s->state];
    struct node_list from = {0}, to = {0};
    node_id side = NODE_NONE;
    node_list_add(&from, x);
    node_list_add(&to, level);
    for (const node_id *n = s->parts.node; n < s->parts.node + s->parts.count; n++) {
        bool vanishes = find_zero(g, *n, x) == level;
        if (is_root(g, *n)) {
            const struct expr_node root = g->node[*n];
            node_id at_level[] = {root.a, node_derivative(g, root.a, x)};
            node_substitute(g, at_level, 2, from.node, to.node, from.count, at_level);
            vanishes = node_is(g, at_level[0], 0);
            if (vanishes && (side == NODE_NONE || node_is(g, side, 0)))
                side = find_side(e, s, level, root, at_level[1]);
        }
        if (vanishes) {
            node_list_add(&from, *n);
            node_list_add(&to, NUMBER(0));
        }
    }
    for (size_t k = 0; k < s->factors.count && side != NODE_NONE; k++) {
        node_id factor;
        node_substitute(g, &s->factors.node[k], 1, from.node, to.node, from.count, &factor);
        side = node_is(g, factor, 0) ? side : NODE_NONE;
    }
    if (side != NODE_NONE) {
        e->edge = mem_resize(e->edge, e->edge_count + 1, sizeof *e->edge);
        e->edge[e->edge_count++] = (struct sde_edge){s->state, level, side};
    }
    mem_free(from.node);
    mem_free(to.node);
}

static void find_edges(struct sde *e, size_t state)
{
    struct expr_graph *g = e->graph;
    const struct model_noise *noise = e->model->noise;
    struct state_noise s = {.state = state};
    struct node_list levels = {0};
    for (size_t k = 0; k < noise->term_count; k++)
        if (noise->term[k].state == state)
            node_list_add(&s.factors, e->factor[k]);
    if (s.factors.count > 0 && uses_states(g, s.factors.node[0])) {
        s.parts = node_list_expand(g, s.factors.node, s.factors.count);
        for (int level = -1; level <= 1; level++)
            node_list_add(&levels, NUMBER(level));
    }
    for (size_t k = 0; k < s.parts.count; k++) {
        const node_id level = find_zero(g, s.parts.node[k], e->variable[state]);
        if (level != NODE_NONE)
            node_list_include(&levels, level);
    }
    for (size_t k = 0; k < levels.count; k++)
        try_level(e, &s, levels.node[k]);
    mem_free(levels.node);
    mem_free(s.parts.node);
    mem_free(s.factors.node);
}

void truncation_find_bounds(struct sde *e)
{
    struct expr_graph *g = e->graph;
    const size_t states = e->model->state_count;
    const node_id zero = NUMBER(0), no_lower = NUMBER(-INFINITY), no_upper = NUMBER(INFINITY);
    e->bounded = mem_alloc(e->size, sizeof *e->bounded);
    e->lower = mem_alloc(states, sizeof *e->lower);
    e->upper = mem_alloc(states, sizeof *e->upper);
    for (size_t i = 0; i < e->size; i++)
        e->bounded[i] = e->variable[i];
    const bool may_have_edges = has_roots(g, e->factor, e->model->noise->term_count);
    for (size_t i = 0, k = 0; i < states; i++) {
        node_id lower = no_lower, upper = no_upper;
        if (may_have_edges)
            find_edges(e, i);
        for (; k < e->edge_count; k++) {
            lower = WHERE(EXCEEDS(e->edge[k].side, zero), LARGER(e->edge[k].level, lower), lower);
            upper = WHERE(EXCEEDS(zero, e->edge[k].side), SMALLER(e->edge[k].level, upper), upper);
        }
        walls_bound_state(e, i, &lower, &upper);
        e->lower[i] = lower;
        e->upper[i] = upper;
        if (lower != no_lower)
            e->bounded[i] = LARGER(e->bounded[i], lower);
        if (upper != no_upper)
            e->bounded[i] = SMALLER(e->bounded[i], upper);
    }
}
