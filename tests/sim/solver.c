/* Solver threads (pool.h) and what they run (job_solver.h), in place of the real ones: they take
 * virtual time, and they lie, hang, starve and crash where the seed says so. */
#include "tests/sim/sim.h"

#include <math.h>
#include <stdlib.h>
#include <stdio.h>
#include <string.h>

enum { YIELD_MS = 5, BUILD_MS = 30, MEMBERS = POOL_THREADS_MAX(SIM_THREADS) };

enum fate { FATE_WELL, FATE_CRASH, FATE_HANG, FATE_CANCELLED, FATE_NO_MEMORY };

struct thread {
    struct task *task;
    int64_t start_ms, end_ms; /* INT64_MAX: it hangs */
    enum fate fate;
    int64_t starved; /* as its worker was when these times were set; at least 1 */
    double share;    /* as its pool had when the task began */
    size_t workspace;
    int64_t recalled_ms; /* when its task was suspended */
};

struct pool {
    struct sim *s;
    uint32_t worker;
    struct thread threads[SIM_THREADS];
    struct thread sleepers[MEMBERS]; /* of suspended tasks */
    size_t sleeper_count;
    struct task *out[SIM_TASKS];
    size_t out_count;
    struct task *waiting[SIM_TASKS], *done[SIM_TASKS];
    size_t waiting_count, done_count;
    double share;
    int64_t suspended_ms; /* up to when the threads have been held; 0: they run */
};

struct job_solver {
    struct buf document;
    const struct sim_job *job; /* NULL: not built */
    uint64_t uid;              /* as the document has it; the job may have been replaced since */
    struct sim_worker *worker;
    uint32_t memory_percent[MEMBERS]; /* of each workspace */
    bool is_claimed[MEMBERS];
};

/* Job solvers are made without their worker: it is set around every call of a session. */
static struct sim *now_sim;
static uint32_t now_worker;

void solver_enter(struct sim *s, uint32_t worker)
{
    now_sim = s;
    now_worker = worker;
}

/* --- job solvers ----------------------------------------------------------------------------- */

struct job_solver *job_solver_create(struct buf *document, unsigned threads)
{
    struct job_solver *p = mem_alloc(1, sizeof *p);
    (void)threads;
    p->worker = &now_sim->workers[now_worker];
    p->document = *document;
    *document = (struct buf){0};
    return p;
}

void job_solver_destroy(struct job_solver *p)
{
    if (!p)
        return;
    job_solver_free_workspaces(p);
    buf_fini(&p->document);
    free(p);
}

void job_solver_free_workspaces(struct job_solver *s)
{
    for (int i = 0; i < MEMBERS; i++) {
        if (s->is_claimed[i] && s->worker->on)
            sim_fail(now_sim, "a worker frees a workspace that a task is using");
        s->worker->memory_percent -= s->memory_percent[i];
        s->memory_percent[i] = 0;
    }
}

static bool allocate_workspace(struct job_solver *s, size_t workspace)
{
    const uint32_t more = s->job->memory_percent - s->memory_percent[workspace];
    if (s->worker->memory_percent + more > 100)
        return false;
    s->worker->memory_percent += more;
    s->memory_percent[workspace] += more;
    return true;
}

const struct job *job_solver_job(const struct job_solver *p)
{
    return p->job ? &p->job->shape : NULL;
}

/* Returns the job that the document names, and reads its uid. NULL: there is no such job. */
static const struct sim_job *find_job(const struct sim *s, struct job_solver *p)
{
    static const char key[] = "\"job "; /* its name */
    const char *at = memmem(p->document.data, p->document.len, key, sizeof key - 1);
    char *end = NULL;
    uint32_t id = at ? (uint32_t)strtoul(at + sizeof key - 1, &end, 10) : 0;
    if (id == 0 || id > s->job_count)
        return NULL;
    p->uid = strtoull(end, NULL, 10);
    return &s->jobs[id];
}

