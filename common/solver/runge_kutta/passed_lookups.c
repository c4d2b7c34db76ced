/* See passed_lookups.h. */
#include "common/solver/runge_kutta/passed_lookups.h"

#include "common/model/rewrite/lookup.h"
#include "common/model/rewrite/lookup_range.h"
#include "common/model/table_knots.h"
#include "common/model/table_value.h"

/* The shares of a step's reach. A narrow feature has at least three knots that stand out, so no
 * step contains all of it. */
#define ODD_KNOT     0.4
#define REGULAR_KNOT 0.049

/* Returns the owned nodes of the rates, operands first. */
static struct node_list expand_rates(const struct model *m)
{
    struct node_list rates = {0};
    for (size_t i = 0; i < m->state_count; i++)
        node_list_add(&rates, m->state[i].rhs);
    const struct node_list all = node_list_expand(&m->graph, rates.node, rates.count);
    mem_free(rates.node);
    return all;
}

static unsigned find_smoothness(struct model_table t, unsigned limit)
{
    unsigned order = 0;
    t.outside = TABLE_EXTRAPOLATE; /* the ends do not count */
    while (order < limit && !table_knots_have_jump(&t, order) &&
           !table_knots_have_jump(&t, order * TABLE_SECOND_ORDER))
        order++;
    return order;
}

static bool is_kink(const struct expr_node *x)
{
    return (x->uses & USES_STATE) != 0 &&
           (x->op == NODE_MAX || x->op == NODE_MIN || x->op == NODE_ABS);
}

struct rk_lookup_survey rk_passed_lookups_survey(const struct model *m)
{
    struct rk_lookup_survey s = {.smoothness = 3};
    const struct node_list nodes = expand_rates(m);
    bool *is_seen = mem_alloc(m->table_count + 1, sizeof *is_seen);
    for (size_t k = 0; k < nodes.count; k++) {
        const struct expr_node *x = &m->graph.node[nodes.node[k]];
        s.kinks += is_kink(x);
        if ((x->uses & USES_STATE) == 0 || (x->op != NODE_TABLE && !node_op_jumps(x->op)))
            continue;
        if (x->op != NODE_TABLE || x->order > 0) {
            s.smoothness = 0;
            break;
        }
        const struct model_table *t = &m->table[x->index];
        s.smoothness = is_seen[x->index] ? s.smoothness : find_smoothness(*t, s.smoothness);
        s.pieces += t->pieces + t->second_pieces;
        s.count++;
        is_seen[x->index] = true;
    }
    mem_free(is_seen);
    mem_free(nodes.node);
    return s;
}

static double *place_intervals(const struct model_table *t, int axis)
{
    const size_t pieces = table_axis(t, axis).pieces;
    double *place = mem_alloc(pieces + 2, sizeof *place);
    for (size_t k = 0; k <= pieces; k++)
        place[k + 1] = place[k] + (table_knots_is_regular(t, axis, k) ? REGULAR_KNOT : ODD_KNOT);
    return place;
}

/* Returns the sum of the offsets of a lookup. A range check needs none. */
static node_id add_arguments(struct rk_passed_lookups *l, struct model *m, struct expr_node x,
                             size_t first_row, struct node_list *roots)
{
    const struct model_table *t = &m->table[x.index];
    node_id sum = node_constant(&m->graph, 0);
    for (int axis = 0; x.order == 0 && axis < table_count_arguments(t); axis++) {
        double **place = &l->places[2 * x.index + axis];
        *place = *place != NULL ? *place : place_intervals(t, axis);
        sum = node_add(&m->graph, sum, node_variable(&m->graph, NODE_STATE, first_row + l->count));
        l->argument[l->count++] = (struct rk_argument){t, axis, *place};
        node_list_add(roots, axis == 0 ? x.a : x.b);
    }
    return sum;
}

void rk_passed_lookups_init(struct rk_passed_lookups *l, struct model *m, size_t first_row,
                            struct node_list *roots)
{
    lookup_range_enforce(m);
    const struct node_list nodes = expand_rates(m);
    node_id *offset = mem_alloc(nodes.count, sizeof *offset);
    size_t count = 0;
    *l = (struct rk_passed_lookups){.argument = mem_alloc(2 * nodes.count, sizeof *l->argument),
                                    .places = mem_alloc(2 * m->table_count, sizeof *l->places),
                                    .tables = m->table_count};
    for (size_t k = 0; k < nodes.count; k++) {
        const struct expr_node x = m->graph.node[nodes.node[k]];
        if (x.op != NODE_TABLE || (x.uses & USES_STATE) == 0)
            continue;
        offset[count] = add_arguments(l, m, x, first_row, roots);
        nodes.node[count++] = nodes.node[k];
    }
    lookup_rewrite_directly(m, nodes.node, offset, count, roots->node, roots->count);
    mem_free(offset);
    mem_free(nodes.node);
}

/* Returns the kink with its offset. `x` has the new operands. */
static node_id add_kink(struct rk_passed_lookups *l, struct expr_graph *g, struct expr_node x,
                        size_t first_row, struct node_list *roots)
{
    const node_id offset = node_variable(g, NODE_STATE, first_row + l->count);
    l->argument[l->count++] = (struct rk_argument){};
    node_list_add(roots, x.op == NODE_ABS ? node_add(g, x.a, x.a) : node_sub(g, x.a, x.b));
    const node_id value = node_apply(g, x.op, x.a, x.b);
    return node_apply(g, x.op == NODE_MIN ? NODE_SUB : NODE_ADD, value, offset);
}

void rk_passed_lookups_add_kinks(struct rk_passed_lookups *l, struct model *m, size_t first_row,
                                 struct node_list *roots)
{
    struct expr_graph *g = &m->graph;
    const struct node_list nodes = expand_rates(m);
    node_id *storage AUTO_FREE = mem_alloc(g->count + 1, sizeof *storage), *image = storage + 1;
    image[NODE_NONE] = NODE_NONE;
    l->argument = mem_resize(l->argument, l->count + nodes.count, sizeof *l->argument);
    l->has_kinks = true;
    for (const node_id *n = nodes.node; n < nodes.node + nodes.count; n++) {
        struct expr_node x = g->node[*n];
        const bool is_changed = image[x.a] != x.a || image[x.b] != x.b || image[x.c] != x.c;
        x.a = image[x.a];
        x.b = image[x.b];
        x.c = image[x.c];
        if (is_kink(&x))
            image[*n] = add_kink(l, g, x, first_row, roots);
        else if (!is_changed)
            image[*n] = *n;
        else
            image[*n] =
                x.op == NODE_WHERE ? node_where(g, x.a, x.b, x.c) : node_apply(g, x.op, x.a, x.b);
    }
    for (struct model_state *s = m->state; s < m->state + m->state_count; s++)
        s->rhs = image[s->rhs];
    mem_free(nodes.node);
}

void rk_passed_lookups_fini(struct rk_passed_lookups *l)
{
    for (size_t i = 0; i < 2 * l->tables; i++)
        mem_free(l->places[i]);
    mem_free((void *)l->places);
    mem_free(l->argument);
}
