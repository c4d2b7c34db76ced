/* One point of a model plan over time. A copy of the model, whose observables are the wanted time
 * series, is solved in one pass. The copy and its plan are kept for later calls with the same
 * times. */
#include "common/executor/internal.h"

#include "common/outputs/point_status.h"
#include <math.h>
#include <string.h>

enum { CACHED_VALUES_MAX = 1 << 20 }; /* a longer trajectory is freed after its call */

struct model_trajectory {
    struct model *model;
    struct model_plan *plan;
    struct model_batch batch;
    size_t variable_count;
    size_t *variable, *observable; /* [variable_count] */
};

/* ---- point nodes ---- */

static const struct model *plan_model(struct executor *e)
{
    return executor_find_model(e)->model;
}

static struct point_table *load_point(struct model_batch *b, const struct model_plan *plan,
                                      const double *coordinates)
{
    struct point_table *t = model_batch_begin(b, plan, 1);
    for (size_t i = 0; i < t->model->parameter_count; i++)
        t->parameter[i][0] = coordinates[i];
    return t;
}

/* The node must not use observables. */
static double evaluate_at(const struct model *m, node_id node, const double *coordinates)
{
    struct variable_values parameter[JOB_AXES_MAX];
    double value;
    if (m->graph.node[node].op == NODE_CONSTANT)
        return m->graph.node[node].value;
    for (size_t i = 0; i < m->parameter_count; i++)
        parameter[i] = (struct variable_values){.value = &coordinates[i]};
    struct evaluator *evaluator = evaluator_create(m, &node, 1);
    evaluator_run(evaluator, &(struct evaluator_inputs){.parameter = parameter}, 1,
                  (double *[]){&value}, NULL);
    evaluator_destroy(evaluator);
    return value;
}

void model_trajectory_span(struct executor *e, const double *coordinates, double span[2])
{
    const struct model *m = plan_model(e);
    span[0] = evaluate_at(m, m->times.from, coordinates);
    span[1] = evaluate_at(m, m->times.to, coordinates);
}

double model_trajectory_period(struct executor *e, const double *coordinates)
{
    const struct model *m = plan_model(e);
    if (m->period != NODE_NONE && (m->graph.node[m->period].uses & USES_OBSERVABLE) == 0)
        return evaluate_at(m, m->period, coordinates);
    for (size_t i = 0; i < m->observable_count; i++) {
        if (m->observable[i].kind != OBSERVE_PERIOD || executor_find_model(e)->plan == NULL)
            continue;
        struct point_table *t =
            load_point(&e->cache->batch, executor_find_model(e)->plan, coordinates);
        model_solver_run(e->cache->batch.solver, t, &(struct progress){executor_poll, NULL, 0});
        return isfinite(t->observed[i].value[0]) ? t->observed[i].value[0] : 0;
    }
    return 0;
}

/* ---- the derived model ---- */

/* Removes the outputs, and all observables on which the trajectory cannot depend. */
static void drop_observables(struct model *m)
{
    size_t count = m->observable_count, kept = 0, roots = 0;
    node_id *from = mem_alloc(2 * count, sizeof *from), *to = from + count;
    for (size_t i = 0; i < count; i++) {
        enum observable_kind kind = m->observable[i].kind;
        if (kind != OBSERVE_PERIOD && kind != OBSERVE_PERIODIC_STATE)
            continue;
        m->observable[kept] = m->observable[i];
        from[kept] = node_variable(&m->graph, NODE_OBSERVABLE, i);
        to[kept] = node_variable(&m->graph, NODE_OBSERVABLE, kept);
        kept++;
    }
    m->observable_count = kept;
    node_id **place = mem_alloc((m->event_count + 2) * (m->state_count + 1), sizeof *place);
    place[roots++] = &m->period;
    for (size_t i = 0; i < m->state_count; i++) {
        place[roots++] = &m->state[i].initial;
        place[roots++] = &m->state[i].rhs;
    }
    for (size_t k = 0; k < m->event_count; k++) {
        place[roots++] = &m->event[k].condition;
        for (size_t i = 0; m->event[k].reset != NULL && i < m->state_count; i++)
            place[roots++] = &m->event[k].reset[i];
    }
    for (size_t i = 0; i < roots; i++)
        if (*place[i] != NODE_NONE && (m->graph.node[*place[i]].uses & USES_OBSERVABLE) != 0)
            node_substitute(&m->graph, place[i], 1, from, to, kept, place[i]);
    while (m->output_count > 0)
        mem_free(m->output[--m->output_count].name);
    mem_free(place);
    mem_free(from);
}

/* A job of Floquet quantities needs no initial conditions. Its curve is a fundamental solution. */
static void complete_initial_conditions(struct model *m)
{
    bool is_first = true;
    for (size_t i = 0; i < m->state_count; i++)
        if (m->state[i].initial == NODE_NONE) {
            m->state[i].initial = node_constant(&m->graph, is_first ? 1 : 0);
            is_first = false;
        }
}

/* The times of the request, after the initial time unless they begin with it. */
static void replace_times(struct model *m, const struct trajectory_request *r, double start)
{
    size_t first = r->t[0] != start;
    double *value = mem_alloc(first + r->count, sizeof *value);
    value[0] = start;
    memcpy(value + first, r->t, r->count * sizeof *value);
    mem_free(m->times.value);
    mem_free(m->times.node);
    m->times = (struct model_times){.count = first + r->count, .value = value};
    m->times.from = node_constant(&m->graph, start);
    m->times.to = node_constant(&m->graph, r->t[r->count - 1]);
}

