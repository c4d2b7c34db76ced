/* See instance.h. Spans, times, the period and initial conditions are evaluated from their
 * formulas. The job is read again only to word a refusal, or if a table, a break or a count depends
 * on an axis. */
#include "common/job/instance.h"

#include "common/job/internal.h"
#include "common/outputs/quantities.h"
#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define PERIOD_UNKNOWN 5.4321 /* stands for a period that the solver will find */

static void take_numbers(struct job_instance *x, const struct job *job)
{
    x->y_from = job->y_from;
    x->y_to = job->y_to;
    memcpy(x->y_start, job->y_start, sizeof x->y_start);
    x->w_from = job->w_from;
    x->w_to = job->w_to;
    x->period = job->period;
    x->times = job->times;
    x->table_t = job->table_t;
    x->table_w = job->table_w;
    x->table_error = job->table_error;
    x->breaks = job->breaks;
}

/* ---- evaluation ---- */

/* Returns what follows the prefix, or NULL. */
static const char *skip_prefix(const char *path, const char *prefix)
{
    return strncmp(path, prefix, strlen(prefix)) == 0 ? path + strlen(prefix) : NULL;
}

/* A single number is the end of a span from 0. */
static size_t read_index(const char *rest)
{
    return *rest == '[' ? strtoul(rest + 1, NULL, 10) : 1;
}

static double *find_initial_value(struct job_instance *x, const struct job *job, const char *rest)
{
    for (size_t i = 0; *rest == '.' && i < job->y_count; i++)
        if (strcmp(rest + 1, job->y_names[i]) == 0)
            return &x->y_start[i];
    return *rest == '[' ? &x->y_start[read_index(rest)] : NULL;
}

static double *find_time(struct job_instance *x, const char *rest)
{
    if (*rest != '.')
        return &x->own_times[read_index(rest)];
    return strcmp(rest, ".from") == 0 ? &x->times.from
           : strcmp(rest, ".to") == 0 ? &x->times.to
                                      : NULL;
}

/* Returns where the number with that path belongs, or NULL if only the reader knows. */
static double *find_number(struct job_instance *x, const struct job *job, const char *path)
{
    const char *y_t = skip_prefix(path, "y.t"), *w_t = skip_prefix(path, "w.t");
    const char *z_t = skip_prefix(path, "z.t"), *y_start = skip_prefix(path, "y.start");
    if (y_t != NULL)
        return read_index(y_t) == 0 ? &x->y_from : &x->y_to;
    if (w_t != NULL && skip_prefix(path, "w.table") == NULL)
        return read_index(w_t) == 0 ? &x->w_from : &x->w_to;
    if (z_t != NULL)
        return find_time(x, z_t);
    if (y_start != NULL)
        return find_initial_value(x, job, y_start);
    return strcmp(path, "w.period") == 0 || strcmp(path, "z.period") == 0 ? &x->period : NULL;
}

static void derive_spans(struct job_instance *x, const struct job *job)
{
    double first = x->times.values[0], last = x->times.values[x->times.count - 1];
    if (job->w_t_left_out && !job->finds_period) {
        const double origin = !job->y_t_left_out && x->y_from > 0 ? x->y_from : 0;
        x->w_from = job->period > 0 && !job->period_in_z ? origin : first;
        x->w_to = job->period > 0 ? x->w_from + x->period : last;
    }
    if (job->y_t_left_out) {
        x->y_from = first > 0 ? 0 : first;
        x->y_to = fmax(last, x->w_to);
    }
}

static bool evaluate_numbers(struct job_instance *x, const struct job *job)
{
    const struct formula_bindings axes = {x->axis, x->axis_count};
    x->own_times = mem_alloc(job->times.count, sizeof *x->own_times);
    if (job->times.listed)
        memcpy(x->own_times, job->times.values, job->times.count * sizeof *x->own_times);
    for (size_t i = 0; i < job->number_count; i++) {
        double *number = find_number(x, job, job->numbers[i].path);
        if (number == NULL)
            return false;
        *number = formula_evaluate(job->numbers[i].formula, axes);
        if (isnan(*number))
            return false;
        if (skip_prefix(job->numbers[i].path, "y.start") != NULL)
            x->y_start_error[number - x->y_start] = formula_rounding(job->numbers[i].formula, axes);
    }
    if (!job->times.listed) {
        x->times.values = NULL;
        if (!job_range_is_valid(&x->times))
            return false;
        job_values_write(&x->times, x->own_times);
    }
    x->times.values = x->own_times;
    derive_spans(x, job);
    return true;
}

/* ---- validity ---- */

static bool is_span(double from, double to)
{
    return from < to && isfinite(to - from);
}

static bool drive_covers_times(const struct job_instance *x, const struct job *job)
{
    double first = x->times.values[0], last = x->times.values[x->times.count - 1];
    double slack = 4 * DBL_EPSILON * (fabs(first) + x->period);
    if (!is_span(x->w_from, x->w_to) || first < x->w_from)
        return false;
    return job->period > 0 ? x->period > 0 && first + x->period - x->w_to <= slack
                           : last <= x->w_to;
}

