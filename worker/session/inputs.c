#include "worker/session/inputs.h"

#include "common/protocol/link.h"
#include "worker/session/leases.h"

enum {
    WINDOW = 16,     /* parts in flight, which bounds their data to 1 MiB */
    TASK_WINDOW = 8, /* of those, for one task; the next task can then learn its size meanwhile */
};

void inputs_fini(struct inputs *queue)
{
    for (size_t i = 0; i < queue->count; i++)
        task_destroy(queue->list[i].task);
    mem_free(queue->list);
}

static struct buf *find_target(const struct input_request *r)
{
    return r->has_input ? &r->task->checkpoint.saved : &r->task->input;
}

static void proceed_to_checkpoint(struct input_request *r)
{
    if (r->is_complete && !r->has_input && r->task->checkpoint.must_fetch)
        *r = (struct input_request){r->task, r->uid, .has_input = true};
}

void inputs_add(struct inputs *queue, struct task *task, uint64_t uid, bool needs_input)
{
    queue->list = mem_resize(queue->list, queue->count + 1, sizeof *queue->list);
    size_t at = queue->count++;
    for (; at > 0 && queue->list[at - 1].task->id > task->id; at--)
        queue->list[at] = queue->list[at - 1];
    queue->list[at] = (struct input_request){task, uid, .is_complete = !needs_input};
    proceed_to_checkpoint(&queue->list[at]);
}

struct task *inputs_remove(struct inputs *queue, size_t index)
{
    struct input_request *request = &queue->list[index];
    struct task *task = request->task;
    memmove(request, request + 1, (--queue->count - index) * sizeof *request);
    return task;
}

/* Returns how many tasks at the head of the queue belong to one thread. */
static size_t count_joint(const struct inputs *queue)
{
    const struct task *first = queue->list[0].task;
    size_t count = 1;
    while (first->is_joint && count < queue->count &&
           leases_same(queue->list[count].task->id, first->id))
        count++;
    return count;
}

struct task *inputs_peek_ready(const struct inputs *queue)
{
    if (queue->count == 0)
        return NULL;
    for (size_t i = count_joint(queue); i-- > 0;)
        if (!queue->list[i].is_complete)
            return NULL;
    return queue->list[0].task;
}

struct task *inputs_take_ready(struct inputs *queue)
{
    struct task *first = NULL;
    for (size_t i = count_joint(queue); i-- > 0;) {
        queue->list[i].task->joined = first;
        first = inputs_remove(queue, i);
    }
    return first;
}

static bool wants_part(const struct input_request *r)
{
    const uint64_t next = (uint64_t)(r->received + r->in_flight) * r->part_bytes;
    return !r->is_complete &&
           (r->in_flight == 0 || (r->in_flight < TASK_WINDOW && next < find_target(r)->len));
}

/* Returns the first request that may ask for another part, or NULL. */
static struct input_request *find_next(const struct inputs *queue)
{
    size_t in_flight = 0;
    for (size_t i = 0; i < queue->count; i++)
        in_flight += queue->list[i].in_flight;
    for (size_t i = 0; in_flight < WINDOW && i < queue->count && i < WINDOW; i++)
        if (wants_part(&queue->list[i]))
            return &queue->list[i];
    return NULL;
}

bool inputs_next_request(struct inputs *queue, int64_t now_ms, struct wire_msg *out)
{
    for (size_t i = 0; i < queue->count; i++)
        if (queue->list[i].repeat_ms <= now_ms)
            queue->list[i].in_flight = 0;
    struct input_request *r = find_next(queue);
    if (r == NULL)
        return false;
    r->repeat_ms = now_ms + LINK_REPEAT_MS;
    const uint32_t offset = (r->received + r->in_flight++) * r->part_bytes;
    *out =
        (struct wire_msg){.type = r->has_input ? WIRE_GET_CHECKPOINT : WIRE_GET_INPUT,
                          .tag = r->uid,
                          .input = {.job = r->task->job, .tile = r->task->tile, .offset = offset}};
    return true;
}

int64_t inputs_deadline(const struct inputs *queue)
{
    int64_t first_ms = find_next(queue) != NULL ? 0 : INT64_MAX;
    for (size_t i = 0; i < queue->count; i++)
        if (queue->list[i].in_flight > 0 && queue->list[i].repeat_ms < first_ms)
            first_ms = queue->list[i].repeat_ms;
    return first_ms;
}

/* The broker reads parts on several threads, so they may arrive in any order. */
static void store_part(struct input_request *r, uint32_t offset, struct wire_span data)
{
    struct buf *input = find_target(r);
    const uint32_t ahead = offset / r->part_bytes - r->received;
    const size_t left = input->len - offset;
    if (offset >= input->len || offset % r->part_bytes != 0 || ahead >= TASK_WINDOW ||
        data.len != (left < r->part_bytes ? left : r->part_bytes))
        return;
    memcpy(input->data + offset, data.data, data.len);
    for (r->early |= 1U << ahead; r->early & 1; r->early >>= 1) {
        r->received++;
        r->in_flight -= r->in_flight > 0;
    }
    r->is_complete = (uint64_t)r->received * r->part_bytes >= input->len;
}

/* An input shrinks if the broker loses its reused results, and a checkpoint may grow. Either is
 * then fetched again. */
static void receive_part(struct input_request *r, const struct wire_msg *msg)
{
    struct buf *input = find_target(r);
    if (msg->input.total == 0 || (r->part_bytes > 0 && msg->input.total != input->len)) {
        *r = (struct input_request){r->task, r->uid, r->has_input,
                                    .is_complete = msg->input.total == 0};
        buf_clear(input);
        return;
    }
    if (r->part_bytes == 0 && msg->input.offset == 0 && msg->input.data.len > 0) {
        r->part_bytes = (uint32_t)msg->input.data.len;
        buf_grow(input, msg->input.total);
    }
    if (r->part_bytes > 0)
        store_part(r, msg->input.offset, msg->input.data);
}

/* Several pieces of a tile may wait for the same part. */
void inputs_receive(struct inputs *queue, const struct wire_msg *msg)
{
    for (size_t i = 0; i < queue->count && msg->input.total <= WIRE_INPUT_MAX; i++) {
        struct input_request *r = &queue->list[i];
        if (!r->is_complete && r->uid == msg->tag && r->task->job == msg->input.job &&
            r->task->tile == msg->input.tile && r->has_input == (msg->type == WIRE_CHECKPOINT_PART))
            receive_part(r, msg);
        proceed_to_checkpoint(r);
    }
}

void inputs_postpone(struct inputs *queue, int64_t until_ms)
{
    for (size_t i = 0; i < queue->count; i++)
        if (queue->list[i].repeat_ms < until_ms)
            queue->list[i].repeat_ms = until_ms;
}
