/* See late_values.h. The remainders of a point are taken in *groups*, which fill the slots of the
 * model of the columns. A group has one row of its table for each column. */
#include "common/solver/floquet/late_values.h"

#include "common/base/extremes.h"
#include "common/simd/bits.h"
#include "common/solver/charts/chart_route.h"
#include "common/solver/floquet/fundamental.h"
#include "common/solver/floquet/late_problem.h"
#include "common/solver/floquet/power_kernel.h"
#include "common/solver/floquet/remainders.h"
#include "common/solver/method/lockstep.h"
#include "common/solver/method/point_listener.h"
#include "common/solver/method/point_subset.h"
#include "common/solver/method/point_times.h"
#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define SPAN_PERIODS_MAX 2e6   /* more would exceed the limit on the steps */
#define PERIOD_ERROR_MIN 1e-14 /* relative; what each period adds, by either way */
#define LATE_START       16 /* periods from t = 0; each power repeats the rounding of such a time */
#define LOGARITHM_MAX    500   /* of an entry of a matrix that needs no exponent */
#define CELL_TOLERANCE   1e-10 /* its nodes have the accuracy of the direct columns */
#define CELL_ERROR       3e-13 /* the usual relative error of an interpolated matrix */

/* The usual relative error of a matrix from composed maps. */
constexpr double MAP_ERROR = 1.5e-11;

/* Rounding explains relative errors up to JORDAN_ERROR N^2, which occur at a double multiplier. */
#define JORDAN_ERROR 1e-12
#define ERROR_MAX    0.1

/* The errors of the columns cover a rounding of each term's phase within the first period. If the
 * terms drift apart, every period adds so much to those. */
#define DRIFT_PER_PERIOD 2.0

#define STIFF_DECAY       1e4 /* e-folds in a period */
#define STIFF_PERIODS_MIN 1e4

#define PERIOD_NS 3000 /* of a column, at about ten steps */
#define POWER_NS  200

/* The errors of each remainder need a pass of the propagator over all earlier ones. With more of
 * them, integration is cheaper. */
constexpr size_t PROPAGATED_REMAINDERS_MAX = 256;

/* Interpolating the columns takes as long as integrating this many points, and this share of each
 * point of the grid. */
constexpr double INTERPOLATED_NODES = 1000;
constexpr double INTERPOLATED_SHARE = 0.06;

/* A column from a chart costs so many periods of the whole span, because some of them miss the
 * tolerance. A grid with fewer points does not repay interpolation, and needs maps for that. */
constexpr double CHART_COLUMN_PERIODS = 0.3;
constexpr double INTERPOLATED_POINTS_MIN = 2000;

/* An integrated period adds at least this relative error to its powers. */
constexpr double COLUMN_ERROR_MIN = 3e-14;

enum { ROWS_MAX = 2048 };

/* Slot 0 has the period itself, and so have the slots that follow the remainders. */
struct group {
    size_t point, first_remainder, count;
};

struct late_values {
    const struct late_problem *problem;
    enum isa isa;
    struct evaluator *evaluator;
    struct point_times *times;
    size_t capacity;
    double **value, **error; /* [node][capacity] */
    double *miss;            /* [capacity] the largest relative error; NaN for the whole span */

    /* These are made for the first point that needs them. */
    bool is_set_up;
    struct propagation_work *propagation;
    struct derived columns;
    struct derived_work direct;
    struct model_problem early; /* for reductions, with the next two */
    void *early_shared, *early_workspace;
    struct linear_problem orbit; /* for the period, with the next two */
    struct fundamental search;
    struct fundamental_work periods;
    struct model_problem chart; /* of the columns, with the next five */
    struct model *chart_model;
    double *constant;
    struct chart_route route;
    bool has_sought_route;
    struct point_table interpolated;

    struct point_table *points; /* of the current call */
    struct group *group;
    size_t group_count;
    struct remainders remainders;
    struct power_batch *batch;
    size_t lane_point[POWER_LANES], lane_time[POWER_LANES], lane_count;
};

static size_t count_nodes(const struct late_problem *p)
{
    return LATE_INITIAL + p->structure.count + p->time_count;
}

static void *workspace_create(const void *shared, enum isa isa)
{
    const struct late_problem *p = shared;
    struct late_values *w = mem_alloc(1, sizeof *w);
    *w = (struct late_values){.problem = p,
                              .isa = isa,
                              .evaluator =
                                  evaluator_create(p->system.model, p->node, count_nodes(p)),
                              .times = point_times_create(p->source->model, 1),
                              .value = mem_alloc(2 * count_nodes(p), sizeof *w->value)};
    w->error = w->value + count_nodes(p);
    return w;
}

