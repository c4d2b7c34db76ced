/* See writer.h. A ring of tasks; a lot has one holder at any time. There are several threads, so
 * that the disk has work while one of them waits for a processor, and lots are written while files
 * are synced. A sync begins when all tasks before it are done. */
#include "broker/results/writer.h"

#include "common/base/buf.h"
#include "broker/results/background.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

enum {
    HUGE_PAGE = 2 << 20,
    PIECE_BYTES = 2 << 20, /* of a long stretch */
    TASKS = 4 * WRITER_LOTS,
    THREADS = 6,
    SYNCS = 4, /* threads for a sync, so that others write lots */
};

struct task {
    size_t steps, begun, ended; /* one, or those of long stretches or of a sync */
    unsigned char *lot;         /* NULL: none */
    void *taken;                /* to be freed */
    struct writer_stretch *stretches;
    size_t stretch_count, each; /* each: so many a step */
    bool sync;                  /* these files, perhaps none */
    int *fds;
    size_t fd_count;
    writer_then *then; /* NULL: nothing */
    void *then_arg;
};

struct writer {
    const struct disk *disk;
    void (*done)(void *arg);
    void *done_arg;
    unsigned char *memory;
    atomic_bool no_direct; /* the file system refuses O_DIRECT */
    pthread_t threads[THREADS];
    unsigned thread_count;
    pthread_mutex_t mutex; /* guards what follows */
    pthread_cond_t work, news;
    unsigned char *free[WRITER_LOTS];
    size_t free_count;
    struct task tasks[TASKS]; /* a ring */
    size_t first, count;
    enum writer_state state;
    struct writer_failure failure;
    bool stop;
};

/* --- the threads ----------------------------------------------------------------------------- */

/* Writes whole pages with O_DIRECT. Returns how many bytes; the caller writes the others through
 * the cache. */
static size_t put_direct(struct writer *w, const struct writer_stretch *s, size_t len)
{
    size_t done = 0;
    while (done < len && done % WRITER_PAGE == 0) {
        ssize_t n = w->disk->pwrite(s->direct, s->data + done, len - done, (off_t)(s->at + done));
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0 && (errno == EINVAL || errno == EOPNOTSUPP))
            atomic_store(&w->no_direct, true);
        if (n <= 0)
            break;
        done += (size_t)n;
    }
    return done;
}

static int put_cached(struct writer *w, const struct writer_stretch *s, size_t from, size_t to)
{
    enum { WORTH = 128 << 10 }; /* a request of its own to the disk */
    if (from == to)
        return 0;
    if (disk_put(w->disk, s->fd, s->data + from, to - from, s->at + from) != 0)
        return -1;
    if (to - from >= WORTH)
        disk_start(w->disk, s->fd, s->at + from, to - from);
    return 0;
}

static int put_stretch(struct writer *w, const struct writer_stretch *s)
{
    size_t head = (WRITER_PAGE - s->at % WRITER_PAGE) % WRITER_PAGE;
    if (s->direct < 0 || atomic_load(&w->no_direct) || s->len < head + WRITER_PAGE)
        return put_cached(w, s, 0, s->len);
    size_t pages = (s->len - head) / WRITER_PAGE * WRITER_PAGE;
    struct writer_stretch inner = *s;
    inner.at += head;
    inner.data += head;
    size_t done = put_direct(w, &inner, pages);
    return put_cached(w, s, 0, head) != 0 || put_cached(w, s, head + done, s->len) != 0 ? -1 : 0;
}

/* Carries out a step of a sync. Several threads share the steps of a kind: all files are settled,
 * then all are synced, so that the journal of the file system is committed for all at once instead
 * of for one after the other; `then` is the last step. */
static int sync_step(struct writer *w, const struct task *t, size_t step, struct writer_failure *f)
{
    size_t n = t->fd_count;
    if (step == 2 * n) {
        f->of = WRITER_THEN;
        return t->then ? t->then(t->then_arg) : 0;
    }
    f->of = WRITER_SYNC;
    f->fd = t->fds[step % n];
    return step < n ? disk_settle(w->disk, f->fd) : w->disk->fdatasync(f->fd);
}

static int put_stretches(struct writer *w, const struct task *t, size_t step,
                         struct writer_failure *f)
{
    size_t from = step * t->each, left = t->stretch_count - from;
    size_t to = from + (left < t->each ? left : t->each);
    for (size_t i = from; i < to; i++) {
        f->fd = t->stretches[i].fd;
        if (put_stretch(w, &t->stretches[i]) != 0)
            return -1;
    }
    return 0;
}

/* Returns -1 with *failure. */
static int run_step(struct writer *w, const struct task *t, size_t step,
                    struct writer_failure *failure)
{
    if ((t->sync ? sync_step(w, t, step, failure) : put_stretches(w, t, step, failure)) == 0)
        return 0;
    failure->error = errno;
    return -1;
}

