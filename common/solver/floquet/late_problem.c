/* See late_problem.h. */
#include "common/solver/floquet/late_problem.h"

#include "common/base/extremes.h"
#include "common/model/analysis/fingerprint.h"
#include "common/model/analysis/period.h"
#include "common/model/delay.h"
#include "common/model/nesting.h"
#include "common/solver/floquet/point_values.h"
#include "common/solver/floquet/power_kernel.h"
#include "common/solver/floquet/remainders.h"
#include <float.h>
#include <math.h>
#include <string.h>

#define SEARCHED_PERIODS_MIN 128         /* that repay each point's search for a period */
#define FORCED_PERIODS_MIN   1e4         /* if the job names its solver, or has reductions */
#define SPAN_MARGIN          1.001       /* for the rounding of its middle */
#define MISMATCH_MAX         DBL_EPSILON /* relative, between the periods of two terms */

/* The setup takes as long as this many steps of one point, if the points fill the lanes. Any fewer
 * points take as long as LANE_POINTS do. */
constexpr double SETUP_STEPS = 3000;
constexpr double LANE_POINTS = 12;

/* The power of an oscillator's matrix takes this many steps. Any other takes one for each column.
 */
constexpr double OSCILLATOR_POWER_STEPS = 0.5;

/* A grid of this many points may be interpolated over the whole span instead. That costs less than
 * the powers do, up to the following number of periods. */
constexpr double CHART_POINTS_MIN = 1024;
constexpr double CHART_PERIODS_MAX = 10;

enum { SOURCE_STATES_MAX = 32 };

/* ---- the observables ---- */

static bool is_state(const struct expr_graph *g, node_id n)
{
    return g->node[n].op == NODE_STATE;
}

/* A signal must scale with the states, as the modulus of a complex variable does. */
static bool is_homogeneous(const struct expr_graph *g, node_id signal)
{
    const struct expr_node *n = &g->node[signal];
    return is_state(g, signal) || (n->op == NODE_HYPOT && is_state(g, n->a) && is_state(g, n->b));
}

static bool has_suitable_observables(const struct model *m)
{
    size_t count = 0;
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++) {
        const bool ends_early = o->to != NODE_NONE && !model_has_observable(m, OBSERVE_SERIES);
        if (late_problem_computes(o) ? !is_homogeneous(&m->graph, o->node)
                                     : observable_needs_trajectory(o) && !ends_early)
            return false;
        count += late_problem_computes(o);
    }
    return count > 0 && m->event_count == 0 && m->state_count <= SOURCE_STATES_MAX &&
           m->graph.term_count == 0 && m->search == NULL && m->noise == NULL &&
           !delay_is_in_model(m) && !m->has_statistical_control && m->static_friction_count == 0 &&
           nesting_find_depth(m) == 0;
}

/* Returns whether the observed states are linear, and the equations use no observable. */
static bool extract_system(struct late_problem *p)
{
    const struct model *source = p->source->model;
    const size_t count = source->observable_count;
    node_id *signal AUTO_FREE = mem_alloc(count, sizeof *signal);
    derived_init(&p->system, source);
    struct model *m = p->system.model;
    structure_substitute_phases(m);
    for (size_t j = 0; j < count; j++)
        signal[j] = late_problem_computes(&source->observable[j]) ? source->observable[j].node
                                                                  : m->times.from;
    bool *keep AUTO_FREE = structure_find_dependencies(m, signal, count);
    derived_observe(&p->system, OBSERVE_VALUE, signal, count);
    derived_keep_states(&p->system, keep);
    structure_init(&p->structure, m);
    unsigned uses = m->graph.node[m->times.from].uses;
    for (size_t i = 0; i < m->state_count; i++) {
        const node_id x = node_variable(&m->graph, NODE_STATE, i);
        if (m->state[i].initial == NODE_NONE)
            return false;
        uses |= m->graph.node[m->state[i].rhs].uses;
        uses |= p->structure.is_background[i] ? m->graph.node[m->state[i].initial].uses : 0;
        for (size_t j = 0; p->structure.is_background[i] && j < count; j++)
            if (node_contains(&m->graph, &m->observable[j].node, 1, x))
                return false;
    }
    return (uses & USES_OBSERVABLE) == 0 && p->structure.count <= POWER_STATES_MAX;
}

