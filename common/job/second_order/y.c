/* See internal.h: step 1 of a job, y, a background: y'' + f y = 0, any other second-order equation,
 * or a system with names of its own. */
#include "common/job/internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool job_has_y(const struct job *job)
{
    return job->y_f || job->y_count > 0;
}

size_t job_drive_names(const struct job *job, const char *names[JOB_DRIVE_NAMES])
{
    size_t count = 0;
    names[count++] = "t";
    for (size_t i = 0; i < job->y_count; i++)
        names[count++] = job->y_names[i];
    if (job->y_count == 0) { /* also without y: then there is something better to say */
        names[count++] = "y";
        names[count++] = "dy";
    }
    return count;
}

static int read_f(struct job_reader *r, const struct json *v)
{
    static const char *const names[] = {"t"};
    const struct expr_scope scope = job_scope(r, names, 1);
    return job_read_expr(r, v, &scope, &r->job->y_f, NULL);
}

static int read_rate(struct job_reader *r, const struct json *v, size_t variable)
{
    const char *names[JOB_DRIVE_NAMES];
    const struct expr_scope scope = job_scope(r, names, job_drive_names(r->job, names));
    return job_read_expr(r, v, &scope, &r->job->y_rates[variable], NULL);
}

static int read_ddy(struct job_reader *r, const struct json *v)
{
    struct job *job = r->job;
    job->y_count = 2;
    job->y_names[0] = mem_strdup("y");
    job->y_names[1] = mem_strdup("dy");
    job->y_rates[0] = mem_strdup("dy");
    return read_rate(r, v, 1);
}

static int check_name(struct job_reader *r, const struct json *v)
{
    const struct job *job = r->job;
    const char *name = json_key(v), *where = job_find_axis(job, name) >= 0 ? "grid" : NULL;
    if (job_names_find(job->names, name))
        where = "let";
    if (!where)
        return job_check_name(r, v);
    job_refuse_key(r, v, "the name \"%s\" is defined twice, in \"%s\" and in \"system\"", name,
                   where);
    return err_hint(r->err, "rename one of the two");
}

static int read_system(struct job_reader *r, const struct json *v)
{
    struct job *job = r->job;
    size_t count = 0;
    for (const struct json *m = json_first(v); m; m = json_next(m)) {
        if (job_is_comment(m))
            continue;
        if (check_name(r, m))
            return -1;
        count++;
    }
    if (count == 0 || count > JOB_VARIABLES_MAX) {
        job_refuse(r, v, "\"system\" must define 1 to %d variables, not %zu", JOB_VARIABLES_MAX,
                   count);
        return err_hint(r->err, "give each variable's time derivative, as in \"system\": {\"phi\": "
                                "\"p\", \"p\": \"-sin(phi)\"}");
    }
    for (const struct json *m = json_first(v); m; m = json_next(m))
        if (!job_is_comment(m))
            job->y_names[job->y_count++] = mem_strdup(json_key(m));
    for (size_t i = 0; i < count; i++) {
        const struct json *m = json_get(v, job->y_names[i]);
        if (json_type(m) != JSON_STRING && json_type(m) != JSON_NUMBER) {
            job_refuse(
                r, m,
                "the time derivative of \"%s\" is %s, but must be an expression in double quotes",
                json_key(m), json_type_name(json_type(m)));
            return err_hint(r->err, "for example, write \"%s\": \"-%s\"", json_key(m), json_key(m));
        }
        if (read_rate(r, m, i))
            return -1;
    }
    return 0;
}

static int read_t(struct job_reader *r, const struct json *v)
{
    return job_read_span(r, v, &r->job->y_from, &r->job->y_to);
}

static int refuse_variable(struct job_reader *r, const struct json *v)
{
    const char *names[JOB_VARIABLES_MAX + 1] = {NULL};
    for (size_t i = 0; i < r->job->y_count; i++)
        names[i] = r->job->y_names[i];
    job_refuse_key(r, v, "\"%.64s\" has an initial condition, but is not a variable of \"system\"",
                   json_key(v));
    const char *meant = expr_nearest(json_key(v), names);
    return meant ? err_hint(r->err, "did you mean \"%s\"?", meant)
                 : err_hint(r->err,
                            "add the variable to \"system\", or remove its initial condition");
}

