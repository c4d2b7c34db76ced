/* See late_values.h. The times of a point are taken in *groups*, which fill the slots of the model
 * of the columns. A group has one row of its table for each column. */
#include "common/solver/floquet/late_values.h"

#include "common/base/extremes.h"
#include "common/solver/floquet/fundamental.h"
#include "common/solver/floquet/late_problem.h"
#include "common/solver/floquet/power_kernel.h"
#include "common/solver/interpolation/interpolant.h"
#include "common/solver/method/lockstep.h"
#include "common/solver/method/point_listener.h"
#include "common/solver/method/point_subset.h"
#include "common/solver/method/point_times.h"
#include <float.h>
#include <math.h>
#include <string.h>

#define PERIODS_MAX      1e15
#define SPAN_PERIODS_MAX 2e6   /* more would exceed the limit on the steps */
#define PERIOD_ERROR_MIN 1e-14 /* relative; what each period adds, by either way */
#define LATE_START       16 /* periods from t = 0; each power repeats the rounding of such a time */
#define LOGARITHM_MAX    500   /* of an entry of a matrix that needs no exponent */
#define CELL_TOLERANCE   1e-10 /* its nodes have the accuracy of the direct columns */
#define CELL_ERROR       3e-13 /* the usual relative error of an interpolated matrix */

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

enum { ROWS_MAX = 2048 };

struct reduced_time {
    double periods, rest, error;
};

struct group {
    size_t point, first_time;
    const struct reduced_time *time; /* [slots] slot 0 has the period itself */
};

struct late_values {
    const struct late_problem *problem;
    struct node_store *nodes;
    enum isa isa;
    struct evaluator *evaluator;
    struct point_times *times;
    size_t capacity;
    double **value, **error; /* [node][capacity] */
    double *miss;            /* [capacity] the largest relative error; NaN for the whole span */

    /* These are made for the first point that needs them. */
    struct derived columns;
    struct derived_work direct;
    struct model_problem early; /* for reductions, with the next two */
    void *early_shared, *early_workspace;
    struct linear_problem orbit; /* for the period, with the next two */
    struct fundamental search;
    struct fundamental_work periods;
    struct model_problem chart; /* of the columns, with the next four */
    struct model *chart_model;
    double *constant;
    struct interpolant *interpolant;
    struct point_table interpolated;

    struct point_table *points; /* of the current call */
    struct group *group;
    struct reduced_time *reduced; /* [groups][slots] */
    size_t group_count;
    struct power_batch *batch;
    size_t lane_point[POWER_LANES], lane_time[POWER_LANES], lane_count;
};

static size_t count_nodes(const struct late_problem *p)
{
    return LATE_INITIAL + p->structure.count + p->time_count;
}

