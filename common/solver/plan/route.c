/* See route.h. Both kinds of plan take steps of a few radians, so their costs follow from the time
 * span and from the fastest rates of the equation. Those are read from the Jacobian at a few times
 * and states. Costs are nanoseconds on the reference machine of method.h. */
#include "common/solver/plan/route.h"

#include "common/base/buf.h"
#include "common/model/oscillator.h"
#include "common/model/period.h"
#include "common/model/periodicity.h"
#include "common/model/switch_merge.h"
#include "common/solver/method/model_method.h"
#include "common/solver/plan/planner.h"
#include "common/solver/plan/step_cost.h"
#include <math.h>

#define SAVING_MIN_NS    2e6   /* small jobs stay with slices, which also check their formulas */
#define TENTATIVE_MIN_NS 1.3e6 /* the same, if the saving is in costly steps */
#define TENTATIVE_SHARE  0.125 /* of the time of slices: what a model plan may spend in vain */
#define MARGIN           1.2
#define SLICE_POINTS_MIN 2000 /* a Hill slice of this many points repays any setup */

/* A plan is made to be called many times. Its single points may count on that to repay a setup, as
 * long as the first call hardly notices. */
#define EXPECTED_CALLS      200
#define SHARED_SETUP_MAX_NS 30e6

#define RANGE_POINTS                                                                               \
    4096 /* for which the series of scattered points are planned (executor/slice.c) */

#define STEP_PHASE  1.2 /* radians per Taylor step, ... */
#define STEP_DECAY  6.0 /* ... or e-folds of a decay that limits it */
#define STEPS_MIN   4
#define STIFF_STEPS 3000 /* of the model plan's implicit method, in units of explicit steps */

#define MODEL_POINT_NS    300
#define MODEL_STEP_NS     110
#define MODEL_NARROW      10 /* that many points cost as much as one */
#define MODEL_VALUE_NS    15
#define MODEL_STEPS_MAX   20e6
#define MODEL_SHORT_STEPS 4096 /* a series of more steps ... */
#define MODEL_LONG_SERIES 2.5  /* ... costs this much more than the above says */
#define MODEL_FLOQUET_NS  2000
#define MODEL_STEP_ERROR  5e-15 /* the least that a step adds to the stated relative error */

/* The model plan skips the repetitions of a limit cycle. It is expected to find one at this share
 * of the points, after so many e-folds and further periods. */
#define CYCLE_SHARE   0.7
#define CYCLE_FOLDS   25
#define CYCLE_PERIODS 16

/* With an oscillating reduction, the model plan may take this many steps ... */
#define OSCILLATING_STEPS 30000
#define OSCILLATING_RATIO 200 /* ... more than this multiple of those that the solution needs */

#define PEAK_RATIO_MAX 100  /* of rates; beyond, the model plan has the smaller errors */
#define PEAK_NS        20e6 /* what a job with "equations" may then spend on them */

#define GENERAL_SETUP_NS    1e6 /* with its trial points */
#define GENERAL_STEP_NS     75
#define GENERAL_LANES       32
#define GENERAL_VALUE_NS    200
#define GENERAL_STIFF_STEPS 12000 /* as STIFF_STEPS; it solves one point at a time */
#define GENERAL_STEPS_MAX   250e3
#define GENERAL_SPAN_MAX    1e16 /* steps; its series overflow in a much longer span */
#define GENERAL_SHORT_STEPS 1000 /* in longer runs it is hardly faster than the model plan */
#define GENERAL_MARGIN      1.1
#define REDUCER_POINTS_MIN  64 /* of a slice, for the fast reducer */
#define REDUCER_STEP_NS     2000

#define HILL_SETUP_NS      400e3
#define HILL_STEP_SETUP_NS 20e3
#define HILL_STEP_NS       6
#define HILL_TIME_SETUP_NS 10e3
#define HILL_VALUE_NS      8
#define HILL_ROW_VALUE_NS  1e3  /* the polynomials of each time are contracted for each row */
#define HILL_SHORT_SERIES  0.4  /* times both, if the polynomials fit the cache */
#define HILL_NARROW        8    /* as MODEL_NARROW */
#define HILL_LATE_VALUE_NS 100  /* after the first period */
#define HILL_PIECE_NS      3e3  /* of a table */
#define HILL_PHASE_MAX     50e3 /* radians of the drive, about the limit on its segments */
#define PHASE_STEPS_MIN    500  /* from here on the phase function may apply, ... */
#define PHASE_SEPARATION   10   /* ... if z oscillates this much faster than the drive */
#define PHASE_SEGMENT_NS   5e3

