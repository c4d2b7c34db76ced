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

/* Returns the cause for value `at` of an output, or "" if it is not missing or is NaN by its
 * definition. page_points must have solved the single point (q, a) just before, with its errors. */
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
    return buf_text(&p->text);
}
