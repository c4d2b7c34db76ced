#include "broker/queue/action.h"

#include "broker/queue/worker.h"
#include "common/protocol/link.h"

#include <stdio.h>
#include <string.h>

struct queue_action *action_add(struct queue *q, enum action_type type)
{
    if (q->action_count == q->action_cap) {
        size_t cap = q->action_cap ? 2 * q->action_cap : 64;
        struct queue_action *ring = mem_alloc(cap, sizeof *ring);
        for (size_t i = 0; i < q->action_count; i++)
            ring[i] = q->actions[(q->action_first + i) % q->action_cap];
        free(q->actions);
        q->actions = ring;
        q->action_cap = cap;
        q->action_first = 0;
    }
    struct queue_action *a = &q->actions[(q->action_first + q->action_count++) % q->action_cap];
    memset(a, 0, sizeof *a);
    a->type = type;
    return a;
}

bool action_take(struct queue *q, struct queue_action *action)
{
    if (q->action_count == 0)
        return false;
    *action = q->actions[q->action_first];
    q->action_first = (q->action_first + 1) % q->action_cap;
    q->action_count--;
    struct worker *told = action->type <= ACTION_WHO ? worker_find(q, action->worker) : NULL;
    if (told)
        told->told_ms = q->now_ms;
    if (told && (action->type == ACTION_PONG || action->type == ACTION_PROBE))
        told->pong_ms = q->now_ms;
    return true;
}

static struct queue_action *add_run(struct queue *q, enum action_type type, const struct worker *w,
                                    uint32_t job, uint32_t tile, uint32_t count)
{
    if (q->action_count > 0) {
        struct queue_action *last =
            &q->actions[(q->action_first + q->action_count - 1) % q->action_cap];
        if (last->type == type && last->worker == w->number && last->job == job &&
            last->tile + last->tile_count == tile) {
            last->tile_count += count;
            return last;
        }
    }
    struct queue_action *a = action_add(q, type);
    a->worker = w->number;
    a->job = job;
    a->tile = tile;
    a->tile_count = count;
    return a;
}

struct queue_action *action_ack(struct queue *q, const struct worker *w, uint32_t job,
                                uint32_t tile, uint32_t count, uint64_t window)
{
    struct queue_action *a = add_run(q, ACTION_ACK, w, job, tile, count);
    a->window = window;
    return a;
}

void action_drop(struct queue *q, const struct worker *w, uint32_t job, uint32_t tile,
                 uint32_t count)
{
    add_run(q, ACTION_DROP, w, job, tile, count);
}

void action_release(struct queue *q, const struct worker *w, struct token token)
{
    struct queue_action *a = action_add(q, ACTION_RELEASE);
    a->worker = w->number;
    a->token = token;
}

struct queue_action *action_pong(struct queue *q, const struct worker *w, uint64_t window)
{
    struct queue_action *a = action_add(q, ACTION_PONG);
    a->worker = w->number;
    a->window = window;
    a->paused = w->paused;
    a->suspended = w->is_suspended;
    a->stopping = w->is_stopping;
    a->receiving = link_is_busy(w->inbound_ms, q->now_ms);
    a->limit_percent = w->limit_percent;
    return a;
}

void action_note(struct queue *q, const char *fmt, ...)
{
    struct queue_action *a = action_add(q, ACTION_NOTE);
    FORMAT_ARGUMENTS(a->text, sizeof a->text, fmt);
}

void action_alarm(struct queue *q, const char *fmt, ...)
{
    struct queue_action *a = action_add(q, ACTION_ALARM);
    FORMAT_ARGUMENTS(a->text, sizeof a->text, fmt);
}
