/* See lookup_range.h. */
#include "common/model/rewrite/lookup_range.h"

#include "common/model/rewrite/lookup.h"
#include "common/model/table_value.h"

static bool is_bounded(const struct model *m, const struct expr_node *x)
{
    return x->op == NODE_TABLE && m->table[x->index].outside == TABLE_ERROR;
}

/* A derivative whose order exceeds the degree has exactly these values. */
node_id lookup_range_check(struct model *m, node_id lookup)
{
    const struct expr_node x = m->graph.node[lookup];
    return is_bounded(m, &x) ? node_table_of(&m->graph, x.index, MODEL_TABLE_TERMS, x.a, x.b)
                             : node_constant(&m->graph, 0);
}

/* ---- enforcement ---- */

/* The sums of the range checks of all lookups in a node, and of those that it may hide. */
struct checks {
    node_id all, hidden;
};

static node_id join_checks(struct expr_graph *g, node_id a, node_id b)
{
    return a == b ? a : node_add(g, a, b);
}

static node_id select_check(struct expr_graph *g, node_id condition, node_id yes, node_id no)
{
    return yes == no ? yes : node_where(g, condition, yes, no);
}

static struct checks collect_checks(struct model *m, node_id n, bool is_lookup,
                                    const struct checks *known)
{
    struct expr_graph *g = &m->graph;
    const struct expr_node x = g->node[n];
    const struct checks a = known[x.a], b = known[x.b], c = known[x.c];
    if (x.op == NODE_WHERE) {
        const node_id all = join_checks(g, a.all, select_check(g, x.a, b.all, c.all));
        return (struct checks){all,
                               join_checks(g, a.all, select_check(g, x.a, b.hidden, c.hidden))};
    }
    const node_id all = join_checks(g, a.all, b.all);
    if (is_lookup)
        return (struct checks){join_checks(g, all, lookup_range_check(m, n)), all};
    const bool may_hide = node_op_jumps(x.op) || x.op == NODE_MIN || x.op == NODE_MAX;
    return (struct checks){all, may_hide ? all : join_checks(g, a.hidden, b.hidden)};
}

static node_id restrict_to_window(struct expr_graph *g, const struct observable *o, node_id check)
{
    const node_id zero = node_constant(g, 0), time = node_variable(g, NODE_TIME, 0);
    const node_id later[] = {time, o->to}, earlier[] = {o->from, time};
    for (int i = 0; i < 2 && check != zero; i++) {
        if (later[i] == NODE_NONE || earlier[i] == NODE_NONE)
            continue;
        const node_id margin = node_sub(g, later[i], earlier[i]);
        check = node_where(g, node_call(g, NODE_STEP, margin), check, zero);
    }
    return check;
}

static node_id sum_checks(struct model *m, const struct checks *known)
{
    struct expr_graph *g = &m->graph;
    node_id sum = node_constant(g, 0);
    for (size_t i = 0; i < m->state_count && !m->state[i].is_auxiliary; i++)
        sum = join_checks(g, sum, known[m->state[i].rhs].hidden);
    for (size_t i = 0; i < m->event_count && !m->event[i].is_auxiliary; i++)
        sum = join_checks(g, sum, known[m->event[i].condition].all);
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable *o = &m->observable[i];
        if (!observable_needs_trajectory(o))
            continue;
        const node_id check = join_checks(g, known[o->node].all, known[o->trigger.node].all);
        sum = join_checks(g, sum, restrict_to_window(g, o, check));
    }
    return sum;
}

/* Prefers a state that moves, because the methods treat flags and counters as exact. */
static struct model_state *choose_state(struct model *m)
{
    for (size_t i = 0; i < m->state_count && !m->state[i].is_auxiliary; i++)
        if (!node_is(&m->graph, m->state[i].rhs, 0))
            return &m->state[i];
    return m->state;
}

void lookup_range_enforce(struct model *m)
{
    struct expr_graph *g = &m->graph;
    const node_id end = (node_id)g->count;
    bool *is_lookup = lookup_find_all(g);
    if (is_lookup == NULL)
        return;
    struct checks *storage AUTO_FREE = mem_alloc(g->count + 1, sizeof *storage),
                           *known = storage + 1;
    known[NODE_NONE].all = known[NODE_NONE].hidden = node_constant(g, 0);
    for (node_id n = 0; n < end; n++)
        known[n] = collect_checks(m, n, is_lookup[n], known);
    const node_id sum = sum_checks(m, known);
    struct model_state *state = choose_state(m);
    state->rhs = node_add(g, state->rhs, sum);
    mem_free(is_lookup);
}

/* ---- messages ---- */

struct argument {
    const struct model_table *table;
    int axis;
    node_id node;
    double value;
};

/* Appends the arguments that may exceed their tables, as struct argument. */
static void list_arguments(const struct model *m, struct buf *list)
{
    bool *is_monitored AUTO_FREE =
        model_find_used(m, MODEL_RATES | MODEL_CONDITIONS | MODEL_SIGNALS, (struct buf){0});
    for (size_t n = 0; n < m->graph.count; n++) {
        const struct expr_node *x = &m->graph.node[n];
        if (!is_monitored[n] || !is_bounded(m, x) ||
            (x->uses & (USES_DELAY | USES_OBSERVABLE)) != 0)
            continue;
        for (int axis = 0; axis <= (x->b != NODE_NONE); axis++) {
            const struct argument a = {&m->table[x->index], axis, axis == 0 ? x->a : x->b, 0};
            buf_add(list, &a, sizeof a);
        }
    }
}

static void evaluate_arguments(const struct model *m, const struct evaluator_inputs *in,
                               struct argument *a, size_t count)
{
    node_id *node AUTO_FREE = mem_alloc(count, sizeof *node);
    double **place AUTO_FREE = (double **)mem_alloc(count, sizeof *place);
    for (size_t i = 0; i < count; i++) {
        node[i] = a[i].node;
        place[i] = &a[i].value;
    }
    struct evaluator *e = evaluator_create(m, node, count);
    evaluator_run(e, in, 1, place, NULL);
    evaluator_destroy(e);
}

const struct model_table *lookup_range_find_exceeded(const struct model *m,
                                                     const struct evaluator_inputs *in,
                                                     double *argument)
{
    const struct model_table *found = NULL;
    struct buf list AUTO_FINI = {0};
    list_arguments(m, &list);
    struct argument *a = (void *)list.data;
    const size_t count = list.len / sizeof *a;
    if (count > 0)
        evaluate_arguments(m, in, a, count);
    for (size_t i = 0; i < count && found == NULL; i++) {
        const struct model_table along = table_axis(a[i].table, a[i].axis);
        *argument = a[i].value;
        if (*argument < along.breakpoint[0] || *argument > along.breakpoint[along.pieces])
            found = a[i].table;
    }
    return found;
}

const struct model_table *lookup_range_find_bounded(const struct model *m)
{
    for (size_t i = 0; i < m->table_count; i++)
        if (m->table[i].outside == TABLE_ERROR && m->table[i].slack > 0)
            return &m->table[i];
    return NULL;
}
