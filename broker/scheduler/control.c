/* Orders of users and admins: jobs, their state and priority; workers and hosts. Also events of
 * storage about a job as a whole. */
#include "broker/scheduler/internal.h"

#include <string.h>

/* Sets the tiles of a job that a restart has found: durable ones are DONE, others below the
 * frontier are HELD for the workers that may still be solving them. */
static void recover_tiles(struct queue *q, struct job_entry *j, const struct queue_job *spec)
{
    struct tile_table *t = &j->tiles;
    bool all = spec->state == JOB_DONE || spec->state == JOB_FINISHING;
    for (uint32_t tile = 0; tile < t->count; tile++) {
        if (all || (spec->tile_done && spec->tile_done[tile])) {
            job_tile_event(q, j, tile, TILE_DURABLE);
            j->points_done += job_points_in(j, tile);
        } else if (tile < j->frontier) {
            job_tile_event(q, j, tile, TILE_HOLD);
        }
    }
    t->cursor = j->frontier < t->count ? j->frontier : t->count;
    if (t->in_state[TILE_HELD] > 0) {
        j->hold_until_ms = q->now_ms + q->config.hold_ms;
        q->held_ms = j->hold_until_ms < q->held_ms ? j->hold_until_ms : q->held_ms;
    }
}

void scheduler_job_add(struct queue *q, int64_t now_ms, const struct queue_job *spec)
{
    q->now_ms = now_ms;
    speed_update(q);
    struct job_entry *j = job_add(q, spec);
    if (spec->recovered)
        recover_tiles(q, j, spec);
    if (j->state == JOB_FINISHING) /* storage completes it: ask again */
        j->state = JOB_RUNNING;
    if (job_is_live(j))
        ready_add_job(q, j);
    job_check_complete(q, j);
    job_ask_frontier(q, j);
    ready_note_work(q);
}

/* Ends the job's leases and tells their holders. */
static void recall_leases(struct queue *q, struct job_entry *j)
{
    for (struct lease *l; (l = j->leases);) {
        action_drop(q, worker_find(q, l->worker), j->id, l->first_tile, l->tile_count);
        lease_end(q, l);
    }
}

void scheduler_job_remove(struct queue *q, int64_t now_ms, uint32_t job)
{
    q->now_ms = now_ms;
    struct job_entry *j = job_find(q, job);
    if (!j)
        return;
    recall_leases(q, j);
    ack_end_job(q, j);
    worker_lift_bans(q, job);
    job_remove(q, j);
}

static int refuse_order(const struct job_entry *j, uint32_t job, const char *verb, struct err *err)
{
    if (!j)
        return err_set(err, ERR_NO_SUCH_JOB, "there is no job %u", job);
    return err_set(err, ERR_USAGE, "job %u is %s, so it cannot be %s", job,
                   j->state == JOB_FINISHING ? "finishing" : job_state_name(j->state), verb);
}

int scheduler_job_pause(struct queue *q, int64_t now_ms, uint32_t job, struct err *err)
{
    q->now_ms = now_ms;
    struct job_entry *j = job_find(q, job);
    if (!j || !job_can(j, JOB_EV_PAUSE))
        return refuse_order(j, job, "paused", err);
    job_event(q, j, JOB_EV_PAUSE, "paused by the user");
    j->paused_ms = now_ms;
    ready_note_work(q); /* others may have the workers */
    return 0;
}

int scheduler_job_resume(struct queue *q, int64_t now_ms, uint32_t job, struct err *err)
{
    q->now_ms = now_ms;
    struct job_entry *j = job_find(q, job);
    if (!j || !job_can(j, JOB_EV_RESUME))
        return refuse_order(j, job, "resumed", err);
    bool started = j->tiles.in_state[TILE_OPEN] < j->tiles.count;
    job_event(q, j, started ? JOB_EV_RESUME : JOB_EV_REQUEUE, "");
    j->paused_ms = now_ms;
    if (q->lease_count == j->lease_count) /* the pause must not count as slow work */
        q->throughput = (struct meter){.from_ms = now_ms};
    ready_note_work(q);
    return 0;
}

/* Ends a job with its leases and verifications. */
static void end_job(struct queue *q, struct job_entry *j, enum job_event event, const char *reason)
{
    job_event(q, j, event, reason);
    recall_leases(q, j);
    verify_list_clear(q, j);
    worker_lift_bans(q, j->id);
    ready_note_work(q);
}

int scheduler_job_cancel(struct queue *q, int64_t now_ms, uint32_t job, struct err *err)
{
    q->now_ms = now_ms;
    struct job_entry *j = job_find(q, job);
    if (!j || !job_can(j, JOB_EV_CANCEL))
        return refuse_order(j, job, "cancelled", err);
    end_job(q, j, JOB_EV_CANCEL, "cancelled by the user");
    return 0;
}

