/* See propagated_chart.h. The kernel decides most points on vectors. The others, and all
 * multipliers, take the general way of findings.h. */
#include "common/solver/floquet/propagated_chart.h"

#include "common/solver/floquet/kernel.h"
#include <math.h>
#include <string.h>

/* The multipliers amplify the errors of the matrix, which therefore gets this share of the
 * tolerance. Above the following tolerance, a looser one would hardly save time. */
constexpr double MATRIX_SHARE = 0.02;
constexpr double TOLERANCE_MAX = 1e-9;

/* A run takes so little time that the progress is reported only after this many. */
constexpr ptrdiff_t RUNS_PER_YIELD = 16;

struct propagated_chart {
    struct transition_matrices matrices;
    struct oscillator_run results;
    const struct propagation *plan;
    const struct floquet_kernel *kernel;
    struct propagation_work *work;
    struct fundamental_work *fundamental;
    struct findings *findings;

    /* The current call. */
    struct point_table *table;
    bool *is_solved;
    size_t slice; /* the number of the current one, or SIZE_MAX */
    bool has_slice;
};

/* The parameters that a background depends on decide its period. */
void propagated_chart_plan(struct propagation *p, const struct transition_method *method,
                           const struct fundamental *f)
{
    const struct linear_problem *problem = f->problem;
    const struct model *m = problem->model;
    if (f->column_count != 2 || problem->structure.count != 2 || problem->structure.is_complex ||
        problem->is_period_unverified || m->parameter_count > MODEL_PARAMETERS_MAX)
        return;
    uint64_t fixed = 0;
    for (size_t j = 0; problem->terms.has_background && j < m->parameter_count; j++)
        fixed |= (uint64_t)f->background.depends_on[j] << j;
    propagation_init(p, method, &problem->source, m, fixed);
}

struct propagated_chart *propagated_chart_create(const struct propagation *p,
                                                 struct fundamental_work *fundamental,
                                                 struct findings *findings, enum isa isa)
{
    const struct linear_problem *problem = findings->problem;
    struct propagated_chart *w = mem_alloc_aligned(64, sizeof *w);
    w->plan = p;
    w->kernel = floquet_kernel_for(isa);
    w->work = propagation_work_create(p, isa);
    w->fundamental = fundamental;
    w->findings = findings;
    w->results.tolerance = problem->model->tolerance;
    w->results.needs_growth = problem->needs_growth;
    w->results.needs_nu = problem->record.zeros != 0;
    w->results.needs_trace = problem->observed.trace[0] != NOT_OBSERVED;
    return w;
}

void propagated_chart_destroy(struct propagated_chart *w)
{
    if (w != nullptr)
        propagation_work_destroy(w->work);
    mem_free(w);
}

/* Finds the period and the symmetry of a run's slice from one of its points. */
static int turn_to_slice(struct propagated_chart *w, const struct run *run, size_t point,
                         const struct progress *progress)
{
    struct fundamental_work *f = w->fundamental;
    const size_t *axis = w->plan->plane.axis;
    uint64_t zeros = 0;
    for (size_t j = 0; j < w->table->model->parameter_count; j++) {
        f->point[j] = w->table->parameter[j][point];
        zeros |= (uint64_t)(f->point[j] == 0 && j != axis[OUTER] && j != axis[INNER]) << j;
    }
    if (fundamental_find_periods(f, 1, progress) != 0)
        return -1;
    const struct transition_span span = {.parameter = f->point,
                                         .duration = f->value,
                                         .error = f->error,
                                         .count = 1,
                                         .counts_zeros = w->results.needs_nu,
                                         .tolerance = MATRIX_SHARE *
                                                      fmin(w->results.tolerance, TOLERANCE_MAX)};
    w->slice = run->place.number;
    w->has_slice =
        f->failure[0] == nullptr && !f->has_local_period && propagation_turn(w->work, run, &span);
    w->results.period = f->value[0];
    w->results.period_error = f->error[0];
    w->results.is_unimodular =
        w->findings->problem->subsystem_count == 1 &&
        findings_classify_subsystems(w->findings, zeros)->symmetry != SYMMETRY_NONE;
    return 0;
}

