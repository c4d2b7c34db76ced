#ifndef BROKER_QUEUE_ACTION_H
#define BROKER_QUEUE_ACTION_H

#include "broker/queue/queue.h"

/* The ring of pending actions: what the broker is to do. */

struct queue_action *action_add(struct queue *q, enum action_type type); /* zeroed */
bool action_take(struct queue *q, struct queue_action *action); /* the oldest; false: none */

/* ACK and DROP of a run of tiles. One that continues the newest action of its kind joins it. */
struct queue_action *action_ack(struct queue *q, const struct worker *w, uint32_t job,
                                uint32_t tile, uint32_t count, uint64_t window);
void action_drop(struct queue *q, const struct worker *w, uint32_t job, uint32_t tile,
                 uint32_t count);
void action_release(struct queue *q, const struct worker *w, struct token token);
struct queue_action *action_pong(struct queue *q, const struct worker *w, uint64_t window);
void action_note(struct queue *q, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void action_alarm(struct queue *q, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

#endif
