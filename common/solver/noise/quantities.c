/* See quantities.h. */
#include "common/solver/noise/quantities.h"

/* The error of an input that may have any value. Unlike infinity, it survives a factor of 0. */
#define UNKNOWN       1e100
#define UNKNOWN_LEAST 1e30 /* a reach above this comes from such an input */

static void add_quantity(struct quantities *all, const struct sde *e, size_t statistic,
                         node_id node, bool is_margin)
{
    const struct observable *o = &e->model->observable[statistic];
    const struct node_list parts = node_list_expand(e->graph, &node, 1);
    struct quantity q = {.statistic = statistic,
                         .is_margin = is_margin,
                         .length = o->kind == OBSERVE_SAMPLES ? 1 : o->length,
                         .first_element = all->element_count,
                         .evaluator = evaluator_create(e->model, &node, 1),
                         .input = mem_alloc(parts.count, sizeof *q.input)};
    for (size_t k = 0; k < parts.count; k++) {
        const struct expr_node *x = &e->graph->node[parts.node[k]];
        q.has_plateaus |= has_plateaus(x->op) && (x->uses & USES_OBSERVABLE) != 0;
        if (x->op == NODE_OBSERVABLE)
            q.input[q.input_count++] = x->index;
    }
    all->quantity = mem_resize(all->quantity, all->count + 1, sizeof *all->quantity);
    all->quantity[all->count++] = q;
    all->element_count += q.length;
    for (size_t k = 0; k < parts.count && !is_margin; k++) {
        const struct expr_node x = e->graph->node[parts.node[k]];
        if (!has_plateaus(x.op) || (x.uses & USES_OBSERVABLE) == 0 || x.op == NODE_MOD)
            continue;
        struct expr_graph *g = e->graph;
        node_id margin = find_switching_function(g, parts.node[k]);
        if (margin == NODE_NONE) /* a rounding function, which jumps at the zeros of this */
            margin = CALL(x.op == NODE_ROUND ? NODE_COS : NODE_SIN, SCALE(M_PI, x.a));
        add_quantity(all, e, statistic, margin, true);
    }
    mem_free(parts.node);
}

static bool has_gates(const struct scheme *s)
{
    const struct model *m = s->sde.model;
    const struct expr_graph *g = &m->graph;
    struct node_list roots = {0};
    bool has_threshold = false;
    for (size_t i = 0; i < m->state_count; i++)
        node_list_add(&roots, m->state[i].rhs);
    for (size_t i = 0; i < m->event_count; i++) {
        has_threshold |= uses_states(g, m->event[i].condition);
        node_list_append(&roots, m->event[i].reset, m->event[i].reset != NULL ? m->state_count : 0);
    }
    has_threshold |=
        contains_operation(g, roots.node, roots.count, has_plateaus, USES_STATE) ||
        contains_operation(g, s->sde.factor, m->noise->term_count, node_op_jumps, USES_STATE);
    mem_free(roots.node);
    return has_threshold;
}

void quantities_init(struct quantities *q, const struct scheme *s)
{
    const struct model *m = s->sde.model;
    *q = (struct quantities){.has_gates = has_gates(s)};
    for (size_t i = 0; i < m->observable_count; i++)
        if (observable_is_statistic(&m->observable[i]))
            add_quantity(q, &s->sde, i, m->observable[i].node, false);
}

void quantities_fini(struct quantities *q)
{
    for (size_t i = 0; i < q->count; i++) {
        evaluator_destroy(q->quantity[i].evaluator);
        mem_free(q->quantity[i].input);
    }
    mem_free(q->quantity);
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

/* A state that is equal on the paths now, as after an extinction, may differ as much as it did at
 * other times. If it never differed, it is free of noise, unless it waits behind a threshold. */
static double find_state_reach(const struct quantities *all, const struct ensemble *e, size_t state)
{
    const double spread = survey_find_spread(e->survey, state);
    return spread == 0 && all->has_gates && survey_mean_steps(e->survey) > 1 ? UNKNOWN : spread;
}

static double find_signal_reach(const struct quantities *all, const struct ensemble *e,
                                node_id signal)
{
    const struct mesh *mesh = e->mesh;
    const struct model *m = mesh->scheme->sde.model;
    if (m->graph.node[signal].op == NODE_STATE)
        return find_state_reach(all, e, m->graph.node[signal].index);
    const bool is_flat = contains_operation(&m->graph, &signal, 1, has_plateaus, USES_STATE);
    const double radius = (mesh->scan.to - mesh->scan.from) / 2, middle = mesh->scan.from + radius;
    struct variable_values *state = mem_alloc(m->state_count, sizeof *state);
    double *error = mem_alloc(m->state_count, sizeof *error), value, reach;
    for (size_t i = 0; i < m->state_count; i++) {
        error[i] = find_state_reach(all, e, i);
        error[i] = is_flat && error[i] > 0 ? UNKNOWN : error[i];
        state[i] = (struct variable_values){&mesh->initial[i], &error[i], 0};
    }
    struct evaluator *evaluator = evaluator_create(m, &signal, 1);
    const struct evaluator_inputs in = {
        {&middle, is_flat ? &radius : NULL, 0}, state, mesh->parameter, NULL};
    evaluator_run(evaluator, &in, 1, (double *[]){&value}, (double *[]){&reach});
    evaluator_destroy(evaluator);
    mem_free(error);
    mem_free(state);
    return reach < UNKNOWN ? reach : UNKNOWN;
}

static double find_observable_reach(const struct quantities *all, const struct ensemble *e,
                                    const struct observable *o, size_t element)
{
    if (o->kind == OBSERVE_SERIES && element == 0)
        return 0;
    if (o->node != NODE_NONE)
        return find_signal_reach(all, e, o->node);
    if (e->mesh->scheme->watches.moving_count == 0 || survey_mean_steps(e->survey) <= 1)
        return 0;
    return o->kind == OBSERVE_COUNT ? 1 : e->mesh->scan.to - e->mesh->scan.from;
}

double quantities_find_reach(const struct quantities *all, const struct quantity *q, size_t element,
                             const struct ensemble *e, struct variable_values *observable)
{
    const struct model *m = e->mesh->scheme->sde.model;
    const struct evaluator_inputs in = find_inputs(q, element, e->level[LEVEL_FINE], observable);
    double *error = mem_alloc(q->input_count, sizeof *error), value, reach;
    for (size_t j = 0; j < q->input_count; j++) {
        error[j] = find_observable_reach(all, e, &m->observable[q->input[j]], element);
        error[j] = q->has_plateaus && error[j] > 0 ? UNKNOWN : error[j];
        observable[q->input[j]].error = &error[j];
    }
    evaluator_run(q->evaluator, &in, 1, (double *[]){&value}, (double *[]){&reach});
    mem_free(error);
    return reach < UNKNOWN_LEAST ? reach : INFINITY;
}