static void workspace_destroy(void *workspace)
{
    struct late_values *w = workspace;
    point_table_fini(&w->interpolated);
    chart_route_fini(&w->route);
    model_destroy(w->chart_model);
    mem_free(w->constant);
    fundamental_work_fini(&w->periods);
    fundamental_fini(&w->search);
    if (w->orbit.model != NULL)
        linear_problem_fini(&w->orbit);
    if (w->early_shared != NULL) {
        w->early.integrator->workspace_destroy(w->early_workspace);
        w->early.integrator->destroy(w->early_shared);
    }
    derived_work_fini(&w->direct);
    derived_fini(&w->columns);
    point_times_destroy(w->times);
    evaluator_destroy(w->evaluator);
    mem_free(w->miss);
    mem_free(w->value);
    mem_free(w->group);
    remainders_fini(&w->remainders);
    propagation_work_destroy(w->propagation);
    mem_free(w->batch);
    mem_free(w);
}

/* ---- setup ---- */

/* A periodic trigger makes the forcing term count for the period. */
static bool set_up_search(struct late_values *w)
{
    struct observable period = observable_of(OBSERVE_PERIOD);
    struct model view = *w->problem->system.model;
    struct model_problem problem = *w->problem->source;
    period.trigger.kind = TRIGGER_PERIODIC;
    view.observable = &period;
    view.observable_count = 1;
    problem.model = &view;
    const bool is_valid = linear_problem_init(&w->orbit, &problem, NULL) == 0;
    w->orbit.source.model = w->orbit.model;
    if (!is_valid || fundamental_init(&w->search, &w->orbit, NULL) != 0)
        return false;
    fundamental_work_init(&w->periods, &w->search, w->isa);
    return true;
}

static bool set_up_reductions(struct late_values *w)
{
    w->early = *w->problem->source;
    w->early.model = w->problem->early;
    if (w->early.integrator->setup(&w->early, &w->early_shared, NULL) != 0 ||
        w->early_shared == NULL)
        return false;
    w->early_workspace = w->early.integrator->workspace_create(w->early_shared, w->isa);
    return true;
}

/* Returns whether the shortcut is available. */
static bool set_up(struct late_values *w)
{
    const struct late_problem *p = w->problem;
    if (!w->is_set_up && (!p->finds_period || set_up_search(w)) &&
        (p->early == NULL || set_up_reductions(w))) {
        w->batch = mem_alloc_aligned(64, sizeof *w->batch);
        w->batch->states = p->structure.count;
        w->batch->order = p->columns;
        w->batch->is_oscillator = late_problem_is_oscillator(p);
    }
    w->is_set_up = true;
    return w->batch != NULL;
}

/* Returns whether the columns can be integrated. */
static bool set_up_columns(struct late_values *w)
{
    if (w->columns.model == NULL && late_problem_derive_columns(w->problem, &w->columns) == 0) {
        derived_work_init(&w->direct, &w->columns, w->isa, ROWS_MAX);
        w->group = mem_alloc(ROWS_MAX / w->problem->columns, sizeof *w->group);
    }
    return w->group != NULL;
}

/* The durations of the first row are those of all points. */
static void set_up_chart(struct late_values *w)
{
    const size_t count = w->columns.model->parameter_count;
    w->constant = mem_alloc(count, sizeof *w->constant);
    for (size_t j = count - 2 * w->problem->slots; j < count; j++) {
        w->constant[j] = w->interpolated.parameter[j][0];
        w->columns.axis[j].value = &w->constant[j];
    }
    w->chart =
        (struct model_problem){w->chart_model, w->columns.axis, w->problem->source->integrator,
                               .planner = w->problem->source->planner};
}

static double count_uniform_periods(const struct late_problem *p)
{
    const struct expr_node *x = p->system.model->graph.node;
    return (x[p->node[LATE_LAST]].value - x[p->node[LATE_FROM]].value) /
           x[p->node[LATE_PERIOD]].value;
}

/* Whether the columns of a grid form one linear chart, whose errors the powers can afford. */
static bool has_chart(const struct late_problem *p)
{
    return p->is_uniform && !p->may_drift && p->remainders < p->slots &&
           CELL_ERROR * count_uniform_periods(p) <= p->source->model->tolerance;
}

/* Hill's propagator is both faster and more accurate than composed maps. */
static bool may_compose_maps(const struct late_problem *p)
{
    return p->propagation.shared == NULL &&
           MAP_ERROR * count_uniform_periods(p) <= p->source->model->tolerance;
}