enum scale {
    SCALE_START,
    SCALE_END,
    SCALE_PERIOD,    /* 0: none */
    SCALE_CYCLE,     /* the period of the drive of a general equation or a background; 0: none */
    SCALE_FREQUENCY, /* of z */
    SCALE_DECAY,
    SCALE_DRIVE, /* the frequency of the coefficients */
    SCALE_PEAK, /* the frequency or decay rate where a peak is likely: at the ends and in the middle
                 */
    SCALES
};

struct route {
    struct model *model; /* a copy, with the nodes of the scales */
    node_id scale[SCALES];
    struct slicing slicing;
    double pieces; /* of all tables */
    enum step_kind step_kind;
    bool has_trajectory, has_floquet;
    bool has_swept_background;    /* each slice of a Hill equation must solve its own */
    bool has_singular_reductions; /* only slices bound the error next to a pole */
    bool needs_merging;           /* of switches (switch_merge.h), which only the model plan does */
    bool has_period; /* needed by an output, or stated and not evident from the formulas */
};

struct router {
    const struct route *route;
    struct evaluator *evaluator;
    double scale[SCALES][ROUTER_POINTS]; /* of the loaded points */
};

/* Whether scattered points should each choose. Otherwise they share their slice. */
static bool chooses_per_point(const struct slicing *s)
{
    return s->has_outer_axes || s->has_series || (s->has_reductions && !s->has_fast_reducer) ||
           (s->is_general && s->points == 1);
}

bool route_needs_model(const struct slicing *s)
{
    return !s->is_requested &&
           (chooses_per_point(s) || s->is_general || s->points < SLICE_POINTS_MIN);
}

bool route_needs_model_for(const struct slicing *s, double points)
{
    return s->has_series || (s->has_reductions && !s->has_fast_reducer) ||
           points < SLICE_POINTS_MIN;
}

bool route_expects_fast_reducer(const struct slicing *s)
{
    return s->has_fast_reducer && s->points >= REDUCER_POINTS_MIN * s->slices;
}

const char *route_explain(const struct slicing *s)
{
    if (s->is_general)
        return "the equation is nonlinear, or its swept parameters do not appear as they do in "
               "Hill's equation";
    if (s->has_series)
        return "those methods are slower for a long time series";
    if (s->has_reductions && !s->has_fast_reducer)
        return "the job's outputs, such as max(x), need step-by-step integration in any case";
    return s->slices > 1 ? "the setup of those methods would have to be repeated for too many "
                           "parameter values"
                         : "on such a small grid, the setup of those methods would take more time "
                           "than it saves";
}

/* ---- scales ---- */

static node_id larger_size(struct expr_graph *g, node_id size, node_id x)
{
    node_id other = node_apply(g, NODE_ABS, x, NODE_NONE);
    return node_is(g, other, 0)  ? size
           : node_is(g, size, 0) ? other
                                 : node_apply(g, NODE_MAX, size, other);
}

static node_id find_partial(struct model *m, size_t i, size_t j)
{
    return node_derivative(&m->graph, m->state[i].rhs, node_variable(&m->graph, NODE_STATE, j));
}

/* Each pair of states that drive each other oscillates or decays at the root of their coupling. */
static void add_jacobian_rates(struct model *m, size_t position, node_id *rate)
{
    struct expr_graph *g = &m->graph;
    for (size_t i = 0; i < m->state_count; i++) {
        rate[SCALE_DECAY] = larger_size(g, rate[SCALE_DECAY], find_partial(m, i, i));
        for (size_t j = i + 1; j < m->state_count; j++) {
            node_id coupling = node_mul(g, find_partial(m, i, j), find_partial(m, j, i));
            node_id *to = &rate[i == position || j == position ? SCALE_FREQUENCY : SCALE_DRIVE];
            node_id size = larger_size(g, node_constant(g, 0), coupling);
            *to = larger_size(g, *to, node_apply(g, NODE_SQRT, size, NODE_NONE));
        }
    }
}

