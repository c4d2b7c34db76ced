#ifndef WORKER_SESSION_INPUTS_H
#define WORKER_SESSION_INPUTS_H

#include "common/protocol/wire.h"
#include "worker/compute/task.h"

/* The queue of tasks that wait for their tile's input and then for its checkpoint (PROTOCOL.md,
 * section 7) before they go to the pool. Tasks without input pass through it too, because the
 * broker relies on the order of solving. Pure. A zeroed struct is an empty queue. */

struct inputs {
    struct input_request {
        struct task *task;
        uint64_t uid;   /* of its job */
        bool has_input; /* the following members then refer to the checkpoint */
        bool is_complete;
        uint32_t part_bytes; /* of all parts but the last; 0 until the first one has arrived */
        uint32_t received;   /* leading parts */
        uint32_t in_flight;  /* parts after those that have been requested */
        uint32_t early;      /* bit k: part `received` + k has overtaken an earlier one */
        int64_t repeat_ms;   /* when the parts in flight count as lost */
    } *list;
    size_t count;
};

void inputs_fini(struct inputs *queue); /* destroys the tasks */

/* Takes the task. The queue is sorted by id, which is the order of the leases. */
void inputs_add(struct inputs *queue, struct task *task, uint64_t uid, bool needs_input);

/* Removes the task at that place, and returns it owned. */
struct task *inputs_remove(struct inputs *queue, size_t index);

/* Returns the first task, borrowed, if its input is complete, and so are those of the tasks that
 * will be joined to it. Otherwise returns NULL. */
struct task *inputs_peek_ready(const struct inputs *queue);
/* Removes that task, joins the other tasks of a joint lease to it, and returns it owned. */
struct task *inputs_take_ready(struct inputs *queue);

/* Fills in a GET_INPUT or GET_CHECKPOINT that is due, or returns false. */
bool inputs_next_request(struct inputs *queue, int64_t now_ms, struct wire_msg *out);
int64_t inputs_deadline(const struct inputs *queue); /* of the next one; INT64_MAX: none */

/* Handles an INPUT_PART or a CHECKPOINT_PART. */
void inputs_receive(struct inputs *queue, const struct wire_msg *msg);

/* No request that has been sent is repeated before this time. */
void inputs_postpone(struct inputs *queue, int64_t until_ms);

#endif