int scheduler_job_priority(struct queue *q, int64_t now_ms, uint32_t job, int32_t priority,
                           struct err *err)
{
    q->now_ms = now_ms;
    struct job_entry *j = job_find(q, job);
    if (!j)
        return refuse_order(j, job, "given a priority", err);
    share_set_priority(q, j, priority);
    return 0;
}

void scheduler_job_finished(struct queue *q, int64_t now_ms, uint32_t job)
{
    q->now_ms = now_ms;
    struct job_entry *j = job_find(q, job);
    if (j)
        j->bits_vary |= j->reuses; /* a spot check would now solve the points that were reused */
    if (j && job_can(j, JOB_EV_FILED))
        job_event(q, j, JOB_EV_FILED, "");
}

void scheduler_job_fail(struct queue *q, int64_t now_ms, uint32_t job, const char *reason)
{
    q->now_ms = now_ms;
    struct job_entry *j = job_find(q, job);
    if (j && job_can(j, JOB_EV_FAIL))
        end_job(q, j, JOB_EV_FAIL, reason);
}

static void reopen_tile(struct queue *q, uint32_t job, uint32_t tile, uint32_t points_failed,
                        const char *reason)
{
    struct job_entry *j = job_find(q, job);
    if (!j || tile >= j->tiles.count || !tile_can(&j->tiles, tile, TILE_CORRUPT))
        return;
    ack_revoke(q, j, tile);
    job_tile_event(q, j, tile, TILE_CORRUPT);
    verify_list_remove_tile(q, j, tile);
    j->points_done -= job_points_in(j, tile);
    j->points_failed -= points_failed < j->points_failed ? points_failed : j->points_failed;
    piece_remove_tile(j, tile); /* forgets the workers that died while they held it */
    if (!job_can(j, JOB_EV_CORRUPT))
        return;
    job_event(q, j, JOB_EV_CORRUPT, reason);
    job_ask_frontier(q, j);
    ready_note_work(q);
}

void scheduler_tile_damaged(struct queue *q, int64_t now_ms, uint32_t job, uint32_t tile,
                            uint32_t points_failed)
{
    q->now_ms = now_ms;
    reopen_tile(q, job, tile, points_failed, "damaged results are being recomputed");
}

void scheduler_tile_retried(struct queue *q, int64_t now_ms, uint32_t job, uint32_t tile,
                            uint32_t points_failed)
{
    q->now_ms = now_ms;
    reopen_tile(q, job, tile, points_failed, "");
}

void scheduler_frontier_durable(struct queue *q, int64_t now_ms, uint32_t job, uint32_t frontier)
{
    q->now_ms = now_ms;
    struct job_entry *j = job_find(q, job);
    if (!j || frontier <= j->frontier || frontier > j->tiles.count)
        return;
    j->frontier = frontier;
    ready_note_work(q);
}

/* --- workers and hosts ----------------------------------------------------------------------- */

static struct worker *find_connected(const struct queue *q, uint32_t worker)
{
    struct worker *w = worker_find(q, worker);
    return w && w->state != WORKER_GONE ? w : NULL;
}

int scheduler_worker_pause(struct queue *q, int64_t now_ms, uint32_t worker, bool paused)
{
    q->now_ms = now_ms;
    struct worker *w = find_connected(q, worker);
    if (!w)
        return -1;
    w->paused = paused;
    w->is_stopping &= paused; /* resuming also revokes a stop */
    action_pong(q, w, w->granted);
    ready_add_worker(q, w); /* on resume it has room at once */
    ready_note_work(q);     /* what it gives back is for others */
    return 0;
}

int scheduler_worker_limit(struct queue *q, int64_t now_ms, uint32_t worker, uint8_t percent)
{
    q->now_ms = now_ms;
    struct worker *w = find_connected(q, worker);
    if (!w)
        return -1;
    w->limit_percent = percent;
    action_pong(q, w, w->granted);
    return 0;
}

void scheduler_worker_stop(struct queue *q, int64_t now_ms, uint32_t worker)
{
    q->now_ms = now_ms;
    struct worker *w = find_connected(q, worker);
    if (!w)
        return;
    w->is_stopping = true;
    w->hold_bytes = 0;
    action_pong(q, w, w->granted);
    ready_note_work(q); /* others may bisect its tile now */
}

void scheduler_host_release(struct queue *q, int64_t now_ms, const char *host)
{
    q->now_ms = now_ms;
    for (size_t i = 0; i < q->host_count; i++)
        if (strcmp(q->hosts[i].name, host) == 0)
            q->hosts[i].quarantine_until_ms = 0;
}