static void add_drive_rates(struct model *m, const node_id *rhs, node_id *rate)
{
    struct expr_graph *g = &m->graph;
    size_t count = g->count;
    bool *is_used = node_reachable(g, rhs, m->state_count);
    for (size_t n = 0; n < count; n++) {
        const struct expr_node x = g->node[n];
        if (is_used[n] && (x.op == NODE_SIN || x.op == NODE_COS) && (x.uses & USES_TIME) != 0)
            *rate = larger_size(g, *rate, node_derivative(g, x.a, node_variable(g, NODE_TIME, 0)));
    }
    mem_free(is_used);
}

/* Replaces the rates by their largest values at a few times, and at states near the initial one. */
static void sample_rates(struct route *r, const node_id *rate)
{
    static const struct {
        double time, factor, offset;
        bool is_peak;
    } samples[] = {{0.09, 1, 0, false}, {0.47, 0.6, 0.1, false}, {0.92, 1.2, 0, false},
                   {0, 1, 0, true},     {0.5, 1, 0, true},       {1, 1, 0, true}};
    struct model *m = r->model;
    struct expr_graph *g = &m->graph;
    size_t n = m->state_count;
    node_id *from = mem_alloc(2 * (n + 1), sizeof *from), *to = from + n + 1, value[SCALES];
    node_id span = node_sub(g, r->scale[SCALE_END], r->scale[SCALE_START]);
    for (size_t k = 0; k < sizeof samples / sizeof *samples; k++) {
        from[n] = node_variable(g, NODE_TIME, 0);
        to[n] = node_add(g, r->scale[SCALE_START],
                         node_mul(g, span, node_constant(g, samples[k].time)));
        for (size_t i = 0; i < n; i++) {
            node_id start =
                m->state[i].initial != NODE_NONE ? m->state[i].initial : node_constant(g, 1);
            from[i] = node_variable(g, NODE_STATE, i);
            to[i] = node_mul(g, start, node_constant(g, samples[k].factor));
            to[i] = node_add(g, to[i], node_constant(g, samples[k].offset));
        }
        node_substitute(g, rate, SCALES, from, to, n + 1, value);
        for (size_t i = SCALE_FREQUENCY; samples[k].is_peak && i <= SCALE_DECAY; i++)
            r->scale[SCALE_PEAK] = larger_size(g, r->scale[SCALE_PEAK], value[i]);
        for (size_t i = SCALE_FREQUENCY; !samples[k].is_peak && i < SCALE_PEAK; i++)
            r->scale[i] = larger_size(g, r->scale[i], value[i]);
    }
    mem_free(from);
}

/* The latest time that an observable needs. */
static node_id find_end(struct route *r, node_id period)
{
    struct model *m = r->model;
    node_id end =
        node_add(&m->graph, m->times.from, r->has_floquet ? period : node_constant(&m->graph, 0));
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable o = m->observable[i];
        if (observable_needs_trajectory(&o))
            end = node_apply(&m->graph, NODE_MAX, end, o.time != NODE_NONE ? o.time : m->times.to);
    }
    return end;
}

static void find_scales(struct route *r)
{
    struct model *m = r->model;
    struct oscillator o;
    bool is_found = oscillator_find(m, &o);
    node_id *rhs = mem_alloc(m->state_count, sizeof *rhs), rate[SCALES], period = m->period;
    for (size_t i = 0; i < m->state_count; i++)
        rhs[i] = m->state[i].rhs;
    for (size_t i = 0; i < SCALES; i++)
        r->scale[i] = rate[i] = node_constant(&m->graph, 0);
    r->has_swept_background =
        is_found && o.background_count > 0 && r->slicing.has_outer_axes && !r->slicing.is_general;
    if (is_found && o.background_count == 0 && !r->slicing.is_general &&
        (period == NODE_NONE || !r->has_floquet)) {
        const node_id derived = period_derive(m, rhs, m->state_count);
        r->has_period = r->has_period && derived == NODE_NONE;
        period = period != NODE_NONE ? period : derived;
    }
    if (period == NODE_NONE && r->slicing.background_period > 0)
        period = node_constant(&m->graph, r->slicing.background_period);
    r->scale[SCALE_PERIOD] = period != NODE_NONE ? period : r->scale[SCALE_PERIOD];
    const bool may_cycle = r->slicing.is_general || r->has_swept_background;
    const node_id cycle = may_cycle ? periodicity_find_drive(m) : NODE_NONE;
    r->scale[SCALE_CYCLE] = cycle != NODE_NONE ? cycle : r->scale[SCALE_CYCLE];
    r->scale[SCALE_START] = m->times.from;
    r->scale[SCALE_END] = find_end(r, r->scale[SCALE_PERIOD]);
    add_jacobian_rates(m, is_found ? o.position[0] : 0, rate);
    add_drive_rates(m, rhs, &rate[SCALE_DRIVE]);
    sample_rates(r, rate);
    mem_free(rhs);
}