static node_id find_node(struct model *m, size_t variable)
{
    return variable == TRAJECTORY_FIRST_DERIVATIVE ? m->state[0].rhs
                                                   : node_variable(&m->graph, NODE_STATE, variable);
}

void model_trajectory_destroy(struct model_trajectory *d)
{
    if (d == NULL)
        return;
    model_batch_fini(&d->batch);
    model_plan_destroy(d->plan);
    model_destroy(d->model);
    mem_free(d->variable);
    mem_free(d->observable);
    mem_free(d);
}

static struct model_trajectory *derive(struct executor *e, const struct trajectory_request *r,
                                       double start, struct err *err)
{
    const struct planned_model *problem = executor_find_model(e);
    struct model_trajectory *d = mem_alloc(1, sizeof *d);
    struct model *m = d->model = model_copy(problem->model);
    drop_observables(m);
    complete_initial_conditions(m);
    replace_times(m, r, start);
    d->variable_count = r->variable_count;
    d->variable = mem_alloc(r->variable_count, sizeof *d->variable);
    d->observable = mem_alloc(r->variable_count, sizeof *d->observable);
    for (size_t k = 0; k < r->variable_count; k++) {
        struct observable series = observable_of(OBSERVE_SERIES);
        series.node = find_node(m, r->variable[k]);
        series.length = m->times.count;
        node_id added = model_add_observable(m, &series);
        d->variable[k] = r->variable[k];
        d->observable[k] = m->graph.node[added].index;
    }
    if (model_plan_create(m, problem->axis, &d->plan, err) == 0)
        return d;
    model_trajectory_destroy(d);
    return NULL;
}

static bool serves(const struct model_trajectory *d, const struct trajectory_request *r,
                   double start)
{
    size_t first = r->t[0] != start;
    return d != NULL && d->variable_count == r->variable_count &&
           memcmp(d->variable, r->variable, r->variable_count * sizeof *r->variable) == 0 &&
           d->model->times.count == first + r->count && d->model->times.value[0] == start &&
           memcmp(d->model->times.value + first, r->t, r->count * sizeof *r->t) == 0;
}

/* ---- solving ---- */

static int check_times(const struct trajectory_request *r, double start, struct err *err)
{
    if (r->count == 0)
        return err_set(err, ERR_USAGE, "a curve needs at least one time");
    double direction = r->t[r->count - 1] < start ? -1 : 1;
    for (size_t i = 0; i < r->count; i++) {
        double before = i > 0 ? r->t[i - 1] : start;
        if (!isfinite(r->t[i]))
            return err_set(err, ERR_USAGE, "time %zu is not a finite number", i);
        if ((r->t[i] - before) * direction > 0 || (i == 0 && r->t[0] == start))
            continue;
        err_set(err, ERR_USAGE, "time %zu, %g, does not lead away from the initial time, %g", i,
                r->t[i], start);
        return err_hint(err, "use times that all increase, or all decrease, from the initial time");
    }
    return 0;
}

static float round_up(double x)
{
    float rounded = (float)x;
    return (double)rounded < x ? nextafterf(rounded, INFINITY) : rounded;
}

static uint8_t store_results(const struct model_trajectory *d, const struct trajectory_request *r)
{
    const struct point_table *t = &d->batch.table;
    size_t first = d->model->times.count - r->count;
    bool has_overflow = false, is_limited = t->is_limited[0];
    for (size_t k = 0; k < r->variable_count; k++) {
        const struct observed *series = &t->observed[d->observable[k]];
        for (size_t i = 0; i < r->count; i++) {
            has_overflow |= isinf(series->value[first + i]) != 0;
            is_limited |= isinf(series->error[first + i]) != 0;
            r->value[k][i] = series->value[first + i];
            if (r->error != NULL)
                r->error[k][i] = round_up(series->error[first + i]);
        }
    }
    if (t->has_failed[0])
        return POINT_FAILED;
    return has_overflow ? POINT_OVERFLOW : is_limited ? POINT_LIMITED : POINT_DONE;
}

int model_trajectory_solve(struct executor *e, const struct trajectory_request *r, uint8_t *status,
                           struct err *err)
{
    struct model_trajectory **cached = &e->cache->trajectory;
    double start = evaluate_at(plan_model(e), plan_model(e)->times.from, r->coordinates);
    if (check_times(r, start, err) != 0)
        return -1;
    if (!serves(*cached, r, start)) {
        model_trajectory_destroy(*cached);
        *cached = derive(e, r, start, err);
    }
    struct model_trajectory *d = *cached;
    if (d == NULL)
        return -1;
    struct point_table *t = load_point(&d->batch, d->plan, r->coordinates);
    model_solver_run(d->batch.solver, t, &(struct progress){executor_poll, NULL, 0});
    *status = store_results(d, r);
    model_batch_note_failure(e, t);
    if (r->count * (r->variable_count + 1) > CACHED_VALUES_MAX) {
        model_trajectory_destroy(d);
        *cached = NULL;
    }
    return 0;
}
