/* What the outputs ask of the solution: which vectors, at which times. Everything is numbered once,
 * so that a time that three outputs use is solved and judged once. */
#include "common/outputs/outputs.h"

#include "common/base/buf.h"
#include "common/base/search.h"
#include <float.h>
#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Outputs share the late values of series up to this length; the search is quadratic. */
enum { SHARED_TIMES_MAX = 64 };

/* Rounding errors of the methods cover this relative error of the time since the start. */
#define TIME_ROUNDING (1.501 * DBL_EPSILON)

double outputs_period_end(const struct outputs_spec *spec)
{
    return fmin(spec->times[0] + spec->period, spec->w_to);
}

/* How many whole periods lie between times[0] and t. *within (may be NULL) is that much earlier
 * than t: within the first period, and times[0] itself where the rest is no more than the times'
 * roundings. The first period's end is within it; any time is where there is no period. */
static uint64_t period_split(const struct outputs_spec *spec, double t, double *within)
{
    double from = spec->times[0], slack = 4 * DBL_EPSILON * (fabs(t) + fabs(from)), unused;
    within = within != NULL ? within : &unused;
    *within = spec->period > 0 ? fmin(t, outputs_period_end(spec)) : t;
    if (!(spec->period > 0) || t - from <= spec->period + slack)
        return 0;
    double rest = fmod(t - from, spec->period);
    double periods = floor((t - from - rest) / spec->period + 0.5);
    int late = rest >= spec->period - slack;
    *within = rest <= slack || late ? from : from + rest;
    return (uint64_t)periods + (uint64_t)late;
}

static const char *name_parameter(const char *const parameter[2], int i)
{
    static const char *const usual[] = {"a", "q"};
    return parameter[i] != NULL ? parameter[i] : usual[i];
}

static void add_inexact_time(struct outputs *o, double time, double error)
{
    o->inexact_time =
        mem_resize(o->inexact_time, o->inexact_time_count + 1, sizeof *o->inexact_time);
    o->inexact_time[o->inexact_time_count++] = (struct inexact_time){time, error};
}

static void note_inexact_times(struct outputs *o, const struct formula *f,
                               const struct formula_context *context)
{
    for (size_t i = 0; i < f->term_count; i++) {
        struct formula time = *f;
        struct expr *e;
        time.root = f->term[i].argument;
        time.term_count = i;
        if (f->term[i].kind != FORMULA_SOLUTION || time.root == NODE_NONE ||
            f->node[time.root].op == NODE_OBSERVABLE ||
            formula_compile(&time, context, &e, NULL) != 0)
            continue;
        const struct expr_part result = expr_result(e);
        expr_destroy(e);
        if (result.rounding > 0)
            add_inexact_time(o, result.value, result.rounding);
    }
}

static double find_time_rounding(const struct outputs *o, double t)
{
    double error = 0;
    for (size_t i = 0; i < o->inexact_time_count; i++)
        error = o->inexact_time[i].time == t ? fmax(error, o->inexact_time[i].error) : error;
    return error;
}

/* The same if the methods do not cover it; otherwise 0. */
static double find_large_rounding(const struct outputs *o, const struct outputs_spec *spec,
                                  double t)
{
    double error = find_time_rounding(o, t);
    return error > TIME_ROUNDING * (t - spec->times[0]) ? error : 0;
}

static int compile(struct outputs *all, struct output *o, const struct output_formula *source,
                   const struct outputs_spec *spec, struct err *err)
{
    static const size_t functions[FUNCTION_COUNT] = {VARIABLE_T, VARIABLE_Z, VARIABLE_DZ,
                                                     VARIABLE_A, VARIABLE_Q, VARIABLE_W};
    size_t input[QUANTITIES_VARIABLES] = {VARIABLE_A, VARIABLE_Q};
    for (size_t i = 0; i < DERIVED_LATE; i++)
        input[QUANTITIES_GRID + i] = VARIABLE_FLOQUET + i;
    const struct formula_context context = {
        .input = input,
        .input_count = spec->period > 0 ? QUANTITIES_VARIABLES : QUANTITIES_GRID,
        .function = functions,
        .function_count = FUNCTION_COUNT,
        .bindings = spec->bindings,
        .times = spec->times,
        .time_count = spec->time_count};
    o->name = mem_strdup(source->name);
    if (formula_compile(source->formula, &context, &o->expr, err) == 0) {
        note_inexact_times(all, source->formula, &context);
        o->values = expr_is_series(o->expr) ? spec->time_count : 1;
        return 0;
    }
    if (err != NULL)
        snprintf(err->path, sizeof err->path, "output.%.100s", source->name);
    return -1;
}