/* Where a solution sticks to a discontinuity, a condition such as z' > 0 stays at its threshold.
 * Only the second-order Taylor method decides such conditions. */
static bool may_stick_at_threshold(const struct model *m)
{
    bool has_condition = false, has_jump = false;
    for (size_t i = 0; i < m->observable_count; i++)
        has_condition |= m->observable[i].trigger.kind != TRIGGER_NONE;
    bool *is_used = node_reachable(&m->graph, &m->state[1].rhs, 1);
    for (size_t n = 0; n < m->graph.count; n++) {
        const struct expr_node *x = &m->graph.node[n];
        has_jump |=
            is_used[n] && (x->op == NODE_SIGN || x->op == NODE_STEP) && (x->uses & USES_STATE) != 0;
    }
    mem_free(is_used);
    return has_condition && has_jump;
}

/* Returns the function that a reduction follows through time, or NODE_NONE. */
static node_id find_signal(const struct observable *o)
{
    const bool is_own = o->kind == OBSERVE_MAX || o->kind == OBSERVE_MIN || o->kind == OBSERVE_MEAN;
    return is_own ? o->node : o->trigger.node;
}

static bool uses_response(const struct expr_graph *g, node_id root)
{
    bool *is_used = node_reachable(g, &root, 1), is_found = false;
    for (size_t n = 0; n < g->count; n++)
        is_found |= is_used[n] && g->node[n].op == NODE_STATE && g->node[n].index < 2;
    mem_free(is_used);
    return is_found;
}

/* Whether a reduction has a periodic or a staircase function of z or z', which are the first two
 * states in the norm of Hill's form. They may grow exponentially. The model plan then follows
 * every oscillation of that function, whereas slices give up with a large error. */
static bool may_oscillate(const struct model *m, const struct observable *o)
{
    const node_id signal = m->has_unit_norm || m->state_count == 2 ? find_signal(o) : NODE_NONE;
    bool *is_used = node_reachable(&m->graph, &signal, 1), is_found = false;
    for (node_id n = 0; n <= signal && !is_found; n++) {
        const enum node_op op = m->graph.node[n].op;
        is_found = is_used[n] &&
                   (op == NODE_SIN || op == NODE_COS || op == NODE_TAN || op == NODE_MOD ||
                    op == NODE_FLOOR || op == NODE_CEIL || op == NODE_ROUND) &&
                   uses_response(&m->graph, n);
    }
    mem_free(is_used);
    return is_found;
}

/* A period that must be found numerically is found once per slice, but otherwise once per point. */
struct route *route_create(const struct model *m, const struct slicing *s)
{
    for (size_t i = 0; i < m->observable_count; i++)
        if (m->observable[i].kind == OBSERVE_PERIOD || m->observable[i].kind == OBSERVE_NU)
            return NULL;
    const bool needs_merging = s->is_general && switch_merge_is_needed(&m->graph, m->state[1].rhs);
    if (s->is_general && !needs_merging && may_stick_at_threshold(m))
        return NULL;
    struct route *r = mem_alloc(1, sizeof *r);
    *r =
        (struct route){.model = model_copy(m), .slicing = *s, .has_period = m->period != NODE_NONE};
    for (size_t i = 0; i < m->observable_count; i++) {
        r->has_trajectory |= observable_needs_trajectory(&m->observable[i]);
        r->has_floquet |= !observable_needs_trajectory(&m->observable[i]);
        r->has_singular_reductions |=
            node_may_be_singular(&m->graph, (node_id[]){find_signal(&m->observable[i])}, 1);
    }
    for (size_t i = 0; i < m->table_count; i++)
        r->pieces += (double)m->table[i].pieces;
    r->needs_merging = needs_merging;
    r->step_kind = s->is_general ? step_cost_classify(m, s->has_drive) : STEP_PLAIN;
    find_scales(r);
    return r;
}

