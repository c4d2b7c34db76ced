/* Makes jobs of uploaded documents, within the quotas. */
#include "broker/requests/internal.h"

#include "common/simd/crc32c.h"
#include "common/job/parameter_table.h"
#include "common/protocol/revision.h"
#include <inttypes.h>
#include <time.h>

const void *submit_find_upload(struct request *r, uint64_t key, size_t *len)
{
    const void *document = uploads_get(r->s->uploads, access_own_id(r->from, key), len);
    int64_t bytes = message_get_integer(r->args, "bytes", -1);
    int64_t crc = message_get_integer(r->args, "crc32c", -1);
    if (!document || bytes != (int64_t)*len || crc != (int64_t)crc32c(0, document, *len)) {
        err_set(&r->err, ERR_OTHER, "the upload of the job is incomplete");
        err_hint(&r->err, "submit the job again");
        return NULL;
    }
    return document;
}

/* Checks what one job may take, and all jobs together. */
static int check_quota(struct request *r, const char *user, const struct job *job)
{
    enum { JOBS_MAX = 10000 };
    static const uint64_t documents_max = (uint64_t)1 << 30;
    const struct server_config *config = r->s->config;
    double hours = job_point_cost_ns(job) * (double)job_points(job) / 3.6e12;
    if (hours > config->quota_hours) {
        err_set(&r->err, ERR_JOB_REFUSED,
                "solving %" PRIu64 " points would take about %.3g processor hours, but this broker "
                "allows only %.3g per job",
                job_points(job), hours, config->quota_hours);
        return err_hint(
            &r->err,
            "use fewer points or a shorter time span, or restart the broker with a larger --quota");
    }
    const struct catalogue_usage used = catalogue_measure(r->s->catalogue, user);
    if (used.jobs >= JOBS_MAX) {
        err_set(&r->err, ERR_JOB_REFUSED, "the queue is full: it holds %zu unfinished jobs",
                used.jobs);
        return err_hint(&r->err, "wait until some have finished, or cancel some");
    }
    if (used.bytes < documents_max)
        return 0;
    err_set(&r->err, ERR_JOB_REFUSED,
            "the broker has no room for another job: the definitions of the jobs that are yours or "
            "unfinished take %" PRIu64 " MiB",
            used.bytes >> 20);
    return err_hint(&r->err, "delete old jobs with `hillsweep delete JOB`");
}

static int check_revision(struct request *r, int64_t revision)
{
    if (revision == REVISION_SOLVER)
        return 0;
    return err_set(&r->err, ERR_JOB_REFUSED,
                   "the reused results have solver revision %" PRId64 ", but the broker has %d",
                   revision, REVISION_SOLVER);
}

/* These conditions may change while a job is validated, so they are checked before and after. */
static int check_acceptance(struct request *r, uint64_t key)
{
    struct server *s = r->s;
    if (catalogue_get_by_key(s->catalogue, key)) {
        err_set(&r->err, ERR_OTHER,
                "the identifier of this submission (the field \"key\" of the request) is already "
                "used by another user's job");
        return err_hint(&r->err, "submit the job again");
    }
    const char *stalled = scheduler_stall_reason(s->queue);
    if (stalled) {
        err_set(&r->err, ERR_STORAGE, "the broker cannot store a job now: %s", stalled);
        return err_hint(&r->err, "submit the job again once the broker's disk is usable; to free "
                                 "space, delete old jobs with `hillsweep delete`");
    }
    if (s->config->results && catalogue_at(s->catalogue, 0))
        return err_set(&r->err, ERR_JOB_REFUSED,
                       "this broker was started by `hillsweep run`, and accepts only that one job");
    return 0;
}

/* Answers with the status of an existing job, once that job is durable. */
static void answer_with_job(struct request *r, const struct catalogue_job *job)
{
    if (job->stage == CATALOGUE_READY)
        reply_json(r->s, r->from, r->tag, job_status_format(r->s, job));
    else
        answer_submission(r, job->id);
}

int submit_store(struct request *r, const struct submit_terms *terms, struct job *job)
{
    struct server *s = r->s;
    const uint64_t key = terms->key;
    const uint64_t bytes =
        parameter_table_bytes(job) + (uint64_t)(terms->reused_bytes > 0 ? terms->reused_bytes : 0);
    FILE *attachment = bytes > 0 ? attach_take(r, key, bytes) : NULL;
    char user[KEY_NAME_MAX + 1];
    auth_name(s->auth, r->from->user, user);
    const struct catalogue_job *identical =
        terms->may_continue ? identical_find(s, user, job) : NULL;
    if (identical)
        answer_with_job(r, identical);
    if (identical || (bytes > 0 && !attachment) || check_acceptance(r, key) ||
        check_revision(r, terms->reused_revision) || check_quota(r, user, job)) {
        if (attachment)
            fclose(attachment);
        job_destroy(job);
        return identical ? 0 : -1;
    }
    struct catalogue_job *e = catalogue_add(s->catalogue, storage_next_job(s->storage), job);
    e->key = key;
    e->setup_ns = terms->setup_ns;
    e->priority = terms->priority;
    auth_name(s->auth, r->from->user, e->owner);
    e->submitted_s = (int64_t)time(NULL);
    answer_submission(r, e->id);
    storage_submit(s->storage, e->id, key, e->priority, e->owner, job, attachment);
    return 0;
}

int submit_run(struct request *r)
{
    struct server *s = r->s;
    uint64_t key = strtoull(message_get_string(r->args, "key", "0"), NULL, 16);
    if (key == 0)
        return err_set(
            &r->err, ERR_OTHER,
            "the client's request to submit a job is invalid: it lacks the field \"key\"");
    struct catalogue_job *known = catalogue_get_by_key(s->catalogue, key);
    if (known && access_owns_job(s, r->from, known)) { /* repeated: the first one counts */
        answer_with_job(r, known);
        return 0;
    }
    attach_keep(r, key);
    if (validation_is_pending(r, key))
        return 0;
    int64_t priority;
    if (check_acceptance(r, key) || request_get_priority(r, 0, &priority))
        return -1;
    const struct submit_terms terms = {
        .key = key,
        .priority = (int32_t)priority,
        .reused_bytes = message_get_integer(r->args, "reused_bytes", 0),
        .reused_revision = message_get_integer(r->args, "reused_revision", REVISION_SOLVER),
        .may_continue = message_get_bool(r->args, "continue", false)};
    size_t len;
    const void *document = submit_find_upload(r, key, &len);
    return document ? validation_begin(r, &terms, document, len) : -1;
}