static int seek_route(struct late_values *w, const struct progress *progress)
{
    const struct late_problem *p = w->problem;
    if (w->constant == NULL)
        set_up_chart(w);
    const struct map_request maps = {
        &w->chart, w->isa, .share_max = may_compose_maps(p) ? 1 : 0,
        .integration = {p->period_steps, PERIOD_NS / LATE_STEPS_PER_PERIOD * p->period_steps}};
    if (chart_route_init(&w->route, &(struct chart_request){p->charts, maps, true}, progress) != 0)
        return -1;
    w->has_sought_route = true;
    return 0;
}

/* ---- from the columns to the observables ---- */

struct scaled {
    double value, error, amplitude;
};

/* Reads a state, or the modulus of two. */
static struct scaled read_signal(const struct late_values *w, node_id signal, size_t lane)
{
    const struct expr_node *n = &w->problem->system.model->graph.node[signal];
    const struct power_batch *b = w->batch;
    if (n->op == NODE_HYPOT) {
        const struct scaled x = read_signal(w, n->a, lane), y = read_signal(w, n->b, lane);
        const double modulus = hypot(x.value, y.value);
        return (struct scaled){modulus, x.error + y.error + DBL_EPSILON * modulus,
                               x.amplitude + y.amplitude};
    }
    size_t i = 0;
    while (w->problem->structure.state[i] != n->index)
        i++;
    return (struct scaled){b->value[i][lane], b->error[i][lane], b->amplitude[i][lane]};
}

/* The error of a logarithm is ln(|x| / (|x| - e)) <= e / (|x| - e). */
static struct scaled remove_scale(struct scaled x, double exponent, bool is_logarithm)
{
    const double size = fabs(x.value);
    if (is_logarithm) {
        const double logarithm = log(size);
        const double rounding = 2 * DBL_EPSILON * (fabs(logarithm) + fabs(exponent));
        return (struct scaled){logarithm + exponent * M_LN2,
                               size > x.error ? x.error / (size - x.error) + rounding : INFINITY,
                               0};
    }
    const int shift = (int)find_greater(find_lesser(exponent, 4000), -4000);
    const bool is_normal = abs(shift) < DBL_MAX_EXP - 1;
    const double scale = of_bits((uint64_t)(shift + DBL_MAX_EXP - 1) << 52);
    const double value = is_normal ? x.value * scale : ldexp(x.value, shift);
    const double error = (is_normal ? x.error * scale : ldexp(x.error, shift)) + DBL_TRUE_MIN;
    return (struct scaled){value, isfinite(value) && error >= 0 ? error : INFINITY, 0};
}

static void store_lane(struct late_values *w, size_t lane)
{
    const struct late_problem *p = w->problem;
    struct point_table *t = w->points;
    const size_t point = w->lane_point[lane], time = w->lane_time[lane];
    const bool is_series = time >= p->time_count;
    for (size_t j = 0; j < t->model->observable_count; j++) {
        const struct observable *o = &t->model->observable[j];
        if (!late_problem_computes(o) || (o->kind == OBSERVE_SERIES) != is_series ||
            (!is_series && p->time[j] != time))
            continue;
        const struct scaled x = read_signal(w, p->system.model->observable[j].node, lane);
        const struct scaled y = remove_scale(x, w->batch->exponent[lane], o->kind == OBSERVE_LNABS);
        const size_t at = point * o->length + (is_series ? time - p->time_count : 0);
        const double miss = x.error / x.amplitude /
                            (o->kind == OBSERVE_LNABS && isnormal(y.value) ? 1 + fabs(y.value) : 1);
        w->miss[point] = isnan(x.value) || isnan(w->miss[point])
                             ? NAN
                             : find_greater(miss >= 0 ? miss : INFINITY, w->miss[point]);
        t->observed[j].value[at] = y.value;
        if (t->observed[j].error != NULL)
            t->observed[j].error[at] = y.error;
        else if (t->series->error[j] != NULL)
            t->series->error[j][at] = borrowed_series_round(y.error);
        if (isinf(y.error))
            point_table_causes(t, point)[j] |= isinf(x.error)             ? CAUSE_SPECTRUM
                                               : o->kind == OBSERVE_LNABS ? CAUSE_SINGULAR_OUTPUT
                                                                          : CAUSE_OVERFLOW;
    }
}

static void run_batch(struct late_values *w)
{
    power_kernel_for(w->isa)->run(w->batch);
    for (size_t lane = 0; lane < w->lane_count; lane++)
        store_lane(w, lane);
    w->lane_count = 0;
}

