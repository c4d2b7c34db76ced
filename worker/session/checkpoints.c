/* See checkpoints.h. */
#include "worker/session/internal.h"

enum {
    INTERVAL_MS = 1400, /* from one checkpoint to the next request */
    ANSWER_MS = 100,    /* a report that takes longer goes with the next checkpoint */
    SLOW_POINT_MS = 1000,
    SPARE_BYTES = 1 << 20, /* of a report, beyond twice the size of the last one with points */
};

/* A task is asked if it is long, or if it was already running at the previous request. The latter
 * applies to a worker that gets little processor time. */
static void request_report(struct session *s, struct task *task)
{
    struct checkpoint_report *report = &task->checkpoint.report;
    const uint64_t cpu_ns = atomic_load(&task->cpu_ns);
    const bool is_due = task->checkpoint.was_running || cpu_ns / 1000000 >= WIRE_LONG_MS;
    task->checkpoint.was_running = cpu_ns > 0;
    if (!is_due || atomic_load(&report->phase) != REPORT_IDLE)
        return;
    const size_t bytes = SPARE_BYTES + 2 * report->wanted_bytes;
    const size_t capacity = bytes < WIRE_BLOB_MAX ? bytes : WIRE_BLOB_MAX;
    report->runs = (struct buf){.data = malloc(capacity), .cap = capacity};
    report->uid = jobs_uid(s->jobs, task->job);
    report->connection = s->hello_tag;
    if (report->runs.data != NULL) /* a lack of memory only delays the checkpoint */
        atomic_store(&report->phase, REPORT_REQUESTED);
}

static void collect_report(struct session *s, struct task *task)
{
    struct checkpoint_report *report = &task->checkpoint.report;
    struct buf *runs = &s->checkpoints.runs;
    if (atomic_load(&report->phase) != REPORT_READY || runs->len + report->runs.len > WIRE_BLOB_MAX)
        return;
    if (report->failure.reason[0] != '\0')
        send_point_fail(s, task->job, &report->failure);
    for (size_t i = 0; i < report->slow_count; i++)
        if (report->slowest[i].cpu_ms >= SLOW_POINT_MS)
            send_slow_point(s, task->job, &report->slowest[i]);
    if (report->runs.len > 0)
        buf_add(runs, report->runs.data, report->runs.len);
    buf_fini(&report->runs);
    atomic_store(&report->phase, REPORT_IDLE);
}

/* Successive checkpoints begin at different tasks, because not all reports may fit. */
static void visit_tasks(struct session *s, void (*visit)(struct session *s, struct task *task))
{
    size_t count = 0;
    while (suspension_get_task(s, count) != NULL)
        count++;
    for (size_t i = 0; i < count; i++) {
        struct task *task = suspension_get_task(s, (size_t)((s->checkpoints.serial + i) % count));
        if (task->kind == TASK_SOLVE && session_wants_result(s, task))
            visit(s, task);
    }
}

static void send_runs(struct session *s, int64_t now_ms)
{
    struct checkpoint_sender *c = &s->checkpoints;
    send_checkpoint(s, c->serial, &c->runs);
    c->sent_ms = now_ms;
    c->due_ms = now_ms + LINK_REPEAT_MS;
}

static void take_step(struct session *s, int64_t now_ms)
{
    struct checkpoint_sender *c = &s->checkpoints;
    visit_tasks(s, c->is_collecting ? collect_report : request_report);
    c->due_ms = now_ms + (c->is_collecting ? INTERVAL_MS : ANSWER_MS);
    c->is_collecting = !c->is_collecting;
    if (c->runs.len == 0)
        return;
    c->serial++;
    send_runs(s, now_ms);
}

int64_t checkpoints_tick(struct session *s, int64_t now_ms)
{
    struct checkpoint_sender *c = &s->checkpoints;
    if (c->runs.len == 0 && suspension_get_task(s, 0) == NULL)
        return INT64_MAX;
    if (now_ms < c->due_ms)
        return c->due_ms;
    if (c->runs.len == 0)
        take_step(s, now_ms);
    else if (now_ms >= s->repeat_ms)
        send_runs(s, now_ms);
    else
        c->due_ms = s->repeat_ms;
    return c->due_ms;
}

/* The pause grows with the time of the transfer, which leaves half of a slow link to results. */
void checkpoints_acknowledge(struct checkpoint_sender *c, uint64_t serial, int64_t now_ms)
{
    if (serial != c->serial || c->runs.len == 0)
        return;
    buf_fini(&c->runs);
    c->due_ms = now_ms + INTERVAL_MS + (now_ms - c->sent_ms);
}
