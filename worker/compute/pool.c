/* See pool.h.
 *
 * `work` counts the tasks in the ring. A thread that got past it has one of them for itself, which
 * it looks for from `head` on and takes by an exchange. Between the two steps it may be put aside
 * for long (the threads are idle ones) and others may come past it: then it finds its place empty,
 * or with a later task, and either is well. There is always an empty place for one more task,
 * because no more than `ring_size` are out at a time.
 *
 * Exactly `threads` threads are *active*: they take tasks from the ring and solve them. A thread
 * that suspends its task activates a spare thread, and sleeps. A thread that finds a suspended task
 * in the ring activates the thread of that task, and becomes a spare one. */
#include "worker/compute/pool.h"

#include "common/base/clock.h"
#include "common/solver/method/liveness.h"
#include "common/solver/method/lockstep.h"
#include "common/base/log.h"
#include "worker/compute/explain.h"
#include "worker/compute/milestone.h"
#include "worker/compute/semaphore.h"
#include "worker/compute/solve.h"
#include "worker/host/core_yield.h"
#include "worker/host/priority.h"
#include "worker/host/process.h"
#include "common/system/load.h"
#include "common/system/quota.h"
#include <assert.h>
#include <math.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

enum {
    TASKS_PER_THREAD = 4,
    TASKS_MORE = 12,
    SUSPENDED_NS = 1000000000, /* one sleep of a suspended thread */
    LOOK_NS = 250000,          /* between two looks at clocks and at who waits for a core */
};

struct member {
    struct pool *pool;
    unsigned number;
    pthread_t thread;
    struct semaphore wake; /* ends a rest early */
    struct semaphore resume; /* ends a suspension */
    struct core_limit limit;
    struct core_yield yield;
    int64_t look_ns;                   /* when to look next */
    _Atomic int64_t wanted_ns, had_ns; /* as `yield` has them */
};

struct pool {
    unsigned threads;
    enum pool_yielding yielding;
    double least_share; /* of its core, for a thread beside other programs */
    int loadavg_fd;     /* -1: it does not tell who waits for these cores */
    int cores;          /* of the machine */
    struct guard_limits limits;
    pool_wake_fn *wake;
    void *arg;
    struct member *members;
    unsigned member_count;      /* threads that have been started */
    struct semaphore spares;    /* counts the spare threads */
    struct semaphore vacancies; /* activates one of them */

    struct semaphore work, ended; /* tasks in the ring; threads that have left run_thread */
    _Atomic(struct task *) *ring; /* NULL: an empty place */
    size_t ring_size, tail;
    atomic_size_t head;
    _Atomic(struct task *) done; /* a stack */
    atomic_bool stop;
    atomic_int awake; /* threads that have work and do not rest */
    _Atomic double share;

    struct task **out; /* [out_count], in no order */
    size_t out_count;
    struct task *collected; /* taken off `done`, the oldest first */
};

/* --- a solver thread ------------------------------------------------------------------------ */

static bool must_end(struct member *m, const struct task *t)
{
    return atomic_load_explicit(&m->pool->stop, memory_order_relaxed) ||
           (t && atomic_load_explicit(&t->cancel, memory_order_relaxed));
}

/* Sleeps until then; false when `wake` was posted before. */
static bool sleep_until(struct member *m, int64_t end_ns)
{
    atomic_fetch_sub_explicit(&m->pool->awake, 1, memory_order_relaxed);
    bool slept = !semaphore_wait(&m->wake, end_ns);
    atomic_fetch_add_explicit(&m->pool->awake, 1, memory_order_relaxed);
    return slept;
}

/* Rests for as long as the limit asks. A cancelled task or another limit ends the rest at once:
 * `wake` is posted after each of these flags is set. What waking up costs is owed at the next rest,
 * or a small share would be used up by waking. */
