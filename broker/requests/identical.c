/* Finds the job that a repeated script continues instead of submitting it again. */
#include "broker/requests/internal.h"

#include "broker/results/summary.h"
#include "common/simd/crc32c.h"

/* Points that were given up after crashes of workers may succeed in a new job. */
static bool can_continue(struct server *s, const struct catalogue_job *e, bool is_last)
{
    struct queue_job_info info;
    if (e->stage == CATALOGUE_SUBMITTED)
        return true;
    if (!e->has_current_revision || scheduler_job_info(s->queue, s->now_ms, e->id, &info) != 0)
        return false;
    if (info.state != JOB_DONE)
        return info.state == JOB_QUEUED || info.state == JOB_RUNNING;
    return is_last && (e->failure == NULL || !point_failure_is_abandoned(e->failure->reason));
}

static bool has_document(const struct catalogue_job *e, const struct buf *document)
{
    struct buf own AUTO_FINI = {0};
    return summary_write_document(e->job, &own, NULL) == 0 && own.len == document->len &&
           memcmp(own.data, document->data, own.len) == 0;
}

const struct catalogue_job *identical_find(struct server *s, const char *user,
                                           const struct job *job)
{
    struct buf document AUTO_FINI = {0};
    job_encode_stored(job, &document);
    const uint32_t crc = crc32c(0, document.data, document.len);
    const struct catalogue_job *found = NULL;
    bool is_last = true;
    for (size_t i = catalogue_count(s->catalogue); i > 0 && found == NULL; i--) {
        const struct catalogue_job *e = catalogue_at(s->catalogue, i - 1);
        if (e->stage == CATALOGUE_DELETED || strcmp(e->owner, user) != 0)
            continue;
        if (e->document_crc == crc && can_continue(s, e, is_last) && has_document(e, &document))
            found = e;
        is_last = false;
    }
    return found;
}
