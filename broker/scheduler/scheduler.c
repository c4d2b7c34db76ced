/* See scheduler.h. Configuration, the next action, and all that happens with time. */
#include "broker/scheduler/internal.h"

#include <stdio.h>

enum {
    PROBE_EVERY_MS = 500,
    LATE_MS = 500, /* a tick as late as this tells that the broker itself did not run */
};

void scheduler_config_default(struct queue_config *config)
{
    *config = (struct queue_config){
        .silence_ms = 3900,
        .grace_ms = 300,
        .hold_ms = 5000,
        .hung_cpu_ms = 4000,
        .lease_ms = 500,
        .lease_bytes = 4u << 20,
        .storage_bytes = 32u << 20,
        .frontier_ahead = 16,
        .verify_one_in = 256,
    };
}

struct queue *scheduler_create(const struct queue_config *config, int64_t now_ms)
{
    struct queue *q = mem_alloc(1, sizeof *q);
    assert(config->random);
    q->config = *config;
    q->now_ms = now_ms;
    q->salt = config->random(config->random_arg);
    ready_init(q);
    timer_init(q);
    q->held_ms = INT64_MAX;
    q->straggle_ms = now_ms + STRAGGLE_EVERY_MS;
    return q;
}

void scheduler_destroy(struct queue *q)
{
    if (!q)
        return;
    while (q->job_count > 0)
        scheduler_job_remove(q, q->now_ms, q->jobs[0]->id);
    free(q->jobs);
    lease_free_all(q);
    worker_free_all(q);
    free(q->hosts);
    free(q->old_hosts);
    heap_fini(&q->ready_shares);
    heap_fini(&q->timers);
    free(q->actions);
    free(q);
}

bool scheduler_next(struct queue *q, struct queue_action *action)
{
    while (q->action_count == 0 && dispatch_some(q))
        ;
    return action_take(q, action);
}

bool scheduler_pending(struct queue *q, struct queue_action *action)
{
    return action_take(q, action);
}

void scheduler_storage_stalled(struct queue *q, int64_t now_ms, const char *reason)
{
    q->now_ms = now_ms;
    q->stalled = reason != NULL;
    snprintf(q->stall_reason, sizeof q->stall_reason, "%s", reason ? reason : "");
    if (!q->stalled)
        ready_add_all_workers(q);
}

const char *scheduler_stall_reason(const struct queue *q)
{
    return q->stalled ? q->stall_reason : NULL;
}

/* Returns when a silent worker with leases is sent something: any message finds out that a
 * connection is gone. */
static int64_t probe_due_ms(const struct worker *w)
{
    int64_t last_ms = w->heard_ms > w->told_ms ? w->heard_ms : w->told_ms;
    int64_t quiet_ms = last_ms + PROBE_QUIET_MS, again_ms = w->probed_ms + PROBE_EVERY_MS;
    return quiet_ms > again_ms ? quiet_ms : again_ms;
}

/* Ends a worker that was silent for too long, or whose connection did not come back; probes one
 * that is silent. */
static void check_worker(struct queue *q, struct worker *w)
{
    int64_t quiet = q->now_ms - w->heard_ms;
    if (quiet >= q->config.silence_ms) {
        snprintf(w->reason, sizeof w->reason, "it sent no message for %d ms", (int)quiet);
        failure_end_worker(q, w, false);
        return;
    }
    if (w->state == WORKER_DOUBTED && q->now_ms - w->doubted_ms >= q->config.grace_ms) {
        failure_end_worker(q, w, true);
        return;
    }
    if (w->lease_count > 0 && q->now_ms >= probe_due_ms(w)) {
        w->probed_ms = q->now_ms;
        action_pong(q, w, w->granted)->type = ACTION_PROBE;
    }
    timer_set(q, w, w->heard_ms + q->config.silence_ms);
    ack_tick(q, w);
    if (w->state == WORKER_DOUBTED)
        timer_set(q, w, w->doubted_ms + q->config.grace_ms);
    if (w->lease_count > 0)
        timer_set(q, w, probe_due_ms(w));
}

static void release_held(struct queue *q, struct job_entry *j)
{
    if (j->hold_until_ms == 0)
        return;
    bool may_come_back = !q->config.one_worker || q->workers_up == 0;
    if (q->now_ms < j->hold_until_ms && may_come_back) {
        q->held_ms = j->hold_until_ms < q->held_ms ? j->hold_until_ms : q->held_ms;
        return;
    }
    j->hold_until_ms = 0;
    for (size_t i = 0; i < j->split_count; i++)
        j->split_tiles[i].is_held = false;
    ready_note_work(q);
    for (uint32_t tile = 0; tile < j->tiles.cursor; tile++)
        if (tile_get(&j->tiles, tile) == TILE_HELD)
            job_tile_event(q, j, tile, TILE_RELEASE);
}

/* Adds the time for which the broker itself was stopped to all deadlines: messages of workers still
 * wait to be read. */
static void forgive_silence(struct queue *q, int64_t late_ms)
{
    for (size_t i = 0; i < q->worker_count; i++) {
        struct worker *w = q->workers[i];
        w->heard_ms = w->heard_ms + late_ms < q->now_ms ? w->heard_ms + late_ms : q->now_ms;
        w->doubted_ms = w->doubted_ms + late_ms < q->now_ms ? w->doubted_ms + late_ms : q->now_ms;
    }
}

static int64_t next_due_ms(const struct queue *q)
{
    int64_t due_ms = timer_first(q);
    due_ms = q->held_ms < due_ms ? q->held_ms : due_ms;
    return q->straggle_ms < due_ms ? q->straggle_ms : due_ms;
}

int64_t scheduler_tick(struct queue *q, int64_t now_ms)
{
    q->now_ms = now_ms;
    int64_t due_ms = timer_first(q);
    if (due_ms < now_ms && now_ms - due_ms >= LATE_MS)
        forgive_silence(q, now_ms - due_ms);
    while (timer_first(q) <= now_ms)
        check_worker(q, timer_pop(q));
    if (now_ms >= q->held_ms) {
        q->held_ms = INT64_MAX;
        for (size_t i = 0; i < q->job_count; i++)
            release_held(q, q->jobs[i]);
    }
    if (now_ms >= q->straggle_ms) {
        if (q->lease_count > 0) {
            speed_update(q);
            const bool needs_free_threads = overtake_tick(q);
            recall_tick(q);
            if (!needs_free_threads)
                straggler_help(q);
        }
        q->straggle_ms = q->lease_count > 0 ? now_ms + STRAGGLE_EVERY_MS : INT64_MAX;
    }
    return next_due_ms(q);
}
