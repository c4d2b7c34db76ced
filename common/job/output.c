/* See internal.h: the outputs of a job. */
#include "common/job/system.h"

#include "common/outputs/quantities.h"
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* In a list an output is called what it is: ["mu"] is {"mu": "mu"}. */
static const char *field_name(const struct json *v)
{
    if (json_parent(json_parent(v)) == NULL) /* "output": "mu", or "output": "x(10)" */
        return job_is_name(json_string(v)) ? json_string(v) : "F";
    return json_key(v) ? json_key(v) : json_string(v) ? json_string(v) : "";
}

static bool is_taken(const struct job *job, const char *name)
{
    static const char *const taken[] = {"w", "t", "status", "job"};
    for (size_t i = job->system ? 1 : 0; i < sizeof taken / sizeof taken[0]; i++)
        if (strcmp(name, taken[i]) == 0)
            return true;
    return job_find_axis(job, name) >= 0;
}

/* Files of some systems have one name then. Jobs of q and a may have had such outputs always. */
static int check_capitals(struct job_reader *r, const struct json *v, const char *name)
{
    const struct job *job = r->job;
    const char *same = NULL;
    for (size_t i = 0; i < job->axis_count; i++)
        same = strcasecmp(name, job->axis[i].name) == 0 ? job->axis[i].name : same;
    for (size_t i = 0; i < job->output_count; i++)
        same = strcasecmp(name, job->outputs[i].name) == 0 ? job->outputs[i].name : same;
    if (!same || job_has_hill_axes(job))
        return 0;
    job_refuse_key(r, v,
                   "the names \"%s\" and \"%s\" differ only in upper and lower case, so their "
                   "result files could overwrite each other",
                   same, name);
    return err_hint(r->err, "choose another name, such as \"%s_out\"", name);
}

static int check_field_name(struct job_reader *r, const struct json *v)
{
    const char *name = field_name(v);
    for (size_t i = 0; !json_key(v) && i < r->job->output_count; i++)
        if (strcmp(name, r->job->outputs[i].name) == 0) {
            job_refuse(r, v, "the output \"%s\" is listed twice", name);
            return err_hint(r->err, "remove one of the two");
        }
    if (is_taken(r->job, name)) {
        job_refuse_key(r, v, "the name \"%s\" is reserved and cannot be used for an output", name);
        return err_hint(r->err, "choose another name, such as \"%s_out\"", name);
    }
    if (job_is_name(name))
        return check_capitals(r, v, name);
    job_refuse_key(r, v, "\"%.64s\" is not a valid output name", name);
    if (!json_key(v))
        return err_hint(r->err, "to store an expression, give it a name, as in {\"F\": \"%.100s\"}",
                        name);
    return err_hint(r->err,
                    "start with a letter, continue with letters, digits or _, and use at most %d "
                    "bytes (a Greek or Cyrillic letter takes 2)",
                    JOB_FIELD_MAX);
}

/* Whether it would compile if w had a period: then that is what to say. If not, what was meant may
 * still belong to one. */
static bool needs_period(struct job_reader *r, const struct json *v)
{
    struct expr *e;
    struct err err;
    const struct expr_scope scope = job_output_scope(r, true);
    if (!json_string(v))
        return false;
    if (expr_compile(json_string(v), &scope, &e, &err)) {
        if (*err.hint && !job_is_general(r->job))
            err_hint(r->err, "%s", err.hint);
        return false;
    }
    expr_destroy(e);
    return true;
}

/* A reduction looks at all of z.t, or at less. */
static int check_reduction(struct job_reader *r, const struct json *v,
                           const struct expr_reduction *what)
{
    struct job *job = r->job;
    double first = job->times.values[0], last = job->times.values[job->times.count - 1];
    if (!(first < last)) {
        job_refuse(r, v, "an output such as max(z) needs a time span, but z.t has only one time");
        return err_hint(r->err, "give a first and a last time in z, as in \"t\": [%s, %s]",
                        JOB_SHOW(first), JOB_SHOW(first + 10));
    }
    if (!(fmax(what->from, first) < fmin(what->to, last))) {
        job_refuse(r, v, "the time window of this output lies outside the time span z.t");
        return err_hint(r->err, "choose a window that overlaps the time span from %s to %s",
                        JOB_SHOW(first), JOB_SHOW(last));
    }
    job->reduced_to = fmax(job->reduces ? job->reduced_to : first, fmin(what->to, last));
    job->reduces = true;
    job->last_time = fmax(job->last_time, fmin(what->to, last));
    job->stop_count++;
    return 0;
}

