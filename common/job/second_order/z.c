/* See internal.h: step 3 of a job, z: start, times, and the equation. The table is read from top
 * to bottom; w stands above it. */
#include "common/job/internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int read_z_start(struct job_reader *r, const struct json *v)
{
    const struct expr_scope scope = job_scope(r, NULL, 0);
    if (json_length(v) != 2) {
        job_refuse(r, v,
                   "\"start\" has %zu value%s, but must have two: the initial values of z and of "
                   "its derivative dz",
                   json_length(v), json_length(v) == 1 ? "" : "s");
        return err_hint(r->err, "for example, write \"start\": [1, 0]");
    }
    for (size_t i = 0; i < 2; i++) {
        const struct json *e = json_at(v, i);
        if (json_type(e) != JSON_NUMBER && json_type(e) != JSON_STRING) {
            job_refuse(r, e, "this value must be a number or an expression, not %s",
                       json_type_name(json_type(e)));
            return err_hint(r->err, "for example, write \"start\": [\"1/sqrt(2*sqrt(a))\", 0]");
        }
        if (job_read_expr(r, e, &scope, &r->job->z_start[i], NULL))
            return -1;
    }
    return 0;
}

/* The place of time k: its element in a list, else "from" or "to". */
static int refuse_time(struct job_reader *r, const struct json *v, size_t k, const char *text)
{
    const struct job_values *x = &r->job->times;
    if (x->listed)
        job_refuse_at(r, v, k, "%s", text);
    else
        job_refuse(r, k > 0 ? json_get(v, "to") : json_get(v, "from"), "%s", text);
    return -1;
}

/* With a period times may go on beyond w.t, which has to have one period from the first of them. */
static int check_first_period(struct job_reader *r, const struct json *v)
{
    const struct job *job = r->job;
    double t = job->times.values[0];
    char text[200];
    if (job_spans_period(job, t))
        return 0;
    snprintf(text, sizeof text,
             "the drive must be known for a whole period after the initial time %s, but its time "
             "span is only w.t = [%s, %s]",
             JOB_SHOW(t), JOB_SHOW(job->w_from), JOB_SHOW(job->w_to));
    refuse_time(r, v, 0, text);
    return err_hint(r->err, "start the times z.t at %s, or change w.t to [%s, %s]",
                    JOB_SHOW(job->w_from), JOB_SHOW(t), JOB_SHOW(t + job->period));
}

static int check_times_in_w(struct job_reader *r, const struct json *v)
{
    const struct job *job = r->job;
    const double *t = job->times.values;
    char text[200];
    bool has_w = job->w_is || job->table_t;
    for (size_t k = 0; has_w && k < job->times.count; k++) {
        if (t[k] >= job->w_from && t[k] <= job->w_to)
            continue;
        bool early = t[k] < job->w_from;
        size_t at = early || job->times.listed ? k : job->times.count - 1;
        snprintf(text, sizeof text, "the time %s is %s the time span of the drive, w.t = [%s, %s]",
                 JOB_SHOW(t[at]), early ? "before" : "after", JOB_SHOW(job->w_from),
                 JOB_SHOW(job->w_to));
        refuse_time(r, v, at, text);
        return err_hint(r->err, "%s the times z.t at %s, or extend w.t to %s",
                        early ? "start" : "end", JOB_SHOW(early ? job->w_from : job->w_to),
                        JOB_SHOW(t[at]));
    }
    return 0;
}

/* 10 is [0, 10]. */
static int read_times(struct job_reader *r, const struct json *v, struct job_values *x)
{
    double pair[2];
    if (json_type(v) == JSON_ARRAY || json_type(v) == JSON_OBJECT)
        return job_read_values(r, v, JOB_TIMES_MAX, x);
    if (job_read_span(r, v, &pair[0], &pair[1]))
        return -1;
    *x = (struct job_values){.values = mem_alloc(2, sizeof *x->values), .count = 2, .listed = true};
    memcpy(x->values, pair, sizeof pair);
    return 0;
}

bool job_find_span(struct job_reader *r, const struct json *root, double *from, double *to)
{
    struct job_reader aside = *r;
    struct job_values x = {0};
    const struct json *t = json_get(json_get(root, "z"), "t");
    aside.err = NULL;
    if (!t || json_type(t) == JSON_NULL || json_type(t) == JSON_BOOL || read_times(&aside, t, &x)) {
        mem_free(x.values);
        return false;
    }
    *from = job_first_value(&x);
    *to = x.listed ? x.values[x.count - 1] : x.to;
    mem_free(x.values);
    return x.count > 1; /* whether they increase, z.t itself will say */
}