void route_destroy(struct route *r)
{
    if (r != NULL)
        model_destroy(r->model);
    mem_free(r);
}

struct router *router_create(const struct route *r)
{
    struct router *router = mem_alloc(1, sizeof *router);
    router->route = r;
    router->evaluator = evaluator_create(r->model, r->scale, SCALES);
    return router;
}

void router_destroy(struct router *r)
{
    if (r != NULL)
        evaluator_destroy(r->evaluator);
    mem_free(r);
}

void router_load(struct router *r, const double *points, size_t stride, size_t count)
{
    struct variable_values parameter[MODEL_PARAMETERS_MAX];
    double *place[SCALES];
    for (size_t j = 0; j < r->route->model->parameter_count; j++)
        parameter[j] = (struct variable_values){.value = &points[j], .stride = stride};
    for (size_t j = 0; j < SCALES; j++)
        place[j] = r->scale[j];
    evaluator_run(r->evaluator, &(struct evaluator_inputs){.parameter = parameter}, count, place,
                  NULL);
}

/* A rate that is not a number, outside the domain of the equation, counts as 0. */
static void read_scales(const struct router *r, size_t i, double *scale)
{
    for (size_t j = 0; j < SCALES; j++)
        scale[j] = isnan(r->scale[j][i]) ? 0 : r->scale[j][i];
}

static void evaluate_scales(struct router *r, const double *point, double *scale)
{
    router_load(r, point, 0, 1);
    read_scales(r, 0, scale);
}

/* ---- costs ---- */

/* What is asked of the points that one pair of estimates stands for. */
struct work {
    double scale[SCALES];
    double slices, points;
    double rows;  /* of a slice of the grid; 0 for scattered points */
    double times; /* of series; 0 without */
    bool has_step_reducer;
    bool is_tentative; /* the model plan may be; otherwise all its steps count as plain */
};

static double count_smooth_steps(const struct work *w, double span)
{
    return STEPS_MIN + span * fmax(w->scale[SCALE_FREQUENCY], w->scale[SCALE_DRIVE]) / STEP_PHASE;
}

static double count_steps(const struct work *w, double span)
{
    return fmax(count_smooth_steps(w, span), span * w->scale[SCALE_DECAY] / STEP_DECAY);
}

static double find_span(const struct work *w)
{
    return fabs(w->scale[SCALE_END] - w->scale[SCALE_START]);
}

/* Both Taylor methods take implicit steps where a decay is much faster than any oscillation. */
static double count_taylor_steps(const struct route *r, const struct work *w, double stiff_steps)
{
    double span = find_span(w), steps = count_steps(w, span);
    if (w->scale[SCALE_DECAY] > w->scale[SCALE_FREQUENCY])
        steps = fmin(steps, stiff_steps + span * w->scale[SCALE_DRIVE] / STEP_PHASE);
    return steps + r->pieces;
}

static bool reaches_tolerance(const struct route *r, const struct work *w)
{
    return MODEL_STEP_ERROR * count_taylor_steps(r, w, STIFF_STEPS) <= r->model->tolerance;
}

/* The part of the span that is integrated if the solution settles on a limit cycle. */
static double find_unskipped_part(const struct work *w)
{
    const double decay = w->scale[SCALE_DECAY], frequency = w->scale[SCALE_FREQUENCY];
    const double slowest = fmin(decay / 2, frequency * frequency / decay);
    const double periods = CYCLE_PERIODS * w->scale[SCALE_CYCLE] * (1 + w->times);
    return periods > 0 ? fmin((CYCLE_FOLDS / slowest + periods) / find_span(w), 1) : 1;
}

/* If the model plan cannot reach the tolerance, it saves nothing: slices solve the points again. */
static struct step_cost find_step_cost(const struct route *r, const struct work *w)
{
    if (!w->is_tentative || !reaches_tolerance(r, w))
        return (struct step_cost){1, 1};
    const struct step_run run = {.folds = w->scale[SCALE_DECAY] * find_span(w),
                                 .table_share = r->pieces / count_taylor_steps(r, w, STIFF_STEPS)};
    return step_cost_of(r->step_kind, run);
}

