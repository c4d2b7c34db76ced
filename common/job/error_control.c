/* See error_control.h. */
#include "common/job/error_control.h"

#include "common/job/internal.h"
#include "common/job/noise_key.h"
#include "common/job/search_keys.h"
#include "common/model/averages.h"
#include <string.h>

#define KEY "error_control"

enum control { CONTROL_GLOBAL, CONTROL_LOCAL, CONTROL_STATISTICAL };

static const char *const names[] = {[CONTROL_GLOBAL] = "global",
                                    [CONTROL_LOCAL] = "local",
                                    [CONTROL_STATISTICAL] = "statistical",
                                    NULL};

const char *error_control_name(const struct job *job)
{
    if (job->has_statistical_control)
        return names[CONTROL_STATISTICAL];
    return job->has_local_control ? names[CONTROL_LOCAL] : NULL;
}

bool error_control_gives_statistical_error(const struct job *job, size_t output)
{
    return job->has_statistical_control || job_has_noise(job) ||
           expr_mentions(job->outputs[output].text, "lyapunov");
}

/* Newton's method accepts a solution by its errors, whereas a range only needs signs. */
bool error_control_may_be_local(const struct job *job)
{
    return !job_has_unknowns(job) ||
           (!job->search->text.is_steady && job->search->text.find.scan_count > 0);
}

bool error_control_is_statistical(const struct json *root)
{
    return strcmp(json_get_string(root, KEY, ""), names[CONTROL_STATISTICAL]) == 0;
}

int error_control_read(struct job_reader *r, const struct json *v)
{
    const int picked = job_pick(r, v, names);
    if (picked < 0)
        return -1;
    r->job->has_local_control = picked == CONTROL_LOCAL;
    r->job->has_statistical_control = picked == CONTROL_STATISTICAL;
    r->job->errors &= picked != CONTROL_LOCAL;
    return 0;
}

static int check_statistical(struct job_reader *r, const struct json *v)
{
    const struct job *job = r->job;
    if (job_has_unknowns(job)) {
        job_refuse(r, v, "%s cannot be combined with statistical errors",
                   job_name_search(job, "\"steady\" and \"find\""));
        return err_hint(r->err, "remove the key \"" KEY "\"; \"find\" with a range also accepts "
                                "\"local\", which is faster");
    }
    if (!job->errors) {
        job_refuse(r, v, "\"statistical\" cannot be combined with %s, which stores no errors",
                   job->solver == JOB_GSL ? "the solver \"gsl\"" : "\"errors\": false");
        return err_hint(r->err, "remove one of the two keys, or write \"local\"");
    }
    if (averages_count_outputs(job->model, AVERAGE_ERROR_STATISTICAL) > 0)
        return 0;
    job_refuse(r, v,
               "no output would get a statistical error, because none is a time average such as "
               "mean, rms, std or count, or a formula of time averages alone");
    return err_hint(r->err, "write \"local\" to solve without errors, or request an average; "
                            "without a stop event, a firing rate is count(spike)/end");
}

int error_control_check(struct job_reader *r, const struct json *root)
{
    const struct json *v = json_get(root, KEY);
    if (r->job->has_statistical_control)
        return check_statistical(r, v);
    if (!r->job->has_local_control || error_control_may_be_local(r->job))
        return 0;
    job_refuse(r, v, "local error control omits the errors that a job needs if it has %s",
               job_name_search(r->job, "\"steady\", or \"find\" with a guess"));
    return err_hint(r->err, "remove the key \"" KEY "\"");
}
