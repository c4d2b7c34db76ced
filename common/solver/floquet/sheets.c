/* See sheets.h. */
#include "common/solver/floquet/sheets.h"

#include "common/base/buf.h"
#include <math.h>
#include <string.h>

/* ---- the workspace ---- */

static double *take(double **next, size_t count)
{
    *next += count;
    return *next - count;
}

static struct result_sheets take_sheets(double **next, size_t count)
{
    double *value = take(next, 2 * count * RUN_SHEET);
    return (struct result_sheets){value, value + count * RUN_SHEET};
}

static void allocate_sheets(struct sheets *w)
{
    const struct chart_plan *plan = w->plan;
    const struct linear_problem *p = plan->fundamental->problem;
    const size_t fields = w->leading.field_count;
    const bool has_roots =
        plan->reduction != REDUCE_NOTHING && (p->needs_multipliers || p->needs_quasienergies);
    const size_t roots = has_roots ? p->order : 0;
    const size_t count =
        (12 + fields + 5 * roots) * RUN_SHEET + fields * (CHEBYSHEV_MAX + 1) * RUN_LANES;
    double *next = mem_alloc_aligned(64, count * sizeof *next);
    w->x = take(&next, RUN_SHEET);
    w->coefficient = take(&next, fields * CHEBYSHEV_MAX * RUN_LANES);
    w->value = take(&next, fields * RUN_SHEET);
    w->error = take(&next, fields * RUN_LANES);
    w->period =
        (struct result_sheets){w->value + plan->record_field * RUN_SHEET, take(&next, RUN_SHEET)};
    w->trace = take_sheets(&next, 2);
    w->mu = take_sheets(&next, 1);
    w->stable = take_sheets(&next, 1);
    w->quasienergy = take_sheets(&next, roots);
    const struct result_sheets growth = take_sheets(&next, 1), root = take_sheets(&next, roots);
    w->polynomials = (struct run_polynomials){
        .degree = p->order,
        .is_complex = p->structure.is_complex,
        .symmetry = p->subsystem_count > 0 ? p->subsystem->symmetry : SYMMETRY_NONE,
        .tolerance = p->model->tolerance,
        .is_centred = plan->is_centred,
        .is_rotation = plan->reduction == REDUCE_TO_ANGLE,
        .coefficient = w->value + plan->guard_count * RUN_SHEET,
        .error = w->error + plan->guard_count * RUN_LANES,
        .period = w->period.value,
        .period_error = w->error + plan->record_field * RUN_LANES,
        .radius = growth.value,
        .relative_error = growth.error,
        .verdict = w->stable.value,
        .root_re = has_roots ? root.value : NULL,
        .root_im = root.error,
        .root_radius = take(&next, roots * RUN_SHEET)};
}

static void add_results(struct sheets *w, const size_t *observable, size_t count,
                        struct result_sheets s)
{
    for (size_t k = 0; k < count; k++)
        if (observable[k] != NOT_OBSERVED)
            w->result[w->result_count++] = (struct lane_result){
                observable[k], {s.value + k * RUN_SHEET, s.error + k * RUN_SHEET}};
}

static struct row_series create_row_series(size_t first_field, size_t count)
{
    return (struct row_series){.first_field = first_field,
                               .field_count = count,
                               .coefficient = mem_alloc(CHEBYSHEV_MAX * count, sizeof(double))};
}

void sheets_init(struct sheets *w, const struct chart_plan *plan, enum isa isa)
{
    const struct linear_problem *p = plan->fundamental->problem;
    *w = (struct sheets){.result = mem_alloc(p->model->observable_count, sizeof *w->result),
                         .plan = plan,
                         .kernel = floquet_kernel_for(isa),
                         .leading = create_row_series(0, plan->record_field + 1),
                         .record = create_row_series(plan->record_field, p->record.length),
                         .terms = mem_alloc(plan->record_field + 1, sizeof *w->terms)};
    allocate_sheets(w);
    if (plan->reduction == REDUCE_NOTHING)
        return;
    add_results(w, &p->observed.period, 1, w->period);
    add_results(w, p->observed.trace, 2, w->trace);
    add_results(w, &p->observed.mu, 1, w->mu);
    add_results(w, &p->observed.stable, 1, w->stable);
    add_results(w, p->observed.quasienergy, p->order, w->quasienergy);
}

void sheets_fini(struct sheets *w)
{
    mem_free(w->result);
    mem_free(w->leading.coefficient);
    mem_free(w->record.coefficient);
    mem_free(w->terms);
    mem_free(w->x);
    *w = (struct sheets){0};
}

void sheets_forget_cells(struct sheets *w)
{
    w->leading.cell = w->record.cell = NULL;
}

/* ---- evaluating the fits ---- */

static double find_scale(const struct fit_range *r)
{
    return r->half > 0 ? 1 / r->half : 0;
}

