/* See quantities.h. */
#include "common/solver/noise/statistics/quantities.h"

#define UNKNOWN_LEAST 1e30 /* a reach above this comes from an input with REACH_UNKNOWN */

static size_t find_source(const struct quantities *all, const struct model *m,
                          const struct observable *quantile)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct observable *o = &m->observable[all->quantity[i].statistic];
        if (all->quantity[i].probability != NULL && o->node == quantile->node &&
            o->length == quantile->length)
            return i;
    }
    return all->count;
}

static void add_quantity(struct quantities *all, const struct sde *e, size_t statistic,
                         node_id node, bool is_margin)
{
    const struct observable *o = &e->model->observable[statistic];
    struct expr_graph own = {0}, *g = &all->arguments.graph;
    /* Compiling takes a pass over the graph, and `carry` samples every variable. A plain observable
     * therefore gets a graph of its own. */
    if (g->node[node].op == NODE_OBSERVABLE) {
        node = node_variable(&own, NODE_OBSERVABLE, g->node[node].index);
        g = &own;
    }
    const struct node_list parts = node_list_expand(g, &node, 1);
    struct quantity q = {.statistic = statistic,
                         .is_margin = is_margin,
                         .length = o->kind == OBSERVE_SAMPLES ? 1 : o->length,
                         .first_element = all->element_count,
                         .evaluator = g == &own ? evaluator_create_for_graph(g, &node, 1)
                                                : evaluator_create(&all->arguments, &node, 1),
                         .input = mem_alloc(parts.count, sizeof *q.input)};
    if (noise_has_runs(e->model->noise) && !is_margin)
        q.joint = joint_error_create(e->model, g, node);
    if (o->kind == OBSERVE_QUANTILE && !is_margin) {
        q.probability = evaluator_create(e->model, &o->probability, 1);
        q.source = find_source(all, e->model, o);
    }
    for (size_t k = 0; k < parts.count; k++) {
        const struct expr_node *x = &g->node[parts.node[k]];
        q.has_plateaus |= has_plateaus(x->op) && (x->uses & USES_OBSERVABLE) != 0;
        if (x->op == NODE_OBSERVABLE)
            q.input[q.input_count++] = x->index;
    }
    all->quantity = mem_resize(all->quantity, all->count + 1, sizeof *all->quantity);
    all->quantity[all->count++] = q;
    all->element_count += q.length;
    for (size_t k = 0; k < parts.count && !is_margin; k++) {
        const struct expr_node x = g->node[parts.node[k]];
        if (has_plateaus(x.op) && (x.uses & USES_OBSERVABLE) != 0 && x.op != NODE_MOD)
            add_quantity(all, e, statistic, find_jump_function(g, parts.node[k]), true);
    }
    mem_free(parts.node);
    expr_graph_fini(&own);
}

/* Returns an owned node of q->arguments for each observable, or NODE_NONE. */
static node_id *copy_arguments(struct quantities *q, const struct model *m)
{
    node_id *node = mem_alloc(m->observable_count + m->graph.count, sizeof *node);
    node_id *image = node + m->observable_count;
    for (size_t i = 0; i < m->observable_count; i++)
        node[i] = observable_is_over_paths(&m->observable[i]) ? m->observable[i].node : NODE_NONE;
    for (size_t n = 0; n < m->graph.count; n++)
        image[n] = NODE_NONE;
    q->arguments = (struct model){.table = m->table, .table_count = m->table_count};
    node_transfer(&q->arguments.graph, &m->graph, node, m->observable_count, image, node);
    return node;
}

void quantities_init(struct quantities *q, const struct scheme *s)
{
    const struct model *m = s->sde.model;
    *q = (struct quantities){.combinations = combinations_create(s->sde.model)};
    node_id *argument AUTO_FREE = copy_arguments(q, m);
    for (size_t i = 0; i < m->observable_count; i++)
        if (argument[i] != NODE_NONE)
            add_quantity(q, &s->sde, i, argument[i], false);
}

void quantities_fini(struct quantities *q)
{
    for (size_t i = 0; i < q->count; i++) {
        evaluator_destroy(q->quantity[i].evaluator);
        evaluator_destroy(q->quantity[i].probability);
        joint_error_destroy(q->quantity[i].joint);
        mem_free(q->quantity[i].input);
    }
    combinations_destroy(q->combinations);
    expr_graph_fini(&q->arguments.graph);
    mem_free(q->quantity);
}

