/* See checkpointing.h. A job has at most one checkpoint in storage, and further runs are merged in
 * memory meanwhile. A slow disk therefore gets fewer checkpoints, and no backlog. */
#include "broker/workers/checkpointing.h"

#include "broker/net/send.h"
#include "common/base/log.h"
#include "common/protocol/link.h"

enum {
    STORE_INTERVAL_MS = 500,       /* at least, between two checkpoints of a job */
    STORE_BYTES_PER_MS = 16 << 10, /* large checkpoints are stored less often */
};

/* Tells the scheduler what is stored, and plans the next store. */
static void note_change(struct server *s, const struct catalogue_job *job)
{
    const struct checkpoints *c = &job->checkpoints;
    scheduler_checkpoint_stored(s->queue, job->id, c->stored_points);
    if (c->has_changed && !c->is_being_stored && c->next_store_ms < s->checkpoint_ms)
        s->checkpoint_ms = c->next_store_ms;
}

/* ---- workers ---- */

static void take_run(struct server *s, uint32_t worker, const struct checkpoint_run *run)
{
    struct catalogue_job *job = catalogue_get_exact(s->catalogue, run->job, run->uid);
    const struct queue_piece points = {run->tile, run->first, run->count};
    if (!job || !checkpoint_run_fits(run, job->job) ||
        !scheduler_checkpoint_wanted(s->queue, worker, job->id, points) ||
        !checkpoints_add(&job->checkpoints, job->job, run))
        return;
    log_debug("checkpoint worker=%u job=%u tile=%u first=%u points=%u", worker, job->id, run->tile,
              run->first, run->count);
    scheduler_checkpoint_advanced(s->queue, worker, job->id, points);
    note_change(s, job);
}

void checkpointing_receive(struct server *s, uint32_t worker, const struct wire_msg *msg)
{
    /* The highest bit separates this key from those of documents. */
    const uint64_t key = UINT64_C(1) << 63 | (uint64_t)worker << 32 | (uint32_t)msg->tag;
    bool is_complete;
    if (uploads_add(s->uploads, s->now_ms, routes_of(s->routes, worker)->user, key, msg->part.total,
                    msg->part.offset, msg->part.data, &is_complete, &(struct err){0}) != 0 ||
        !is_complete)
        return;
    size_t bytes, offset = 0;
    const unsigned char *data = uploads_get(s->uploads, key, &bytes);
    for (struct checkpoint_run run; checkpoint_run_next(data, bytes, &offset, &run);)
        take_run(s, worker, &run);
    uploads_remove(s->uploads, key);
    send_to_worker(s, worker, &(struct wire_msg){.type = WIRE_CHECKPOINT_ACK, .tag = msg->tag});
}

void checkpointing_send(struct server *s, uint32_t worker, const struct wire_msg *request)
{
    const struct catalogue_job *job =
        catalogue_get_exact(s->catalogue, request->input.job, request->tag);
    if (!job)
        return;
    const struct buf runs = checkpoints_get_offer(&job->checkpoints, request->input.tile);
    struct wire_msg part = *request;
    part.type = WIRE_CHECKPOINT_PART;
    part.input.total = (uint32_t)runs.len;
    if (part.input.offset < runs.len) {
        const size_t left = runs.len - part.input.offset;
        part.input.data = (struct wire_span){runs.data + part.input.offset,
                                             left < LINK_PART_BYTES ? left : LINK_PART_BYTES};
    }
    scheduler_data_sent(s->queue, s->now_ms, worker, part.input.data.len);
    send_to_worker(s, worker, &part);
}

void checkpointing_note_slow_point(struct server *s, const struct wire_msg *report)
{
    struct catalogue_job *job =
        catalogue_get_exact(s->catalogue, report->slow_point.job, report->tag);
    if (!job || report->slow_point.point >= job_points(job->job))
        return;
    if (!job->slow_points)
        job->slow_points = mem_alloc(1, sizeof *job->slow_points);
    slow_points_add(job->slow_points, s->now_ms, report);
}