static void select_row(const struct sheets *w, struct row_series *s, const struct lane *lane)
{
    const struct cell *cell = lane->cell;
    const struct fit_range *r = &cell->range[OUTER];
    const size_t row = lane->run->index[OUTER];
    if (s->cell == cell && s->row == row)
        return;
    s->cell = cell;
    s->row = row;
    double basis[CHEBYSHEV_MAX];
    chebyshev_values(r->half > 0 ? (w->plan->coordinate[OUTER][row] - r->middle) * find_scale(r)
                                 : 0,
                     (int)cell->terms[OUTER], basis);
    for (size_t j = 0; j < s->field_count; j++) {
        const struct fitted_field *f = &cell->field[s->first_field + j];
        double *sum = memset(&s->coefficient[j * CHEBYSHEV_MAX], 0, CHEBYSHEV_MAX * sizeof *sum);
        w->kernel->combine(
            &(struct combination){f->terms[OUTER], f->terms[INNER], basis, f->coefficient, sum});
    }
}

/* Further terms of zero do not change a lane's sums. */
static void load_lane(struct sheets *w, size_t l, const struct lane *lane)
{
    const struct cell *cell = lane->cell;
    const double *coordinate = &w->plan->coordinate[INNER][lane->run->index[INNER]];
    const double middle = cell->range[INNER].middle, scale = find_scale(&cell->range[INNER]);
    select_row(w, &w->leading, lane);
    for (size_t j = 0; j < w->leading.field_count; j++) {
        for (size_t k = j * CHEBYSHEV_MAX; k < j * CHEBYSHEV_MAX + w->terms[j]; k++)
            w->coefficient[k * RUN_LANES + l] = w->leading.coefficient[k];
        w->error[j * RUN_LANES + l] = cell->field[j].error;
    }
    size_t i = 0;
    for (; i < lane->run->length; i++)
        w->x[i * RUN_LANES + l] = (coordinate[i] - middle) * scale;
    for (; i < RUN_LENGTH; i++)
        w->x[i * RUN_LANES + l] = w->x[(i - 1) * RUN_LANES + l];
}

static void find_trace(struct sheets *w, size_t part)
{
    const struct run_polynomials *q = &w->polynomials;
    for (size_t at = 0, k = part * RUN_SHEET; at < RUN_SHEET && part <= q->is_complex; at++, k++) {
        w->trace.value[k] = (double)q->degree * q->coefficient[k];
        w->trace.error[k] = (double)q->degree * q->error[part * RUN_LANES + at % RUN_LANES];
    }
}

static void find_results(struct sheets *w)
{
    const struct linear_problem *p = w->plan->fundamental->problem;
    const struct run_polynomials *q = &w->polynomials;
    if (w->plan->reduction == REDUCE_TO_QUARTIC)
        w->kernel->solve_quartic(q);
    if (w->plan->reduction == REDUCE_TO_ANGLE)
        w->kernel->solve_rotation(q);
    if (w->plan->reduction == REDUCE_TO_ROOTS)
        w->kernel->find_roots(q);
    if (p->observed.mu != NOT_OBSERVED)
        w->kernel->find_mu(q, w->mu);
    if (p->needs_quasienergies)
        w->kernel->find_quasienergies(q, w->quasienergy);
    for (size_t part = 0; part < 2; part++)
        if (p->observed.trace[part] != NOT_OBSERVED)
            find_trace(w, part);
    for (size_t at = 0; p->observed.period != NOT_OBSERVED && at < RUN_SHEET; at++)
        w->period.error[at] = q->period_error[at % RUN_LANES];
}

void sheets_solve(struct sheets *w, const struct lane *lane, size_t count)
{
    size_t length = 0;
    memset(w->terms, 0, w->leading.field_count * sizeof *w->terms);
    for (size_t l = 0; l < count; l++) {
        length = lane[l].run->length > length ? lane[l].run->length : length;
        for (size_t j = 0; j < w->leading.field_count; j++)
            if (lane[l].cell->field[j].terms[INNER] > w->terms[j])
                w->terms[j] = lane[l].cell->field[j].terms[INNER];
    }
    w->polynomials.length = length;
    for (size_t l = 0; l < RUN_LANES; l++)
        load_lane(w, l, &lane[l < count ? l : count - 1]);
    w->kernel->evaluate(
        &(struct run_series){w->leading.field_count, w->terms, w->coefficient, w->x, w->value});
    if (w->plan->reduction != REDUCE_NOTHING)
        find_results(w);
    w->undecided_lanes = w->kernel->find_undecided(&w->polynomials);
}

void sheets_evaluate_record(struct sheets *w, const struct lane *lane, size_t at, double *record)
{
    double basis[CHEBYSHEV_MAX];
    chebyshev_values(w->x[at], (int)lane->cell->terms[INNER], basis);
    select_row(w, &w->record, lane);
    for (size_t j = 0; j < w->record.field_count; j++) {
        double sum = 0;
        for (size_t k = lane->cell->field[w->record.first_field + j].terms[INNER]; k-- > 0;)
            sum += basis[k] * w->record.coefficient[j * CHEBYSHEV_MAX + k];
        record[j] = sum;
    }
}