/* Returns the binary exponent of the largest entry of a slot's matrix if that is extreme, or 0. */
static double find_exponent(const struct late_values *w, const struct observed *logarithm,
                            size_t group)
{
    const size_t n = w->problem->structure.count;
    double largest = -INFINITY;
    for (size_t k = 0; k < n * n; k++)
        largest = fmax(largest, logarithm[k / n].value[group + k % n * w->group_count]);
    return isfinite(largest) && fabs(largest) > LOGARITHM_MAX ? round(largest / M_LN2) : 0;
}

/* An entry that has overflowed or underflowed still has its sign, and a logarithm. */
static void scale_matrix(const struct late_values *w, const struct observed *logarithm,
                         size_t group, double weight, struct power_matrix *to)
{
    const size_t n = w->problem->structure.count, lane = w->lane_count;
    const double exponent = to->exponent[lane] = find_exponent(w, logarithm, group);
    for (size_t k = 0; exponent != 0 && k < n * n; k++) {
        const size_t row = group + k % n * w->group_count;
        const double size = exp(logarithm[k / n].value[row] - exponent * M_LN2);
        const double error = logarithm[k / n].error[row] + 2 * DBL_EPSILON * fabs(exponent);
        to->value[k][lane] = copysign(size, to->value[k][lane]);
        to->error[k][lane] = size > 0 ? weight * size * expm1(error) : 0;
    }
}

static inline void load_matrix(const struct late_values *w, const struct point_table *rows,
                               size_t group, size_t slot, double weight, struct power_matrix *to)
{
    const struct late_problem *p = w->problem;
    const size_t n = p->structure.count, m = p->columns, lane = w->lane_count;
    const struct observed *entry = &rows->observed[slot * n];
    for (size_t i = 0; i < n; i++)
        for (size_t k = i * m, row = group; k < (i + 1) * m; k++, row += w->group_count) {
            to->value[k][lane] = entry[i].value[row];
            to->error[k][lane] = weight * entry[i].error[row];
        }
    to->exponent[lane] = 0;
    if (p->has_logarithms && rows == &w->direct.table)
        scale_matrix(w, entry + p->slots * n, group, weight, to);
}

/* Liouville's formula. */
static void load_determinant(const struct late_values *w, size_t lane, double weight)
{
    struct power_batch *b = w->batch;
    const size_t point = w->lane_point[lane];
    const double trace = w->value[LATE_TRACE][point], period = w->value[LATE_PERIOD][point];
    const double shift = 2 * M_LN2 * b->monodromy.exponent[lane],
                 logarithm = trace * period - shift;
    const double error = w->error[LATE_TRACE][point] * period +
                         fabs(trace) * w->error[LATE_PERIOD][point] +
                         DBL_EPSILON * (fabs(trace * period) + fabs(shift) + (logarithm != 0));
    b->determinant[lane] = logarithm != 0 ? exp(logarithm) : 1;
    b->determinant_error[lane] =
        w->problem->has_constant_trace
            ? weight * 2 * error * b->determinant[lane] + DBL_TRUE_MIN * (logarithm < -700)
            : INFINITY;
}

/* The lane must have its point. */
static inline void load_start(struct late_values *w, size_t lane, const struct reduced_time *time)
{
    struct power_batch *b = w->batch;
    w->lane_time[lane] = time->number;
    b->periods[lane] = time->periods;
    for (size_t i = 0; i < b->states; i++) {
        b->value[i][lane] = w->value[LATE_INITIAL + i][w->lane_point[lane]];
        b->error[i][lane] = w->error[LATE_INITIAL + i][w->lane_point[lane]];
    }
}

static void solve_slot(struct late_values *w, const struct point_table *rows, size_t group,
                       size_t slot)
{
    const struct group *g = &w->group[group];
    const struct remainder *r = &w->remainders.list[g->first_remainder + slot - 1];
    for (size_t k = r->first; k < r->first + r->count; k++) {
        const struct reduced_time *time = &w->remainders.time[k];
        const double weight = w->problem->may_drift ? 1 + DRIFT_PER_PERIOD * time->periods : 1;
        w->lane_point[w->lane_count] = g->point;
        load_start(w, w->lane_count, time);
        load_matrix(w, rows, group, 0, weight, &w->batch->monodromy);
        load_matrix(w, rows, group, slot, weight, &w->batch->remainder);
        load_determinant(w, w->lane_count, weight);
        if (++w->lane_count == POWER_LANES)
            run_batch(w);
    }
}