static void build(struct job_solver *p, struct task *t)
{
    p->job = find_job(now_sim, p);
    if (!p->job) {
        t->failed = err_set(&t->err, ERR_OTHER, "not a job of this simulation");
        return;
    }
    t->cpu_ns = (uint64_t)p->job->build_ms * 1000000;
    now_sim->builds++;
    if (p->job->refused)
        t->failed = err_set(&t->err, ERR_JOB_REFUSED, "f(t) has no solution");
    else if (now_sim->workers[now_worker].odd)
        t->failed = err_set(&t->err, ERR_OTHER, "this machine cannot build the job");
}

/* --- tasks ----------------------------------------------------------------------------------- */

static void fill(struct sim *s, const struct sim_worker *w, struct task *t, int64_t cpu_us)
{
    const struct sim_job *j = t->solver->job;
    uint32_t n = (uint32_t)job_tile_points(&j->shape, t->tile);
    unsigned char truth[SIM_TILE_BYTES_MAX], *at = truth;
    size_t len;
    disk_truth(j, t->solver->uid, t->tile, truth, &len);
    for (uint32_t f = 0; f < j->shape.output_count; f++) {
        memcpy(tile_result_field(t->result, f), at + t->first * sizeof(double),
               t->count * sizeof(double));
        at += n * sizeof(double);
        if (!j->shape.errors)
            continue;
        memcpy(tile_result_errors(t->result, f), at + t->first * sizeof(float),
               t->count * sizeof(float));
        at += n * sizeof(float);
    }
    memcpy(tile_result_status(t->result), at + t->first, t->count);
    if (dice_ppm(s, w->lie_ppm))
        tile_result_field(t->result, 0)[dice_below(s, t->count)] *=
            1 + 0x1p-40 * (double)(w - s->workers + 1);
    bool piece = t->count < n;
    if (dice_ppm(s, (piece ? 10 : 1) * w->garble_ppm))
        tile_result_status(t->result)[0] = 77;
    tile_result_code(t->result, (uint32_t)cpu_us);
}

static bool is_poisoned(const struct task *t, bool hangs)
{
    const struct sim_job *j = t->solver->job;
    for (uint32_t i = 0; i < j->poison_count; i++) {
        const struct sim_poison *p = &j->poison[i];
        if (p->tile == t->tile && p->hangs == hangs && p->point >= t->first &&
            p->point - t->first < t->count)
            return true;
    }
    return t->joined && is_poisoned(t->joined, hangs);
}

static uint32_t count_points(const struct task *t)
{
    return t ? t->count + count_points(t->joined) : 0;
}

static int64_t cost_us(const struct task *t)
{
    const int64_t open = (int64_t)(t->count - t->checkpoint.restored_points);
    return t->solver->job->setup_us + t->solver->job->point_us * open;
}

static void solve(struct sim *s, const struct sim_worker *w, struct task *task)
{
    for (struct task *t = task; t; t = t->joined) {
        const int64_t cpu_us = cost_us(task) * w->slow * t->count / count_points(task);
        fill(s, w, t, cpu_us);
        s->tiles_solved++;
        t->cpu_ns = (uint64_t)cpu_us * 1000;
    }
    task->points_done = count_points(task);
}

static int64_t stretch(const struct sim_worker *w, const struct pool *c, int64_t ms)
{
    double share = c->share;
    if (w->starved > 1)
        share /= w->starved;
    return (int64_t)((double)ms * w->slow / share) + 1;
}

static void resume_thread(struct pool *c, struct thread *th, struct task *t, int64_t at_ms)
{
    struct thread *sleeper = atomic_exchange(&t->suspension.thread, NULL);
    sim_trace(c->s, "%s resumes job %u tile %u", c->s->workers[c->worker].host, t->job, t->tile);
    *th = *sleeper;
    sleeper->task = NULL;
    c->sleeper_count--;
    th->start_ms += at_ms - th->recalled_ms;
    if (th->end_ms != INT64_MAX)
        th->end_ms += at_ms - th->recalled_ms;
    if (t->cancel) {
        th->end_ms = at_ms;
        th->fate = FATE_CANCELLED;
    }
}

