/* See solve.h. */
#include "worker/compute/solve.h"

#include "common/job/parameter_table.h"
#include "common/solver/method/lockstep.h"
#include "common/solver/method/progress.h"
#include "common/sweep/part.h"
#include "worker/compute/explain.h"
#include "worker/compute/reporter.h"
#include "worker/compute/tile_input.h"
#include <stdio.h>

size_t solve_count_points(const struct task *task)
{
    size_t count = 0;
    for (const struct task *t = task; t != NULL; t = t->joined)
        count += t->count;
    return count;
}

/* ---- listed points ---- */

struct listed_call {
    struct task *task;
    struct executor *executor;
    struct progress progress;
};

static int run_listed(arena_work *work, struct task *task, unsigned thread,
                      struct progress progress)
{
    struct listed_call call = {task, job_solver_executor(task->solver, thread), progress};
    struct arena arena = {0};
    struct err err;
    const int rc = arena_run(&arena, work, &call, &err);
    arena_fini(&arena);
    return rc == 0 ? 0 : err.code == ERR_NO_MEMORY ? JOB_SOLVER_NO_MEMORY : JOB_SOLVER_STOPPED;
}

/* Solves the points of a task on a grid that its checkpoint lacks. */
static int solve_open_points(void *arg, struct err *err)
{
    struct listed_call *call = arg;
    const struct task *t = call->task;
    const struct job *job = job_solver_job(t->solver);
    uint64_t *index = mem_alloc(t->count, sizeof *index);
    size_t *place = mem_alloc(t->count, sizeof *place), count = 0;
    for (size_t i = 0; i < t->count; i++) {
        if (t->checkpoint.mark[i] != MARK_OPEN)
            continue;
        index[count] = point_failure_locate(job, t->tile, t->first + i);
        place[count++] = i;
    }
    struct arrays solved;
    arrays_init(&solved, job, count, job->errors);
    call->progress.done += t->count - count;
    const struct job_block block = {.job = job, .count = count, .index = index};
    if (part_solve_listed(call->executor, block, &solved, &call->progress, err) != 0)
        return -1;
    const struct arrays all = tile_result_arrays(t->result, job);
    arrays_scatter(job, &solved, count, place, &all);
    return 0;
}

/* ---- one after the other ---- */

static int solve_alone(struct task *t, unsigned thread, struct progress progress)
{
    const struct executor *e = job_solver_executor(t->solver, thread);
    if (e->early_results != NULL)
        e->early_results->listener.saved =
            (struct line_states){t->checkpoint.lines, t->checkpoint.line_count};
    if (t->input.len > 0)
        return tile_input_solve(t, thread, progress);
    const int rc =
        t->checkpoint.restored_points > 0
            ? run_listed(solve_open_points, t, thread, progress)
            : job_solver_solve(t->solver, thread, t->tile, t->first, t->count, t->result, progress);
    explain_keep_reason(t, e);
    return rc;
}

static int solve_in_turn(struct task *task, unsigned thread, struct progress all)
{
    const struct progress own = {.yield = progress_forward, .arg = &all, .partial = all.partial};
    int rc = 0;
    lockstep_note_separate_work();
    for (struct task *t = task; t != NULL && rc == 0; t = t->joined) {
        rc = solve_alone(t, thread, own);
        all.done += t->count;
    }
    return rc;
}

/* ---- together ---- */

/* Whether the tasks are whole tiles without checkpoints, whose inputs have nothing but their rows
 * of the table. */
static bool can_join(const struct task *task, const struct executor *e)
{
    const struct job *job = job_solver_job(task->solver);
    uint64_t offset;
    for (const struct task *t = task; t != NULL; t = t->joined)
        if (t->count != job_tile_points(job, t->tile) || t->checkpoint.restored_points > 0 ||
            t->input.len != parameter_table_locate(job, t->tile, &offset))
            return false;
    return task->thread_limit == 0 && part_may_interleave(job, e->plan);
}

/* Writes the table's row for each point of a tile, given the indices of these points. */
static void copy_rows(const struct task *t, const uint64_t *index, double *rows)
{
    const struct job *job = job_solver_job(t->solver);
    const size_t columns = parameter_table_columns(job), row_bytes = columns * sizeof *rows;
    const uint64_t points_per_row = job_points(job) / job->points->row_count;
    uint64_t offset;
    parameter_table_locate(job, t->tile, &offset);
    for (size_t i = 0; i < t->count; i++)
        memcpy(rows + i * columns, t->input.data + (index[i] / points_per_row * row_bytes - offset),
               row_bytes);
}

/* The task that has the first failed point gets the reason. */
static void distribute_results(const struct listed_call *call, const struct arrays *all)
{
    const struct job *job = job_solver_job(call->task->solver);
    const char *reason = call->executor->reason;
    size_t first = 0;
    for (struct task *t = call->task; t != NULL; first += t->count, t = t->joined) {
        const struct arrays own = tile_result_arrays(t->result, job);
        arrays_copy(job, all, first, t->count, &own, 0);
        if (memchr(own.status, POINT_FAILED, t->count) == NULL)
            continue;
        snprintf(t->failure.reason, sizeof t->failure.reason, "%s", reason);
        reason = "";
    }
}

static int solve_together(void *arg, struct err *err)
{
    struct listed_call *call = arg;
    const struct job *job = job_solver_job(call->task->solver);
    const size_t count = solve_count_points(call->task), columns = parameter_table_columns(job);
    uint64_t *index = mem_alloc(count, sizeof *index);
    double *rows = columns > 0 ? mem_alloc(count * columns, sizeof *rows) : NULL;
    size_t first = 0;
    for (const struct task *t = call->task; t != NULL; first += t->count, t = t->joined) {
        const struct part tile = {job_tile(job, t->tile), 0, 1, 1};
        part_list_points(&tile, job_columns(job), index + first);
        if (rows != NULL)
            copy_rows(t, index + first, rows + first * columns);
    }
    struct arrays all;
    arrays_init(&all, job, count, job->errors);
    const struct job_block block = {.job = job, .count = count, .index = index, .rows = rows};
    if (part_solve_listed(call->executor, block, &all, &call->progress, err) != 0)
        return -1;
    distribute_results(call, &all);
    return 0;
}

static int solve_all(struct task *task, unsigned thread, struct progress progress)
{
    if (task->joined == NULL)
        return solve_alone(task, thread, progress);
    if (!can_join(task, job_solver_executor(task->solver, thread)))
        return solve_in_turn(task, thread, progress);
    return run_listed(solve_together, task, thread, progress);
}

int solve_task(struct task *task, unsigned thread, struct progress progress)
{
    const struct job *job = job_solver_job(task->solver);
    struct executor *e = job_solver_executor(task->solver, thread);
    if (job->solver == JOB_GSL || !part_may_interleave(job, e->plan))
        lockstep_note_separate_work(); /* the points do not go through the lanes in one batch */
    struct reporter reporter;
    const int rc = reporter_init(&reporter, task, e, &progress) == 0
                       ? solve_all(task, thread, progress)
                       : JOB_SOLVER_NO_MEMORY;
    reporter_fini(&reporter);
    return rc;
}