static void keep_limit(struct member *m, const struct task *t)
{
    while (!must_end(m, t)) {
        double share = atomic_load_explicit(&m->pool->share, memory_order_relaxed);
        int64_t now = clock_now_ns();
        int64_t debt =
            share <= 0 ? SUSPENDED_NS : core_yield_limit(&m->limit, share, now, clock_cpu_ns());
        if (debt == 0)
            return;
        bool slept = sleep_until(m, now + debt);
        core_yield_begin(&m->yield, clock_now_ns(), clock_cpu_ns());
        if (slept && share > 0)
            return;
    }
}

/* Threads of the machine that want a core and have none: this one has one. -1: not known. */
static int count_waiting(const struct pool *c)
{
    int runnable = c->loadavg_fd >= 0 ? load_runnable(c->loadavg_fd) : -1;
    return runnable > c->cores ? runnable - c->cores : runnable < 0 ? -1 : 0;
}

/* Leaves the core to others for as long as core_yield.h says. */
static void yield_core(struct member *m, const struct task *t)
{
    const struct pool *c = m->pool;
    while (c->yielding == POOL_YIELDING && !must_end(m, t)) {
        int64_t now = clock_now_ns();
        int64_t rest =
            core_yield_look(&m->yield, c->least_share, count_waiting(c), now, clock_cpu_ns());
        atomic_store_explicit(&m->wanted_ns, m->yield.wanted_ns, memory_order_relaxed);
        atomic_store_explicit(&m->had_ns, m->yield.had_ns, memory_order_relaxed);
        if (rest == 0)
            return;
        sleep_until(m, now + rest);
    }
}

static void finish_task(struct pool *c, struct task *t)
{
    t->next = atomic_load_explicit(&c->done, memory_order_relaxed);
    while (!atomic_compare_exchange_weak_explicit(&c->done, &t->next, t, memory_order_release,
                                                  memory_order_relaxed))
        ;
    c->wake(c->arg);
}

/* Returns the task to the I/O thread, and sleeps until the task's next turn. */
static void suspend_task(struct member *m, struct task *t)
{
    struct pool *c = m->pool;
    if (!semaphore_wait(&c->spares, 0)) {
        atomic_store(&t->suspension.is_recalled, false);
        return;
    }
    t->suspension.has_returned = true;
    atomic_store(&t->suspension.thread, m);
    finish_task(c, t);
    semaphore_post(&c->vacancies);
    semaphore_wait(&m->resume, SEMAPHORE_NO_DEADLINE);
    if (atomic_load(&c->stop))
        atomic_store(&t->cancel, true);
    m->limit = (struct core_limit){clock_now_ns(), clock_cpu_ns()};
    core_yield_begin(&m->yield, clock_now_ns(), clock_cpu_ns());
}

static bool is_recalled(struct member *m, const struct task *t)
{
    return atomic_load(&t->suspension.is_recalled) && !must_end(m, t);
}

struct running {
    struct member *member;
    struct task *task;
    int64_t cpu_start_ns;
    double partial; /* written by the solver; NaN: not since the last yield */
    struct milestone_counter milestones;
};

/* Publishes the progress, and rests if the thread must. */
static void note_progress(struct running *s)
{
    guard_note_progress();
    if (clock_now_ns() < s->member->look_ns)
        return;
    int64_t cpu = clock_cpu_ns() - s->cpu_start_ns;
    atomic_store_explicit(&s->task->cpu_ns, (uint64_t)cpu, memory_order_relaxed);
    atomic_store_explicit(&s->task->milestones, s->milestones.count, memory_order_relaxed);
    atomic_store_explicit(&s->task->is_lockstep, lockstep_has_held(), memory_order_relaxed);
    yield_core(s->member, s->task);
    keep_limit(s->member, s->task);
    if (is_recalled(s->member, s->task))
        suspend_task(s->member, s->task);
    s->member->look_ns = clock_now_ns() + LOOK_NS;
}

