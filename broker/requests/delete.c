/* Deletes jobs with their results: on request, and those that ended longer ago than `--keep`. */
#include "broker/requests/internal.h"

#include "common/base/log.h"

#include <inttypes.h>
#include <limits.h>
#include <sys/stat.h>
#include <time.h>

void delete_job(struct server *s, struct catalogue_job *job)
{
    uint32_t id = job->id;
    scheduler_job_remove(s->queue, s->now_ms, id);
    assembly_forget_pieces(s->assembly, id, ASSEMBLY_ALL_TILES);
    catalogue_end(job);
    storage_delete(s->storage, id); /* its entry here goes when the files are removed */
    job->stage = CATALOGUE_DELETED;
    deleted_jobs_add(catalogue_deleted(s->catalogue), id, job->owner, job->job->name);
}

int64_t delete_time_s(const struct server *s, const struct catalogue_job *job)
{
    return s->config->keep_s > 0 && job->finished_s > 0 ? job->finished_s + s->config->keep_s : 0;
}

/* The broker may have started under a wrong clock. The last time at which a job was added or has
 * ended therefore counts as an earlier look at the clock. */
static void look_at_start(struct server *s)
{
    char copies[PATH_MAX];
    struct stat st;
    snprintf(copies, sizeof copies, "%s/copies", s->config->data);
    if (stat(copies, &st) == 0)
        steady_look(&s->clock, st.st_ctime, s->now_ms);
    if (steady_look(&s->clock, time(NULL), s->now_ms) != 0)
        log_info("the automatic deletion of old jobs (--keep) begins in an hour, in case the "
                 "system clock is wrong");
}

void delete_expired(struct server *s)
{
    enum { LOOK_MS = 60000 };
    if (s->config->keep_s == 0 || s->now_ms < s->expired_ms)
        return;
    s->expired_ms = s->now_ms + LOOK_MS;
    if (!s->clock.begun)
        look_at_start(s);
    int64_t now_s = time(NULL), jump_s = steady_look(&s->clock, now_s, s->now_ms);
    if (jump_s != 0)
        log_warnx("the system clock jumped by %" PRId64
                  " s; as a precaution, the broker suspends the automatic deletion of old jobs "
                  "(--keep) for an hour",
                  jump_s);
    if (!steady_holds(&s->clock, s->now_ms))
        return;
    struct catalogue_job *job;
    for (size_t i = 0; (job = catalogue_at(s->catalogue, i)); i++) {
        int64_t at = delete_time_s(s, job);
        if (job->stage != CATALOGUE_READY || at == 0 || at > now_s)
            continue;
        log_info("job deleted job=%u owner=%s: it has been stored for longer than --keep allows",
                 job->id, job->owner);
        delete_job(s, job);
    }
}