static void *workspace_create(const void *shared, struct node_store *nodes, enum isa isa)
{
    const struct late_problem *p = shared;
    struct late_values *w = mem_alloc(1, sizeof *w);
    *w = (struct late_values){.problem = p,
                              .nodes = nodes,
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
    interpolant_destroy(w->interpolant);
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
    mem_free(w->reduced);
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
    if (w->columns.model == NULL && late_problem_derive_columns(p, &w->columns) == 0 &&
        (!p->finds_period || set_up_search(w)) && (p->early == NULL || set_up_reductions(w))) {
        derived_work_init(&w->direct, &w->columns, w->isa, ROWS_MAX);
        w->group = mem_alloc(ROWS_MAX / p->columns, sizeof *w->group);
        w->reduced = mem_alloc(ROWS_MAX / p->columns * p->slots, sizeof *w->reduced);
        w->batch = mem_alloc_aligned(64, sizeof *w->batch);
        *w->batch = (struct power_batch){
            .states = p->structure.count,
            .order = p->columns,
            .is_oscillator = p->columns == 2 && p->structure.count == 2 && !p->is_reducible};
    }
    return w->batch != NULL;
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
    w->interpolant = interpolant_create(&w->chart, w->nodes, w->isa);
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
    const double value = ldexp(x.value, shift), error = ldexp(x.error, shift) + DBL_TRUE_MIN;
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
static void load_determinant(const struct late_values *w, size_t point, double weight)
{
    struct power_batch *b = w->batch;
    const size_t lane = w->lane_count;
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

static void load_lane(struct late_values *w, const struct point_table *rows, size_t group,
                      size_t slot)
{
    const struct late_problem *p = w->problem;
    const struct group *g = &w->group[group];
    const size_t lane = w->lane_count;
    const double weight = p->may_drift ? 1 + DRIFT_PER_PERIOD * g->time[slot].periods : 1;
    struct power_batch *b = w->batch;
    w->lane_point[lane] = g->point;
    w->lane_time[lane] = g->first_time + slot - 1;
    b->periods[lane] = g->time[slot].periods;
    for (size_t i = 0; i < p->structure.count; i++) {
        b->value[i][lane] = w->value[LATE_INITIAL + i][g->point];
        b->error[i][lane] = w->error[LATE_INITIAL + i][g->point];
    }
    load_matrix(w, rows, group, 0, weight, &b->monodromy);
    load_matrix(w, rows, group, slot, weight, &b->remainder);
    load_determinant(w, g->point, weight);
    w->lane_count++;
}

static int leave_unsolved(void *workspace, struct point_table *points,
                          const struct progress *progress)
{
    (void)workspace, (void)points, (void)progress;
    return 0;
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
            rows->parameter[1 + own + 2 * slot][k] = w->group[k].time[slot].rest;
            rows->parameter[2 + own + 2 * slot][k] = w->group[k].time[slot].error;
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

/* Solves the groups in one of the two tables. Rows that are not interpolated stay NaN. */
static int solve_groups(struct late_values *w, struct point_table *rows,
                        const struct progress *progress)
{
    const struct point_solver no_solver = {.solve = leave_unsolved};
    const struct late_problem *p = w->problem;
    const struct progress waiting = progress_waiting(progress);
    if (w->group_count == 0)
        return 0;
    write_rows(w, rows);
    if (rows == &w->interpolated && w->constant == NULL)
        set_up_chart(w);
    if (rows == &w->direct.table
            ? derived_solve(&w->direct, progress) != 0
            : w->interpolant != NULL &&
                  interpolant_solve(w->interpolant, no_solver, rows, &waiting) != 0)
        return -1;
    for (size_t k = 0; k < w->group_count; k++)
        for (size_t slot = 1; slot < p->slots && w->group[k].first_time + slot <= p->total_times;
             slot++) {
            load_lane(w, rows, k, slot);
            if (w->lane_count == POWER_LANES)
                run_batch(w);
        }
    run_batch(w);
    w->group_count = 0;
    return 0;
}

/* ---- points ---- */

/* A time that is out of range gets a rest that is not a number. */
static struct reduced_time reduce_time(const struct late_values *w, size_t point, size_t time,
                                       struct variable_values series)
{
    const struct late_problem *p = w->problem;
    const size_t node = LATE_INITIAL + p->structure.count + time, k = time - p->time_count;
    const double from = w->value[LATE_FROM][point], period = w->value[LATE_PERIOD][point];
    const double span = (time < p->time_count ? w->value[node][point] : series.value[k]) - from;
    const double error = time < p->time_count   ? w->error[node][point]
                         : series.error != NULL ? series.error[k]
                                                : 0;
    if (!(span >= 0 && span <= PERIODS_MAX * period))
        return (struct reduced_time){0, NAN, 0};
    const double rest = fmod(span, period), periods = round(span / period);
    const double distance = fmin(rest, period - rest); /* from the nearest whole period */
    const double total = error + w->error[LATE_FROM][point] + (from != 0) * 0x1p-53 * span +
                         periods * w->error[LATE_PERIOD][point];
    return distance <= total ? (struct reduced_time){periods, 0, total + distance}
                             : (struct reduced_time){round((span - rest) / period), rest, total};
}

static void add_group(struct late_values *w, size_t point, size_t first,
                      struct variable_values series)
{
    const struct late_problem *p = w->problem;
    struct reduced_time *time = w->reduced + w->group_count * p->slots;
    const bool is_known = p->is_uniform && p->total_times < p->slots && w->group_count > 0;
    w->group[w->group_count++] = (struct group){point, first, is_known ? w->reduced : time};
    for (size_t slot = 0; !is_known && slot < p->slots; slot++)
        time[slot] = slot > 0 && first + slot <= p->total_times
                         ? reduce_time(w, point, first + slot - 1, series)
                         : (struct reduced_time){0, w->value[LATE_PERIOD][point],
                                                 w->error[LATE_PERIOD][point]};
}

static double count_periods(const struct late_values *w, size_t point)
{
    return (w->value[LATE_LAST][point] - w->value[LATE_FROM][point]) / w->value[LATE_PERIOD][point];
}

/* Solves the open points that have not met the tolerance. */
static int solve_points(struct late_values *w, struct point_table *rows, const bool *is_open,
                        const struct progress *progress)
{
    const struct late_problem *p = w->problem;
    w->group_count = 0;
    for (size_t i = 0; i < w->points->count; i++) {
        if (!is_open[i] || w->miss[i] <= w->points->model->tolerance)
            continue;
        struct variable_values series = {0};
        if (p->total_times > p->time_count)
            series = point_times_get(w->times, 0, w->points, i);
        w->miss[i] = 0;
        for (size_t first = 0; first < p->total_times; first += p->slots - 1) {
            add_group(w, i, first, series);
            if (w->group_count == ROWS_MAX / p->columns && solve_groups(w, rows, progress) != 0)
                return -1;
        }
    }
    return solve_groups(w, rows, progress);
}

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
        if (!is_open[i] || !w->problem->finds_period)
            continue;
        for (size_t j = 0; j < t->model->parameter_count; j++)
            w->periods.point[j] = t->parameter[j][i];
        if (fundamental_find_periods(&w->periods, 1, progress) != 0)
            return -1;
        is_open[i] = w->periods.failure[0] == NULL;
        w->value[LATE_PERIOD][i] = w->periods.value[0];
        w->error[LATE_PERIOD][i] = w->periods.error[0];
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

static bool may_interpolate(struct late_values *w)
{
    const struct late_problem *p = w->problem;
    if (!w->points->is_on_grid || !p->is_uniform || p->may_drift || p->total_times >= p->slots ||
        w->batch == NULL || CELL_ERROR * count_periods(w, 0) > w->points->model->tolerance)
        return false;
    if (w->chart_model == NULL) {
        w->chart_model = model_copy(w->columns.model);
        w->chart_model->tolerance = CELL_TOLERANCE;
        w->chart_model->observable_count = p->slots * p->structure.count;
        point_table_init(&w->interpolated, w->chart_model, ROWS_MAX);
    }
    return w->constant == NULL || w->interpolant != NULL;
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
        (may_interpolate(w) && solve_points(w, &w->interpolated, is_open, progress) != 0) ||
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

static bool takes_all(const void *shared)
{
    const struct late_problem *p = shared;
    return p->is_uniform;
}

/* A typical time, without interpolation. */
static double point_cost_ns(const void *shared)
{
    const struct late_problem *p = shared;
    return PERIOD_NS * late_problem_count_integrations(p) + POWER_NS * (double)p->total_times;
}

const struct shortcut late_values_shortcut = {
    .name = "powers of the monodromy matrix",
    .create = create,
    .destroy = destroy,
    .takes_all = takes_all,
    .point_cost_ns = point_cost_ns,
    .workspace_create = workspace_create,
    .workspace_destroy = workspace_destroy,
    .solve = solve,
};
