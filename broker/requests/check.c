/* The operation "check": compares some tiles of a finished job with their checksums, in libuv's
 * thread pool. Unlike "verify" it changes nothing, so every reader may ask for it. A client cannot
 * check a download itself unless it has all arrays, because one checksum covers them all. */
#include "broker/requests/internal.h"

#include "common/results/tile_checksums.h"
#include <limits.h>

enum { SLICE_BYTES = 32 << 20 }; /* of results in one request */

struct check {
    struct reading reading;
    uv_work_t work;
    struct server *server;
    struct job *job; /* shared, because the job may be deleted meanwhile */
    uint32_t first, end;
    size_t damaged;
    char folder[PATH_MAX];
};

static void check_tiles(uv_work_t *work)
{
    struct check *c = work->data;
    c->end = c->first;
    for (uint64_t bytes = 0; c->end < job_tile_count(c->job) && bytes < SLICE_BYTES; c->end++)
        bytes += job_tile_points(c->job, c->end) * job_point_bytes(c->job);
    c->damaged = tile_checksums_find_damage(c->folder, c->job, c->first, c->end - c->first, NULL);
}

static void send_answer(uv_work_t *work, int status)
{
    struct check *c = work->data;
    read_end(c->server, &c->reading);
    if (status == 0 && !c->server->stopping) {
        cJSON *answer = cJSON_CreateObject();
        message_put_integer(answer, "damaged", (int64_t)c->damaged);
        message_put_integer(answer, "next", c->end < job_tile_count(c->job) ? c->end : 0);
        reply_json(c->server, &c->reading.route, c->reading.tag, answer);
    }
    job_destroy(c->job);
    mem_free(c);
}

int check_run(struct request *r, const struct catalogue_job *job)
{
    const int64_t first = message_get_integer(r->args, "tile", 0);
    if (first < 0 || first >= job_tile_count(job->job))
        return err_set(&r->err, ERR_USAGE, "the request names a tile that job %u does not have",
                       job->id);
    struct check *c = mem_alloc(1, sizeof *c);
    *c = (struct check){.work.data = c, .server = r->s, .first = (uint32_t)first};
    const int rc = read_begin(r->s, &c->reading, r->from, r->tag, &r->err);
    if (rc != 0) {
        mem_free(c);
        return rc < 0 ? -1 : 0;
    }
    c->job = job_share(job->job);
    storage_folder(r->s->storage, job->id, c->folder, sizeof c->folder);
    uv_queue_work(&r->s->loop, &c->work, check_tiles, send_answer);
    return 0;
}