static bool is_reducible(const struct model *m, const struct structure *s)
{
    for (size_t i = 0; i < s->count; i++) {
        bool *is_used AUTO_FREE = structure_find_dependencies(m, &m->state[s->state[i]].rhs, 1);
        for (size_t j = 0; j < s->count; j++)
            if (j != i && !is_used[s->state[j]])
                return true;
    }
    return false;
}

/* ---- the period ---- */

/* A background of two states, and the determinant of its Jacobian. */
struct orbit {
    node_id state[2], rate[2], start[2];
    node_id trace, determinant;
};

static struct orbit describe_orbit(struct model *m, const bool *is_background)
{
    struct expr_graph *g = &m->graph;
    struct orbit o;
    node_id a[4];
    for (size_t i = 0, k = 0; k < 2; i++)
        if (is_background[i]) {
            o.state[k] = node_variable(g, NODE_STATE, i);
            o.start[k] = m->state[i].initial;
            o.rate[k++] = m->state[i].rhs;
        }
    for (size_t k = 0; k < 4; k++)
        a[k] = node_derivative(g, o.rate[k / 2], o.state[k % 2]);
    o.trace = node_add(g, a[0], a[3]);
    o.determinant = node_sub(g, node_mul(g, a[0], a[3]), node_mul(g, a[1], a[2]));
    return o;
}

/* An orbit of x' = f(p), p' = g(x) that returns once is periodic, because it conserves an energy.
 * A periodic force has a periodic potential if it is odd. Otherwise a rotation may gain energy too
 * slowly for one turn to show it. */
static bool conserves_energy(struct model *m, const struct orbit *o)
{
    struct expr_graph *g = &m->graph;
    for (size_t i = 0; i < 2; i++) {
        const node_id x = o->state[1 - i];
        const node_id mirrored = node_replace(g, o->rate[i], x, node_neg(g, x));
        const node_id wave = node_replace(g, o->rate[i], x, node_variable(g, NODE_TIME, 0));
        if ((g->node[wave].uses & USES_STATE) != 0)
            return false;
        if (period_derive(m, &wave, 1) != NODE_NONE &&
            !(fingerprint_vanishes(g, node_add(g, mirrored, o->rate[i])) &&
              period_is_exact(m, &wave, 1)))
            return false;
    }
    return true;
}

/* Takes the frequency from the Jacobian at the start, and a little further along the tangent. */
static node_id estimate_period(struct expr_graph *g, const struct orbit *o, node_id span)
{
    node_id later[2], square[] = {o->determinant, o->determinant};
    const node_id step = node_div(g, span, node_constant(g, 4 * SEARCHED_PERIODS_MIN));
    for (size_t k = 0; k < 2; k++)
        later[k] = node_add(g, o->state[k], node_mul(g, step, o->rate[k]));
    node_substitute(g, square + 1, 1, o->state, later, 2, square + 1);
    node_substitute(g, square, 2, o->state, o->start, 2, square);
    const node_id larger = node_apply(g, NODE_MAX, node_call(g, NODE_ABS, square[0]),
                                      node_call(g, NODE_ABS, square[1]));
    return node_div(g, node_constant(g, 2 * M_PI), node_call(g, NODE_SQRT, larger));
}

static node_id prove_period(struct late_problem *p, const node_id *root, size_t count)
{
    struct model *m = p->system.model;
    const node_id period = period_derive(m, root, count);
    if (period == NODE_NONE || period_verify(m, root, count, period, NULL) > MISMATCH_MAX)
        return NODE_NONE;
    p->may_drift = !period_is_exact(m, root, count);
    return period;
}

/* Replaces each pulse or step that is constant over the span by that constant.
 * It may have underflowed, which only a logarithm could show. */