static int check_times_table(struct job_reader *r, const struct json *v)
{
    const struct job *job = r->job;
    if (job_times_count(job) <= JOB_TIMES_TABLE_MAX)
        return 0;
    job_refuse(r, v,
               "the output times (%s) depend on the grid's parameters, and there are too many of "
               "them over the whole grid: %zu",
               job->system ? "t" : "z.t", job_times_count(job));
    return err_hint(r->err, "use fewer times or fewer grid points; the limit is %u times in total",
                    JOB_TIMES_TABLE_MAX);
}

/* An output without a time, which has a value for each one. */
static int check_series(struct job_reader *r, const struct json *v)
{
    struct job *job = r->job;
    job->series |= UINT64_C(1) << job->output_count;
    if (job->times.count < 2) {
        job_refuse(r, v, "a time series needs at least two times, but z.t has only one");
        return err_hint(r->err,
                        "add more times to z.t, or request the value at that one time: z(%s)",
                        JOB_SHOW(job->times.values[0]));
    }
    job->time_axes = job_times_axes(job);
    return check_times_table(r, v);
}

/* v: the latest of the outputs, which all count. */
static int check_values(struct job_reader *r, const struct json *v)
{
    size_t values = job_point_values(r->job);
    if (values <= JOB_VALUES_MAX || r->is_plan)
        return 0;
    job_refuse(r, v, "the outputs store %zu values per grid point, but the limit is %u", values,
               JOB_VALUES_MAX);
    return err_hint(r->err, "use fewer times, or split the outputs among several jobs");
}

/* Whether z is known at that time. */
static int check_time(struct job_reader *r, const struct json *v, const char *name, double t)
{
    const struct job *job = r->job;
    double first = job->times.values[0];
    if (t < first) {
        job_refuse(r, v,
                   "%s(%s) cannot be computed, because that time is before the initial time, %s",
                   name, JOB_SHOW(t), JOB_SHOW(first));
        return err_hint(r->err, "use a time from %s to %s", JOB_SHOW(first), JOB_SHOW(job->w_to));
    }
    if (job->period > 0 && !((t - first) / job->period <= JOB_PERIODS_MAX)) {
        job_refuse(r, v,
                   "%s(%s) cannot be computed, because that time is more than %g periods after the "
                   "initial time",
                   name, JOB_SHOW(t), JOB_PERIODS_MAX);
        return err_hint(r->err, "use an earlier time; for the long-term behaviour, request the "
                                "Floquet outputs trace, mu or nu");
    }
    if (job->period == 0 && !(t <= job->w_to)) {
        const char *times = job->w_t_left_out ? "z.t" : "w.t"; /* which says how far z is known */
        job_refuse(r, v, "%s(%s) cannot be computed, because the time span %s ends at %s", name,
                   JOB_SHOW(t), times, JOB_SHOW(job->w_to));
        /* An integer just past the end is a time that a half-open range left out, not an index. */
        double step = (job->w_to - first) / fmax(1, (double)job->times.count - 1);
        if (t == floor(t) && t < (double)job->times.count && t > job->w_to + 1.5 * step)
            return err_hint(r->err, "did you mean %s(t[%s])? Otherwise use a time up to %s", name,
                            JOB_SHOW(t), JOB_SHOW(job->w_to));
        return err_hint(r->err, "use a time from %s to %s, or extend %s to %s", JOB_SHOW(first),
                        JOB_SHOW(job->w_to), times, JOB_SHOW(t));
    }
    return 0;
}

