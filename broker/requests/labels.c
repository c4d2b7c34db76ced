/* Stores the labels of a job's points (common/job/point_labels.h), which arrive as an attachment.
 * They are no part of the job, so the broker only keeps their file and does not read it. */
#include "broker/requests/internal.h"

#include "common/job/point_labels.h"
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <unistd.h>

enum { BLOCK_BYTES = 1 << 20 };

/* A request that libuv's thread pool carries out. */
struct labelling {
    struct reading reading;
    uv_work_t work;
    struct server *server;
    uint32_t job;
    FILE *attachment;
    char folder[PATH_MAX / 2], path[PATH_MAX], temporary[PATH_MAX];
    struct err err;
};

/* Returns 0, or -1 with errno. */
static int copy_file(int from, int to)
{
    void *block AUTO_FREE = mem_alloc(BLOCK_BYTES, 1);
    ssize_t length;
    for (uint64_t at = 0; (length = disk_get(&disk_system, from, block, BLOCK_BYTES, at)) > 0;
         at += (uint64_t)length)
        if (disk_put(&disk_system, to, block, (size_t)length, at) != 0)
            break;
    return length == 0 ? 0 : -1;
}

static void write_labels(uv_work_t *work)
{
    struct labelling *l = work->data;
    const int fd = open(l->temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    if (fd < 0) {
        disk_fail(&l->err, "make", l->temporary);
    } else if (copy_file(fileno(l->attachment), fd) != 0) {
        disk_fail(&l->err, "write", l->temporary);
        close(fd);
        unlink(l->temporary);
    } else if (disk_publish(&disk_system, fd, l->temporary, l->path, false, &l->err) == 0) {
        /* answer_labels reads l->err. */
        (void)disk_sync_folder(&disk_system, l->folder, &l->err);
    }
}

static void answer_labels(uv_work_t *work, int status)
{
    struct labelling *l = work->data;
    struct server *s = l->server;
    (void)status; /* the work is never cancelled */
    read_end(s, &l->reading);
    if (catalogue_get(s->catalogue, l->job) == NULL) { /* it was deleted meanwhile */
        unlink(l->path);
        rmdir(l->folder);
    }
    if (!s->stopping && l->err.code != ERR_NONE)
        reply_error(s, &l->reading.route, l->reading.tag, &l->err);
    else if (!s->stopping)
        reply_json(s, &l->reading.route, l->reading.tag, cJSON_CreateObject());
    fclose(l->attachment);
    mem_free(l);
}

int labels_run(struct request *r, const struct catalogue_job *job)
{
    const uint64_t key = strtoull(message_get_string(r->args, "key", "0"), NULL, 16);
    if (job->job->points == NULL)
        return err_set(&r->err, ERR_USAGE, "job %u has no \"points\" to label", job->id);
    struct labelling *l = mem_alloc(1, sizeof *l);
    const int busy = read_begin(r->s, &l->reading, r->from, r->tag, &r->err);
    if (busy == 0)
        l->attachment = attach_take(r, key, (uint64_t)message_get_integer(r->args, "bytes", 0));
    if (l->attachment == NULL) {
        if (busy == 0)
            read_end(r->s, &l->reading);
        mem_free(l);
        return busy > 0 ? 0 : -1; /* a client without an answer asks again */
    }
    l->work.data = l;
    l->server = r->s;
    l->job = job->id;
    storage_folder(r->s->storage, job->id, l->folder, sizeof l->folder);
    snprintf(l->path, sizeof l->path, "%s/" POINT_LABELS_FILE, l->folder);
    snprintf(l->temporary, sizeof l->temporary, "%s/" POINT_LABELS_FILE ".%" PRIx64 ".tmp",
             l->folder, key);
    uv_queue_work(&r->s->loop, &l->work, write_labels, answer_labels);
    return 0;
}