static int refuse_time(const struct output *o, double t, const struct outputs_spec *spec,
                       struct err *err)
{
    err_set(err, ERR_JOB_REFUSED, "the time %.9g is outside the job's time span, [%.9g, %.9g]", t,
            spec->times[0], spec->w_to);
    if (err != NULL)
        snprintf(err->path, sizeof err->path, "output.%.100s", o->name);
    return -1;
}

/* What an output asks for: solution i of its expression. */
struct demand {
    size_t solution;
    double t;
    const struct expr_reduction *reduction; /* instead of these, or NULL */
    bool is_series;
    int is_time;                            /* nothing but that, or that of the drive */
};

/* For time k of a series. */
static struct demand demand_of(const struct output *o, const struct outputs_spec *spec, size_t k,
                               size_t i)
{
    struct demand d = {.reduction = expr_reduction(o->expr, i)};
    expr_solution(o->expr, i, &d.solution, &d.t);
    if (d.reduction != NULL || d.t != EXPR_EACH_TIME)
        return d;
    d.t = spec->times[k];
    d.is_series = true;
    d.is_time = d.solution >= QUANTITIES_SOLUTIONS;
    return d;
}

/* A time just after the first period is read at its end. */
static void note_moved_time(struct outputs *o, const struct outputs_spec *spec, double t)
{
    double within;
    if (period_split(spec, t, &within) == 0 && t - within > TIME_ROUNDING * (t - spec->times[0]))
        add_inexact_time(o, t, t - within + find_time_rounding(o, t));
}

static int survey_output(struct outputs *o, const struct output *out,
                         const struct outputs_spec *spec, struct err *err)
{
    int with_period = spec->period > 0;
    for (size_t k = 0; k < out->values; k++)
        for (size_t i = 0; i < expr_solution_count(out->expr); i++) {
            struct demand want = demand_of(out, spec, k, i);
            if (want.reduction != NULL)
                continue;
            if (!(want.t >= spec->times[0] && (want.t <= spec->w_to || with_period)))
                return refuse_time(out, want.t, spec, err);
            note_moved_time(o, spec, want.t);
            if (want.is_time)
                continue;
            double within;
            const uint64_t periods = period_split(spec, want.t, &within);
            o->has_monodromy |= periods > 0;
            o->most_periods = periods > o->most_periods ? periods : o->most_periods;
            o->latest = fmax(o->latest, within);
        }
    return 0;
}

static int survey(struct outputs *o, const struct outputs_spec *spec, struct err *err)
{
    int with_period = spec->period > 0;
    o->latest = spec->times[0];
    for (size_t k = 0; k < o->count; k++) {
        const struct output *out = &o->output[k];
        if (survey_output(o, out, spec, err) != 0)
            return -1;
        for (size_t i = 0; with_period && i < DERIVED_LATE; i++)
            o->has_monodromy |= expr_uses(out->expr, QUANTITIES_GRID + i);
        o->counts_zeros |= with_period && expr_uses(out->expr, QUANTITIES_GRID + DERIVED_NU);
    }
    return 0;
}

static int compare(const void *x, const void *y)
{
    double a = *(const double *)x, b = *(const double *)y;
    return (a > b) - (a < b);
}

static double monodromy_time(const struct outputs *o, const struct outputs_spec *spec)
{
    double end = outputs_period_end(spec);
    return o->half ? 0.5 * spec->times[0] + 0.5 * end : end;
}

static bool may_be_sensitive(const struct outputs *o, const struct outputs_spec *spec)
{
    return spec->has_start_error || o->inexact_time_count > 0 ||
           (spec->is_forced && spec->period > 0);
}