static void remove_idle_terms(struct late_problem *p)
{
    struct model *m = p->system.model;
    struct expr_graph *g = &m->graph;
    const struct expr_node from = g->node[p->node[LATE_FROM]], last = g->node[p->node[LATE_LAST]];
    if (from.op != NODE_CONSTANT || last.op != NODE_CONSTANT ||
        model_has_observable(p->source->model, OBSERVE_LNABS))
        return;
    const double half = last.value / 2 - from.value / 2;
    const double middle = g->node[m->times.from].value + half; /* the system may start at 0 */
    const double reach = SPAN_MARGIN * fabs(half) + from.rounding + last.rounding;
    const struct evaluator_inputs span = {.time = {&middle, &reach, 0}};
    node_id *rate AUTO_FREE = model_list_rates(m, 0);
    node_id *term AUTO_FREE = mem_alloc(2 * g->count, sizeof *term), *constant = term + g->count;
    size_t count = 0;
    FOR_REACHABLE (n, g, rate, m->state_count)
        if (g->node[n].uses == USES_TIME &&
            (g->node[n].op == NODE_EXP || g->node[n].op == NODE_STEP))
            term[count++] = n;
    if (count == 0)
        return;
    struct point_values v;
    point_values_init(&v, m, term, count, 1);
    evaluator_run(v.evaluator, &span, 1, v.value, v.error);
    size_t idle = 0;
    for (size_t k = 0; k < count; k++)
        if (v.error[k][0] <= DBL_MIN) {
            term[idle] = term[k];
            constant[idle++] = node_rounded(g, v.value[k][0], v.error[k][0]);
        }
    point_values_fini(&v);
    node_substitute(g, rate, m->state_count, term, constant, idle, rate);
    for (size_t i = 0; i < m->state_count; i++)
        m->state[i].rhs = rate[i];
}

static node_id find_period(struct late_problem *p)
{
    const struct model *source = p->source->model;
    struct model *m = p->system.model;
    struct expr_graph *g = &m->graph;
    const size_t n = m->state_count, background = n - p->structure.count;
    node_id *root AUTO_FREE = model_list_rates(m, 1), period = NODE_NONE;
    const bool uses_time = node_find_variables(g, root, n, NODE_TIME) != 0;
    if (background == 0)
        period = prove_period(p, root, n);
    if (background == 2) {
        const struct orbit o = describe_orbit(m, p->structure.is_background);
        const node_id number = node_constant(g, sqrt(fabs(g->node[o.determinant].value)));
        const node_id frequency = node_mul(g, number, number) == o.determinant
                                      ? number
                                      : node_call(g, NODE_SQRT, o.determinant);
        root[n] = node_call(g, NODE_COS, node_mul(g, frequency, node_variable(g, NODE_TIME, 0)));
        const bool oscillates = period_derive(m, &root[n], 1) != NODE_NONE; /* or else drifts */
        if (oscillates && node_is(g, o.trace, 0) && node_is_affine(g, o.rate, 2, o.state, 2) &&
            node_find_variables(g, o.rate, 2, NODE_TIME) == 0)
            period = prove_period(p, root, n + 1);
        p->finds_period = period == NODE_NONE && !uses_time && conserves_energy(m, &o);
        if (p->finds_period)
            return estimate_period(g, &o, node_sub(g, p->node[LATE_LAST], source->times.from));
    }
    if (period != NODE_NONE || source->has_free_background)
        return period;
    p->finds_period = true;
    p->may_drift = uses_time || background > 0;
    return m->period = source->period;
}

/* ---- the problem ---- */

