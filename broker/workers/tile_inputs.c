#include "broker/workers/tile_inputs.h"

#include "broker/net/send.h"
#include "broker/results/input_files.h"
#include "common/net/io_threads.h"
#include <limits.h>

enum { READS_MAX = 1024 }; /* they hold at most 64 MiB; further requests are dropped and repeated */

struct input_read {
    uv_work_t work;
    struct server *server;
    struct route to;
    struct wire_msg message;
    struct job *job; /* shared, because the job may be deleted meanwhile */
    char folder[PATH_MAX];
    struct input_part part;
    struct err err;
};

static void read_part(uv_work_t *work)
{
    struct input_read *r = work->data;
    /* send_part reads r->err. */
    (void)input_files_read(r->folder, &r->part, &r->err);
}

static void send_part(uv_work_t *work, int status)
{
    struct input_read *r = work->data;
    struct server *s = r->server;
    (void)status; /* the work is never cancelled */
    r->message.type = WIRE_INPUT_PART;
    r->message.input.total = r->part.total;
    r->message.input.data = (struct wire_span){r->part.data.data, r->part.data.len};
    if (!s->stopping && r->err.code != ERR_NONE) {
        scheduler_job_fail(s->queue, s->now_ms, r->message.input.job, r->err.text);
    } else if (!s->stopping) {
        scheduler_data_sent(s->queue, s->now_ms, routes_worker(s->routes, &r->to),
                            r->part.data.len);
        send_message(s, &r->to, &r->message);
    }
    s->input_reads--;
    job_destroy(r->job);
    buf_fini(&r->part.data);
    mem_free(r);
}

void tile_inputs_send(struct server *s, const struct route *to, const struct wire_msg *request)
{
    const struct catalogue_job *job =
        catalogue_get_exact(s->catalogue, request->input.job, request->tag);
    struct err err;
    if (!job || job->stage != CATALOGUE_READY || request->input.tile >= job_tile_count(job->job) ||
        s->input_reads >= READS_MAX)
        return;
    if (!s->pool_runs && io_threads_check(IO_THREADS_UV, &err) != 0) {
        scheduler_job_fail(s->queue, s->now_ms, job->id, err.text);
        return;
    }
    s->pool_runs = true;
    s->input_reads++;
    struct input_read *r = mem_alloc(1, sizeof *r);
    *r = (struct input_read){
        .work.data = r, .server = s, .to = *to, .message = *request, .job = job_share(job->job)};
    r->part = (struct input_part){.job = r->job,
                                  .has_reused = job->points_reused > 0,
                                  .tile = request->input.tile,
                                  .offset = request->input.offset};
    storage_folder(s->storage, job->id, r->folder, sizeof r->folder);
    uv_queue_work(&s->loop, &r->work, read_part, send_part);
}
