/* See lookup_knots.h. */
#include "common/model/builder/lookup_knots.h"

#include "common/expr/node_map.h"
#include "common/model/rewrite/lookup.h"
#include "common/model/rewrite/lookup_range.h"
#include "common/model/table_knots.h"
#include "common/model/table_value.h"
#include <stdio.h>
#include <string.h>

#define EXPANDED_PIECES_MAX 64 /* each jump becomes two events */

/* ---- kinks ---- */

/* Adds a staircase whose value is the nearest breakpoint at which a derivative of t jumps. Returns
 * false if there is no such breakpoint. */
static bool add_staircase(struct model *m, const struct model_table *t, int axis, unsigned order,
                          char *name)
{
    const struct model_table along = table_axis(t, axis);
    struct model_table s = {.terms = 1, .outside = TABLE_CONSTANT, .is_auxiliary = true};
    s.name = name;
    s.breakpoint = mem_alloc(along.pieces + 2, sizeof *s.breakpoint);
    s.coefficient = mem_alloc(along.pieces + 1, sizeof *s.coefficient);
    for (size_t i = 0; i <= along.pieces; i++)
        if (table_knots_jump_at(t, axis, order, i))
            s.coefficient[s.pieces++] = along.breakpoint[i];
    for (size_t i = 1; i < s.pieces; i++)
        s.breakpoint[i] = s.coefficient[i - 1] / 2 + s.coefficient[i] / 2;
    const double first = along.breakpoint[0], last = along.breakpoint[along.pieces];
    s.breakpoint[0] = first - (last - first);
    s.breakpoint[s.pieces] = last + (last - first);
    const bool has_kinks = s.pieces > 0;
    if (has_kinks)
        model_add_table(m, &s);
    model_table_fini(&s);
    return has_kinks;
}

/* `derivatives` is 0 for the knots at which the lookup jumps, and 1 for its kinks. */
static node_id find_distance(struct model *m, node_id lookup, int axis, unsigned derivatives)
{
    const struct expr_node x = m->graph.node[lookup];
    const node_id argument = axis == 0 ? x.a : x.b;
    const unsigned order = node_table_order(x.order, axis) + derivatives;
    char name[96];
    snprintf(name, sizeof name, "%.64s.kink_%c%u", m->table[x.index].name, "xy"[axis], order);
    size_t index = 0;
    while (index < m->table_count && strcmp(m->table[index].name, name) != 0)
        index++;
    if (index == m->table_count && !add_staircase(m, &m->table[x.index], axis, order, name))
        return NODE_NONE;
    return node_sub(&m->graph, argument, node_table(&m->graph, index, 0, argument));
}

node_id lookup_knots_find_margin(struct model *m, node_id lookup, int axis)
{
    return find_distance(m, lookup, axis, 1);
}

/* ---- jumps ---- */

node_id lookup_knots_find_jump(struct model *m, node_id lookup)
{
    return find_distance(m, lookup, node_varies(&m->graph, m->graph.node[lookup].a) ? 0 : 1, 0);
}

static node_id select_side(struct expr_graph *g, node_id x, double level, node_id below,
                           node_id above)
{
    const node_id margin = node_sub(g, x, node_constant(g, level));
    return node_where(g, node_call(g, NODE_STEP, margin), above, below);
}

/* Returns the lookup x for the pieces from `first` up to, but excluding, `end`. */
static node_id write_pieces(struct expr_graph *g, const struct model_table *t,
                            const struct expr_node *x, size_t first, size_t end)
{
    if (end - first > 1) {
        const size_t middle = (first + end) / 2;
        const node_id below = write_pieces(g, t, x, first, middle);
        return select_side(g, x->a, t->breakpoint[middle], below,
                           write_pieces(g, t, x, middle, end));
    }
    const node_id offset = node_sub(g, x->a, node_constant(g, t->breakpoint[first]));
    node_id sum = node_constant(g, 0);
    for (size_t k = t->terms; k-- > x->order;) {
        node_id term = node_constant(g, t->coefficient[first * t->terms + k]);
        for (size_t j = 0; j < x->order; j++)
            term = node_mul(g, term, node_constant(g, (double)(k - j)));
        sum = node_add(g, node_mul(g, sum, offset), term);
    }
    return sum;
}

static node_id expand_lookup(struct model *m, node_id lookup)
{
    struct expr_graph *g = &m->graph;
    const struct expr_node x = g->node[lookup];
    const struct model_table *t = &m->table[x.index];
    node_id tree = write_pieces(g, t, &x, 0, t->pieces);
    if (t->outside != TABLE_CONSTANT)
        return node_add(g, tree, lookup_range_check(m, lookup));
    const double first = t->breakpoint[0], last = t->breakpoint[t->pieces];
    const node_id below = node_constant(g, x.order == 0 ? table_value(t, 0, first) : 0);
    const node_id above = node_constant(g, x.order == 0 ? table_value(t, 0, last) : 0);
    tree = select_side(g, x.a, first, below, tree);
    return select_side(g, x.a, last, tree, above);
}

static bool is_expandable(const struct model *m, const struct expr_node *x)
{
    const struct model_table *t = &m->table[x->index];
    return x->b == NODE_NONE && !t->is_auxiliary && t->pieces <= EXPANDED_PIECES_MAX &&
           table_knots_have_jump(t, x->order);
}

void lookup_knots_expand_jumps(struct model *m, node_id *roots, size_t count)
{
    struct expr_graph *g = &m->graph;
    bool *is_lookup = lookup_find_all(g);
    if (is_lookup == NULL)
        return;
    struct node_map map = {0};
    FOR_REACHABLE (n, g, roots, count)
        if (is_lookup[n] && is_expandable(m, &g->node[n]))
            node_map_add(&map, n, expand_lookup(m, n));
    node_map_apply(&map, g, roots, count);
    mem_free(is_lookup);
}