static double estimate_model_ns(const struct route *r, const struct work *w)
{
    double steps = count_taylor_steps(r, w, STIFF_STEPS), unskipped = find_unskipped_part(w);
    if (steps * unskipped > MODEL_STEPS_MAX)
        return INFINITY;
    /* The response to a damped background is often undamped, and then has no limit cycle. */
    const double share = r->slicing.is_general ? CYCLE_SHARE : 0;
    steps *= find_step_cost(r, w).model * (1 - share * (1 - unskipped));
    double ns = MODEL_POINT_NS + MODEL_VALUE_NS * w->times;
    ns += r->has_trajectory || w->times > 0 ? MODEL_STEP_NS * steps : 0;
    if (r->has_floquet)
        ns += MODEL_FLOQUET_NS + 2 * MODEL_STEP_NS * count_steps(w, w->scale[SCALE_PERIOD]);
    return fmax(w->points, MODEL_NARROW) * ns;
}

/* The implicit method does not compute reductions. */
static double estimate_general_ns(const struct route *r, const struct work *w)
{
    if (r->needs_merging)
        return INFINITY;
    double steps = w->has_step_reducer ? count_steps(w, find_span(w)) + r->pieces
                                       : count_taylor_steps(r, w, GENERAL_STIFF_STEPS);
    const double lanes = GENERAL_LANES * w->slices, cost = find_step_cost(r, w).general;
    if (steps > GENERAL_STEPS_MAX)
        return INFINITY;
    return w->slices * GENERAL_SETUP_NS + fmax(w->points * cost, lanes) * GENERAL_STEP_NS * steps +
           fmax(w->points, lanes) * GENERAL_VALUE_NS * w->times +
           (w->has_step_reducer ? w->points * REDUCER_STEP_NS * steps : 0);
}

static bool is_short_grid_series(const struct work *w)
{
    return w->rows > 0 && w->times > 0 && w->times <= PLANNER_SHORT_SERIES;
}

static double estimate_hill_ns(const struct route *r, const struct work *w)
{
    double span = find_span(w), period = w->scale[SCALE_PERIOD];
    double periods_needed = planner_count_periods_needed(
        (struct period_demand){w->rows > 0 || w->times == 0 ? w->points / w->slices : RANGE_POINTS,
                               w->times, r->model->tolerance, r->slicing.is_forced});
    bool has_shortcut = !r->slicing.has_reductions && span >= periods_needed * period;
    bool is_periodic = period > 0 && (r->has_period || has_shortcut ||
                                      span * w->scale[SCALE_DRIVE] > HILL_PHASE_MAX);
    double solved = is_periodic ? fmin(span, period) : span, steps = count_steps(w, solved);
    double segments = 1 + solved * w->scale[SCALE_DRIVE] / STEP_PHASE + r->pieces;
    double setup = HILL_STEP_SETUP_NS * steps, point = HILL_STEP_NS * steps;
    if (!r->slicing.is_forced && steps > PHASE_STEPS_MIN &&
        w->scale[SCALE_FREQUENCY] >
            PHASE_SEPARATION * fmax(w->scale[SCALE_DRIVE], w->scale[SCALE_DECAY])) {
        setup = fmin(setup, HILL_STEP_SETUP_NS * segments);
        point = fmin(point, PHASE_SEGMENT_NS * segments);
    }
    setup += HILL_SETUP_NS + HILL_PIECE_NS * r->pieces;
    setup += (HILL_TIME_SETUP_NS + HILL_ROW_VALUE_NS * w->rows) * w->times *
             (is_short_grid_series(w) ? HILL_SHORT_SERIES : 1);
    point += w->times * (span > solved ? HILL_LATE_VALUE_NS : HILL_VALUE_NS);
    point *= fmax(1, HILL_NARROW * w->slices / w->points);
    if (w->has_step_reducer)
        point += REDUCER_STEP_NS * (count_steps(w, span) + r->pieces);
    return w->slices * setup + w->points * point;
}

/* The Hill methods measure all errors by the highest rate, which is no use if the typical one is
 * far lower. */
static bool has_peak(const struct work *w)
{
    const double typical =
        fmax(fmax(w->scale[SCALE_FREQUENCY], w->scale[SCALE_DECAY]), w->scale[SCALE_DRIVE]);
    return w->scale[SCALE_PEAK] > PEAK_RATIO_MAX * fmax(typical, 1 / find_span(w));
}

static double estimate_slices_ns(const struct route *r, const struct work *w)
{
    if (r->slicing.is_general)
        return estimate_general_ns(r, w);
    return estimate_hill_ns(r, w) + (has_peak(w) && !r->model->has_unit_norm ? PEAK_NS : 0);
}