static void free_task(struct task *t)
{
    free(t->taken);
    free(t->stretches);
    free(t->fds);
}

static bool is_task_done(const struct task *t)
{
    return t->ended == t->steps;
}

/* Whether its next step may begin. all_done: all tasks before it are done. */
static bool is_task_ready(const struct task *t, bool all_done)
{
    size_t n = t->fd_count, before = t->begun < n ? 0 : t->begun < 2 * n ? n : 2 * n;
    if (!t->sync || t->begun == t->steps)
        return t->begun < t->steps;
    return all_done && t->ended >= before && t->begun - t->ended < SYNCS;
}

/* Returns the first task with a step that may begin, or NULL. */
static struct task *find_task(struct writer *w)
{
    bool all_done = true;
    for (size_t i = 0; i < w->count; i++) {
        struct task *t = &w->tasks[(w->first + i) % TASKS];
        if (is_task_ready(t, all_done))
            return t;
        all_done = all_done && is_task_done(t);
    }
    return NULL;
}

/* Returns the task's memory and removes tasks that are done from the ring, in order. */
static void finish_task(struct writer *w, struct task *t)
{
    if (t->lot)
        w->free[w->free_count++] = t->lot;
    free_task(t);
    for (; w->count > 0 && is_task_done(&w->tasks[w->first]); w->count--)
        w->first = (w->first + 1) % TASKS;
    pthread_cond_signal(&w->news);
}

/* Does the next step of a task. The mutex is held but for the work itself. */
static void do_step(struct writer *w, struct task *t)
{
    struct writer_failure failure = {0};
    bool failed = false;
    size_t step = t->begun++;
    if (find_task(w))
        pthread_cond_signal(
            &w->work); /* one wakes the next, so that no more run than there are steps */
    if (w->state != WRITER_FAILED) {
        pthread_mutex_unlock(&w->mutex);
        failed = run_step(w, t, step, &failure) != 0;
        pthread_mutex_lock(&w->mutex);
    }
    if (failed && w->state != WRITER_FAILED) {
        w->failure = failure;
        w->state = WRITER_FAILED;
    }
    t->ended++;
    bool ends = t->sync && is_task_done(t);
    if (ends && w->state != WRITER_FAILED)
        w->state = WRITER_SYNCED;
    if (is_task_done(t))
        finish_task(w, t);
    if (!w->done || !(ends || failed))
        return;
    pthread_mutex_unlock(&w->mutex);
    w->done(w->done_arg);
    pthread_mutex_lock(&w->mutex);
}

static void *run_thread(void *arg)
{
    struct writer *w = arg;
    background_enter("writer");
    pthread_mutex_lock(&w->mutex);
    for (;;) {
        struct task *t = find_task(w);
        if (t)
            do_step(w, t);
        else if (w->stop && w->count == 0)
            break;
        else
            pthread_cond_wait(&w->work, &w->mutex);
    }
    pthread_cond_broadcast(&w->work);
    pthread_mutex_unlock(&w->mutex);
    return NULL;
}

/* --- its owner ------------------------------------------------------------------------------- */

/* Allocates memory in pages of 2 MiB where the kernel has them, which cost less to write. */
static unsigned char *allocate_memory(size_t bytes)
{
    unsigned char *at = aligned_alloc(HUGE_PAGE, bytes);
    if (at)
        madvise(at, bytes, MADV_HUGEPAGE);
    return at;
}

struct writer *writer_create(const struct disk *disk, void (*done)(void *arg), void *arg,
                             struct err *err)
{
    struct writer *w = mem_alloc(1, sizeof *w);
    w->disk = disk;
    w->done = done;
    w->done_arg = arg;
    w->memory = allocate_memory((size_t)WRITER_LOTS * WRITER_LOT_BYTES);
    for (size_t i = 0; i < WRITER_LOTS && w->memory; i++)
        w->free[w->free_count++] = w->memory + i * WRITER_LOT_BYTES;
    pthread_mutex_init(&w->mutex, NULL);
    pthread_cond_init(&w->work, NULL);
    pthread_cond_init(&w->news, NULL);
    int rc = w->memory ? 0 : ENOMEM;
    while (rc == 0 && w->thread_count < THREADS) {
        rc = pthread_create(&w->threads[w->thread_count], NULL, run_thread, w);
        w->thread_count += rc == 0;
    }
    if (w->thread_count > 0)
        return w; /* one will do */
    err_set(err, ERR_OTHER, "cannot start the threads that write results: %s", err_start_words(rc));
    writer_destroy(w);
    return NULL;
}

