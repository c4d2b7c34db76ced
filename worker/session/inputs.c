#include "worker/session/inputs.h"

#include "common/protocol/link.h"
#include <string.h>

enum { WINDOW = 16 }; /* only so many tasks ask at once, which bounds the data in flight to 1 MiB */

void inputs_fini(struct inputs *queue)
{
    for (size_t i = 0; i < queue->count; i++)
        task_destroy(queue->list[i].task);
    mem_free(queue->list);
}

void inputs_add(struct inputs *queue, struct task *task, uint64_t uid, bool needs_input)
{
    queue->list = mem_resize(queue->list, queue->count + 1, sizeof *queue->list);
    size_t at = queue->count++;
    for (; at > 0 && queue->list[at - 1].task->id > task->id; at--)
        queue->list[at] = queue->list[at - 1];
    queue->list[at] = (struct input_request){task, uid, needs_input ? 0 : INT64_MAX};
}

struct task *inputs_remove(struct inputs *queue, size_t index)
{
    struct input_request *request = &queue->list[index];
    struct task *task = request->task;
    memmove(request, request + 1, (--queue->count - index) * sizeof *request);
    return task;
}

struct task *inputs_peek_ready(const struct inputs *queue)
{
    return queue->count > 0 && queue->list[0].ask_ms == INT64_MAX ? queue->list[0].task : NULL;
}

bool inputs_next_request(struct inputs *queue, int64_t now_ms, struct wire_msg *out)
{
    for (size_t i = 0; i < queue->count && i < WINDOW; i++) {
        struct input_request *request = &queue->list[i];
        const struct task *task = request->task;
        if (request->ask_ms > now_ms)
            continue;
        request->ask_ms = now_ms + LINK_REPEAT_MS;
        *out = (struct wire_msg){
            .type = WIRE_GET_INPUT,
            .tag = request->uid,
            .input = {.job = task->job, .tile = task->tile, .offset = (uint32_t)task->input.len}};
        return true;
    }
    return false;
}

int64_t inputs_deadline(const struct inputs *queue)
{
    int64_t first_ms = INT64_MAX;
    for (size_t i = 0; i < queue->count && i < WINDOW; i++)
        if (queue->list[i].ask_ms < first_ms)
            first_ms = queue->list[i].ask_ms;
    return first_ms;
}

/* Several pieces of a tile may wait for the same part. */
void inputs_receive(struct inputs *queue, const struct wire_msg *msg)
{
    for (size_t i = 0; i < queue->count && msg->input.total <= WIRE_INPUT_MAX; i++) {
        struct input_request *request = &queue->list[i];
        struct task *task = request->task;
        if (request->ask_ms == INT64_MAX)
            continue;
        if (request->uid == msg->tag && task->job == msg->input.job &&
            task->tile == msg->input.tile && task->input.len == msg->input.offset) {
            buf_add(&task->input, msg->input.data.data, msg->input.data.len);
            request->ask_ms = task->input.len >= msg->input.total ? INT64_MAX : 0;
        }
    }
}

void inputs_postpone(struct inputs *queue, int64_t until_ms)
{
    for (size_t i = 0; i < queue->count; i++)
        if (queue->list[i].ask_ms != 0 && queue->list[i].ask_ms < until_ms)
            queue->list[i].ask_ms = until_ms;
}