/* Returns whether the matrix of a lane gave accurate results, which have then been stored. */
static bool solve_from_matrix(struct propagated_chart *w, size_t lane, size_t point)
{
    const struct record_layout *r = &w->findings->problem->record;
    const struct transition_matrices *m = &w->matrices;
    double value[6] = {w->results.period}; /* the period, the matrix and the zeros */
    double error[6] = {w->results.period_error};
    for (size_t k = 0; k < 4; k++) {
        value[r->re + k] = m->value[k][lane];
        error[r->re + k] = m->error[k][lane];
    }
    if (r->zeros != 0)
        value[r->zeros] = m->zeros[lane];
    findings_derive(w->findings, w->table, point, value, error, M_LN2 * m->exponent[lane]);
    if (!findings_are_accurate(w->findings))
        return false;
    findings_store(w->findings, w->table, point);
    return true;
}

/* A stride of 0 repeats one number. */
static void copy_lanes(const struct run *run, uint32_t lanes, const double *from, size_t stride,
                       double *column)
{
    if (lanes == UINT32_MAX && run->is_consecutive && stride == 1) {
        memcpy(column + run->point[0], from, RUN_LENGTH * sizeof *from);
        return;
    }
    for (size_t i = 0; i < run->length; i++)
        if ((lanes >> i & 1) != 0)
            column[run->point[i]] = from[i * stride];
}

static void copy_results(const struct propagated_chart *w, const struct run *run, uint32_t lanes)
{
    static const double zero = 0;
    const struct floquet_observables *o = &w->findings->problem->observed;
    const struct oscillator_run *r = &w->results;
    const struct {
        size_t observable;
        const double *value, *error;
        size_t stride;
    } result[] = {
        {o->period, &r->period, &r->period_error, 0},
        {o->trace[0], r->trace[0], r->trace[1], 1},
        {o->trace[1], &zero, &zero, 0},
        {o->mu, r->mu[0], r->mu[1], 1},
        {o->stable, r->stable[0], r->stable[1], 1},
        {o->nu, r->nu[0], r->nu[1], 1},
    };
    for (size_t k = 0; k < sizeof result / sizeof *result; k++) {
        if (result[k].observable == NOT_OBSERVED)
            continue;
        const struct observed *to = &w->table->observed[result[k].observable];
        copy_lanes(run, lanes, result[k].value, result[k].stride, to->value);
        copy_lanes(run, lanes, result[k].error, result[k].stride, to->error);
    }
}

static uint32_t find_open_lanes(const struct propagated_chart *w, const struct run *run)
{
    if (run->is_consecutive && memchr(w->is_solved + run->point[0], true, run->length) == nullptr)
        return UINT32_MAX >> (RUN_LENGTH - run->length);
    uint32_t lanes = 0;
    for (size_t i = 0; i < run->length; i++)
        lanes |= (uint32_t)(run->point[i] != NO_POINT && !w->is_solved[run->point[i]]) << i;
    return lanes;
}

/* Returns the number of the open points that it has solved. */
static size_t solve_run(struct propagated_chart *w, const struct run *run, uint32_t open)
{
    const struct linear_problem *p = w->findings->problem;
    uint32_t solved = 0;
    propagation_solve(w->work, run);
    propagation_read(w->work, 0, &w->matrices);
    if (!p->needs_multipliers && !p->needs_quasienergies)
        solved = open & w->kernel->solve_oscillators(&w->matrices, run->length, &w->results);
    copy_results(w, run, solved);
    if (solved == open && open == UINT32_MAX && run->is_consecutive) {
        memset(w->is_solved + run->point[0], true, RUN_LENGTH);
        return RUN_LENGTH;
    }
    size_t count = 0;
    for (size_t i = 0; i < run->length; i++) {
        if ((open >> i & 1) != 0 &&
            ((solved >> i & 1) != 0 || solve_from_matrix(w, i, run->point[i]))) {
            w->is_solved[run->point[i]] = true;
            count++;
        }
    }
    return count;
}

int propagated_chart_solve(struct propagated_chart *w, struct point_table *t, bool *is_solved,
                           struct progress *progress)
{
    struct run *runs AUTO_FREE = propagation_list_runs(w->plan, t);
    w->table = t;
    w->is_solved = is_solved;
    w->slice = SIZE_MAX;
    for (const struct run *run = runs; run->length > 0; run++) {
        const uint32_t open = find_open_lanes(w, run);
        if (open == 0)
            continue;
        if (run->place.number != w->slice &&
            turn_to_slice(w, run, run->point[run->length - 1], progress) != 0)
            return -1;
        if (w->has_slice)
            progress->done += solve_run(w, run, open);
        if ((run - runs) % RUNS_PER_YIELD == 0 && progress_repeat(progress, 0))
            return -1;
    }
    return progress_repeat(progress, 0) ? -1 : 0;
}