static void return_task(struct pool *c, struct task *t)
{
    t->suspension.has_returned = true;
    c->done[c->done_count++] = t;
}

static void start_thread(struct pool *c, struct thread *th, struct task *t, int64_t at_ms)
{
    const struct sim_worker *w = &c->s->workers[c->worker];
    *th = (struct thread){t,
                          at_ms,
                          at_ms + BUILD_MS,
                          FATE_WELL,
                          w->starved > 1 ? w->starved : 1,
                          .share = c->share,
                          .workspace = MEMBERS};
    if (t->cancel) {
        th->end_ms = at_ms;
        th->fate = FATE_CANCELLED;
        return;
    }
    if (t->kind != TASK_SOLVE) {
        const struct sim_job *j = find_job(c->s, t->solver);
        th->end_ms += j ? j->build_ms : 0;
        return;
    }
    th->workspace = t->thread_limit > 0 ? t->workspace : (size_t)(th - c->threads);
    for (size_t next = 0; t->solver->is_claimed[th->workspace]; next++)
        th->workspace = next;
    t->solver->is_claimed[th->workspace] = true;
    if (!allocate_workspace(t->solver, th->workspace)) {
        th->fate = FATE_NO_MEMORY;
        return;
    }
    sim_trace(c->s, "%s begins job %u tile %u points %u+%u", w->host, t->solver->job->id, t->tile,
              t->first, t->count);
    if (t->solver->job->has_checkpoints)
        sim_restore_task(c->s, t->solver->job, t->solver->uid, t);
    th->end_ms = at_ms + stretch(w, c, cost_us(t) / 1000);
    if (is_poisoned(t, false))
        th->fate = FATE_CRASH;
    if (is_poisoned(t, true) || (!c->s->calm && dice_ppm(c->s, w->hang_ppm))) {
        th->fate = FATE_HANG;
        c->s->hangs++;
        th->end_ms = INT64_MAX;
    }
}

static void feed_threads(struct pool *c, int64_t at_ms)
{
    const struct sim_worker *w = &c->s->workers[c->worker];
    for (struct thread *th = c->threads; th < c->threads + w->threads; th++) {
        while (!th->task && c->waiting_count > 0) {
            struct task *t = c->waiting[0];
            memmove(c->waiting, c->waiting + 1, --c->waiting_count * sizeof c->waiting[0]);
            if (t->suspension.is_recalled && !t->cancel)
                return_task(c, t);
            else if (task_is_suspended(t))
                resume_thread(c, th, t, at_ms);
            else
                start_thread(c, th, t, at_ms);
        }
    }
}

static bool must_suspend(const struct pool *c, const struct thread *th)
{
    return th->task && th->task->suspension.is_recalled && !th->task->cancel &&
           c->suspended_ms == 0;
}

/* Each thread yields after a random time, so recalled tasks return in any order. */
static void suspend_recalled(struct pool *c, int64_t now_ms)
{
    for (struct thread *th = c->threads; th < c->threads + SIM_THREADS; th++) {
        if (!must_suspend(c, th) || dice_below(c->s, 2) == 0)
            continue;
        struct thread *sleeper = c->sleepers;
        while (sleeper->task)
            sleeper++;
        sim_trace(c->s, "%s suspends job %u tile %u", c->s->workers[c->worker].host, th->task->job,
                  th->task->tile);
        *sleeper = *th;
        sleeper->recalled_ms = now_ms;
        sleeper->task->suspension.thread = sleeper;
        c->sleeper_count++;
        c->s->suspensions++;
        return_task(c, th->task);
        *th = (struct thread){0};
    }
    feed_threads(c, now_ms);
}