size_t quantities_count_kept(const struct quantities *q)
{
    size_t count = 0;
    for (size_t i = 0; i < q->count; i++)
        if (q->quantity[i].probability != NULL && q->quantity[i].source == i)
            count += q->quantity[i].length;
    return count;
}

static struct evaluator_inputs find_inputs(const struct quantity *q, size_t element,
                                           const struct level *l,
                                           struct variable_values *observable)
{
    for (const size_t *i = q->input; i < q->input + q->input_count; i++) {
        const size_t own = l->scheme->sde.model->observable[*i].length > 1 ? element : 0;
        observable[*i] = (struct variable_values){l->observed[*i] + own * l->capacity, NULL, 1};
    }
    return (struct evaluator_inputs){{.value = l->mesh->times + element},
                                     .parameter = l->mesh->parameter,
                                     .observable = observable};
}

void quantities_evaluate(const struct quantity *q, size_t element, const struct level *l,
                         size_t paths, struct variable_values *observable, double *value)
{
    const struct evaluator_inputs in = find_inputs(q, element, l, observable);
    evaluator_run(q->evaluator, &in, paths, &value, NULL);
}

/* ---- the reach of a rare path ---- */

static double find_signal_reach(const struct path_group *group, node_id signal)
{
    const struct mesh *mesh = group->mesh;
    const struct model *m = mesh->scheme->sde.model;
    if (m->graph.node[signal].op == NODE_STATE)
        return group->reach.state[m->graph.node[signal].index];
    const bool is_flat = contains_operation(&m->graph, &signal, 1, has_plateaus, USES_STATE);
    const double radius = (mesh->scan.to - mesh->scan.from) / 2, middle = mesh->scan.from + radius;
    struct variable_values *state AUTO_FREE = mem_alloc(m->state_count, sizeof *state);
    double *error AUTO_FREE = mem_alloc(m->state_count, sizeof *error), value, reach;
    for (size_t i = 0; i < m->state_count; i++) {
        error[i] = group->reach.state[i];
        error[i] = is_flat && error[i] > 0 ? REACH_UNKNOWN : error[i];
        state[i] = (struct variable_values){&mesh->initial[i], &error[i], 0};
    }
    struct evaluator *evaluator = evaluator_create(m, &signal, 1);
    const struct evaluator_inputs in = {
        {&middle, is_flat ? &radius : NULL, 0}, state, mesh->parameter, NULL};
    evaluator_run(evaluator, &in, 1, (double *[]){&value}, (double *[]){&reach});
    evaluator_destroy(evaluator);
    return reach < REACH_UNKNOWN ? reach : REACH_UNKNOWN;
}

static double find_observable_reach(const struct path_group *group, const struct observable *o,
                                    size_t element)
{
    if (o->kind == OBSERVE_SERIES && element == 0 && group->mesh->scheme->sde.draws.start == NULL)
        return 0;
    if (o->node != NODE_NONE)
        return find_signal_reach(group, o->node);
    if (o->kind == OBSERVE_COUNT)
        return o->trigger.kind == TRIGGER_PEAK ? group->reach.has_random_times
                                               : group->reach.count[o->trigger.event];
    return group->reach.has_random_times ? group->mesh->scan.to - group->mesh->scan.from : 0;
}

double quantities_find_reach(const struct quantity *q, size_t element,
                             const struct path_group *group, struct variable_values *observable)
{
    const struct model *m = group->mesh->scheme->sde.model;
    const struct evaluator_inputs in =
        find_inputs(q, element, group->level[LEVEL_FINE], observable);
    double *error AUTO_FREE = mem_alloc(q->input_count, sizeof *error), value, reach;
    for (size_t j = 0; j < q->input_count; j++) {
        error[j] = find_observable_reach(group, &m->observable[q->input[j]], element);
        error[j] = q->has_plateaus && error[j] > 0 ? REACH_UNKNOWN : error[j];
        observable[q->input[j]].error = &error[j];
    }
    evaluator_run(q->evaluator, &in, 1, (double *[]){&value}, (double *[]){&reach});
    return reach < UNKNOWN_LEAST ? reach : INFINITY;
}
