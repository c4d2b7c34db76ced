/* Receives the attachment of a submission: its table of points and its reused results, which are
 * too large for memory. Each chunk arrives as an upload, and libuv's thread pool appends it to a
 * file without a name. Nothing of it therefore outlives the broker until storage has created the
 * job. */
#include "broker/requests/internal.h"

#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

enum { ATTACHMENTS_MAX = 64, ATTACHMENTS_OF_USER = 16, IDLE_MS = 60000 };
#define ATTACHMENT_BYTES_MAX (UINT64_C(8) << 30)

struct attachment {
    struct attachment *next;
    struct server *server;
    uint64_t key; /* of the submission */
    FILE *file;   /* NULL before the first chunk */
    uint64_t bytes;
    int64_t touched_ms;

    /* The request in progress. While there is a chunk, the file belongs to the thread pool. */
    struct buf chunk;
    struct reading reading;
    uint64_t tag;
    uv_work_t work;
    struct err err;
};

static struct attachment *find_attachment(const struct request *r, uint64_t key)
{
    struct attachment *a = r->s->attachments;
    while (a && (a->key != key || a->reading.route.user != r->from->user))
        a = a->next;
    return a;
}

static void remove_attachment(struct attachment *a)
{
    struct attachment **at = &a->server->attachments;
    while (*at != a)
        at = &(*at)->next;
    *at = a->next;
    if (a->file)
        fclose(a->file);
    mem_free(a);
}

/* Returns NULL if there are too many. */
static struct attachment *add_attachment(const struct request *r, uint64_t key)
{
    size_t all = 0, own = 0;
    for (const struct attachment *a = r->s->attachments; a; a = a->next) {
        all++;
        own += a->reading.route.user == r->from->user;
    }
    if (all >= ATTACHMENTS_MAX || own >= ATTACHMENTS_OF_USER)
        return NULL;
    struct attachment *a = mem_alloc(1, sizeof *a);
    *a = (struct attachment){.next = r->s->attachments,
                             .server = r->s,
                             .key = key,
                             .touched_ms = r->s->now_ms,
                             .reading.route = *r->from,
                             .work.data = a};
    r->s->attachments = a;
    return a;
}

/* Some file systems, such as NFS, lack O_TMPFILE. */
static FILE *create_unnamed_file(const char *folder)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/upload.XXXXXX", folder);
    int fd = open(folder, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (fd < 0) {
        fd = mkostemp(path, O_CLOEXEC);
        if (fd < 0)
            return NULL;
        unlink(path);
    }
    FILE *file = fdopen(fd, "w+");
    if (!file)
        close(fd);
    return file;
}

static void write_chunk(uv_work_t *work)
{
    struct attachment *a = work->data;
    const char *folder = a->server->config->data;
    if (!a->file)
        a->file = create_unnamed_file(folder);
    if (!a->file || disk_put(&disk_system, fileno(a->file), a->chunk.data, a->chunk.len, a->bytes))
        disk_fail(&a->err, "store the uploaded data in", folder);
}

static void reply_received(struct server *s, const struct route *to, uint64_t tag, uint64_t bytes)
{
    cJSON *answer = cJSON_CreateObject();
    message_put_integer(answer, "received", (int64_t)bytes);
    reply_json(s, to, tag, answer);
}

static void finish_chunk(uv_work_t *work, int status)
{
    struct attachment *a = work->data;
    struct server *s = a->server;
    (void)status; /* the work is never cancelled */
    read_end(s, &a->reading);
    a->bytes += a->chunk.len;
    a->touched_ms = s->now_ms;
    buf_fini(&a->chunk);
    if (s->stopping)
        return;
    if (a->err.code == ERR_NONE) {
        reply_received(s, &a->reading.route, a->tag, a->bytes);
        return;
    }
    reply_error(s, &a->reading.route, a->tag, &a->err);
    remove_attachment(a);
}

/* `a` is NULL for the first chunk. */
static int append_chunk(struct request *r, struct attachment *a, uint64_t key, uint64_t upload)
{
    size_t len;
    const void *chunk = submit_find_upload(r, upload, &len);
    if (!chunk)
        return -1;
    a = a ? a : add_attachment(r, key);
    if (a && a->bytes + len > ATTACHMENT_BYTES_MAX)
        return err_set(&r->err, ERR_JOB_REFUSED, "the job's data exceed the limit of %u GiB",
                       (unsigned)(ATTACHMENT_BYTES_MAX >> 30));
    if (!a || read_begin(r->s, &a->reading, r->from, r->tag, &r->err) != 0) {
        err_set(&r->err, ERR_OTHER, "the broker is receiving too many jobs at once");
        return err_hint(&r->err, "try again in a moment");
    }
    a->tag = r->tag;
    buf_add(&a->chunk, chunk, len);
    uv_queue_work(&r->s->loop, &a->work, write_chunk, finish_chunk);
    return 0;
}

int attach_run(struct request *r)
{
    const uint64_t key = strtoull(message_get_string(r->args, "key", "0"), NULL, 16);
    const uint64_t offset = (uint64_t)message_get_integer(r->args, "offset", 0);
    const uint64_t upload = key + 1 + offset;
    struct attachment *a = find_attachment(r, key);
    int rc = 0;
    if (a && a->chunk.len > 0)
        return 0; /* a repetition; the answer follows when the chunk is written */
    if (offset == (a ? a->bytes : 0))
        rc = append_chunk(r, a, key, upload);
    else
        reply_received(r->s, r->from, r->tag, a ? a->bytes : 0);
    uploads_remove(r->s->uploads, access_own_id(r->from, upload));
    return rc;
}

FILE *attach_take(struct request *r, uint64_t key, uint64_t bytes)
{
    struct attachment *a = find_attachment(r, key);
    if (!a || a->chunk.len > 0 || a->bytes != bytes) {
        err_set(&r->err, ERR_TIMED_OUT, "the upload of the job's data is incomplete");
        err_hint(&r->err, "submit the job again");
        return NULL;
    }
    FILE *file = a->file;
    a->file = NULL;
    remove_attachment(a);
    return file;
}

void attach_keep(const struct request *r, uint64_t key)
{
    struct attachment *a = find_attachment(r, key);
    if (a)
        a->touched_ms = r->s->now_ms;
}

void attach_expire(struct server *s)
{
    for (struct attachment *a = s->attachments, *next; a; a = next) {
        next = a->next;
        if (a->chunk.len == 0 && (s->stopping || s->now_ms - a->touched_ms > IDLE_MS))
            remove_attachment(a);
    }
}
