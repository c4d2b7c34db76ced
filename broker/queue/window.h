#ifndef BROKER_QUEUE_WINDOW_H
#define BROKER_QUEUE_WINDOW_H

#include "broker/queue/worker.h"

/* Flow control: how many bytes of results a worker may have sent in all since its HELLO, so that no
 * more than storage's budget is under way. See window.c. */

void window_reset(struct queue *q, struct worker *w);     /* at HELLO */
void window_close(struct queue *q, struct worker *w);     /* it is gone */
uint64_t window_renew(struct queue *q, struct worker *w); /* grants what it can; the window */

/* Data has come; kept: it counts until it is settled (durable, compared or dropped). */
void window_receive(struct queue *q, struct worker *w, uint64_t bytes, bool kept);
void window_settle(struct queue *q, struct worker *w, uint64_t bytes);
/* All of a result is with the storage thread; that is done with it (and the bytes are settled). */
void window_enter_storage(struct queue *q, struct worker *w, uint64_t bytes);
void window_leave_storage(struct queue *q, struct worker *w, uint64_t bytes);
/* The worker says how much it has sent. What has not come is lost: true. */
bool window_find_lost(struct queue *q, struct worker *w, uint64_t sent);

/* How many bytes a worker may have to solve, of results of so many bytes: no more of short ones
 * than it may send. What is under way lies closer together then, and so do the files' pages. */
uint64_t window_to_solve(const struct queue *q, const struct worker *w, uint64_t bytes);
bool window_covers(const struct worker *w);     /* short answers of all that it has in hand */
uint64_t window_in_use(const struct worker *w); /* of the budget */

#endif