/* Whether the first and the last of an increasing list lie within [from, to]. */
static bool lies_within(const double *list, size_t count, double from, double to)
{
    return count == 0 || (list[0] >= from && list[count - 1] <= to);
}

static bool has_valid_spans(const struct job_instance *x, const struct job *job)
{
    const double w_t[] = {x->w_from, x->w_to};
    bool has_y = job->formulas->f != NULL || job->y_count > 0;
    for (size_t k = 1; k < x->times.count; k++)
        if (!(x->times.values[k] > x->times.values[k - 1]))
            return false;
    if (has_y && !job->y_t_left_out && !is_span(x->y_from, x->y_to))
        return false;
    if (job->finds_period)
        return job->w_t_left_out && job->break_count == 0;
    return drive_covers_times(x, job) && (!has_y || lies_within(w_t, 2, x->y_from, x->y_to)) &&
           lies_within(x->breaks, job->break_count, x->w_from, x->w_to) &&
           (job->table_count == 0 ||
            lies_within(w_t, 2, x->table_t[0], x->table_t[job->table_count - 1]));
}

static bool survey_term(const struct job_instance *x, const struct job *job, const struct expr *e,
                        size_t i, struct job_demands *out)
{
    const struct expr_reduction *reduction = expr_reduction(e, i);
    double first = x->times.values[0], last = x->times.values[x->times.count - 1], t;
    size_t solution;
    expr_solution(e, i, &solution, &t);
    out->stop_count += reduction == NULL && t == EXPR_EACH_TIME ? x->times.count : 1;
    t = reduction != NULL ? fmin(reduction->to, last) : t == EXPR_EACH_TIME ? last : t;
    out->last_time = fmax(out->last_time, t);
    if (reduction != NULL) {
        out->reduces = true;
        out->reduced_to = fmax(out->reduced_to, t);
        return fmax(reduction->from, first) < t;
    }
    out->monodromy |= x->period > 0 && t - first > x->period;
    return job->finds_period ||
           (t >= first &&
            (x->period > 0 ? (t - first) / x->period <= JOB_PERIODS_MAX : t <= x->w_to));
}

bool job_instance_survey(const struct job_instance *x, const struct job *job,
                         struct job_demands *out)
{
    const struct formula_binding period = {.variable = VARIABLE_PERIOD,
                                           .value = x->period > 0 ? x->period : PERIOD_UNKNOWN};
    struct formula_binding *list =
        formula_bindings_prepend(period, (struct formula_bindings){x->axis, x->axis_count});
    const struct formula_context context =
        quantities_context(job_has_period(job), x->times.values, x->times.count,
                           (struct formula_bindings){list, x->axis_count + 1});
    bool is_valid = true;
    *out = (struct job_demands){.last_time = x->times.values[0], .reduced_to = x->times.values[0]};
    for (size_t k = 0; is_valid && k < job->output_count; k++) {
        struct expr *e;
        is_valid = formula_compile(job->formulas->output[k], &context, &e, NULL) == 0;
        for (size_t i = 0; is_valid && i < expr_solution_count(e); i++)
            is_valid = survey_term(x, job, e, i, out);
        for (size_t i = QUANTITIES_GRID; is_valid && i < context.input_count; i++)
            out->monodromy |= expr_uses(e, i) != 0;
        out->series |= (uint64_t)(is_valid && expr_is_series(e)) << k;
        expr_destroy(e);
    }
    mem_free(list);
    return is_valid;
}

/* ---- life ---- */

static int reread_job(struct job_instance *x, const struct job *job, struct err *err)
{
    struct expr_name names[JOB_AXES_MAX];
    struct buf document = {0};
    for (size_t i = 0; i < x->axis_count; i++)
        names[i] = (struct expr_name){.name = job->axis[x->axis[i].variable - VARIABLE_AXIS].name,
                                      .value = x->axis[i].value};
    job_encode(job, &document);
    int rc = job_decode_at(document.data, document.len, (struct expr_names){names, x->axis_count},
                           &x->reread, err);
    buf_fini(&document);
    if (rc == 0)
        take_numbers(x, x->reread);
    return rc;
}

int job_instance_init(struct job_instance *x, const struct job *job, const double *at,
                      struct err *err)
{
    struct job_demands demands;
    *x = (struct job_instance){.axis_count = 0};
    for (size_t i = 0; i < job->axis_count; i++)
        if (job->slot[0].axis != (int)i && job->slot[1].axis != (int)i)
            x->axis[x->axis_count++] = (struct formula_binding){
                .variable = VARIABLE_AXIS + i, .value = at ? at[i] : job->axis[i].values.values[0]};
    take_numbers(x, job);
    if ((job->number_count == 0 && !job->is_derived) ||
        (evaluate_numbers(x, job) && has_valid_spans(x, job) &&
         job_instance_survey(x, job, &demands)))
        return 0;
    mem_free(x->own_times);
    x->own_times = NULL;
    return job->is_derived
               ? err_set(
                     err, ERR_JOB_REFUSED,
                     "the job's output times are not supported by the methods for Hill's equation")
               : reread_job(x, job, err);
}

void job_instance_fini(struct job_instance *x)
{
    mem_free(x->own_times);
    job_destroy(x->reread);
}