/* Collects the distinct times of all outputs, increasing. */
static void collect_times(struct outputs *o, const struct outputs_spec *spec, const double *node,
                          size_t nodes)
{
    size_t total = 0, distinct = 0;
    for (size_t k = 0; k < o->count; k++)
        total += o->output[k].values * expr_solution_count(o->output[k].expr);
    o->record = mem_alloc(total + nodes + 2, sizeof *o->record);
    for (size_t k = 0; k < o->count; k++) {
        const struct output *out = &o->output[k];
        for (size_t i = 0; i < out->values * expr_solution_count(out->expr); i++) {
            double t;
            struct demand want =
                demand_of(out, spec, o->first_time + i % out->values, i / out->values);
            if (want.reduction == NULL && !want.is_time &&
                (period_split(spec, want.t, &t) == 0 || t > spec->times[0]))
                o->record[o->record_count++] = t;
        }
    }
    if (o->has_monodromy)
        o->record[o->record_count++] = monodromy_time(o, spec);
    if (o->is_piece)
        o->record[o->record_count++] = o->latest;
    for (size_t i = 0; i < nodes; i++)
        o->record[o->record_count++] = node[i];
    qsort(o->record, o->record_count, sizeof *o->record, compare);
    for (size_t i = 0; i < o->record_count; i++)
        if (distinct == 0 || o->record[i] != o->record[distinct - 1])
            o->record[distinct++] = o->record[i];
    o->record_count = distinct;
    o->of_record = mem_alloc(distinct, sizeof *o->of_record);
    for (size_t i = 0; i < distinct; i++)
        o->of_record[i] = NO_PROBE;
    total *= may_be_sensitive(o, spec) ? 4 : 1;
    o->sensitivity =
        may_be_sensitive(o, spec) ? mem_alloc(4 * total + 11, sizeof *o->sensitivity) : NULL;
    o->quantity = mem_alloc(4 * total + 11, sizeof *o->quantity);
    o->probe = mem_alloc(3 * total + 7, sizeof *o->probe);
    o->derived = mem_alloc(total + 4, sizeof *o->derived);
    o->reduction = mem_alloc(total, sizeof *o->reduction);
}

static size_t find_record(const struct outputs *o, double t)
{
    return SEARCH_FIRST(0, o->record_count, i, o->record[i] < t);
}

static size_t find_probe(struct outputs *o, enum vector_kind vector, int row, size_t record)
{
    for (size_t i = o->of_record[record]; i != NO_PROBE; i = o->probe[i].next)
        if (o->probe[i].vector == vector && o->probe[i].row == row)
            return i;
    double time_error = find_time_rounding(o, o->record[record]);
    o->probe[o->probe_count] =
        (struct probe){vector, row, record, NO_QUANTITY, o->of_record[record], time_error};
    o->uses[vector] = 1;
    return o->of_record[record] = o->probe_count++;
}

static size_t find_quantity(struct outputs *o, enum vector_kind vector, int row, double t,
                            enum quantity_kind kind)
{
    size_t probe = find_probe(o, vector, row, find_record(o, t));
    size_t *first = &o->probe[probe].first;
    for (size_t i = *first; i != NO_QUANTITY; i = o->quantity[i].next)
        if (o->quantity[i].kind == kind)
            return i;
    o->quantity[o->quantity_count] = (struct quantity){probe, kind, *first};
    return *first = o->quantity_count++;
}

static struct derived *add_derived(struct outputs *o, enum derived_kind kind)
{
    struct derived *d = &o->derived[o->derived_count++];
    *d = (struct derived){.kind = kind, .quantity = o->quantity_count};
    o->quantity[o->quantity_count++] = (struct quantity){NO_PROBE, QUANTITY_DERIVED, NO_QUANTITY};
    return d;
}

/* What is lost of a time that is whole periods after `within`. */
static double time_error(const struct outputs_spec *spec, double t, double within)
{
    double from = spec->times[0], rest = fmod(t - from, spec->period);
    double slip = within == from ? fmin(rest, spec->period - rest) : 0;
    return slip + (from != 0 ? DBL_EPSILON * (fabs(t) + fabs(from)) : 0);
}