int job_refuse_span(struct job_reader *r, const struct json *z)
{
    const struct json *t = json_get(z, "t");
    struct job_values x = {0};
    if (!t || json_type(t) == JSON_NULL || json_type(t) == JSON_BOOL) {
        job_refuse_missing(r, z, "t", "z has no output times (the key \"t\" is missing)");
    } else {
        int rc = read_times(r, t, &x);
        free(x.values);
        if (rc)
            return -1;
        job_refuse(r, t, "z.t has only one time, but needs a first and a last time");
    }
    return err_hint(
        r->err, "give a range of times, as in \"t\": {\"from\": 0, \"to\": 10, \"count\": 201}");
}

static int read_z_t(struct job_reader *r, const struct json *v)
{
    struct job_values *x = &r->job->times;
    if (read_times(r, v, x))
        return -1;
    job_fill_values(x);
    if (x->listed && job_check_increasing(r, v, x->values, x->count))
        return x->values[x->count - 1] < x->values[0]
                   ? err_hint(r->err, "to integrate backward, substitute -t for t in the equation")
                   : -1;
    for (size_t k = 1; k < x->count; k++)
        if (!(x->values[k] > x->values[k - 1])) {
            char text[128];
            snprintf(text, sizeof text, "the %zu times from %s to %s do not increase", x->count,
                     JOB_SHOW(x->from), JOB_SHOW(x->to));
            refuse_time(r, v, x->count - 1, text);
            return err_hint(r->err, "make \"to\" greater than \"from\", or use \"count\": 1");
        }
    if (r->job->finds_period || !(r->job->w_is || r->job->table_t))
        return 0;
    return r->job->period > 0 ? check_first_period(r, v) : check_times_in_w(r, v);
}

static int read_u(struct job_reader *r, const struct json *v)
{
    return job_read_drive_expr(r, v, &r->job->u);
}

static int read_v(struct job_reader *r, const struct json *v)
{
    return job_read_drive_expr(r, v, &r->job->v);
}

static int read_damping(struct job_reader *r, const struct json *v)
{
    return job_read_drive_expr(r, v, &r->job->damping);
}

/* ---- z'' as an expression ---- */

enum { DDZ_T, DDZ_Z, DDZ_DZ, DDZ_W, DDZ_Y, DDZ_NAMES_MAX = DDZ_Y + JOB_VARIABLES_MAX };

/* Lists what ddz may use beside the axes, the background last. Returns how many there are. */
static size_t list_ddz_names(const struct job *job, const char *names[DDZ_NAMES_MAX])
{
    static const char *const known[] = {
        [DDZ_T] = "t", [DDZ_Z] = "z", [DDZ_DZ] = "dz", [DDZ_W] = "w"};
    const char *drive[JOB_DRIVE_NAMES];
    size_t count = job_drive_names(job, drive);
    memcpy(names, known, sizeof known);
    memcpy(names + DDZ_Y, drive + 1, (count - 1) * sizeof *names);
    return DDZ_Y + count - 1;
}

/* u, v and damping are the form's that ddz takes the place of. */
static int refuse_form(struct job_reader *r, const struct json *z)
{
    static const char *const names[] = {"u", "v", "damping"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const struct json *v = json_get(z, names[i]);
        if (!v)
            continue;
        job_refuse_key(r, v,
                       "the key \"%s\" cannot be combined with the key \"ddz\", which already "
                       "gives the whole equation",
                       names[i]);
        return err_hint(
            r->err,
            "include this coefficient in ddz, as in \"-0.1*dz - (t + a + q*w)*z\", or remove ddz");
    }
    return 0;
}

/* names: of the equation, the background's last. */
static bool uses_background(uint64_t uses, size_t names)
{
    for (size_t i = DDZ_Y; i < names; i++)
        if ((uses >> i & 1) != 0)
            return true;
    return false;
}