static int on_yield(void *arg, size_t points_done)
{
    struct running *s = arg;
    milestone_note_yield(&s->milestones, points_done, s->partial);
    s->partial = NAN;
    atomic_store_explicit(&s->task->points_done, points_done, memory_order_relaxed);
    atomic_store_explicit(&s->task->partial, (uint64_t)(s->milestones.partial * WIRE_POINT_PARTS),
                          memory_order_relaxed);
    note_progress(s);
    return must_end(s->member, s->task);
}

static void on_liveness(void *arg)
{
    struct running *s = arg;
    s->milestones.count++;
    note_progress(s);
}

static void solve_piece(struct running *s)
{
    struct task *t = s->task;
    const struct progress progress = {.yield = on_yield, .arg = s, .partial = &s->partial};
    const unsigned own = s->member->number % s->member->pool->threads;
    const unsigned workspace =
        job_solver_claim(t->solver, t->thread_limit > 0 ? t->workspace : own);
    t->failed = solve_task(t, workspace, progress);
    job_solver_release(t->solver, workspace);
    if (t->failed == JOB_SOLVER_NO_MEMORY)
        t->err.code = ERR_NO_MEMORY;
    if (t->failed)
        return;
    const size_t points = solve_count_points(t);
    const double point_ns = (double)(clock_cpu_ns() - s->cpu_start_ns) / (double)points;
    for (struct task *part = t; part; part = part->joined) {
        guard_note_progress();
        explain_first_failure(part, &(struct progress){.yield = on_yield, .arg = s, .done = points});
    }
    for (struct task *part = t; part; part = part->joined) {
        const double cpu_ns = point_ns * part->count;
        tile_result_code(part->result, (uint32_t)fmin(cpu_ns / 1000, UINT32_MAX));
        atomic_store_explicit(&part->cpu_ns, (uint64_t)cpu_ns, memory_order_relaxed);
    }
}

static void call_solver(void *arg)
{
    struct running *s = arg;
    struct task *t = s->task;
    if (t->kind == TASK_BUILD)
        t->failed = job_solver_build(t->solver, &t->err);
    else
        solve_piece(s);
}

static void perform_task(struct member *m, struct task *t)
{
    t->failed = -1;
    if (must_end(m, t))
        return;
    struct running s = {.member = m, .task = t, .cpu_start_ns = clock_cpu_ns(), .partial = NAN};
    liveness_observe(on_liveness, &s);
    lockstep_reset();
    const bool is_last_resort = t->kind == TASK_BUILD || t->thread_limit == 1;
    if (guard_run(call_solver, &s, &t->cancel, is_last_resort, &t->err))
        t->failed = -1;
    else if (t->failed && t->err.code == ERR_NO_MEMORY)
        guard_explain_memory(&t->err);
    liveness_observe(NULL, NULL);
    if (t->kind == TASK_BUILD)
        atomic_store(&t->cpu_ns, (uint64_t)(clock_cpu_ns() - s.cpu_start_ns));
}

/* Returns the oldest task, but for threads that overtake one another. */
static struct task *take_task(struct pool *c)
{
    for (;;) {
        size_t place = atomic_fetch_add(&c->head, 1) % c->ring_size;
        struct task *t = atomic_exchange_explicit(&c->ring[place], NULL, memory_order_acquire);
        if (t)
            return t;
    }
}

static void wait_for_work(struct member *m)
{
    if (semaphore_wait(&m->pool->work, 0))
        return;
    atomic_fetch_sub_explicit(&m->pool->awake, 1, memory_order_relaxed);
    semaphore_wait(&m->pool->work, SEMAPHORE_NO_DEADLINE);
    atomic_fetch_add_explicit(&m->pool->awake, 1, memory_order_relaxed);
    core_yield_begin(&m->yield, clock_now_ns(), clock_cpu_ns());
}

static void wait_for_vacancy(struct member *m)
{
    semaphore_wait(&m->pool->vacancies, SEMAPHORE_NO_DEADLINE);
    core_yield_begin(&m->yield, clock_now_ns(), clock_cpu_ns());
}