static void list_nodes(struct late_problem *p)
{
    const struct model *source = p->source->model;
    struct model *m = p->system.model;
    const size_t n = p->structure.count;
    const bool has_series = model_has_observable(source, OBSERVE_SERIES);
    p->node = mem_alloc(LATE_INITIAL + n + source->observable_count, sizeof *p->node);
    p->time = mem_alloc(source->observable_count, sizeof *p->time);
    p->node[LATE_FROM] = source->times.from;
    p->node[LATE_LAST] = has_series ? source->times.to : source->times.from;
    node_id trace = node_constant(&m->graph, 0);
    for (size_t i = 0; i < n; i++) {
        p->node[LATE_INITIAL + i] = m->state[p->structure.state[i]].initial;
        trace = node_add(&m->graph, trace, p->structure.matrix[i * (n + 1)]);
    }
    p->has_constant_trace = !node_varies(&m->graph, trace);
    p->node[LATE_TRACE] = p->has_constant_trace ? trace : node_constant(&m->graph, 0);
    p->has_logarithms = !p->structure.is_forced && model_has_observable(source, OBSERVE_LNABS);
    node_id *time = p->node + LATE_INITIAL + n;
    for (size_t j = 0; j < source->observable_count; j++) {
        const struct observable *o = &source->observable[j];
        if (!late_problem_computes(o) || o->kind == OBSERVE_SERIES)
            continue;
        time[p->time_count] = o->time != NODE_NONE ? o->time : source->times.to;
        while (time[p->time[j]] != time[p->time_count])
            p->time[j]++;
        p->node[LATE_LAST] = node_apply(&m->graph, NODE_MAX, p->node[LATE_LAST], time[p->time[j]]);
        p->time_count += p->time[j] == p->time_count;
    }
    p->total_times = p->time_count + (has_series ? source->times.count : 0);
    p->columns = n + p->structure.is_forced;
}

double late_problem_count_integrations(const struct late_problem *p)
{
    return (double)(p->columns * divide_up(p->remainders, LATE_SLOTS_MAX - 1));
}

double late_problem_count_power_steps(const struct late_problem *p)
{
    return (double)p->total_times *
           (late_problem_is_oscillator(p) ? OSCILLATOR_POWER_STEPS : (double)p->columns);
}

static struct model *derive_early_model(const struct model *source)
{
    bool has_reductions = false;
    for (size_t j = 0; j < source->observable_count; j++)
        has_reductions |= observable_needs_trajectory(&source->observable[j]) &&
                          !late_problem_computes(&source->observable[j]);
    struct model *m = has_reductions ? model_copy(source) : NULL;
    for (size_t j = 0; m != NULL && j < m->observable_count; j++)
        if (late_problem_computes(&m->observable[j]))
            m->observable[j].time = m->times.from;
    return m;
}

static bool shares_background(const struct late_problem *p)
{
    const struct model *m = p->system.model;
    const struct expr_node *x = m->graph.node;
    unsigned uses = 0;
    for (size_t i = 0; i < m->state_count; i++)
        if (p->structure.is_background[i])
            uses |= x[m->state[i].rhs].uses | x[m->state[i].initial].uses;
    return (uses & USES_PARAMETER) == 0;
}

/* Counts the pieces of the tables in the rates, of which one period usually passes all. */
static double count_pieces(const struct model *m)
{
    node_id *rate AUTO_FREE = model_list_rates(m, 0);
    double pieces = 0;
    FOR_REACHABLE (n, &m->graph, rate, m->state_count)
        if (m->graph.node[n].op == NODE_TABLE && node_varies(&m->graph, n))
            pieces = fmax(pieces, (double)m->table[m->graph.node[n].index].pieces);
    return pieces;
}

/* Returns the number of periods that take as long as the shortcut. The whole span has its own cost
 * for each time, which offsets the smaller of the costs of the columns and of the powers. */
static double count_periods_needed(const struct late_problem *p)
{
    const bool is_forced = p->early != NULL || p->source->reference != NULL ||
                           p->source->model->first_integrator != FIRST_AUTO;
    const bool is_searched =
        p->finds_period && p->system.model->period == NODE_NONE && !shares_background(p);
    const double steps = p->period_steps;
    const double setup = is_forced     ? FORCED_PERIODS_MIN
                         : is_searched ? SEARCHED_PERIODS_MIN
                                       : SETUP_STEPS / fmax(p->grid_points, LANE_POINTS) / steps;
    const double periods =
        setup + fmax(LATE_PERIODS_PER_COLUMN * late_problem_count_integrations(p),
                     late_problem_count_power_steps(p) / steps);
    const bool is_chart = p->grid_points >= CHART_POINTS_MIN && steps == LATE_STEPS_PER_PERIOD;
    return is_chart ? fmax(periods, CHART_PERIODS_MAX) : periods;
}