/* A solution of that name at a time, or at each. */
static int check_solution(struct job_reader *r, const struct json *v, const char *name,
                          const struct quantity_of_time *of, double t)
{
    struct job *job = r->job;
    bool is_each = t == EXPR_EACH_TIME;
    if (job->ddz && !job->form && of->vector != VECTOR_START) {
        job_refuse(r, v, "the fundamental solution %s is available only for a linear equation",
                   name);
        return err_hint(r->err,
                        "request z and dz instead, and give their initial conditions in z.start");
    }
    t = is_each ? job->times.values[job->times.count - 1] : t;
    job->last_time = t > job->last_time ? t : job->last_time;
    job->stop_count += is_each ? job->times.count : 1;
    if (job->finds_period)
        return 0; /* the solver will see to the times */
    if (check_time(r, v, name, t))
        return -1;
    job->monodromy |= job->period > 0 && t - job->times.values[0] > job->period;
    return 0;
}

static int check_output_times(struct job_reader *r, const struct json *v, const struct expr *e,
                              const char *const *names)
{
    int rc = 0;
    for (size_t i = 0; i < expr_solution_count(e) && rc == 0; i++) {
        size_t solution;
        double t;
        expr_solution(e, i, &solution, &t);
        if (expr_reduction(e, i))
            rc = check_reduction(r, v, expr_reduction(e, i));
        else if (t != EXPR_EACH_TIME || solution < QUANTITIES_SOLUTIONS) /* not t or w */
            rc = check_solution(r, v, names[solution], &quantities_of_time[solution], t);
    }
    return rc;
}

static int read_field(struct job_reader *r, const struct json *v)
{
    struct job *job = r->job;
    struct job_output *out = &job->outputs[job->output_count];
    const struct expr_scope scope =
        job_output_scope(r, job_has_period(job) && !job_is_general(job));
    size_t of_period = scope.variable_count - job->axis_count;
    struct expr *e;
    if (check_field_name(r, v))
        return -1;
    if (json_type(v) != JSON_STRING && json_type(v) != JSON_NUMBER) {
        job_refuse(r, v, "the output \"%s\" is %s, but must be an expression in double quotes",
                   json_key(v), json_type_name(json_type(v)));
        return err_hint(r->err, "for example, write \"%s\": \"1 + z(t[%zu])\"", json_key(v),
                        job->times.count - 1);
    }
    if (job_read_expr(r, v, &scope, &out->text, &e)) {
        if (!needs_period(r, v))
            return -1;
        if (job->ddz && !job->form) {
            job_refuse(
                r, v,
                "the outputs " QUANTITIES_OF_PERIOD_TEXT
                " need a linear equation, but the expression in ddz is not recognised as linear");
            return err_hint(r->err,
                            "write ddz as a linear function of z and dz, such as -(a + q*w)*z; for "
                            "a nonlinear equation, request z(T) or max(abs(z)) instead");
        }
        job_refuse(r, v,
                   "the outputs " QUANTITIES_OF_PERIOD_TEXT
                   " need a periodic drive, but the job states no period for w");
        return err_hint(r->err, "add the period to w, as in \"period\": \"pi\"");
    }
    snprintf(out->name, sizeof out->name, "%s", field_name(v));
    int rc = expr_is_series(e) ? check_series(r, v) : 0;
    job->output_count++;
    rc = rc ? rc : check_values(r, v);
    rc = rc ? rc : check_output_times(r, v, e, scope.solutions);
    job_note_axes(job, e, of_period, expr_fixes);
    for (size_t i = 0; rc == 0 && i < of_period; i++)
        job->monodromy |= expr_uses(e, i) != 0;
    expr_destroy(e);
    return rc;
}

/* The model's builder reads the expression. */
static int read_system_field(struct job_reader *r, const struct json *v)
{
    struct job_output *out = &r->job->outputs[r->job->output_count];
    struct model_text text;
    if (check_field_name(r, v) || job_read_text(r, v, NULL, &text))
        return -1;
    snprintf(out->name, sizeof out->name, "%s", field_name(v));
    out->text = (char *)text.text;
    r->job->output_count++;
    return 0;
}

static int refuse_no_output(struct job_reader *r, const struct json *v)
{
    job_refuse(r, v, "the job does not list any output");
    if (r->job->system)
        return err_hint(r->err,
                        "name a quantity to store, as in \"output\": {\"F\": \"x(t[-1])\"}");
    return err_hint(r->err, "name a quantity to store, as in \"output\": {\"F\": \"z(t[%zu])\"}",
                    r->job->times.count - 1);
}