static void handle_task(struct member *m, struct task *t)
{
    struct pool *c = m->pool;
    if (is_recalled(m, t)) {
        t->suspension.has_returned = true;
        finish_task(c, t);
        return;
    }
    struct member *sleeper = atomic_exchange(&t->suspension.thread, NULL);
    if (sleeper) {
        semaphore_post(&c->spares);
        semaphore_post(&sleeper->resume);
        wait_for_vacancy(m);
        return;
    }
    perform_task(m, t);
    if (!atomic_load(&c->stop)) /* pool_destroy also wakes tasks that have been returned already */
        finish_task(c, t);
    keep_limit(m, NULL);
}

static void *run_thread(void *arg)
{
    struct member *m = arg;
    struct pool *c = m->pool;
    if (c->yielding != POOL_NORMAL)
        priority_lower_thread(c->least_share);
    struct err err;
    if (guard_open(&c->limits, c->threads, &err) && m->number == 0)
        log_warnx("%s, so the option --stall-limit has no effect", err.text);
    if (m->number >= c->threads)
        wait_for_vacancy(m);
    for (;;) {
        wait_for_work(m);
        if (atomic_load(&c->stop))
            break;
        handle_task(m, take_task(c));
    }
    guard_close();
    semaphore_post(&c->ended);
    return NULL;
}

/* --- the I/O thread's side ------------------------------------------------------------------ */

/* All signals are blocked in solver threads: the I/O thread is to get them. */
static int start_threads(struct pool *c, unsigned count, struct err *err)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int rc = 0;
    for (unsigned i = 0; i < count && rc == 0; i++) {
        struct member *m = &c->members[c->member_count];
        m->pool = c;
        m->number = c->member_count;
        rc = pthread_create(&m->thread, NULL, run_thread, m);
        c->member_count += rc == 0;
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (rc)
        return err_set(err, ERR_OTHER, "cannot start %u solver threads: %s", count,
                       err_start_words(rc));
    return 0;
}

struct pool *pool_create(unsigned threads, enum pool_yielding yielding, double share,
                         const struct guard_limits *limits, pool_wake_fn *wake, void *arg,
                         struct err *err)
{
    struct pool *c = mem_alloc(1, sizeof *c);
    c->threads = threads;
    c->yielding = yielding;
    c->limits = *limits;
    c->wake = wake;
    c->arg = arg;
    c->members = mem_alloc(POOL_THREADS_MAX(threads), sizeof *c->members);
    c->least_share = share;
    c->loadavg_fd = yielding == POOL_YIELDING ? load_open(&c->cores) : -1;
    c->ring_size = (size_t)threads * TASKS_PER_THREAD + TASKS_MORE;
    c->ring = mem_alloc(c->ring_size, sizeof *c->ring);
    c->out = mem_alloc(c->ring_size, sizeof(struct task *));
    atomic_init(&c->share, 1.0);
    atomic_init(&c->awake, (int)threads);
    if (start_threads(c, threads, err)) {
        pool_destroy(c, 1000);
        return NULL;
    }
    return c;
}

static void wake_threads(struct pool *c)
{
    for (unsigned i = 0; i < c->member_count; i++)
        semaphore_post(&c->members[i].wake);
}

static bool join_threads(struct pool *c, int wait_ms)
{
    int64_t deadline_ns = clock_now_ns() + (int64_t)wait_ms * CLOCK_MS_NS;
    for (unsigned i = 0; i < c->member_count; i++)
        if (!semaphore_wait(&c->ended, deadline_ns))
            return false;
    for (unsigned i = 0; i < c->member_count; i++)
        pthread_join(c->members[i].thread, NULL);
    return true;
}

/* The threads end by themselves or with the process; what they use stays. */
static void detach_threads(struct pool *c)
{
    for (unsigned i = 0; i < c->member_count; i++)
        pthread_detach(c->members[i].thread);
}