/* For a uniform problem. */
static size_t count_remainders(const struct late_problem *p)
{
    const struct expr_node *x = p->system.model->graph.node;
    const struct expr_node *from = &x[p->node[LATE_FROM]];
    const struct expr_node *period = &x[p->node[LATE_PERIOD]];
    const struct period_clock clock = {from->value, from->rounding, period->value, period->rounding,
                                       true};
    const node_id *time = p->node + LATE_INITIAL + p->structure.count;
    struct remainders r = {0};
    for (size_t k = 0; k < p->time_count; k++)
        remainders_add_time(&r, &clock, k, x[time[k]].value, x[time[k]].rounding);
    for (size_t k = p->time_count; k < p->total_times; k++)
        remainders_add_time(&r, &clock, k, p->source->model->times.value[k - p->time_count], 0);
    remainders_group(&r);
    const size_t count = r.count;
    remainders_fini(&r);
    return count;
}

/* Sets the costs for so many remainders. Returns whether they leave a constant span a gain. */
static bool assume_remainders(struct late_problem *p, size_t count)
{
    const struct expr_node *x = p->system.model->graph.node;
    p->remainders = count;
    p->slots = find_min(count + 1, LATE_SLOTS_MAX);
    p->periods_min = count_periods_needed(p);
    return x[p->node[LATE_LAST]].value - x[p->node[LATE_FROM]].value >=
           p->periods_min * x[p->node[LATE_PERIOD]].value;
}

/* Returns whether some point may span enough periods. Times are sorted only if that may help. */
static bool judge_span(struct late_problem *p)
{
    const struct model *source = p->source->model;
    bool is_constant = true;
    for (size_t k = 0; k <= LATE_PERIOD; k++)
        is_constant = is_constant && p->system.model->graph.node[p->node[k]].op == NODE_CONSTANT;
    p->is_uniform = is_constant &&
                    (p->total_times == p->time_count || source->times.value != NULL) &&
                    (!p->finds_period || shares_background(p));
    p->period_steps = LATE_STEPS_PER_PERIOD + count_pieces(p->system.model);
    p->grid_points = 1;
    for (size_t j = 0; p->source->axis != NULL && j < source->parameter_count; j++)
        p->grid_points *= (double)p->source->axis[j].count;
    if (p->is_uniform && late_problem_merges_times(p))
        return assume_remainders(p, 1) && assume_remainders(p, count_remainders(p));
    return assume_remainders(p, p->total_times) || !is_constant;
}

struct late_problem *late_problem_create(const struct model_problem *source)
{
    if (source->is_search_stage || !has_suitable_observables(source->model))
        return NULL;
    struct late_problem *p = mem_alloc(1, sizeof *p);
    p->source = source;
    if (extract_system(p)) {
        list_nodes(p);
        p->early = derive_early_model(source->model);
        p->is_reducible = is_reducible(p->system.model, &p->structure);
        remove_idle_terms(p);
        p->node[LATE_PERIOD] = find_period(p);
        if (p->node[LATE_PERIOD] != NODE_NONE && judge_span(p)) {
            p->charts = chart_route_create_shared();
            return p;
        }
    }
    late_problem_destroy(p);
    return NULL;
}

void late_problem_destroy(struct late_problem *p)
{
    if (p == NULL)
        return;
    chart_route_destroy_shared(p->charts);
    propagation_fini(&p->propagation);
    structure_fini(&p->structure);
    derived_fini(&p->system);
    model_destroy(p->early);
    mem_free(p->node);
    mem_free(p->time);
    mem_free(p);
}

/* All points of a slice must have the same times. Only the errors of integrated columns are known
 * to cover a drift. */
