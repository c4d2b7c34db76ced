/* See checkpoint.h. This code also runs outside any guard, so it allocates by calloc. */
#include "worker/compute/checkpoint.h"

#include "common/job/search_keys.h"
#include "common/results/checkpoint_run.h"
#include "worker/compute/task.h"

/* Returns the task's results from a point of its tile on. */
static struct arrays find_results(const struct task *t, size_t first)
{
    const struct job *job = job_solver_job(t->solver);
    const struct arrays all = tile_result_arrays(t->result, job);
    return arrays_from(&all, job, first - t->first);
}

/* Only a whole line has a checkpoint. `start` is its first column, as a point of the tile. */
static bool has_line(const struct task *t, size_t start, size_t columns)
{
    return start >= t->first && start + columns <= t->first + t->count;
}

/* ---- saved points ---- */

static void restore_run(struct task *t, const struct job *job, const struct checkpoint_run *run)
{
    struct task_checkpoint *c = &t->checkpoint;
    const size_t columns = job_columns(job), run_end = run->first + run->count;
    const size_t first = run->first > t->first ? run->first : t->first;
    const size_t end = run_end < t->first + t->count ? run_end : t->first + t->count;
    if (first >= end || (job_has_carry(job) && !has_line(t, first - first % columns, columns)))
        return;
    const struct arrays to = find_results(t, first);
    checkpoint_run_copy(run, job, first, end - first, &to);
    memset(c->mark + (first - t->first), MARK_SENT, end - first);
    c->restored_points += end - first;
    const uint8_t *failed = memchr(to.status, POINT_FAILED, end - first);
    if (failed != NULL && c->restored_failure == 0)
        c->restored_failure = 1 + first - t->first + (size_t)(failed - to.status);
    if (run->state_bytes > 0 && c->line_count < t->count / columns)
        c->lines[c->line_count++] =
            (struct line_state){.row = job_tile(job, t->tile).row0 + first / columns,
                                .length = run->line_length,
                                .data = run->state,
                                .bytes = run->state_bytes};
}

int checkpoint_begin(struct task *task)
{
    const struct job *job = job_solver_job(task->solver);
    for (struct task *t = task; t != NULL; t = t->joined) {
        struct task_checkpoint *c = &t->checkpoint;
        const size_t lines = job_has_carry(job) ? t->count / job_columns(job) : 0;
        c->mark = calloc(t->count, sizeof *c->mark);
        c->lines = calloc(lines + 1, sizeof *c->lines);
        if (c->mark == NULL || c->lines == NULL)
            return -1;
        struct checkpoint_run run;
        for (size_t offset = 0; checkpoint_run_next(c->saved.data, c->saved.len, &offset, &run);)
            if (run.tile == t->tile && checkpoint_run_fits(&run, job))
                restore_run(t, job, &run);
    }
    return 0;
}

void checkpoint_end(struct task *task)
{
    for (struct task *t = task; t != NULL; t = t->joined) {
        mem_free(t->checkpoint.mark);
        mem_free(t->checkpoint.lines);
        t->checkpoint.mark = NULL;
        t->checkpoint.lines = NULL;
    }
}

/* ---- finished points ---- */

static void keep_own_points(struct task *t, const uint64_t *index, size_t count,
                            const struct arrays *results, bool withholds_failures)
{
    const struct job *job = job_solver_job(t->solver);
    const struct arrays own = tile_result_arrays(t->result, job);
    const struct job_tile r = job_tile(job, t->tile);
    const size_t columns = job_columns(job);
    for (size_t i = 0; i < count; i++) {
        const size_t row = (size_t)(index[i] / columns), column = (size_t)(index[i] % columns);
        if (row < r.row0 || row >= r.row1 || column < r.column0 || column >= r.column1)
            continue;
        const size_t at = (row - r.row0) * (r.column1 - r.column0) + column - r.column0 - t->first;
        if (t->checkpoint.mark[at] != MARK_OPEN ||
            (results->status[i] == POINT_FAILED && withholds_failures))
            continue;
        if (results->status + i != own.status + at) /* else it was solved in place */
            arrays_copy(job, results, i, 1, &own, at);
        t->checkpoint.mark[at] = MARK_FINISHED;
    }
}