static struct work describe_job(const struct route *r, double slices, double points)
{
    const struct slicing *s = &r->slicing;
    return (struct work){.slices = slices,
                         .points = points,
                         .times = s->has_series ? (double)r->model->times.count : 0,
                         .has_step_reducer =
                             s->has_reductions &&
                             (!s->has_fast_reducer || points < REDUCER_POINTS_MIN * slices)};
}

/* ---- choices ---- */

enum { GRID_SAMPLES = 8 };

/* The Hill methods have smaller rounding errors, so they keep a job whose tolerance the model plan
 * cannot reach. */
static bool needs_hill_accuracy(const struct route *r, const struct work *w)
{
    return !reaches_tolerance(r, w) && !has_peak(w);
}

/* Damping may keep the errors of the model plan below their estimate, so it is worth a try beside
 * slices that are far more costly. */
static double estimate_alternative_ns(const struct route *r, const struct work *w)
{
    const double steps = count_taylor_steps(r, w, STIFF_STEPS), ns = estimate_model_ns(r, w);
    if (r->slicing.is_general)
        return ns;
    if (needs_hill_accuracy(r, w))
        return w->is_tentative ? ns / TENTATIVE_SHARE : INFINITY;
    return is_short_grid_series(w) && steps > MODEL_SHORT_STEPS ? MODEL_LONG_SERIES * ns : ns;
}

/* Only the model plan, which rescales time, can follow such a motion until it has died out. */
static bool outlasts_slices(const struct route *r, const struct work *w)
{
    return (r->has_trajectory || w->times > 0) && w->scale[SCALE_DECAY] > 0 &&
           count_smooth_steps(w, find_span(w)) > GENERAL_SPAN_MAX;
}

/* The first and the last point, and others on a lattice with irrational steps. */
static void sample_grid(struct router *r, const struct model_axis *axis, size_t i, double *scale)
{
    double point[MODEL_PARAMETERS_MAX];
    for (size_t j = 0; j < r->route->model->parameter_count; j++) {
        double x = (double)i * sqrt(2.1 + (double)j), last = (double)(axis[j].count - 1);
        point[j] = axis[j].value[(size_t)(i == 1 ? last : (x - floor(x)) * last + 0.5)];
    }
    evaluate_scales(r, point, scale);
}

static bool is_model_faster(const struct route *r, const struct model_axis *axis, bool is_tentative)
{
    struct router *router = router_create(r);
    struct work w = describe_job(r, r->slicing.slices, r->slicing.points);
    double model_ns = 0, slices_ns = 0;
    bool needs_model = true;
    w.rows = sqrt(w.points / w.slices);
    w.is_tentative = is_tentative;
    for (size_t i = 0; i < GRID_SAMPLES; i++) {
        sample_grid(router, axis, i, w.scale);
        needs_model &= outlasts_slices(r, &w);
        model_ns += estimate_alternative_ns(r, &w) / GRID_SAMPLES;
        slices_ns += estimate_slices_ns(r, &w) / GRID_SAMPLES;
    }
    router_destroy(router);
    return needs_model ||
           MARGIN * model_ns + (is_tentative ? TENTATIVE_MIN_NS : SAVING_MIN_NS) < slices_ns;
}

bool route_has_costly_steps(const struct route *r)
{
    return r != NULL && r->step_kind != STEP_PLAIN;
}

static bool has_costly_slices(const struct route *r)
{
    return route_has_costly_steps(r) || (r != NULL && r->has_swept_background);
}

bool route_may_be_tentative(const struct route *r)
{
    return has_costly_slices(r) || (r != NULL && r->has_singular_reductions);
}

enum plan_way route_choose(const struct route *r, const struct model_axis *axis)
{
    if (r == NULL)
        return PLAN_SLICES;
    if ((has_costly_slices(r) && is_model_faster(r, axis, true)) || is_model_faster(r, axis, false))
        return PLAN_MODEL;
    return chooses_per_point(&r->slicing) ? PLAN_EITHER : PLAN_SLICES;
}

bool route_is_tentative(const struct route *r, const struct model_axis *axis)
{
    if (r != NULL && r->has_singular_reductions)
        return true;
    return has_costly_slices(r) && !is_model_faster(r, axis, false) &&
           is_model_faster(r, axis, true);
}

