/* See reporter.h. */
#include "worker/compute/reporter.h"

#include "common/sweep/part.h"
#include "worker/compute/tile_input.h"

static void answer_request(struct reporter *r)
{
    struct checkpoint_report *report = &r->task->checkpoint.report;
    early_results_collect(&r->early);
    if (!r->task->checkpoint.withholds_failures)
        report->failure = r->early.failure;
    report->slow_count =
        early_results_list_slowest(&r->early, report->slowest, CHECKPOINT_SLOW_POINTS);
    checkpoint_write_report(r->task, r->early.listener.current);
}

static int on_yield(void *arg, size_t points_done)
{
    struct reporter *r = arg;
    const uint64_t cpu_ms = atomic_load_explicit(&r->task->cpu_ns, memory_order_relaxed) / 1000000;
    if (cpu_ms > r->cpu_ms)
        early_results_charge(&r->early, (uint32_t)(cpu_ms - r->cpu_ms));
    r->cpu_ms = cpu_ms;
    if (atomic_load(&r->task->checkpoint.report.phase) == REPORT_REQUESTED)
        answer_request(r);
    return r->outer.yield != NULL && r->outer.yield(r->outer.arg, points_done) != 0;
}

/* A tile with an input is solved as scattered points. */
static bool has_checkpoints(const struct task *task, const struct plan *plan)
{
    const struct job *job = job_solver_job(task->solver);
    return job->solver != JOB_GSL && part_has_early_results(job, plan) &&
           (task->input.len == 0 || plan->points == PLAN_MODEL);
}

int reporter_init(struct reporter *r, struct task *task, struct executor *e,
                  struct progress *progress)
{
    *r = (struct reporter){.task = task,
                           .executor = e,
                           .early = {.deliver = checkpoint_keep, .arg = task},
                           .outer = *progress};
    if (!has_checkpoints(task, e->plan))
        return 0;
    if (checkpoint_begin(task) != 0)
        return -1;
    for (const struct task *t = task; t != NULL; t = t->joined) {
        r->early.points_left += t->count;
        task->checkpoint.withholds_failures |= tile_input_retries_failures(t);
    }
    e->early_results = &r->early;
    progress->yield = on_yield;
    progress->arg = r;
    return 0;
}

void reporter_fini(struct reporter *r)
{
    r->executor->early_results = NULL;
    checkpoint_end(r->task);
}
