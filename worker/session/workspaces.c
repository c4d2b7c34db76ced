#include "worker/session/workspaces.h"

#include "common/base/log.h"

bool workspaces_note_shortage(struct workspaces *w, struct jobs *jobs, const struct pool *pool,
                              const struct task *task)
{
    w->is_short = true;
    if (task->kind == TASK_BUILD)
        return jobs_may_cancel(jobs, task->solver);
    const unsigned threads = task->thread_limit == 0 ? pool_threads(pool) : task->thread_limit / 2;
    if (threads == 0)
        return false;
    if (threads != jobs_thread_limit(jobs, task->solver))
        log_info("memory is short, so the job runs alone job=%u threads=%u", task->job, threads);
    jobs_limit_threads(jobs, task->solver, threads);
    return true;
}

static uint32_t find_large_job(const struct jobs *jobs, const struct task *task)
{
    return task != NULL && jobs_thread_limit(jobs, task->solver) > 0 ? task->job : 0;
}

bool workspaces_need_reset(const struct workspaces *w, const struct jobs *jobs,
                           const struct task *next)
{
    return w->is_short || (next != NULL && find_large_job(jobs, next) != w->large_job);
}

void workspaces_reset(struct workspaces *w, struct jobs *jobs, const struct task *next)
{
    jobs_free_workspaces(jobs);
    *w = (struct workspaces){.large_job = find_large_job(jobs, next)};
}

static bool is_taken(const struct pool *pool, unsigned workspace)
{
    for (size_t i = 0; i < pool_out(pool); i++)
        if (pool_task(pool, i)->thread_limit > 0 && pool_task(pool, i)->workspace == workspace)
            return true;
    return false;
}

bool workspaces_assign(const struct jobs *jobs, const struct pool *pool, struct task *task)
{
    task->thread_limit = jobs_thread_limit(jobs, task->solver);
    for (task->workspace = 0; task->workspace < task->thread_limit; task->workspace++)
        if (!is_taken(pool, task->workspace))
            return true;
    return task->thread_limit == 0;
}
