#ifndef WORKER_SESSION_CHECKPOINTS_H
#define WORKER_SESSION_CHECKPOINTS_H

#include "common/base/buf.h"
#include <stdbool.h>
#include <stdint.h>

/* Regularly asks long tasks for their finished points, and sends these to the broker (PROTOCOL.md,
 * rules 4.31 to 4.35). One checkpoint is in flight at a time. A zeroed struct is ready for use. */

struct checkpoint_sender {
    struct buf runs;    /* that await CHECKPOINT_ACK */
    uint64_t serial;    /* their tag */
    int64_t sent_ms;    /* when they were last sent */
    int64_t due_ms;     /* of the next request, collection or repetition */
    bool is_collecting; /* the tasks have been asked */
};

struct session;

/* Does what is due in a session that has joined. Returns when it must be called again. */
int64_t checkpoints_tick(struct session *s, int64_t now_ms);

/* Handles a CHECKPOINT_ACK with this tag. */
void checkpoints_acknowledge(struct checkpoint_sender *c, uint64_t serial, int64_t now_ms);

#endif