void late_problem_borrow_propagator(struct late_problem *p,
                                    const struct transition_method *propagator)
{
    const struct model_times *times = &p->source->model->times;
    if (!late_problem_is_oscillator(p) || p->may_drift ||
        p->source->model->parameter_count > MODEL_PARAMETERS_MAX)
        return;
    struct model view = *p->system.model; /* borrows all that it points to */
    struct buf roots AUTO_FINI = {0};
    buf_add(&roots, p->node, (LATE_PERIOD + 1) * sizeof *p->node);
    if (p->total_times > p->time_count && times->node != NULL)
        buf_add(&roots, times->node, times->count * sizeof *times->node);
    const node_id *root = (const void *)roots.data;
    const size_t count = roots.len / sizeof *root;
    view.period = p->node[LATE_PERIOD];
    if (node_find_variables(&view.graph, root, count, NODE_OBSERVABLE) == 0)
        propagation_init(&p->propagation, propagator, p->source, &view,
                         node_find_variables(&view.graph, root, count, NODE_PARAMETER));
}

/* ---- the columns ---- */

static node_id select_column(struct expr_graph *g, node_id column, size_t number)
{
    const node_id side =
        node_call(g, NODE_SIGN, node_sub(g, column, node_constant(g, (double)number)));
    return node_sub(g, node_constant(g, 1), node_call(g, NODE_ABS, side));
}

/* Renumbers the parameters so that a new one comes first. Returns its node. */
static node_id prepend_parameter(struct model *m, const char *name)
{
    struct expr_graph *g = &m->graph;
    const size_t count = m->parameter_count;
    node_id *x AUTO_FREE = mem_alloc(count + 1, sizeof *x);
    model_add_parameter(m, name);
    for (size_t j = 0; j <= count; j++)
        x[j] = node_variable(g, NODE_PARAMETER, j);
    for (size_t i = 0; i < m->state_count; i++) {
        node_substitute(g, &m->state[i].rhs, 1, x, x + 1, count, &m->state[i].rhs);
        node_substitute(g, &m->state[i].initial, 1, x, x + 1, count, &m->state[i].initial);
    }
    node_substitute(g, &m->times.from, 1, x, x + 1, count, &m->times.from);
    return x[0];
}

/* The directional derivative is the homogeneous part of the equations, in their written form. */
int late_problem_derive_columns(const struct late_problem *p, struct derived *d)
{
    static const double numbers[POWER_ORDER_MAX] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12};
    const struct structure *s = &p->structure;
    node_id x[POWER_STATES_MAX], rhs[POWER_STATES_MAX], duration[LATE_SLOTS_MAX] = {0};
    derived_init(d, p->system.model);
    struct model *m = d->model;
    struct expr_graph *g = &m->graph;
    const node_id column = prepend_parameter(m, "column");
    node_id zero[POWER_STATES_MAX], forcing[POWER_STATES_MAX];
    for (size_t i = 0; i < s->count; i++) {
        x[i] = node_variable(g, NODE_STATE, s->state[i]);
        rhs[i] = m->state[s->state[i]].rhs;
        zero[i] = node_constant(g, 0);
    }
    node_substitute(g, rhs, s->count, x, zero, s->count, forcing);
    node_differentiate(g, rhs, s->count, x, x, s->count, rhs);
    for (size_t i = 0; i < s->count; i++) {
        struct model_state *state = &m->state[s->state[i]];
        state->initial = select_column(g, column, i);
        state->rhs =
            node_add(g, rhs[i], node_mul(g, select_column(g, column, s->count), forcing[i]));
        state->is_matrix_entry = true;
    }
    for (size_t k = 0; k < p->slots; k++)
        duration[k] = derived_add_duration(d);
    for (size_t k = 0; k < (1 + p->has_logarithms) * p->slots; k++) {
        derived_observe(d, k < p->slots ? OBSERVE_VALUE : OBSERVE_LNABS, x, s->count);
        for (size_t i = 0; i < s->count; i++)
            m->observable[k * s->count + i].time =
                node_add(g, m->times.from, duration[k % p->slots]);
    }
    const int rc = derived_finish(d, p->source, duration[0], NULL);
    memmove(d->axis + 1, d->axis, p->source->model->parameter_count * sizeof *d->axis);
    d->axis[0] = (struct model_axis){numbers, p->columns};
    return rc;
}