static void finish(struct pool *c, struct thread *th)
{
    struct task *t = th->task;
    const struct sim_worker *w = &c->s->workers[c->worker];
    checkpoint_end(t);
    if (th->workspace < MEMBERS)
        t->solver->is_claimed[th->workspace] = false;
    if (th->fate == FATE_CANCELLED)
        c->s->discarded_ns += t->cpu_ns;
    if (th->fate == FATE_CANCELLED)
        t->failed = -1;
    else if (th->fate == FATE_NO_MEMORY)
        t->failed = err_set(&t->err, ERR_NO_MEMORY, "out of memory");
    else if (t->kind == TASK_BUILD)
        build(t->solver, t);
    else
        solve(c->s, w, t);
    if (t->kind == TASK_SOLVE)
        sim_trace(c->s, "%s %s job %u tile %u points %u+%u", w->host,
                  t->failed ? "gives up" : "has solved", t->solver->job->id, t->tile, t->first,
                  t->count);
    c->done[c->done_count++] = t;
    *th = (struct thread){0};
}

static struct thread *first_to_end(struct pool *c)
{
    struct thread *first = NULL;
    for (int i = 0; i < SIM_THREADS; i++)
        if (c->threads[i].task && (!first || c->threads[i].end_ms < first->end_ms))
            first = &c->threads[i];
    return first;
}

/* What the solver has used and done so far, as heartbeats tell it. */
static void progress(struct pool *c, int64_t now_ms)
{
    const struct sim_worker *w = &c->s->workers[c->worker];
    for (int i = 0; i < SIM_THREADS; i++) {
        struct thread *th = &c->threads[i];
        if (!th->task || th->task->kind != TASK_SOLVE)
            continue;
        double ran = (double)(now_ms - th->start_ms);
        th->task->cpu_ns = (uint64_t)(ran * th->share * 1e6 / (w->starved > 1 ? w->starved : 1));
        if (th->fate == FATE_HANG || th->fate == FATE_NO_MEMORY)
            continue;
        const struct sim_job *j = th->task->solver->job;
        const double done_us =
            ran / (double)(th->end_ms - th->start_ms + 1) * (double)cost_us(th->task);
        const double own = fmax(done_us - (double)j->setup_us, 0) / (double)j->point_us +
                           (double)th->task->checkpoint.restored_points;
        const double points = own * count_points(th->task) / th->task->count;
        sim_report_task(j, th->task->solver->uid, th->task, (size_t)own);
        th->task->points_done = (uint64_t)points / j->lanes * j->lanes;
        th->task->partial = (uint64_t)((points - (double)th->task->points_done) * WIRE_POINT_PARTS);
        th->task->milestones = (uint64_t)ran;
        th->task->is_lockstep = j->joint_tiles > 1 && th->task->count == 1; /* as in cost_us */
    }
}

/* Moves the tasks of suspended threads along with the clock. */
static void hold_suspended(struct pool *c)
{
    if (c->suspended_ms > 0)
        solver_slept(c, c->s->now_ms - c->suspended_ms);
}

/* Rescales the times of running tasks when starvation begins or ends. */
static void follow_starvation(struct pool *c, int64_t now_ms)
{
    const struct sim_worker *w = &c->s->workers[c->worker];
    const int64_t starved = w->starved > 1 ? w->starved : 1;
    for (struct thread *th = c->threads; th < c->threads + SIM_THREADS; th++) {
        if (!th->task || th->end_ms <= now_ms)
            continue;
        th->start_ms = now_ms - (now_ms - th->start_ms) * starved / th->starved;
        if (th->end_ms != INT64_MAX)
            th->end_ms = now_ms + (th->end_ms - now_ms) * starved / th->starved;
        th->starved = starved;
    }
}

/* True: a task has ended the process. */
bool solver_advance(struct pool *c, int64_t now_ms)
{
    hold_suspended(c);
    follow_starvation(c, now_ms);
    for (struct thread *th; (th = first_to_end(c)) && th->end_ms <= now_ms;) {
        int64_t at = th->end_ms;
        if (th->fate == FATE_CRASH)
            return true;
        finish(c, th);
        feed_threads(c, at);
    }
    follow_starvation(c, now_ms); /* of tasks that have been resumed */
    progress(c, now_ms);
    suspend_recalled(c, now_ms);
    return false;
}

