/* See internal.h: the period of the equation, which w or z may have. It is a number, or to be found
 * by the solver: where the job says so, and where an output needs one that nobody has given. */
#include "common/job/internal.h"

#include <string.h>

bool job_has_period(const struct job *job)
{
    return job->period > 0 || job->finds_period;
}

static bool is_own(const struct job *job, const char *name)
{
    return job_find_axis(job, name) >= 0 || job_names_find(job->names, name);
}

/* Whether an output has a word that belongs to a period, and is no name of the user's. */
static bool asks_for_one(const struct job *job, const struct json *root)
{
    static const char *const words[] = {"trace",  "mu",         "nu",         "stable",
                                        "period", "multiplier", "quasienergy"};
    const struct json *output = json_get(root, "output");
    for (const struct json *v = output ? json_first(output) : NULL; v; v = json_next(v))
        for (size_t i = 0; json_string(v) && i < sizeof words / sizeof words[0]; i++)
            if (job_names_use(job->names, json_string(v), words[i]) && !is_own(job, words[i]))
                return true;
    return false;
}

/* Whether w is a formula at all times. */
static bool is_exact(const struct json *w)
{
    const struct json *kind = json_get(w, "interpolation");
    return !json_get(w, "table") && !json_get(w, "file") &&
           (!kind || (json_string(kind) && strcmp(json_string(kind), "exact") == 0));
}

static const struct json *get_member(const struct json *root, const char *key)
{
    const struct json *v = json_get(root, key);
    return v && json_type(v) == JSON_OBJECT ? v : NULL;
}

int job_settle_period(struct job_reader *r, const struct json *root)
{
    struct job *job = r->job;
    const struct json *w = get_member(root, "w"), *z = get_member(root, "z");
    const struct json *in_w = w ? json_get(w, "period") : NULL,
                      *in_z = z ? json_get(z, "period") : NULL, *given = in_w ? in_w : in_z;
    if (in_w && in_z) {
        job_refuse_key(r, in_z, "the period is given twice, as w.period and as z.period");
        return err_hint(r->err, "remove one of the two");
    }
    if (given && json_string(given) && strcmp(json_string(given), "find") == 0) {
        job->finds_period = true;
        if (!w || is_exact(w))
            return 0;
        job_refuse(
            r, given,
            "the period cannot be found automatically, because w is a table or is interpolated");
        return err_hint(r->err, "state the period as a number, as in \"period\": 3.2");
    }
    job->finds_period = !given && (!w || is_exact(w)) && asks_for_one(job, root);
    job->period_in_z = in_z != NULL;
    return in_z ? job_read_period(r, in_z) : 0;
}

int job_read_period(struct job_reader *r, const struct json *v)
{
    if (r->job->finds_period)
        return 0;
    if (job_read_number(r, v, &r->job->period))
        return -1;
    if (r->job->period > 0)
        return 0;
    job_refuse(r, v, "the period is %s, but must be positive", JOB_SHOW(r->job->period));
    return err_hint(r->err, "state the period of w, such as \"period\": \"pi\"");
}