static int check_ddz(struct job_reader *r, const struct json *v, uint64_t uses, size_t names)
{
    struct job *job = r->job;
    const struct json *root = json_parent(json_parent(v));
    if ((uses >> DDZ_W & 1) != 0 && !job->w_is && !job->table_t) {
        job_refuse_missing(
            r, root, "w",
            "the expression for z'' (ddz) uses w, but the job has no key \"w\" that defines it");
        return err_hint(r->err,
                        "define the drive, as in \"w\": {\"is\": \"cos(2*t)\", \"t\": [0, 12]}");
    }
    if (uses_background(uses, names) && !job_has_y(job)) {
        job_refuse_missing(
            r, root, "y",
            "the expression for z'' (ddz) uses y, but the job has no key \"y\" that defines it");
        return err_hint(r->err,
                        "define y, as in \"y\": {\"f\": \"1\", \"t\": [0, 20], \"start\": [1, 0]}");
    }
    return 0;
}

/* ddz may go without w; then its span is that of the times. */
static int read_ddz(struct job_reader *r, const struct json *v)
{
    const char *names[DDZ_NAMES_MAX];
    size_t count = list_ddz_names(r->job, names);
    const struct expr_scope scope = job_scope(r, names, count);
    uint64_t uses;
    if (refuse_form(r, json_parent(v)) || job_read_expr(r, v, &scope, &r->job->ddz, &uses))
        return -1;
    return check_ddz(r, v, uses, count);
}

/* What belongs to a period needs no times. */
static int make_times(struct job_reader *r, const struct json *z)
{
    struct job *job = r->job;
    if (job->times.count > 0)
        return 0;
    if (!job_has_period(job)) {
        job_refuse_missing(r, z, "t", "z has no output times (the key \"t\" is missing)");
        return err_hint(
            r->err,
            "give a range of times, as in \"t\": {\"from\": 0, \"to\": 10, \"count\": 201}");
    }
    job->times =
        (struct job_values){.values = mem_alloc(1, sizeof(double)), .count = 1, .listed = true};
    job->times.values[0] = job->w_from;
    return 0;
}

/* A job without w: it is zero over the times of z. */
static int make_w(struct job_reader *r, const struct json *z)
{
    struct job *job = r->job;
    if (job->w_is || job->table_t)
        return 0;
    if (!job->ddz) {
        job_refuse_missing(r, json_parent(z), "w",
                           "the job has no key \"w\", which defines the drive");
        return err_hint(r->err,
                        "define the drive, as in \"w\": {\"is\": \"cos(2*t)\", \"t\": [0, 12]}");
    }
    if (job->times.count < 2 && !job_has_period(job)) {
        job_refuse(r, json_get(z, "t"), "the final time of z is not given");
        return err_hint(
            r->err,
            "give a range of times, as in \"t\": {\"from\": 0, \"to\": 10, \"count\": 201}");
    }
    job->w_is = mem_strdup("0");
    job->w_t_left_out = true;
    job->w_from = job->times.values[0];
    job->w_to =
        job_has_period(job) ? job->w_from + job->period : job->times.values[job->times.count - 1];
    return 0;
}

/* Known since job_settle_period. */
static int read_period(struct job_reader *r, const struct json *v)
{
    (void)r, (void)v;
    return 0;
}

static const struct job_key z_keys[] = {
    {"ddz", JOB_EXPRESSION, read_ddz, "\"ddz\": \"-a*dz - q*sin(z)\"", false},
    {"start", JOB_TYPE(ARRAY), read_z_start, "\"start\": [1, 0]", false},
    {"t", JOB_VALUES | JOB_EXPRESSION, read_z_t, "\"t\": {\"from\": 0, \"to\": 10, \"count\": 201}",
     false},
    {"period", JOB_EXPRESSION, read_period, "\"period\": \"find\"", false},
    {"u", JOB_EXPRESSION, read_u, "\"u\": \"0\"", false},
    {"v", JOB_EXPRESSION, read_v, "\"v\": \"1\"", false},
    {"damping", JOB_EXPRESSION, read_damping, "\"damping\": \"0.1\"", false},
};
static const struct job_level z_level = JOB_LEVEL("z", z_keys);

int job_read_z(struct job_reader *r, const struct json *v)
{
    if (!r->job->w_is && !r->job->table_t && !json_get(v, "ddz"))
        return make_w(r, v);
    return job_read_keys(r, v, &z_level) || make_times(r, v) || make_w(r, v) ? -1 : 0;
}