static int read_fields(struct job_reader *r, const struct json *v,
                       int (*read)(struct job_reader *r, const struct json *field))
{
    struct job *job = r->job;
    if (json_type(v) == JSON_STRING) {
        job->outputs = mem_alloc(1, sizeof *job->outputs);
        return read(r, v);
    }
    if (json_length(v) > JOB_OUTPUTS_MAX) {
        job_refuse(r, v, "the job has %zu outputs; the limit is %d", json_length(v),
                   JOB_OUTPUTS_MAX);
        return err_hint(r->err, "split the outputs among several jobs");
    }
    job->outputs = mem_alloc(json_length(v), sizeof *job->outputs);
    for (const struct json *field = json_first(v); field; field = json_next(field))
        if (!(json_key(field) && job_is_comment(field)) && read(r, field))
            return -1;
    return job->output_count == 0 ? refuse_no_output(r, v) : 0;
}

int job_read_system_output(struct job_reader *r, const struct json *v)
{
    if (read_fields(r, v, read_system_field) || job_build_system(r, v))
        return -1;
    return check_times_table(r, v) || check_values(r, v) ? -1 : 0;
}

static int read_sliced_outputs(struct job_reader *r, const struct json *v)
{
    struct job *job = r->job;
    if (job_settle_z(r, json_parent(v)))
        return -1;
    uint32_t outer = job->outer;
    job->last_time = job->times.values[0];
    if (read_fields(r, v, read_field))
        return -1;
    return job->outer != outer ? job_settle_z(r, json_parent(v)) : 0; /* times name axes */
}

static void forget_outputs(struct job *job)
{
    for (size_t i = 0; i < job->output_count; i++)
        mem_free(job->outputs[i].text);
    mem_free(job->outputs);
    job->outputs = NULL;
    job->output_count = job->stop_count = 0;
    job->series = 0;
    job->monodromy = false;
}

#define KEYWORD_OF(kind, observer, keyword, syntax) keyword,

/* Whether an output names something that only a model computes. */
static bool names_model_output(const struct job *job, const struct json *v)
{
    static const char *const words[] = {"multiplier", "quasienergy", "diff",
                                        TRAJECTORY_OBSERVABLES(KEYWORD_OF)};
    for (const struct json *field = json_first(v); field; field = json_next(field))
        for (size_t i = 0; json_string(field) && i < sizeof words / sizeof *words; i++)
            if (words[i] != NULL && job_names_use(job->names, json_string(field), words[i]) &&
                job_find_axis(job, words[i]) < 0 && !job_names_find(job->names, words[i]))
                return true;
    return false;
}

/* A model may be integrated beyond the job's times, which the y/w/z form does not allow. */
static bool stays_within_times(const struct job *job)
{
    const struct model *m = job->model;
    for (size_t i = 0; !job_has_period(job) && i < m->observable_count; i++) {
        node_id time = m->observable[i].time;
        if (time != NODE_NONE && m->graph.node[time].op == NODE_CONSTANT &&
            m->graph.node[time].value > job->w_to)
            return false;
    }
    return true;
}

/* Values and series that slices refuse are mistakes, for which their messages have the remedy. */
static bool extends_slices(const struct model *m)
{
    bool has_other = false;
    for (size_t i = 0; i < m->observable_count; i++) {
        if (m->observable[i].kind == OBSERVE_NU)
            return false;
        has_other |= m->observable[i].kind > OBSERVE_LNABS;
    }
    return has_other;
}

/* What slices cannot compute is offered to the model. If that refuses it too, the message is the
 * model's only if the job plainly asks for one. */
int job_read_output(struct job_reader *r, const struct json *v)
{
    struct job *job = r->job;
    if (job->event_count == 0 && read_sliced_outputs(r, v) == 0)
        return 0;
    const struct err sliced = job->event_count == 0 ? *r->err : (struct err){0};
    bool is_meant = job->event_count > 0 || names_model_output(job, v);
    forget_outputs(job);
    if (job_settle_start(r, json_parent(v)) == 0 && read_fields(r, v, read_system_field) == 0 &&
        job_build_response(r, v) == 0 && check_times_table(r, v) == 0 && check_values(r, v) == 0 &&
        (is_meant || (stays_within_times(job) && extends_slices(job->model))))
        return 0;
    if (!is_meant)
        *r->err = sliced;
    return -1;
}