bool route_prefers_general(const struct route *r, const struct model_axis *axis)
{
    if (r == NULL)
        return false;
    struct router *router = router_create(r);
    struct work w = describe_job(r, 1, r->slicing.points);
    double model_ns = 0, general_ns = 0, steps = 0;
    w.times = (double)r->model->observable_count;
    for (size_t i = 0; i < GRID_SAMPLES; i++) {
        sample_grid(router, axis, i, w.scale);
        model_ns += estimate_model_ns(r, &w);
        general_ns += estimate_general_ns(r, &w);
        steps = fmax(steps, count_steps(&w, find_span(&w)));
    }
    router_destroy(router);
    return steps <= GENERAL_SHORT_STEPS && GENERAL_MARGIN * general_ns < model_ns;
}

bool route_is_affordable(const struct route *r, const struct model_axis *axis)
{
    struct router *router = router_create(r);
    struct work w = describe_job(r, 1, 1);
    bool is_affordable = true;
    for (size_t i = 0; i < GRID_SAMPLES; i++) {
        sample_grid(router, axis, i, w.scale);
        is_affordable = is_affordable && isfinite(estimate_model_ns(r, &w));
    }
    router_destroy(router);
    return is_affordable;
}

size_t route_limit_model_steps(const struct route *r, const struct model_axis *axis)
{
    bool is_limited = false;
    for (size_t i = 0; r != NULL && !r->slicing.is_general && i < r->model->observable_count; i++)
        is_limited |= may_oscillate(r->model, &r->model->observable[i]);
    if (!is_limited)
        return 0;
    struct router *router = router_create(r);
    struct work w = describe_job(r, 1, 1);
    double steps = 0;
    for (size_t i = 0; i < GRID_SAMPLES; i++) {
        sample_grid(router, axis, i, w.scale);
        steps = fmax(steps, count_taylor_steps(r, &w, STIFF_STEPS));
    }
    router_destroy(router);
    steps = OSCILLATING_STEPS + OSCILLATING_RATIO * steps;
    return steps < MODEL_STEPS_MAX ? (size_t)steps : 0;
}

bool router_prefers_model(const struct router *r, size_t i, bool shares_slice, size_t total)
{
    struct work w = describe_job(r->route, 1, (double)total);
    read_scales(r, i, w.scale);
    if (outlasts_slices(r->route, &w))
        return true;
    w.is_tentative = r->route->has_swept_background && !shares_slice;
    double model_ns = estimate_alternative_ns(r->route, &w);
    double slices_ns = estimate_slices_ns(r->route, &w);
    if (!(model_ns < slices_ns) && route_has_costly_steps(r->route)) {
        w.is_tentative = true;
        return MARGIN * estimate_model_ns(r->route, &w) < estimate_general_ns(r->route, &w);
    }
    if (!shares_slice || total >= EXPECTED_CALLS * HILL_NARROW || r->route->slicing.is_general ||
        !(slices_ns < SHARED_SETUP_MAX_NS))
        return model_ns < slices_ns;
    w.points = EXPECTED_CALLS * HILL_NARROW;
    return model_ns < slices_ns && EXPECTED_CALLS * model_ns < estimate_slices_ns(r->route, &w);
}

bool router_is_tentative(struct router *r, const double *point, size_t total)
{
    struct work w = describe_job(r->route, 1, (double)total);
    if (r->route->has_singular_reductions || !has_costly_slices(r->route))
        return r->route->has_singular_reductions;
    evaluate_scales(r, point, w.scale);
    if (r->route->has_swept_background)
        return needs_hill_accuracy(r->route, &w);
    return !route_needs_model_for(&r->route->slicing, (double)total) ||
           !(estimate_model_ns(r->route, &w) < estimate_general_ns(r->route, &w));
}

bool router_prefers_model_curve(struct router *r, const double *point, size_t count, double end)
{
    struct work w = {.slices = 1, .points = 1, .times = (double)count};
    evaluate_scales(r, point, w.scale);
    w.scale[SCALE_END] = end;
    if (r->route->slicing.background_period > 0) /* it was found for the job's own span */
        w.scale[SCALE_PERIOD] = 0;
    return outlasts_slices(r->route, &w) ||
           estimate_alternative_ns(r->route, &w) < estimate_slices_ns(r->route, &w);
}