/* --- pool.h ---------------------------------------------------------------------------------- */

unsigned pool_threads(const struct pool *c)
{
    return c->s->workers[c->worker].threads;
}

size_t pool_room(const struct pool *c)
{
    return 4 * pool_threads(c) + 12 - c->out_count;
}

void pool_submit(struct pool *c, struct task *t)
{
    c->out[c->out_count++] = t;
    c->waiting[c->waiting_count++] = t;
    feed_threads(c, c->s->now_ms);
}

struct task *pool_collect(struct pool *c)
{
    if (c->done_count == 0)
        return NULL;
    struct task *t = c->done[0];
    memmove(c->done, c->done + 1, --c->done_count * sizeof c->done[0]);
    size_t i = 0;
    while (c->out[i] != t)
        i++;
    c->out[i] = c->out[--c->out_count];
    return t;
}

void pool_cancel(struct pool *c, struct task *t)
{
    if (t->cancel)
        return;
    t->cancel = true;
    for (int i = 0; i < SIM_THREADS; i++) {
        struct thread *th = &c->threads[i];
        if (th->task != t || (th->end_ms <= c->s->now_ms + YIELD_MS && c->suspended_ms == 0))
            continue;
        th->end_ms = c->s->now_ms + YIELD_MS;
        th->fate = FATE_CANCELLED;
    }
}

bool pool_reserve_spares(struct pool *c)
{
    const size_t threads = pool_threads(c);
    return c->s->workers[c->worker].memory_percent <= 75 &&
           c->sleeper_count + 2 * threads <= POOL_THREADS_MAX(threads);
}

void pool_recall(struct pool *c, struct task *t)
{
    (void)c;
    t->suspension.is_recalled = true;
}

size_t pool_out(const struct pool *c)
{
    return c->out_count;
}

struct task *pool_task(const struct pool *c, size_t i)
{
    return c->out[i];
}

void pool_release_memory(const struct pool *c)
{
    if (c->out_count + c->sleeper_count > 0)
        sim_fail(c->s, "a worker trims its heap while tasks are running");
}

void pool_limit(struct pool *c, double share)
{
    hold_suspended(c);
    c->suspended_ms = share > 0 ? 0 : c->s->now_ms;
    if (share > 0)
        c->share = share;
}

struct pool *solver_new(struct sim *s, uint32_t worker)
{
    struct pool *c = mem_alloc(1, sizeof *c);
    c->s = s;
    c->worker = worker;
    c->share = 1;
    return c;
}

void solver_free(struct pool *c)
{
    for (int i = 0; i < SIM_THREADS; i++)
        checkpoint_end(c->threads[i].task);
    for (int i = 0; i < MEMBERS; i++)
        checkpoint_end(c->sleepers[i].task);
    while (c->out_count > 0)
        task_destroy(c->out[--c->out_count]);
    free(c);
}

int64_t solver_due_ms(struct pool *c)
{
    const struct thread *th = first_to_end(c);
    if (c->done_count > 0)
        return c->s->now_ms + 1;
    for (int i = 0; i < SIM_THREADS; i++)
        if (must_suspend(c, &c->threads[i]))
            return c->s->now_ms + 1;
    if (!th)
        return INT64_MAX;
    return th->end_ms > c->s->now_ms ? th->end_ms : c->s->now_ms + 1;
}

void solver_slept(struct pool *c, int64_t ms)
{
    if (c->suspended_ms > 0)
        c->suspended_ms += ms;
    for (int i = 0; i < SIM_THREADS; i++) {
        struct thread *th = &c->threads[i];
        if (!th->task || th->fate == FATE_CANCELLED)
            continue;
        th->start_ms += ms;
        if (th->end_ms != INT64_MAX)
            th->end_ms += ms;
    }
}

bool solver_is_idle(const struct pool *c)
{
    for (size_t i = 0; i < c->out_count; i++)
        if (c->out[i]->kind == TASK_SOLVE)
            return false;
    return c->sleeper_count == 0;
}
