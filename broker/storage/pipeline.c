/* Groups of large results that come in a stream overlap. A group is put to the writer, then its
 * sync; the next groups are put there meanwhile. When the sync has ended, the group is committed
 * and reported (it *lands*), and all groups put since are synced and committed together next. So
 * the disk always has work, and a sync covers all that has come during the last one.
 *
 * After a failure it is unknown what is on the disk of all groups that were put and not committed:
 * they are carried out again from the start, one after the other. */
#include "broker/storage/internal.h"


static void on_writer(void *storage)
{
    struct storage *s = storage;
    pthread_mutex_lock(&s->mutex);
    s->writer_news = true;
    pthread_mutex_unlock(&s->mutex);
    pthread_cond_signal(&s->cond);
}

struct writer *pipeline_writer(struct storage *s)
{
    if (!s->writer) /* on failure groups are written without one */
        s->writer = writer_create(s->disk, on_writer, s, NULL);
    return s->writer;
}

/* --- acceptance ------------------------------------------------------------------------------ */

static bool has_tile(const struct group *g, const struct result *r)
{
    for (; g; g = g->next)
        if (plan_has(g, r->job, r->tile))
            return true;
    return false;
}

static bool is_new(const struct storage *s, const struct group *g, size_t i)
{
    const struct entry *e = &g->entries[i];
    const struct storage_job *j = e->job;
    if (!e->fits || !j || j->over || j->folder.lost || j->tiles_changed ||
        j->durable[e->result->tile])
        return false;
    if (i > 0 && e->result->job == e[-1].result->job && e->result->tile == e[-1].result->tile)
        return false;
    return !has_tile(s->under_way, e->result) && !has_tile(s->ahead, e->result);
}

bool pipeline_accepts(const struct storage *s, const struct group *g)
{
    size_t bytes = 0;
    for (const struct order *o = g->orders; o; o = o->next) {
        if (o->type != ORDER_RESULT && o->type != ORDER_FRONTIER)
            return false;
        bytes += o->result_bytes;
    }
    if (bytes < s->long_bytes || s->stalled || s->given_up)
        return false;
    for (size_t i = 0; i < s->job_count; i++)
        if (status_is_stale(s->jobs[i]))
            return false;
    for (size_t i = 0; i < g->entry_count; i++)
        if (!is_new(s, g, i))
            return false;
    return true;
}

/* --- putting --------------------------------------------------------------------------------- */

/* Commits in a thread of the writer, while the storage thread makes the next lots. That does not
 * use the database until it has heard of the end. */
static int commit_under_way(void *storage)
{
    struct storage *s = storage;
    s->commit_err = (struct err){0};
    s->committed = commit_groups(s, s->under_way, &s->commit_err) == 0;
    return s->committed ? 0 : -1;
}

static void put_sync(struct storage *s)
{
    for (const struct group *g = s->under_way; g; g = g->next)
        for (size_t i = 0; i < g->run_count; i++)
            g->entries[g->runs[i].first].job->touched = true;
    int *fds AUTO_FREE = NULL;
    size_t count = 0;
    for (size_t i = 0; i < s->job_count; i++) {
        struct storage_job *j = s->jobs[i];
        unsigned slots = folder_record_slot(&j->folder) + 1;
        if (!j->touched)
            continue;
        fds = mem_resize(fds, count + slots, sizeof *fds);
        for (unsigned slot = 0; slot < slots; slot++)
            if (j->folder.fds[slot] >= 0)
                fds[count++] = j->folder.fds[slot];
        if (!j->status_stale)
            j->status_syncing = j->status_written;
        j->touched = false;
    }
    s->committed = false;
    writer_sync(s->writer, fds, count, commit_under_way, s);
}

static struct group **find_end(struct group **list)
{
    while (*list)
        list = &(*list)->next;
    return list;
}

static uint64_t find_last_seq(const struct storage *s)
{
    const struct group *g = s->ahead ? s->ahead : s->under_way;
    while (g && g->next)
        g = g->next;
    return g ? g->seq : s->seq;
}

static void start_next(struct storage *s)
{
    s->under_way = s->ahead;
    s->ahead = NULL;
    if (s->under_way)
        put_sync(s);
}

bool pipeline_add(struct storage *s, struct group *g, struct err *err)
{
    g->seq = find_last_seq(s) + 1;
    if (plan_write(s, g, err) != 0 || pipeline_land_synced(s, false, err) != 0)
        return false;
    *find_end(&s->ahead) = g;
    if (!s->under_way)
        start_next(s);
    return true;
}

/* --- landing --------------------------------------------------------------------------------- */

/* Marks as stale the statuses that were put and not synced. */
static void doubt_statuses(struct storage *s)
{
    for (size_t i = 0; i < s->job_count; i++) {
        struct storage_job *j = s->jobs[i];
        j->status_stale = j->status_stale || j->status_written != j->status_synced;
    }
}

int pipeline_drain(struct storage *s, struct err *err)
{
    struct writer_failure f;
    if (!s->writer || writer_wait(s->writer, &f) == 0)
        return 0;
    doubt_statuses(s);
    if (f.of == WRITER_THEN) {
        if (err)
            *err = s->commit_err;
        return -1;
    }
    err_set(err, ERR_STORAGE, "cannot write results: %s", disk_words(f.error));
    for (size_t i = 0; i < s->job_count; i++)
        if (folder_explain_failure(&s->jobs[i]->folder, f.fd,
                                   f.of == WRITER_SYNC ? "sync" : "write", f.error, err))
            break;
    return -1;
}

static void note_synced(struct storage *s)
{
    for (size_t i = 0; i < s->job_count; i++) {
        struct storage_job *j = s->jobs[i];
        if (j->status_syncing > j->status_synced)
            j->status_synced = j->status_syncing;
    }
}

static void report_landed(struct storage *s)
{
    while (s->under_way) {
        struct group *g = s->under_way;
        s->under_way = g->next;
        commit_report(s, g);
    }
}

static void land_group(struct storage *s)
{
    note_synced(s);
    report_landed(s);
    start_next(s);
}

int pipeline_land_synced(struct storage *s, bool wait, struct err *err)
{
    do {
        enum writer_state state =
            s->writer ? writer_hear(s->writer, wait && s->under_way) : WRITER_IDLE;
        if (state == WRITER_FAILED)
            return pipeline_drain(s, err);
        if (state == WRITER_SYNCED)
            land_group(s);
    } while (wait && s->under_way);
    return 0;
}

/* Does not write committed groups again: their data would be in doubt while the database calls them
 * durable. */
void pipeline_redo(struct storage *s, struct err *err)
{
    struct group *g, *next;
    (void)pipeline_drain(s, NULL);
    if (s->under_way && s->committed)
        note_synced(s);
    for (size_t i = 0; i < s->job_count; i++) {
        struct storage_job *j = s->jobs[i];
        j->touched = false;
        j->status_syncing = 0;
    }
    doubt_statuses(s);
    if (s->committed)
        report_landed(s);
    g = s->under_way;
    *find_end(&g) = s->ahead;
    s->under_way = s->ahead = NULL;
    for (; g; g = next) {
        next = g->next;
        g->next = NULL;
        commit_with_retry(s, g, err);
    }
}

void pipeline_land(struct storage *s, bool wait)
{
    bool failed;
    do { /* landed groups put their statuses to the writer */
        struct err err = {0};
        failed = (s->under_way && pipeline_land_synced(s, wait, &err) != 0) ||
                 (wait && pipeline_drain(s, &err) != 0);
        if (failed)
            pipeline_redo(s, &err);
    } while (failed && wait);
}
