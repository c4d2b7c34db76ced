#ifndef WORKER_SESSION_SESSION_H
#define WORKER_SESSION_SESSION_H

#include "common/base/err.h"
#include "worker/compute/pool.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The worker's side of its conversation with the broker (PROTOCOL.md, section 4): when to say
 * HELLO, what to answer to each message, which work goes to the pool and which answers go out. It
 * owns the leases and the jobs, borrows the pool, and opens no socket and reads no clock: frames
 * come in through session_receive, go out through a function, and time is passed in.
 *
 *   CALLING --WELCOME--> JOINED --leave--> LEAVING --all acknowledged, or time is up--> ENDED
 *      ^  |                 |                                                             ^
 *      |  +--REFUSED--+     +--silence, WHO, another boot id--> CALLING                   |
 *      |              v                                                                   |
 *      +---later--- REFUSED --never, or leave while not joined ---------------------------+
 */

struct session;

/* 0, or -1 when the frame cannot be taken now (it will be offered again). */
typedef int session_send_fn(void *arg, const void *frame, size_t len);

struct session_config {
    uint64_t id;          /* random, not 0 */
    const char *host;     /* what `workers` shows; borrowed for ever */
    uint32_t pid;         /* tells workers of one host apart */
    uint64_t hold_bytes;  /* answers it is willing to hold */
    size_t memory_bytes;  /* that the worker may use; 0: no limit */
    uint32_t self_test;   /* CRC-32C of the known answers; 0: failed */
    double share;         /* --limit, in (0, 1] */
    int64_t silence_ms;   /* 0: as PROTOCOL.md has it; tests want less */
    uint64_t whole_bytes; /* answers up to here go together; 0: WIRE_WHOLE_MAX; tests want less */
};

struct session *session_create(const struct session_config *config, struct pool *pool,
                               session_send_fn *send, void *arg);
/* After pool_destroy. */
void session_destroy(struct session *s);

void session_receive(struct session *s, const void *frame, size_t len, int64_t now_ms);

/* Takes finished tasks from the pool, does everything that is due, keeps the pool busy, and sends
 * what can be sent. Called once per wake-up. Returns when to be called next at the latest; now_ms
 * when there is more to send at once. */
int64_t session_tick(struct session *s, int64_t now_ms);

/* Rests by the worker's own rules for `reason`: takes no work and gives back what is not solved,
 * at the next tick or, for long work, after a while. NULL: works again. The broker is told. */
void session_rest(struct session *s, const char *reason);

/* The worker works, but shares its cores: with whom, in a sentence that the broker shows; NULL:
 * with nobody. */
void session_share(struct session *s, const char *sentence);

/* Gives back what is not solved, and ends when every answer is acknowledged, at the latest after
 * wait_ms. A second call may shorten the wait. */
void session_leave(struct session *s, int64_t now_ms, int64_t wait_ms, const char *reason);

/* The broker does not let this worker in: the conversation is over, with that error. */
void session_refuse(struct session *s, const struct err *why);

/* Whether the broker has refused this worker for a while. It needs no connection until then. */
bool session_is_refused(const struct session *s);

/* Whether the conversation is over; err has code ERR_NONE when it ended in order, else why. */
bool session_has_ended(const struct session *s, struct err *err);

#endif