/* Returns the job if it has checkpoints in memory, else NULL. */
static struct catalogue_job *find_job(const struct server *s, uint32_t id)
{
    struct catalogue_job *job = catalogue_get(s->catalogue, id);
    return job && (job->checkpoints.count > 0 || job->checkpoints.is_being_stored) ? job : NULL;
}

bool checkpointing_offer(struct server *s, const struct queue_action *lease)
{
    struct catalogue_job *job = find_job(s, lease->job);
    bool has_any = false;
    for (uint32_t tile = lease->tile; job && tile < lease->tile + lease->tile_count; tile++) {
        const uint32_t count =
            lease->count > 0 ? lease->count : (uint32_t)job_tile_points(job->job, tile);
        if (!checkpoints_offer(&job->checkpoints, job->job, tile, lease->first, count))
            continue;
        scheduler_checkpoint_used(s->queue, job->id, tile);
        has_any = true;
    }
    return has_any;
}

/* ---- storage ---- */

static void store_checkpoint(struct server *s, struct catalogue_job *job)
{
    struct checkpoints *c = &job->checkpoints;
    struct piece_data *runs = checkpoints_list(c, job->job);
    size_t bytes = 0;
    for (const struct piece_data *run = runs; run; run = run->next)
        bytes += sizeof *run + run->bytes + run->state.len;
    c->is_being_stored = true;
    c->next_store_ms = s->now_ms + STORE_INTERVAL_MS + (int64_t)(bytes / STORE_BYTES_PER_MS);
    storage_set_checkpoint(s->storage, job->id, runs);
}

int64_t checkpointing_tick(struct server *s)
{
    if (s->now_ms < s->checkpoint_ms)
        return s->checkpoint_ms;
    s->checkpoint_ms = INT64_MAX;
    for (size_t i = 0; i < catalogue_count(s->catalogue); i++) {
        struct catalogue_job *job = catalogue_at(s->catalogue, i);
        if (!job->checkpoints.has_changed || job->checkpoints.is_being_stored)
            continue;
        if (s->now_ms >= job->checkpoints.next_store_ms)
            store_checkpoint(s, job);
        note_change(s, job);
    }
    return s->checkpoint_ms;
}

void checkpointing_confirm(struct server *s, uint32_t id, const struct piece_data *runs)
{
    struct catalogue_job *job = find_job(s, id);
    if (!job)
        return;
    job->checkpoints.is_being_stored = false;
    for (const struct piece_data *run = runs; run; run = run->next)
        checkpoints_note_durable(&job->checkpoints, run);
    note_change(s, job);
}

void checkpointing_note_piece(struct server *s, uint32_t id, const struct piece_data *piece)
{
    struct catalogue_job *job = find_job(s, id);
    if (!job)
        return;
    checkpoints_note_durable(&job->checkpoints, piece);
    note_change(s, job);
}

void checkpointing_note_tile(struct server *s, uint32_t id, uint32_t tile)
{
    struct catalogue_job *job = find_job(s, id);
    if (!job)
        return;
    checkpoints_remove(&job->checkpoints, tile);
    note_change(s, job);
}

/* Of a job that has ended, the points are only counted. Storage finds them again if it is resumed.
 */
void checkpointing_restore(struct server *s, uint32_t id, const struct piece_data *list)
{
    if (!list || list->kind != PIECE_KIND_CHECKPOINT)
        return;
    struct catalogue_job *job = catalogue_get(s->catalogue, id);
    for (const struct piece_data *piece = list; piece; piece = piece->next)
        if (piece->kind == PIECE_KIND_CHECKPOINT)
            checkpoints_restore(&job->checkpoints, job->job, piece);
        else
            checkpoints_note_durable(&job->checkpoints, piece);
    note_change(s, job);
    struct queue_job_info info;
    if (scheduler_job_info(s->queue, s->now_ms, id, &info) != 0 || job_state_is_over(info.state))
        checkpoints_fini(&job->checkpoints);
}