bool pool_destroy(struct pool *c, int wait_ms)
{
    if (!c)
        return true;
    atomic_store(&c->stop, true);
    for (size_t i = 0; i < c->out_count; i++)
        atomic_store(&c->out[i]->cancel, true);
    for (unsigned i = 0; i < c->member_count; i++) {
        semaphore_post(&c->work);
        semaphore_post(&c->vacancies);
        semaphore_post(&c->members[i].resume);
    }
    wake_threads(c);
    if (!join_threads(c, wait_ms)) {
        detach_threads(c);
        return false;
    }
    for (struct task *t; (t = pool_collect(c));)
        task_destroy(t);
    for (size_t i = 0; i < c->out_count; i++)
        task_destroy(c->out[i]);
    if (c->loadavg_fd >= 0)
        close(c->loadavg_fd);
    free(c->out);
    free(c->ring);
    free(c->members);
    free(c);
    return true;
}

unsigned pool_threads(const struct pool *c)
{
    return c->threads;
}

size_t pool_room(const struct pool *c)
{
    return c->ring_size - c->out_count;
}

void pool_submit(struct pool *c, struct task *t)
{
    assert(c->out_count < c->ring_size);
    c->out[c->out_count++] = t;
    while (atomic_load_explicit(&c->ring[c->tail % c->ring_size], memory_order_relaxed))
        c->tail++;
    atomic_store_explicit(&c->ring[c->tail++ % c->ring_size], t, memory_order_release);
    semaphore_post(&c->work);
}

struct task *pool_collect(struct pool *c)
{
    if (!c->collected) {
        struct task *t = atomic_exchange_explicit(&c->done, NULL, memory_order_acquire);
        for (struct task *next; t; t = next) {
            next = t->next;
            t->next = c->collected;
            c->collected = t;
        }
    }
    struct task *t = c->collected;
    if (!t)
        return NULL;
    c->collected = t->next;
    size_t i = 0;
    while (c->out[i] != t)
        i++;
    c->out[i] = c->out[--c->out_count];
    return t;
}

void pool_cancel(struct pool *c, struct task *t)
{
    if (atomic_exchange(&t->cancel, true))
        return;
    if (atomic_load_explicit(&c->share, memory_order_relaxed) < 1)
        wake_threads(c);
}

bool pool_reserve_spares(struct pool *c)
{
    /* The last quarter of the memory is left for the suspended tasks, which may still grow. */
    if (c->limits.memory_bytes > 0 && quota_resident_bytes() > c->limits.memory_bytes / 4 * 3)
        return false;
    while (atomic_load(&c->spares.count) < c->threads) {
        if (c->member_count == POOL_THREADS_MAX(c->threads) || start_threads(c, 1, NULL))
            return false;
        semaphore_post(&c->spares);
    }
    return true;
}

void pool_recall(struct pool *c, struct task *t)
{
    (void)c;
    atomic_store(&t->suspension.is_recalled, true);
}

size_t pool_out(const struct pool *c)
{
    return c->out_count;
}

struct task *pool_task(const struct pool *c, size_t i)
{
    return c->out[i];
}

struct pool_use pool_use(const struct pool *c)
{
    struct pool_use use = {0};
    int runnable = c->loadavg_fd >= 0 ? load_runnable(c->loadavg_fd) : -1;
    int ours = 1 + atomic_load_explicit(&c->awake, memory_order_relaxed);
    use.others = runnable > ours ? runnable - ours : 0;
    for (unsigned i = 0; i < c->member_count; i++) {
        use.wanted_ns += atomic_load_explicit(&c->members[i].wanted_ns, memory_order_relaxed);
        use.had_ns += atomic_load_explicit(&c->members[i].had_ns, memory_order_relaxed);
    }
    return use;
}

void pool_release_memory(const struct pool *c)
{
    assert(c->out_count == 0);
    process_release_memory();
}

void pool_limit(struct pool *c, double share)
{
    atomic_store(&c->share, share);
    wake_threads(c);
}