/* z(T) after whole periods. */
static size_t find_late(struct outputs *o, const struct outputs_spec *spec,
                        const struct quantity_of_time *of, const struct demand *want,
                        uint64_t periods, double within)
{
    bool may_share = !want->is_series || spec->time_count <= SHARED_TIMES_MAX;
    for (size_t i = 0; may_share && i < o->derived_count; i++) {
        const struct derived *d = &o->derived[i];
        if (d->kind == DERIVED_LATE && d->time == want->t && d->vector == of->vector &&
            d->row == of->row && d->is_log == of->is_log)
            return d->quantity;
    }
    size_t entry[2] = {NO_QUANTITY, NO_QUANTITY};
    size_t own = NO_QUANTITY, end[2] = {NO_QUANTITY, NO_QUANTITY};
    int is_forced = spec->is_forced && of->vector == VECTOR_START,
        has_rest = within > spec->times[0];
    for (int i = 0; has_rest && i < 2; i++)
        entry[i] =
            find_quantity(o, i == 0 ? VECTOR_ONE : VECTOR_TWO, of->row, within, QUANTITY_SCALED);
    if (is_forced && has_rest)
        own = find_quantity(o, VECTOR_START, of->row, within, QUANTITY_SCALED);
    for (int i = 0; is_forced && i < 2; i++)
        end[i] = find_quantity(o, VECTOR_START, i, outputs_period_end(spec), QUANTITY_SCALED);
    struct derived *d = add_derived(o, DERIVED_LATE);
    d->time = want->t;
    d->vector = of->vector;
    d->row = of->row;
    d->is_log = of->is_log;
    d->periods = periods;
    d->drift = spec->drift * (double)periods;
    d->time_error = time_error(spec, want->t, within) + find_large_rounding(o, spec, want->t);
    memcpy(d->entry, entry, sizeof entry);
    memcpy(d->end, end, sizeof end);
    d->own = own;
    return d->quantity;
}

static size_t find_derived(struct outputs *o, enum derived_kind kind)
{
    for (size_t i = 0; i < o->derived_count; i++)
        if (o->derived[i].kind == kind)
            return o->derived[i].quantity;
    return add_derived(o, kind)->quantity;
}

static size_t add_reduction(struct outputs *o, const struct outputs_spec *spec,
                            const struct expr_reduction *what)
{
    o->reduction[o->reduction_count++] =
        (struct reduction){what, fmax(what->from, spec->times[0]),
                           fmin(what->to, spec->times[spec->time_count - 1]), o->quantity_count};
    o->quantity[o->quantity_count] = (struct quantity){NO_PROBE, QUANTITY_REDUCED, NO_QUANTITY};
    return o->quantity_count++;
}

static size_t find_solution(struct outputs *o, const struct outputs_spec *spec,
                            const struct quantity_of_time *of, const struct demand *want)
{
    double within;
    uint64_t periods = period_split(spec, want->t, &within);
    if (periods > 0)
        return find_late(o, spec, of, want, periods, within);
    return find_quantity(o, of->vector, of->row, within,
                         of->is_log ? QUANTITY_LOG : QUANTITY_VALUE);
}

#define PERIOD_ROUNDING (2 * DBL_EPSILON) /* relative, of a period such as 2*pi/(2*pi*f) */

/* A forced solution follows the phase of the forcing term, however much it is damped. The error of
 * the period therefore adds up to an error of the output time. */
static void add_sensitivity(struct outputs *o, const struct outputs_spec *spec,
                            const struct demand *want, struct sensitivity *s)
{
    const struct quantity_of_time *of = &quantities_of_time[want->solution];
    struct quantity_of_time other = *of;
    double within;
    const uint64_t periods = period_split(spec, want->t, &within);
    s->row = of->row;
    s->is_log = of->is_log;
    s->has_start_error = spec->has_start_error && of->vector == VECTOR_START;
    if (periods == 0) /* later ones have it in struct derived */
        s->time_error = find_large_rounding(o, spec, want->t);
    s->is_drift = periods > 0 && spec->is_forced && of->vector == VECTOR_START;
    if (s->is_drift)
        s->time_error = time_error(spec, want->t, within) + find_large_rounding(o, spec, want->t) +
                        (double)periods * (spec->period_error + PERIOD_ROUNDING * spec->period);
    for (int i = 0; s->has_start_error && i < 2; i++) {
        other.vector = i == 0 ? VECTOR_ONE : VECTOR_TWO;
        s->fundamental[i] = find_solution(o, spec, &other, want);
    }
    other.vector = of->vector;
    other.row = 1 - of->row;
    if (s->time_error > 0)
        s->other_row = find_solution(o, spec, &other, want);
    o->has_sensitivities |= s->has_start_error || s->time_error > 0;
}

