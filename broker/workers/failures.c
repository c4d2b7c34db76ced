/* See failures.h. */
#include "broker/workers/failures.h"

#include "common/base/printable.h"
#include <inttypes.h>

/* An abandoned point comes before all others, because it tells that `resume` can help. */
static bool comes_before(const struct point_failure *a, const struct point_failure *b)
{
    const bool is_abandoned = point_failure_is_abandoned(a->reason);
    return is_abandoned == point_failure_is_abandoned(b->reason) ? a->point < b->point
                                                                 : is_abandoned;
}

static void keep_first(struct server *s, struct catalogue_job *job,
                       const struct point_failure *failure)
{
    if (job->failure && !comes_before(failure, job->failure))
        return;
    if (!job->failure)
        job->failure = mem_alloc(1, sizeof *job->failure);
    *job->failure = *failure;
    storage_set_failure(s->storage, job->id, failure);
}

void failures_note(struct server *s, uint32_t id, uint64_t point, struct wire_span reason)
{
    struct catalogue_job *job = catalogue_get(s->catalogue, id);
    struct point_failure failure = {.point = point};
    if (!job || job->stage != CATALOGUE_READY || failure.point >= job_points(job->job))
        return;
    snprintf(failure.reason, sizeof failure.reason, "%.*s", (int)reason.len,
             (const char *)reason.data);
    printable_replace(failure.reason);
    keep_first(s, job, &failure);
}

void failures_note_fatal(struct server *s, struct catalogue_job *job, uint32_t tile, uint32_t index)
{
    struct point_failure failure = {.point = point_failure_locate(job->job, tile, index)};
    snprintf(failure.reason, sizeof failure.reason,
             POINT_FAILURE_ABANDONED
             " repeatedly, or were killed, while solving grid point number %" PRIu64,
             failure.point);
    keep_first(s, job, &failure);
}

void failures_forget(struct server *s, struct catalogue_job *job)
{
    if (!job->failure)
        return;
    *job->failure = (struct point_failure){.point = UINT64_MAX};
    storage_set_failure(s->storage, job->id, job->failure);
}