void checkpoint_keep(void *task, const uint64_t *index, size_t count, const struct arrays *results)
{
    struct task *first = task;
    for (struct task *t = first; t != NULL; t = t->joined)
        keep_own_points(t, index, count, results, first->checkpoint.withholds_failures);
}

/* ---- reports ---- */

/* Advances the run to the next finished points of the tile, before `end`, that have not been sent.
 */
static bool find_unsent(const struct task *t, size_t end, struct checkpoint_run *run)
{
    const uint8_t *mark = t->checkpoint.mark;
    uint32_t at = run->first + run->count;
    while (at < end && mark[at - t->first] != MARK_FINISHED)
        at++;
    run->first = at;
    while (at < end && mark[at - t->first] == MARK_FINISHED)
        at++;
    run->count = at - run->first;
    return run->count > 0;
}

/* Returns false if the run does not fit. */
static bool write_run(struct task *t, struct checkpoint_run run, struct checkpoint_report *report)
{
    const struct job *job = job_solver_job(t->solver);
    const size_t bytes = checkpoint_run_measure(&run, job);
    report->wanted_bytes += bytes;
    if (bytes > report->runs.cap - report->runs.len)
        return false;
    run.uid = report->uid;
    run.job = t->job;
    run.tile = t->tile;
    const struct arrays from = find_results(t, run.first);
    checkpoint_run_encode(&run, job, &from, report->runs.data + report->runs.len);
    report->runs.len += bytes;
    memset(t->checkpoint.mark + (run.first - t->first), MARK_SENT, run.count);
    return true;
}

static bool are_finished(const struct task *t, size_t first, size_t count)
{
    return memchr(t->checkpoint.mark + (first - t->first), MARK_OPEN, count) == NULL;
}

/* Finds the run that brings a line of the tile up to its end, or else up to its current state. */
static bool find_line_run(const struct task *t, size_t line, struct line_states current,
                          struct checkpoint_run *run)
{
    const struct job *job = job_solver_job(t->solver);
    const size_t columns = job_columns(job), start = line * columns;
    const uint64_t row = job_tile(job, t->tile).row0 + line;
    if (!has_line(t, start, columns))
        return false;
    struct line_state state = {.length = columns};
    for (size_t i = 0; i < current.count; i++)
        if (current.line[i].row == row && !are_finished(t, start, columns))
            state = current.line[i];
    const size_t first = start + (state.is_backward ? columns - state.length : 0);
    *run = (struct checkpoint_run){.first = (uint32_t)first,
                                   .line_length = (uint32_t)state.length,
                                   .state_bytes = (uint32_t)state.bytes,
                                   .state = state.data};
    return are_finished(t, first, state.length) && find_unsent(t, first + state.length, run);
}

static void write_lines(struct task *t, struct line_states current,
                        struct checkpoint_report *report)
{
    const struct job_tile tile = job_tile(job_solver_job(t->solver), t->tile);
    const size_t lines = tile.row1 - tile.row0, start = t->checkpoint.next_line;
    bool is_full = false;
    for (size_t i = 0; i < lines; i++) {
        const size_t line = (start + i) % lines;
        struct checkpoint_run run;
        if (!find_line_run(t, line, current, &run) || write_run(t, run, report) || is_full)
            continue;
        t->checkpoint.next_line = line;
        is_full = true;
    }
}

static void write_points(struct task *t, struct checkpoint_report *report)
{
    for (struct checkpoint_run run = {.first = t->first};
         find_unsent(t, t->first + t->count, &run);)
        write_run(t, run, report);
}

static void follow_connection(struct task *t, uint64_t connection)
{
    struct task_checkpoint *c = &t->checkpoint;
    for (size_t i = 0; c->connection != connection && i < t->count; i++)
        if (c->mark[i] == MARK_SENT)
            c->mark[i] = MARK_FINISHED;
    c->connection = connection;
}

void checkpoint_write_report(struct task *task, struct line_states current)
{
    struct checkpoint_report *report = &task->checkpoint.report;
    const size_t previous_bytes = report->wanted_bytes;
    report->wanted_bytes = 0;
    for (struct task *t = task; t != NULL; t = t->joined) {
        follow_connection(t, report->connection);
        if (job_has_carry(job_solver_job(t->solver)))
            write_lines(t, current, report);
        else
            write_points(t, report);
    }
    if (report->wanted_bytes == 0)
        report->wanted_bytes = previous_bytes;
    atomic_store(&report->phase, REPORT_READY);
}
