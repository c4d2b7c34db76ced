/* Why a value at a point is missing. Where `hillsweep run` gives a cause, the page has the same
 * words. */
#include "client/page/module/page.h"

#include "client/library/plan.h"
#include "common/executor/search_query.h"
#include "common/job/search_keys.h"

#include <math.h>
#include <string.h>

/* The library's message counts the failed points, and gives the reason after a colon. */
static const char *find_reason(const struct hillsweep_error *error)
{
    const char *colon = strchr(error->text, ':');
    return colon != NULL ? colon + 2 : "the point has failed";
}

static bool is_call(const char *text, const char *opening)
{
    return strncmp(text, opening, strlen(opening)) == 0;
}

/* The solver keeps no cause for a value that is NaN by its definition. */
static const char *explain_undefined(const struct job_output *output)
{
    if (output->section_length > 0)
        return "the solution never crosses the section";
    if (is_call(output->text, "first(") || is_call(output->text, "last("))
        return "the condition never holds";
    return "it is undefined, like a value after a stop, or the time of a condition that never "
           "holds";
}

/* Returns the cause for value `at` of an output, or "" if it is not missing. page_points must have
 * solved the single point (q, a) just before, with its errors. */
EXPORT const char *page_cause(struct page *p, double q, double a, size_t output, size_t at)
{
    const struct job *job = plan_get_job(p->job);
    const struct arrays *point = &p->points;
    if (!isnan(point->value[output][at]))
        return "";
    if (point->status[0] == HILLSWEEP_POINT_FAILED)
        return find_reason(&p->error);
    buf_clear(&p->text);
    if (job_has_unknowns(job))
        search_query_explain(job, (double[]){q, a}, &p->text);
    if (p->text.len == 0 && isinf(point->error[output][at])) {
        buf_str(&p->text, "the error is infinite; ");
        cause_describe(plan_get_last_causes(), &p->text);
    }
    return p->text.len > 0 ? buf_text(&p->text) : explain_undefined(&job->outputs[output]);
}
