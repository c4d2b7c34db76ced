/* See noiseless.h. */
#include "common/solver/noise/noiseless.h"

#include "common/solver/method/cause_tracer.h"
#include "common/model/averages.h"
#include "common/model/compact.h"
#include "common/model/noise.h"
#include "common/solver/noise/scheme/vanishing.h"
#include <math.h>

struct noiseless {
    const struct model_problem *problem;
    const struct combinations *combinations;
    enum isa isa;
    struct model *model; /* without noise; its outputs are the arguments of the statistics */
    void *plan, *solver; /* NULL if the model was refused */
    struct point_table table;
};

struct noiseless *noiseless_create(const struct model_problem *problem,
                                   const struct combinations *combinations, enum isa isa)
{
    struct noiseless *n = mem_alloc(1, sizeof *n);
    *n = (struct noiseless){.problem = problem, .combinations = combinations, .isa = isa};
    return n;
}

void noiseless_destroy(struct noiseless *n)
{
    if (n->solver != NULL) {
        n->problem->planner->workspace_destroy(n->solver);
        n->problem->planner->destroy(n->plan);
        point_table_fini(&n->table);
    }
    model_destroy(n->model);
    mem_free(n);
}

static bool noise_vanishes(const struct model *m, const struct variable_values *parameter)
{
    const size_t count = m->noise->term_count;
    for (size_t k = 0; k < count; k++) { /* saves folding a large matrix at each point */
        const struct expr_node *x = &m->graph.node[m->noise->term[k].factor];
        if (x->op == NODE_CONSTANT && x->value != 0)
            return false;
    }
    node_id *factor AUTO_FREE = mem_alloc(count, sizeof *factor);
    for (size_t k = 0; k < count; k++)
        factor[k] = m->noise->term[k].factor;
    bool *vanishes AUTO_FREE = vanishing_find(m, parameter, factor, count), all_vanish = true;
    for (size_t k = 0; k < count; k++)
        all_vanish &= vanishes[k];
    return all_vanish;
}

/* Whether no random event can occur, and no other event could draw a variate. */
static bool draws_vanish(const struct model *m, const struct variable_values *parameter)
{
    bool *vanishes AUTO_FREE = vanishing_find_events(m, parameter), all_vanish = true;
    for (size_t k = 0; k < m->event_count; k++) {
        const struct model_event *e = &m->event[k];
        all_vanish &= e->rate != NODE_NONE
                          ? vanishes[k]
                          : e->reset == NULL || m->noise->reset_variates.count == 0;
    }
    return all_vanish;
}

static void plan_model(struct noiseless *n)
{
    struct model_problem problem = *n->problem;
    struct model *m = n->model = model_copy(problem.model);
    noise_destroy(m->noise);
    m->noise = NULL;
    for (size_t k = 0; k < m->event_count; k++)
        m->event[k].rate = NODE_NONE;
    model_remove_outputs(m);
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++)
        if (observable_is_over_paths(o))
            model_add_output(m, "statistic", o->node, o->kind == OBSERVE_SAMPLES ? 1 : o->length);
    averages_join_formulas(m);
    model_compact(m, m->parameter_count);
    problem.model = m;
    if (problem.planner->setup(&problem, &n->plan, NULL) != 0)
        return;
    point_table_init(&n->table, m, 1);
    n->solver = problem.planner->workspace_create(n->plan, n->isa);
}

bool noiseless_applies(struct noiseless *n, const struct variable_values *parameter, bool has_span)
{
    const struct model *m = n->problem->model;
    if (m->noise->start != NULL ||
        (has_span && !(noise_vanishes(m, parameter) && draws_vanish(m, parameter))))
        return false;
    if (n->model == NULL)
        plan_model(n);
    return n->solver != NULL;
}

static void store_statistic(struct noiseless *n, const struct observable *o,
                            const struct model_output *argument, const double *times,
                            struct observed out)
{
    struct evaluator *e = evaluator_create(n->model, &argument->node, 1);
    struct evaluator_inputs in = point_table_inputs_of(&n->table, 0, 0);
    in.time = (struct variable_values){times, NULL, 1};
    evaluator_run(e, &in, argument->length, &out.value, &out.error);
    evaluator_destroy(e);
    bool is_undecided = false; /* whether some observable exists */
    for (size_t i = 0; i < n->model->observable_count; i++) {
        const size_t last = n->model->observable[i].length - 1;
        is_undecided |= isinf(n->table.observed[i].error[last]) != 0;
    }
    for (size_t k = 0; k < o->length; k++) {
        if (k >= argument->length) {
            out.value[k] = out.value[0];
            out.error[k] = out.error[0];
        } else if (isnan(out.value[k])) {
            out.error[k] = n->table.has_failed[0] ? NAN : is_undecided ? INFINITY : 0;
        } else if (o->kind == OBSERVE_VARIANCE) {
            out.value[k] = out.error[k] = 0;
        }
    }
}

int noiseless_solve(struct noiseless *n, struct point_table *points, size_t point,
                    const double *times, const struct progress *progress)
{
    const struct model *m = points->model;
    const struct model_output *argument = n->model->output;
    n->table.underflow[0] = points->underflow[point];
    point_table_reset(&n->table, 1);
    for (size_t j = 0; j < m->parameter_count; j++)
        n->table.parameter[j][0] = points->parameter[j][point];
    if (n->problem->planner->solve(n->solver, &n->table, progress) != 0)
        return -1;
    for (size_t i = 0; i < m->observable_count; i++) {
        const size_t first = point * m->observable[i].length;
        if (!observable_is_over_paths(&m->observable[i]))
            continue;
        struct cause_tracer *tracer = cause_tracer_create(n->model, &argument->node, 1);
        point_table_causes(points, point)[i] = cause_tracer_run(tracer, &n->table, 0);
        cause_tracer_destroy(tracer);
        store_statistic(n, &m->observable[i], argument++, times,
                        (struct observed){points->observed[i].value + first,
                                          points->observed[i].error + first});
    }
    combinations_store(n->combinations, NULL, 0, points, point, times);
    points->is_limited[point] = n->table.is_limited[0];
    if (n->table.has_failed[0])
        point_table_fail(points, point, "%s", n->table.reason);
    return 0;
}