static size_t find_demand(struct outputs *o, const struct outputs_spec *spec,
                          const struct demand *want)
{
    if (want->reduction != NULL)
        return add_reduction(o, spec, want->reduction);
    if (want->is_time)
        return QUANTITY_TIME - (want->solution - QUANTITIES_SOLUTIONS);
    size_t quantity = find_solution(o, spec, &quantities_of_time[want->solution], want);
    if (o->sensitivity != NULL)
        add_sensitivity(o, spec, want, &o->sensitivity[quantity]);
    return quantity;
}

static void number_monodromy(struct outputs *o, const struct outputs_spec *spec)
{
    double t = monodromy_time(o, spec);
    for (int i = 0; i < 4; i++)
        o->entry[i] = find_quantity(o, i < 2 ? VECTOR_ONE : VECTOR_TWO, i % 2, t, QUANTITY_SCALED);
    o->zeros = NO_QUANTITY;
    if (o->counts_zeros)
        o->zeros = find_quantity(o, VECTOR_TWO, 0, t, QUANTITY_ZEROS);
}

/* The times of the series, and where they are within the first period. */
static void list_times(struct outputs *o, const struct outputs_spec *spec, size_t count)
{
    for (int i = 0; i < 2; i++)
        o->times[i] = mem_alloc(count, sizeof *o->times[i]);
    memcpy(o->times[0], spec->times + o->first_time, count * sizeof *o->times[0]);
    for (size_t k = 0; k < count; k++)
        period_split(spec, o->times[0][k], &o->times[1][k]);
}

/* Value k of an output. The first one has all that does not change from time to time. */
static void number_value(struct outputs *o, const struct outputs_spec *spec, struct output *out,
                         size_t derived, size_t k)
{
    size_t *quantity = out->quantity + k * out->quantity_count;
    if (k > 0)
        memcpy(quantity, out->quantity, out->quantity_count * sizeof *quantity);
    for (size_t i = 0; i < expr_solution_count(out->expr); i++) {
        struct demand want = demand_of(out, spec, o->first_time + k, i);
        if (k == 0 || want.is_series)
            quantity[derived + i] = find_demand(o, spec, &want);
        if (want.is_time && o->times[0] == NULL)
            list_times(o, spec, out->values);
    }
}

void outputs_number(struct outputs *o, const struct outputs_spec *spec, int half,
                    const double *node, size_t nodes)
{
    size_t derived = spec->period > 0 ? DERIVED_LATE : 0;
    o->half = half;
    collect_times(o, spec, node, nodes);
    if (o->has_monodromy)
        number_monodromy(o, spec);
    for (size_t k = 0; k < o->count; k++) {
        struct output *out = &o->output[k];
        out->quantity_count = derived + expr_solution_count(out->expr);
        out->quantity = mem_alloc(out->values * out->quantity_count + 1, sizeof *out->quantity);
        for (size_t i = 0; i < derived; i++)
            out->quantity[i] = expr_uses(out->expr, QUANTITIES_GRID + i)
                                   ? find_derived(o, (enum derived_kind)i)
                                   : NO_QUANTITY;
        for (size_t i = 0; i < out->values; i++)
            number_value(o, spec, out, derived, i);
    }
}

static int compile_all(struct outputs *o, const struct outputs_spec *spec, struct err *err)
{
    for (int i = 0; i < 2; i++)
        o->parameter[i] = mem_strdup(name_parameter(spec->parameter, i));
    o->output = mem_alloc(spec->output_count + 1, sizeof *o->output);
    for (size_t k = 0; k < spec->output_count; k++) {
        o->count = k + 1;
        if (compile(o, &o->output[k], &spec->outputs[k], spec, err) != 0)
            return -1;
    }
    return survey(o, spec, err);
}