static int leave_unsolved(void *workspace, struct point_table *points,
                          const struct progress *progress)
{
    (void)workspace, (void)points, (void)progress;
    return 0;
}

static struct remainder read_slot(const struct late_values *w, const struct group *g, size_t slot)
{
    return slot > 0 && slot <= g->count
               ? w->remainders.list[g->first_remainder + slot - 1]
               : (struct remainder){.rest = w->value[LATE_PERIOD][g->point],
                                    .error = w->error[LATE_PERIOD][g->point]};
}

static void write_rows(const struct late_values *w, struct point_table *rows)
{
    const struct late_problem *p = w->problem;
    const struct point_table *t = w->points;
    const size_t own = t->model->parameter_count, count = w->group_count;
    uint64_t grid_size = 1;
    point_table_reset(rows, count * p->columns);
    for (size_t j = 0; j < own; j++) {
        grid_size *= p->source->axis[j].count;
        for (size_t k = 0; k < count; k++)
            rows->parameter[1 + j][k] = t->parameter[j][w->group[k].point];
    }
    for (size_t slot = 0; slot < p->slots; slot++)
        for (size_t k = 0; k < count; k++) {
            const struct remainder r = read_slot(w, &w->group[k], slot);
            rows->parameter[1 + own + 2 * slot][k] = r.rest;
            rows->parameter[2 + own + 2 * slot][k] = r.error;
        }
    for (size_t c = 0; c < p->columns; c++) {
        for (size_t k = 0; k < count; k++) {
            rows->parameter[0][c * count + k] = (double)c;
            rows->grid_index[c * count + k] = c * grid_size + t->grid_index[w->group[k].point];
        }
        for (size_t j = 1; c > 0 && j < rows->model->parameter_count; j++)
            memcpy(rows->parameter[j] + c * count, rows->parameter[j], count * sizeof(double));
    }
}

/* Rows that neither method takes stay NaN. */
static int solve_chart(struct late_values *w, const struct progress *progress)
{
    const struct point_solver no_solver = {.solve = leave_unsolved};
    const struct progress waiting = progress_waiting(progress);
    if (!w->has_sought_route && seek_route(w, &waiting) != 0)
        return -1;
    if (w->route.propagator != NULL)
        return propagator_solve(w->route.propagator, no_solver, &w->interpolated, &waiting);
    if (w->route.interpolant != NULL)
        return interpolant_solve(w->route.interpolant, no_solver, &w->interpolated, &waiting);
    return 0;
}

/* Solves the groups in one of the two tables. */
static int solve_groups(struct late_values *w, struct point_table *rows,
                        const struct progress *progress)
{
    if (w->group_count == 0)
        return 0;
    write_rows(w, rows);
    if (rows == &w->direct.table ? derived_solve(&w->direct, progress) != 0
                                 : solve_chart(w, progress) != 0)
        return -1;
    for (size_t k = 0; k < w->group_count; k++)
        for (size_t slot = 1; slot <= w->group[k].count; slot++)
            solve_slot(w, rows, k, slot);
    run_batch(w);
    w->group_count = 0;
    return 0;
}

/* ---- points ---- */

/* Appends the remainders of a point, and returns the index of the first. */
static size_t list_remainders(struct late_values *w, size_t point)
{
    const struct late_problem *p = w->problem;
    const struct period_clock clock = {w->value[LATE_FROM][point], w->error[LATE_FROM][point],
                                       w->value[LATE_PERIOD][point], w->error[LATE_PERIOD][point],
                                       late_problem_merges_times(p)};
    for (size_t k = 0, node = LATE_INITIAL + p->structure.count; k < p->time_count; k++, node++)
        remainders_add_time(&w->remainders, &clock, k, w->value[node][point],
                            w->error[node][point]);
    if (p->total_times > p->time_count) {
        const struct variable_values series = point_times_get(w->times, 0, w->points, point);
        for (size_t k = 0; k < p->total_times - p->time_count; k++)
            remainders_add_time(&w->remainders, &clock, p->time_count + k, series.value[k],
                                series.error != NULL ? series.error[k] : 0);
    }
    return remainders_group(&w->remainders);
}

static double count_periods(const struct late_values *w, size_t point)
{
    return (w->value[LATE_LAST][point] - w->value[LATE_FROM][point]) / w->value[LATE_PERIOD][point];
}

static bool needs_solving(const struct late_values *w, const bool *is_open, size_t point)
{
    return is_open[point] && !(w->miss[point] <= w->points->model->tolerance);
}