void writer_destroy(struct writer *w)
{
    if (!w)
        return;
    pthread_mutex_lock(&w->mutex);
    w->stop = true;
    pthread_cond_broadcast(&w->work);
    pthread_mutex_unlock(&w->mutex);
    for (unsigned i = 0; i < w->thread_count; i++)
        pthread_join(w->threads[i], NULL);
    pthread_mutex_destroy(&w->mutex);
    pthread_cond_destroy(&w->work);
    pthread_cond_destroy(&w->news);
    free(w->memory);
    free(w);
}

unsigned char *writer_lot(struct writer *w)
{
    pthread_mutex_lock(&w->mutex);
    unsigned char *lot = w->free_count > 0 ? w->free[--w->free_count] : NULL;
    pthread_mutex_unlock(&w->mutex);
    return lot;
}

void writer_rest(struct writer *w)
{
    pthread_mutex_lock(&w->mutex);
    while (w->free_count == 0 && w->state != WRITER_SYNCED && w->state != WRITER_FAILED)
        pthread_cond_wait(&w->news, &w->mutex);
    pthread_mutex_unlock(&w->mutex);
}

/* Adds a task. Waits for room in the ring, which tasks without a lot may fill. */
static void put_task(struct writer *w, struct task t)
{
    pthread_mutex_lock(&w->mutex);
    while (w->count == TASKS)
        pthread_cond_wait(&w->news, &w->mutex);
    if (t.sync && w->state != WRITER_FAILED)
        w->state = WRITER_SYNCING;
    w->tasks[(w->first + w->count++) % TASKS] = t;
    pthread_cond_signal(&w->work);
    pthread_mutex_unlock(&w->mutex);
}

/* Cuts a stretch into pieces that end with a page of the file, but for the last one. Returns their
 * number. */
static size_t cut_stretch(const struct writer_stretch *s, struct writer_stretch *to)
{
    size_t n = 0, len;
    for (size_t done = 0; done < s->len; done += len, n++) {
        uint64_t at = s->at + done, end = (at / WRITER_PAGE) * WRITER_PAGE + PIECE_BYTES;
        len = s->len - done < end - at ? s->len - done : (size_t)(end - at);
        to[n] = (struct writer_stretch){s->fd, s->direct, at, s->data + done, len};
    }
    return n;
}

/* Cuts long stretches into pieces, which several threads write at once, so that the disk does not
 * wait between them. */
static void put_pieces(struct task *t, const struct writer_stretch *stretches, size_t count,
                       size_t bytes)
{
    t->stretches = mem_alloc(bytes / (PIECE_BYTES - WRITER_PAGE) + count, sizeof *t->stretches);
    for (size_t i = 0; i < count; i++)
        t->stretch_count += cut_stretch(&stretches[i], t->stretches + t->stretch_count);
    t->each = 1;
    t->steps = t->stretch_count;
}

void writer_put(struct writer *w, unsigned char *lot, void *taken,
                const struct writer_stretch *stretches, size_t count)
{
    struct task t = {.steps = 1, .each = count, .lot = lot, .taken = taken};
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++)
        bytes += stretches[i].len;
    if (bytes > WRITER_LOT_BYTES) {
        put_pieces(&t, stretches, count, bytes);
    } else {
        t.stretches = mem_alloc(count, sizeof *t.stretches);
        t.stretch_count = count;
        if (count > 0)
            memcpy(t.stretches, stretches, count * sizeof *stretches);
    }
    put_task(w, t);
}

void writer_sync(struct writer *w, const int *fds, size_t count, writer_then *then, void *arg)
{
    struct task t = {
        .steps = 2 * count + 1, .sync = true, .fd_count = count, .then = then, .then_arg = arg};
    t.fds = mem_alloc(count, sizeof *t.fds);
    if (count > 0)
        memcpy(t.fds, fds, count * sizeof *fds);
    put_task(w, t);
}

enum writer_state writer_hear(struct writer *w, bool wait)
{
    pthread_mutex_lock(&w->mutex);
    while (wait && w->state == WRITER_SYNCING)
        pthread_cond_wait(&w->news, &w->mutex);
    enum writer_state state = w->state;
    if (state == WRITER_SYNCED)
        w->state = WRITER_IDLE;
    pthread_mutex_unlock(&w->mutex);
    return state;
}

int writer_wait(struct writer *w, struct writer_failure *failure)
{
    pthread_mutex_lock(&w->mutex);
    while (w->count > 0)
        pthread_cond_wait(&w->news, &w->mutex);
    int rc = w->state == WRITER_FAILED ? -1 : 0;
    *failure = w->failure;
    w->failure = (struct writer_failure){0};
    w->state = WRITER_IDLE;
    pthread_mutex_unlock(&w->mutex);
    return rc;
}
