/* The operation `usage`: the disk space that DATA takes, in allocated blocks as `du` counts them.
 * The files are measured in libuv's thread pool, and added up by owner on the loop. */
#include "broker/requests/internal.h"

#include <fts.h>
#include <sys/stat.h>

enum {
    BLOCK_BYTES = 512, /* the unit of st_blocks */
    OWNERS_MAX = 2000, /* as many as fit one message */
};

struct job_usage {
    uint32_t job;
    uint64_t bytes;
};

struct owner_usage {
    const char *owner; /* borrowed from the catalogue */
    unsigned jobs;
    uint64_t bytes;
};

struct measurement {
    struct reading reading;
    uv_work_t work;
    struct server *s;
    uint64_t tag;
    char *data;
    struct buf parts; /* of struct job_usage; a job may have several */
    uint64_t total_bytes;
    struct err err;
};

/* Returns the job that DATA/jobs/N, anything below it, or DATA/copies/N.* belongs to; 0: none. */
static uint32_t find_job_of(const FTSENT *file)
{
    while (file->fts_level > 2)
        file = file->fts_parent;
    if (file->fts_level < 2 || (strcmp(file->fts_parent->fts_name, "jobs") != 0 &&
                                strcmp(file->fts_parent->fts_name, "copies") != 0))
        return 0;
    return (uint32_t)strtoul(file->fts_name, NULL, 10);
}

static void add_file(struct measurement *m, const FTSENT *file)
{
    struct job_usage part = {find_job_of(file), (uint64_t)file->fts_statp->st_blocks * BLOCK_BYTES};
    struct job_usage *parts = (void *)m->parts.data;
    size_t count = m->parts.len / sizeof part;
    m->total_bytes += part.bytes;
    if (count > 0 && parts[count - 1].job == part.job)
        parts[count - 1].bytes += part.bytes;
    else
        buf_add(&m->parts, &part, sizeof part);
}

/* Follows symbolic links, since DATA/jobs may be one to another disk. Files that vanish meanwhile
 * are passed over. */
static void measure_data(uv_work_t *work)
{
    struct measurement *m = work->data;
    FTS *tree = fts_open((char *const[]){m->data, NULL}, FTS_LOGICAL, NULL);
    if (!tree) {
        err_errno(&m->err, ERR_STORAGE, "cannot read %s", m->data);
        return;
    }
    for (const FTSENT *file; (file = fts_read(tree));)
        if (file->fts_info == FTS_F || file->fts_info == FTS_D)
            add_file(m, file);
    fts_close(tree);
}

static int compare_owners(const void *x, const void *y)
{
    return strcmp(((const struct owner_usage *)x)->owner, ((const struct owner_usage *)y)->owner);
}

static int compare_sizes(const void *x, const void *y)
{
    const struct owner_usage *a = x, *b = y;
    return a->bytes != b->bytes ? (a->bytes < b->bytes ? 1 : -1) : compare_owners(a, b);
}

/* Fills one entry for each job of the catalogue; those that are not READY count no job. */
static void add_up_jobs(const struct measurement *m, struct owner_usage *entries)
{
    const struct catalogue *c = m->s->catalogue;
    const struct job_usage *parts = (const void *)m->parts.data;
    for (size_t i = 0; i < catalogue_count(c); i++) {
        const struct catalogue_job *job = catalogue_at(c, i);
        entries[i] = (struct owner_usage){job->owner, job->stage == CATALOGUE_READY, 0};
    }
    for (size_t i = 0; i < m->parts.len / sizeof *parts; i++)
        if (catalogue_get(c, parts[i].job))
            entries[catalogue_count_before(c, parts[i].job)].bytes += parts[i].bytes;
}

/* Merges the entries of each owner, the largest first; returns how many remain. */
static size_t merge_owners(struct owner_usage *entries, size_t count)
{
    size_t owners = 0;
    qsort(entries, count, sizeof *entries, compare_owners);
    for (size_t i = 0; i < count; i++) {
        if (entries[i].jobs == 0)
            continue;
        if (owners > 0 && compare_owners(&entries[owners - 1], &entries[i]) == 0) {
            entries[owners - 1].jobs++;
            entries[owners - 1].bytes += entries[i].bytes;
        } else {
            entries[owners++] = entries[i];
        }
    }
    qsort(entries, owners, sizeof *entries, compare_sizes);
    return owners;
}

static cJSON *format_usage(const struct measurement *m)
{
    size_t count = catalogue_count(m->s->catalogue);
    struct owner_usage *entries AUTO_FREE = mem_alloc(count, sizeof *entries);
    add_up_jobs(m, entries);
    count = merge_owners(entries, count);
    cJSON *answer = cJSON_CreateObject(), *owners = message_put_array(answer, "owners");
    for (size_t i = 0; i < count && i < OWNERS_MAX; i++) {
        cJSON *owner = message_add_object(owners);
        message_put_string(owner, "owner", entries[i].owner);
        message_put_integer(owner, "jobs", entries[i].jobs);
        message_put_integer(owner, "bytes", (int64_t)entries[i].bytes);
    }
    message_put_integer(answer, "total_bytes", (int64_t)m->total_bytes);
    return answer;
}

static void answer_usage(uv_work_t *work, int status)
{
    struct measurement *m = work->data;
    read_end(m->s, &m->reading);
    if (status == 0 && !m->s->stopping && m->err.code)
        reply_error(m->s, &m->reading.route, m->tag, &m->err);
    else if (status == 0 && !m->s->stopping)
        reply_json(m->s, &m->reading.route, m->tag, format_usage(m));
    buf_fini(&m->parts);
    free(m->data);
    free(m);
}

/* A client repeats its request every second, which must not start another measurement. */
static bool is_under_way(const struct request *r)
{
    for (const struct reading *x = r->s->readings; x; x = x->next)
        if (route_equals(&x->route, r->from))
            return true;
    return false;
}

int usage_run(struct request *r)
{
    if (is_under_way(r))
        return 0;
    struct measurement *m = mem_alloc(1, sizeof *m);
    int full = read_begin(r->s, &m->reading, r->from, r->tag, &r->err);
    if (full) {
        free(m);
        return full < 0 ? -1 : 0; /* the client asks again */
    }
    m->work.data = m;
    m->s = r->s;
    m->tag = r->tag;
    m->data = mem_strdup(r->s->config->data);
    uv_queue_work(&r->s->loop, &m->work, measure_data, answer_usage); /* fails only without work */
    return 0;
}