int outputs_init(struct outputs *o, const struct outputs_spec *spec, struct err *err)
{
    const struct formula_binding period = {
        .variable = VARIABLE_PERIOD,
        .value = spec->period,
        .error = fmax(spec->period_error, DBL_EPSILON * spec->period)};
    struct formula_binding *list = formula_bindings_prepend(period, spec->bindings);
    struct outputs_spec bound = *spec;
    if (spec->period > 0)
        bound.bindings = (struct formula_bindings){list, spec->bindings.count + 1};
    memset(o, 0, sizeof *o);
    int rc = compile_all(o, &bound, err);
    mem_free(list);
    return rc;
}

/* Frees what pieces borrow. */
static void destroy_compiled(struct outputs *o)
{
    for (size_t k = 0; k < o->count; k++) {
        mem_free(o->output[k].name);
        expr_destroy(o->output[k].expr);
    }
    mem_free(o->parameter[0]);
    mem_free(o->parameter[1]);
    mem_free(o->inexact_time);
}

void outputs_fini(struct outputs *o)
{
    if (!o->is_piece)
        destroy_compiled(o);
    for (size_t k = 0; k < o->count; k++)
        mem_free(o->output[k].quantity);
    mem_free(o->output);
    mem_free(o->quantity);
    mem_free(o->probe);
    mem_free(o->record);
    mem_free(o->of_record);
    mem_free(o->times[0]);
    mem_free(o->times[1]);
    mem_free(o->derived);
    mem_free(o->reduction);
    mem_free(o->sensitivity);
    memset(o, 0, sizeof *o);
}

size_t outputs_count_per_time(const struct outputs *o, const struct outputs_spec *spec)
{
    size_t count = 0;
    for (const struct output *out = o->output; out < o->output + o->count; out++)
        for (size_t i = 0; i < expr_solution_count(out->expr); i++) {
            const struct demand want = demand_of(out, spec, 0, i);
            count += want.is_series && !want.is_time;
        }
    return count * (o->most_periods > 0 ? 3 : 1) * (may_be_sensitive(o, spec) ? 3 : 1);
}

bool outputs_are_plain_series(const struct outputs *o)
{
    for (const struct output *out = o->output; out < o->output + o->count; out++) {
        struct expr_shift shift;
        size_t solution;
        double t;
        if (out->values == 1 || !expr_is_shift(out->expr, &shift))
            return false;
        expr_solution(out->expr, 0, &solution, &t);
        if (solution >= QUANTITIES_SOLUTIONS || quantities_of_time[solution].is_log ||
            quantities_of_time[solution].vector != VECTOR_START)
            return false;
    }
    return true;
}

struct outputs outputs_cut(const struct outputs *whole, size_t first, size_t count)
{
    struct outputs piece = *whole;
    piece.is_piece = true;
    piece.first_time = first;
    piece.output = mem_alloc(whole->count, sizeof *piece.output);
    for (size_t k = 0; k < whole->count; k++) {
        piece.output[k] = whole->output[k];
        piece.output[k].values = whole->output[k].values > 1 ? count : 1;
    }
    return piece;
}

size_t outputs_only_quantity(const struct outputs *o, size_t probe)
{
    size_t first = o->probe[probe].first;
    int alone =
        first != NO_QUANTITY && o->quantity[first].next == NO_QUANTITY &&
        (o->quantity[first].kind == QUANTITY_VALUE || o->quantity[first].kind == QUANTITY_SCALED);
    return alone ? first : o->quantity_count;
}

int starts_compile(const struct formula *const formula[2], struct formula_bindings bindings,
                   struct expr *start[2], struct err *err)
{
    static const size_t input[] = {VARIABLE_A, VARIABLE_Q};
    const struct formula_context context = {.input = input, .input_count = 2, .bindings = bindings};
    for (int i = 0; i < 2; i++) {
        if (formula_compile(formula[i], &context, &start[i], err) != 0) {
            if (err != NULL)
                snprintf(err->path, sizeof err->path, "z.start[%d]", i);
            return -1;
        }
    }
    return 0;
}

int starts_alike(struct expr *const start[2])
{
    return expr_is_constant(start[0]) && expr_is_constant(start[1]);
}
