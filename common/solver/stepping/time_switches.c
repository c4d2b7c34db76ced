/* See time_switches.h. */
#include "common/solver/stepping/time_switches.h"

#include "common/solver/stepping/kink_spelling.h"
#include <math.h>
#include <string.h>

/* Returns the first discrete variable of the new switch. */
static node_id add_switch(struct time_switches *s, struct expr_graph *g, enum switch_kind kind,
                          node_id argument)
{
    s->list = mem_resize(s->list, s->count + 1, sizeof *s->list);
    s->list[s->count++] = (struct time_switch){kind, argument, s->variable_count, NULL, false};
    return node_variable(g, NODE_STATE, s->first_state + s->variable_count++);
}

static node_id replace_table(struct time_switches *s, struct model *m, const struct expr_node *x)
{
    struct expr_graph *g = &m->graph;
    const struct model_table *table = &m->table[x->index];
    const node_id offset = node_sub(g, x->a, add_switch(s, g, SWITCH_TABLE, x->a));
    node_id sum = node_constant(g, 0);
    s->list[s->count - 1].table = table;
    for (size_t k = table->terms; k-- > x->order;) {
        node_id term = node_variable(g, NODE_STATE, s->first_state + s->variable_count + k);
        for (size_t j = 0; j < x->order; j++)
            term = node_mul(g, term, node_constant(g, (double)(k - j)));
        sum = node_add(g, node_mul(g, sum, offset), term);
    }
    s->variable_count += table->terms;
    return sum;
}

static node_id make_step(struct time_switches *s, struct expr_graph *g, node_id a)
{
    return node_call(g, NODE_STEP, add_switch(s, g, SWITCH_SIGN, a));
}

static node_id add_kink(struct time_switches *s, struct expr_graph *g, node_id argument)
{
    const node_id sign = add_switch(s, g, SWITCH_SIGN, argument);
    s->list[s->count - 1].is_kink = true;
    return sign;
}

static node_id make_extremum(struct time_switches *s, struct expr_graph *g, enum node_op op,
                             node_id a, node_id b)
{
    const node_id is_first = node_call(g, NODE_STEP, add_kink(s, g, node_sub(g, a, b)));
    return op == NODE_MAX ? node_where(g, is_first, a, b) : node_where(g, is_first, b, a);
}

node_id time_switches_continue_angle(struct expr_graph *g, node_id y, node_id x, node_id is_upper)
{
    const node_id turns = node_sub(g, is_upper, node_call(g, NODE_STEP, y));
    const node_id zero = node_constant(g, 0), turn = node_rounded(g, 2 * M_PI, 0x1p-51);
    const node_id is_right = node_call(g, NODE_STEP, x);
    const node_id correction = node_where(g, is_right, zero, node_mul(g, turn, turns));
    return node_add(g, node_apply(g, NODE_ATAN2, y, x), correction);
}

static node_id replace_switch(struct time_switches *s, struct expr_graph *g, enum node_op op,
                              node_id a, node_id b)
{
    switch (op) {
    case NODE_SIGN:
        return add_switch(s, g, SWITCH_SIGN, a);
    case NODE_STEP:
        return make_step(s, g, a);
    case NODE_ABS:
        return node_mul(g, add_kink(s, g, a), a);
    case NODE_MAX:
    case NODE_MIN:
        return make_extremum(s, g, op, a, b);
    case NODE_ATAN2:
        return time_switches_continue_angle(g, a, b, make_step(s, g, a));
    case NODE_FLOOR:
        return add_switch(s, g, SWITCH_FLOOR, a);
    case NODE_CEIL:
        return node_neg(g, add_switch(s, g, SWITCH_FLOOR, node_neg(g, a)));
    case NODE_ROUND:
        return add_switch(s, g, SWITCH_FLOOR, node_add(g, a, node_constant(g, 0.5)));
    case NODE_MOD:
        return node_sub(g, a, node_mul(g, b, add_switch(s, g, SWITCH_FLOOR, node_div(g, a, b))));
    default:
        return node_apply(g, op, a, b);
    }
}

static bool uses_time(const struct expr_graph *g, node_id n)
{
    return n != NODE_NONE && (g->node[n].uses & USES_TIME) != 0;
}

/* x has the replaced operands. A switch of discrete variables alone is constant, and stays. */
static node_id replace_node(struct time_switches *s, struct model *m, const struct expr_node *x)
{
    struct expr_graph *g = &m->graph;
    if (x->op == NODE_WHERE)
        return node_where(g, x->a, x->b, x->c);
    if (x->op == NODE_TABLE)
        return replace_table(s, m, x);
    if ((x->uses & USES_STATE) == 0 && (uses_time(g, x->a) || uses_time(g, x->b)))
        return replace_switch(s, g, x->op, x->a, x->b);
    return node_apply(g, x->op, x->a, x->b);
}

/* Only the kinks of the time alone are read as such. */
static struct expr_node read_node(const struct expr_graph *g, node_id n, node_id zero)
{
    const bool is_timed = (g->node[n].uses & (USES_TIME | USES_STATE)) == USES_TIME;
    return is_timed ? kink_spelling_read(g, n, zero) : g->node[n];
}