/* Solves the open points that have not met the tolerance. Interpolation needs a single group. */
static int solve_points(struct late_values *w, struct point_table *rows, const bool *is_open,
                        const struct progress *progress)
{
    const struct late_problem *p = w->problem;
    const struct remainders *r = &w->remainders;
    remainders_clear(&w->remainders);
    w->group_count = 0;
    for (size_t i = 0; i < w->points->count; i++) {
        if (!needs_solving(w, is_open, i) || !set_up_columns(w))
            continue;
        size_t first = p->is_uniform && r->count > 0 ? 0 : list_remainders(w, i);
        if (rows == &w->interpolated && r->count >= p->slots)
            return 0;
        w->miss[i] = 0;
        for (; first < r->count; first += p->slots - 1) {
            w->group[w->group_count++] =
                (struct group){i, first, find_min(r->count - first, p->slots - 1)};
            if (w->group_count == ROWS_MAX / p->columns && solve_groups(w, rows, progress) != 0)
                return -1;
        }
    }
    return solve_groups(w, rows, progress);
}

/* Sets the period of a point, and writes whether it has one. */
static int find_period(struct late_values *w, size_t point, bool *has_period,
                       const struct progress *progress)
{
    for (size_t j = 0; j < w->points->model->parameter_count; j++)
        w->periods.point[j] = w->points->parameter[j][point];
    if (fundamental_find_periods(&w->periods, 1, progress) != 0)
        return -1;
    *has_period = w->periods.failure[0] == NULL;
    w->value[LATE_PERIOD][point] = w->periods.value[0];
    w->error[LATE_PERIOD][point] = w->periods.error[0];
    return 0;
}

/* ---- matrices from a propagator ---- */

/* The points of a run that need solving. */
struct open_run {
    size_t count;
    size_t position[RUN_LENGTH], point[RUN_LENGTH];
};

/* Lists the remainders of a run's slice from one of its points, and writes whether it is usable. */
static int turn_to_slice(struct late_values *w, const struct run *run, size_t point,
                         bool *has_slice, const struct progress *progress)
{
    double parameter[MODEL_PARAMETERS_MAX];
    double duration[PROPAGATED_REMAINDERS_MAX + 1];
    double error[PROPAGATED_REMAINDERS_MAX + 1];
    if (w->problem->finds_period && find_period(w, point, has_slice, progress) != 0)
        return -1;
    remainders_clear(&w->remainders);
    list_remainders(w, point);
    const struct group all = {point, 0, w->remainders.count};
    *has_slice = !w->periods.has_local_period && all.count <= PROPAGATED_REMAINDERS_MAX &&
                 !isnan(w->remainders.list[all.count - 1].rest);
    if (!*has_slice)
        return 0;
    for (size_t j = 0; j < w->points->model->parameter_count; j++)
        parameter[j] = w->points->parameter[j][point];
    for (size_t k = 0; k <= all.count; k++) {
        duration[k] = read_slot(w, &all, k + 1).rest;
        error[k] = read_slot(w, &all, k + 1).error;
    }
    const struct transition_span span = {parameter, duration, error, .count = all.count + 1};
    *has_slice = propagation_turn(w->propagation, run, &span);
    return 0;
}

static void copy_matrix(const struct transition_matrices *from, size_t position,
                        struct power_matrix *to, size_t lane)
{
    for (size_t k = 0; k < 4; k++) {
        to->value[k][lane] = from->value[k][position];
        to->error[k][lane] = from->error[k][position];
    }
    to->exponent[lane] = from->exponent[position];
}

/* The lanes keep their points and their matrices for all times of the remainder. */
static void solve_remainder(struct late_values *w, const struct open_run *run,
                            const struct transition_matrices matrix[2], const struct remainder *r)
{
    for (size_t first = 0; first < run->count; first += POWER_LANES) {
        const size_t lanes = find_min(run->count - first, POWER_LANES);
        for (size_t lane = 0; lane < lanes; lane++) {
            w->lane_point[lane] = run->point[first + lane];
            copy_matrix(&matrix[0], run->position[first + lane], &w->batch->monodromy, lane);
            copy_matrix(&matrix[1], run->position[first + lane], &w->batch->remainder, lane);
            load_determinant(w, lane, 1);
        }
        for (size_t k = r->first; k < r->first + r->count; k++) {
            for (w->lane_count = 0; w->lane_count < lanes; w->lane_count++)
                load_start(w, w->lane_count, &w->remainders.time[k]);
            run_batch(w);
        }
    }
}