/* By name: {"phi": 1, "p": 0}. */
static int read_named_start(struct job_reader *r, const struct json *v)
{
    struct job *job = r->job;
    for (const struct json *m = json_first(v); m; m = json_next(m)) {
        size_t i = 0;
        while (i < job->y_count && strcmp(job->y_names[i], json_key(m)) != 0)
            i++;
        if (i == job->y_count && !job_is_comment(m))
            return refuse_variable(r, m);
    }
    for (size_t i = 0; i < job->y_count; i++) {
        const char *name = job->y_names[i];
        const struct json *m = json_get(v, name);
        if (!m) {
            job_refuse_missing(r, v, name, "the initial condition of \"%s\" is missing", name);
            return err_hint(r->err, "add it, for example as \"%s\": 0", name);
        }
        if (json_type(m) != JSON_STRING && json_type(m) != JSON_NUMBER) {
            job_refuse(r, m, "the initial condition of \"%s\" is %s, but must be a number", name,
                       json_type_name(json_type(m)));
            return err_hint(r->err, "for example, write \"%s\": 0", name);
        }
        if (job_read_number(r, m, &job->y_start[i]))
            return -1;
    }
    return 0;
}

static int read_start(struct job_reader *r, const struct json *v)
{
    bool is_named = json_type(v) == JSON_OBJECT;
    if (is_named == (json_get(json_parent(v), "system") != NULL))
        return is_named ? read_named_start(r, v) : job_read_pair(r, v, r->job->y_start);
    if (is_named) {
        job_refuse(r, v, "the initial conditions must be two numbers, y and y'");
        return err_hint(r->err, "for example, write \"start\": [1, 0]");
    }
    job_refuse(r, v, "the initial conditions of a system must be given by name");
    return err_hint(r->err, "for example, write \"start\": {\"%s\": 1, ...}", r->job->y_names[0]);
}

static const struct job_key keys[] = {
    {"f", JOB_EXPRESSION, read_f, "\"f\": \"1 + 0.3*cos(1.7*t)\"", false},
    {"ddy", JOB_EXPRESSION, read_ddy, "\"ddy\": \"-sin(y)\"", false},
    {"system", JOB_TYPE(OBJECT), read_system, "\"system\": {\"phi\": \"p\", \"p\": \"-sin(phi)\"}",
     false},
    {"t", JOB_SPAN, read_t, "\"t\": [0, 20]", false},
    {"start", JOB_TYPE(ARRAY) | JOB_TYPE(OBJECT), read_start, "\"start\": [1, 0]", true},
};
static const struct job_level level = JOB_LEVEL("y", keys);

static int check_equation(struct job_reader *r, const struct json *y)
{
    static const char *const names[] = {"f", "ddy", "system", NULL};
    int found = job_find_one(r, y, names);
    if (found != 0)
        return found > 0 ? 0 : -1;
    job_refuse_missing(r, y, "f", "y has no equation");
    return err_hint(r->err,
                    "for y'' + f y = 0, add the coefficient, as in %s; or give an expression for "
                    "y'', as in \"ddy\": \"-sin(y)\"",
                    keys[0].example);
}

int job_read_y(struct job_reader *r, const struct json *v)
{
    struct job *job = r->job;
    if (check_equation(r, v) || job_read_keys(r, v, &level))
        return -1;
    if (json_get(v, "t"))
        return 0;
    if (!job_find_span(r, json_parent(v), &job->y_from, &job->y_to) && !job->finds_period) {
        job_refuse_missing(r, v, "t", "y has no time span");
        return err_hint(r->err, "add one, as in \"t\": [0, 20]");
    }
    job->y_from = job->y_from > 0 ? 0 : job->y_from;
    job->y_t_left_out = true;
    return 0;
}