/* Returns an owned array by node. The comparison in a kink such as x*(x > 0) is not used. */
static bool *find_used(const struct expr_graph *g, const node_id *roots, size_t count, node_id zero)
{
    bool *is_used = mem_alloc(g->count, sizeof *is_used);
    for (size_t i = 0; i < count; i++)
        is_used[roots[i]] = true;
    for (node_id n = (node_id)g->count; n-- > 0;) {
        if (!is_used[n] || !uses_time(g, n))
            continue;
        const struct expr_node x = read_node(g, n, zero);
        const node_id operand[] = {x.a, x.b, x.c};
        for (size_t k = 0; k < 3; k++)
            if (operand[k] != NODE_NONE)
                is_used[operand[k]] = true;
    }
    return is_used;
}

static void replace_roots(struct time_switches *s, struct model *m, node_id *roots, size_t count)
{
    const node_id zero = node_constant(&m->graph, 0), end = (node_id)m->graph.count;
    node_id *storage AUTO_FREE = mem_alloc((size_t)end + 1, sizeof *storage), *image = storage + 1;
    bool *is_used AUTO_FREE = find_used(&m->graph, roots, count, zero);
    for (node_id n = NODE_NONE; n < end; n++)
        image[n] = n;
    for (node_id n = 0; n < end; n++) {
        if (!is_used[n] || !uses_time(&m->graph, n) || m->graph.node[n].op == NODE_TIME)
            continue;
        struct expr_node x = read_node(&m->graph, n, zero);
        x.a = image[x.a];
        x.b = image[x.b];
        x.c = image[x.c];
        image[n] = replace_node(s, m, &x);
    }
    for (size_t i = 0; i < count; i++)
        roots[i] = image[roots[i]];
}

/* `derivative` has the arguments of all switches, their slopes, and their curvatures. */
static struct switch_group compile_group(const struct time_switches *s, const node_id *derivative,
                                         size_t first, size_t end)
{
    const struct model *m = s->model;
    const node_id *argument = derivative + first, *slope = argument + s->count;
    struct switch_group group = {.first = first, .count = end - first};
    node_id *pairs AUTO_FREE = mem_alloc(2 * group.count, sizeof *pairs);
    bool is_linear = true;
    for (size_t j = 0; j < group.count; j++) {
        pairs[2 * j] = argument[j];
        pairs[2 * j + 1] = slope[j];
        is_linear &= !uses_time(&m->graph, slope[j]);
    }
    group.parts = node_list_expand(&m->graph, argument, group.count);
    group.arguments = evaluator_create(m, pairs, 2 * group.count);
    group.curvatures = is_linear ? NULL : evaluator_create(m, slope + s->count, group.count);
    return group;
}

static void free_group(struct switch_group *group)
{
    evaluator_destroy(group->arguments);
    evaluator_destroy(group->curvatures);
    mem_free(group->parts.node);
}

static void find_inputs(const struct time_switches *s, size_t number)
{
    struct switch_group *group = &s->group[number];
    for (size_t i = 0; i < group->parts.count; i++) {
        const struct expr_node *x = &s->model->graph.node[group->parts.node[i]];
        if (x->op != NODE_STATE || x->index < s->first_state)
            continue;
        size_t owner = number;
        while (owner > 0 && s->list[s->group[owner].first].variable > x->index - s->first_state)
            owner--;
        group->inputs |= (uint64_t)1 << owner;
    }
}

static void compile_arguments(struct time_switches *s, struct expr_graph *g)
{
    const node_id time = node_variable(g, NODE_TIME, 0), one = node_constant(g, 1);
    node_id *argument AUTO_FREE = mem_alloc(3 * s->count, sizeof *argument);
    node_id *slope = argument + s->count, *curvature = slope + s->count;
    for (size_t j = 0; j < s->count; j++) {
        argument[j] = s->list[j].argument;
        s->are_nested |= (g->node[argument[j]].uses & USES_STATE) != 0;
    }
    node_differentiate(g, argument, s->count, &time, &one, 1, slope);
    node_differentiate(g, slope, s->count, &time, &one, 1, curvature);
    s->all = compile_group(s, argument, 0, s->count);
    s->group_count = s->count < SWITCH_GROUPS_MAX ? s->count : SWITCH_GROUPS_MAX;
    s->group = mem_alloc(s->group_count, sizeof *s->group);
    s->group[0] = s->all;
    for (size_t k = 0; s->group_count > 1 && k < s->group_count; k++) {
        s->group[k] = compile_group(s, argument, k * s->count / s->group_count,
                                    (k + 1) * s->count / s->group_count);
        find_inputs(s, k);
    }
}

void time_switches_init(struct time_switches *s, struct model *m, const struct conditions *c,
                        size_t first_state, node_id *roots, size_t count)
{
    const size_t timed = c->threshold_count - c->moving_count;
    node_id *all AUTO_FREE = mem_alloc(count + timed, sizeof *all), *margin = all + count;
    *s = (struct time_switches){.model = m, .first_state = first_state};
    memcpy(all, roots, count * sizeof *all);
    for (size_t j = 0; j < timed; j++)
        margin[j] = c->threshold[c->moving_count + j].margin;
    replace_roots(s, m, all, count + timed);
    memcpy(roots, all, count * sizeof *all);
    for (size_t j = 0; j < timed; j++)
        add_switch(s, &m->graph, SWITCH_SIGN, margin[j]);
    if (s->count > 0)
        compile_arguments(s, &m->graph);
}

void time_switches_fini(struct time_switches *s)
{
    free_group(&s->all);
    for (size_t k = 0; s->group_count > 1 && k < s->group_count; k++)
        free_group(&s->group[k]);
    mem_free(s->group);
    mem_free(s->list);
}