/* A point that misses the tolerance stays open if integrated columns may do better. */
static void solve_run(struct late_values *w, const struct run *run, const struct open_run *open,
                      bool *is_open)
{
    struct transition_matrices matrix[2]; /* of the period and of a remainder */
    for (size_t i = 0; i < open->count; i++)
        w->miss[open->point[i]] = 0;
    propagation_solve(w->propagation, run);
    propagation_read(w->propagation, w->remainders.count, &matrix[0]);
    for (size_t k = 0; k < w->remainders.count; k++) {
        propagation_read(w->propagation, k, &matrix[1]);
        solve_remainder(w, open, matrix, &w->remainders.list[k]);
    }
    const double periods = count_periods(w, open->point[0]);
    for (size_t i = 0; COLUMN_ERROR_MIN * periods > w->points->model->tolerance && i < open->count;
         i++)
        is_open[open->point[i]] = !(w->miss[open->point[i]] <= CELL_ERROR * periods);
}

static int propagate_points(struct late_values *w, bool *is_open, const struct progress *progress)
{
    const struct propagation *plan = &w->problem->propagation;
    if (plan->shared == NULL || !w->points->is_on_grid)
        return 0;
    if (w->propagation == NULL)
        w->propagation = propagation_work_create(plan, w->isa);
    struct run *runs AUTO_FREE = propagation_list_runs(plan, w->points);
    size_t slice = SIZE_MAX;
    bool has_slice = false;
    for (const struct run *run = runs; run->length > 0; run++) {
        struct open_run open;
        open.count = 0;
        for (size_t i = 0; i < run->length; i++) {
            open.position[open.count] = i;
            open.point[open.count] = run->point[i];
            open.count += run->point[i] != NO_POINT && needs_solving(w, is_open, run->point[i]);
        }
        if (open.count == 0)
            continue;
        if (run->place.number != slice &&
            turn_to_slice(w, run, open.point[0], &has_slice, progress) != 0)
            return -1;
        slice = run->place.number;
        if (has_slice)
            solve_run(w, run, &open, is_open);
        if (progress_repeat((void *)progress, 0))
            return -1;
    }
    return 0;
}

/* ---- a table ---- */

static void evaluate_nodes(struct late_values *w)
{
    const size_t count = w->points->count, arrays = 2 * count_nodes(w->problem);
    if (count > w->capacity) {
        w->miss = mem_resize(w->miss, (1 + arrays) * count, sizeof *w->miss);
        w->capacity = count;
        for (size_t k = 0; k < arrays; k++)
            w->value[k] = w->miss + (1 + k) * count;
    }
    point_table_evaluate(w->points, w->evaluator, 0, count, w->value, w->error);
}

/* Each column of a stiff system resolves a transient, which the whole span has only once. */
static bool spans_enough(const struct late_values *w, size_t point)
{
    const double decay = -w->value[LATE_TRACE][point] * w->value[LATE_PERIOD][point];
    const double periods = count_periods(w, point);
    return periods >= w->problem->periods_min &&
           (decay < STIFF_DECAY || periods >= STIFF_PERIODS_MIN);
}

/* Flags the points that span enough periods, and finds those if necessary. */
static int open_points(struct late_values *w, bool *is_open, const struct progress *progress)
{
    const struct point_table *t = w->points;
    for (size_t i = 0; i < t->count; i++) {
        w->miss[i] = NAN;
        is_open[i] = !t->has_failed[i] && spans_enough(w, i) && set_up(w);
        if (is_open[i] && w->problem->finds_period && find_period(w, i, &is_open[i], progress) != 0)
            return -1;
    }
    return 0;
}

static int solve_reductions(struct late_values *w, const bool *is_open,
                            const struct progress *progress)
{
    const struct progress waiting = progress_waiting(progress);
    struct point_filter filter;
    point_listener_insert_filter(&filter, w->points, false);
    const struct point_solver early = {w->early.integrator->solve, w->early_workspace};
    const int rc = point_subset_solve(early, w->points, is_open, &waiting);
    point_listener_remove_filter(&filter);
    return rc;
}

static bool prefers_propagator(const struct late_problem *p)
{
    const double share = propagation_estimate_share(&p->propagation);
    return p->propagation.shared != NULL &&
           (share < INTERPOLATED_SHARE || share * p->grid_points < INTERPOLATED_NODES);
}

static bool may_use_chart(struct late_values *w)
{
    const struct late_problem *p = w->problem;
    if (!w->points->is_on_grid || w->batch == NULL || !has_chart(p) || prefers_propagator(p) ||
        !set_up_columns(w))
        return false;
    if (w->chart_model == NULL) {
        w->chart_model = model_copy(w->columns.model);
        w->chart_model->tolerance = CELL_TOLERANCE;
        w->chart_model->observable_count = p->slots * p->structure.count;
        point_table_init(&w->interpolated, w->chart_model, ROWS_MAX);
    }
    return !w->has_sought_route || w->route.interpolant != NULL || w->route.propagator != NULL;
}

/* The whole span usually has the larger errors. It is better after a late start, if the terms
 * drift, if a coupling in one direction lets states grow like powers of t, or if a state is far
 * smaller than the others. */
static bool needs_whole_span(const struct late_values *w, size_t point)
{
    const struct late_problem *p = w->problem;
    const double miss = w->miss[point], tolerance = w->points->model->tolerance;
    const double periods = count_periods(w, point);
    if (!(miss > tolerance))
        return isnan(miss);
    if (periods < LATE_FEW_PERIODS)
        return true;
    const bool is_late =
        fabs(w->value[LATE_FROM][point]) > LATE_START * w->value[LATE_PERIOD][point];
    const bool may_succeed =
        (is_late || p->may_drift || p->is_reducible) && PERIOD_ERROR_MIN * periods <= tolerance;
    return periods <= SPAN_PERIODS_MAX &&
           (may_succeed || miss > fmin(JORDAN_ERROR * periods * periods, ERROR_MAX));
}

static int solve(void *own, struct point_solver next, struct point_table *points,
                 const struct progress *progress)
{
    struct late_values *w = own;
    if (point_table_find_track(points) != NULL || points->steps != NULL)
        return point_solver_run(next, points, progress);
    bool *is_open AUTO_FREE = mem_alloc(points->count + 1, sizeof *is_open);
    struct progress rest = *progress;
    w->points = points;
    evaluate_nodes(w);
    if (open_points(w, is_open, progress) != 0 ||
        (w->early_shared != NULL && solve_reductions(w, is_open, progress) != 0) ||
        (may_use_chart(w) && solve_points(w, &w->interpolated, is_open, progress) != 0) ||
        propagate_points(w, is_open, progress) != 0 ||
        solve_points(w, &w->direct.table, is_open, progress) != 0)
        return -1;
    for (size_t i = 0; i < points->count; i++) {
        is_open[i] = needs_whole_span(w, i);
        if (is_open[i])
            continue;
        points->is_limited[i] |= w->miss[i] > points->model->tolerance;
        point_listener_report(points, i);
        rest.done++;
    }
    if (rest.done > progress->done) {
        lockstep_note_separate_work();
        if (progress_repeat(&rest, 0))
            return -1;
    }
    return point_subset_solve(next, points, is_open, &rest);
}

/* ---- the problem ---- */

static void *create(const struct model_problem *problem)
{
    return late_problem_create(problem);
}

static void destroy(void *shared)
{
    late_problem_destroy(shared);
}

static void borrow_propagator(void *shared, const struct transition_method *propagator)
{
    late_problem_borrow_propagator(shared, propagator);
}

static bool takes_all(const void *shared)
{
    const struct late_problem *p = shared;
    return p->is_uniform;
}

/* The costs are in periods of the whole span. */
static double find_rival_share(const void *shared)
{
    const struct late_problem *p = shared;
    const double periods = count_uniform_periods(p);
    if (p->propagation.shared != NULL || periods >= LATE_FEW_PERIODS)
        return 0;
    const bool is_cheap =
        has_chart(p) && (p->grid_points >= INTERPOLATED_POINTS_MIN || may_compose_maps(p));
    const double column = is_cheap ? CHART_COLUMN_PERIODS : LATE_PERIODS_PER_COLUMN;
    const double cost = column * late_problem_count_integrations(p) +
                        late_problem_count_power_steps(p) / p->period_steps;
    return fmin(cost / periods, 1);
}

/* A typical time, without interpolation. */
static double point_cost_ns(const void *shared)
{
    const struct late_problem *p = shared;
    return (p->propagation.shared != NULL ? propagation_point_cost_ns(&p->propagation)
                                          : PERIOD_NS * late_problem_count_integrations(p)) +
           POWER_NS * (double)p->total_times;
}

const struct shortcut late_values_shortcut = {
    .name = "powers of the monodromy matrix",
    .create = create,
    .destroy = destroy,
    .borrow_propagator = borrow_propagator,
    .takes_all = takes_all,
    .rival_share = find_rival_share,
    .point_cost_ns = point_cost_ns,
    .workspace_create = workspace_create,
    .workspace_destroy = workspace_destroy,
    .solve = solve,
};
