/* Crash states: everything that storage does to its files in a life of two jobs is recorded, and
 * the broker is started on every disk that a crash at any moment may leave (crash_disk.h). What was
 * told to be so is so, bit for bit, and the job goes on to the end that it would have had.
 * CRASH_STATES=20 for so many random disks at each moment. */
#include "tests/unit/broker/storage_rig.h"

#include "tests/unit/broker/crash_disk.h"
#include "tests/unit/setting.h"

#define RUN     1 /* a job to its end */
#define DELETED 2 /* one that is cancelled and deleted */

static struct content odd = {.salt = 41, .odd = true};

/* --- what was told, and after how many calls ------------------------------------------------- */

enum { NEVER = INT32_MAX, TILES = 64 };

#define STRIDE ((size_t)setting("CRASH_STRIDE", 1)) /* calls between two crashes */

struct told {
    size_t submitted[3], deleted, finished, tile[TILES];
    size_t ordered[3], delete_ordered; /* not before this the disk may have it */
};

static struct told told;
static struct rig *watched;

static size_t calls_so_far(void)
{
    pthread_mutex_lock(&sys_mutex);
    size_t now = crash_count;
    pthread_mutex_unlock(&sys_mutex);
    return now;
}

static void hear(const struct storage_event *e)
{
    size_t *when = e->type == STORAGE_SUBMITTED                  ? &told.submitted[e->job]
                   : e->type == STORAGE_DELETED                  ? &told.deleted
                   : e->type == STORAGE_FINISHED                 ? &told.finished
                   : e->type == STORAGE_DURABLE && e->job == RUN ? &told.tile[e->tile]
                                                                 : NULL;
    if (when)
        __atomic_store_n(when, calls_so_far(), __ATOMIC_RELEASE);
}

/* --- a life ---------------------------------------------------------------------------------- */

/* Called by the storage thread, right after the events were put out and before it goes on. */
static void woken(void *arg)
{
    (void)arg;
    struct storage_event e;
    while (storage_next_event(watched->storage, &e)) {
        hear(&e);
        if (e.type == STORAGE_STALLED)
            abort();
    }
    sem_post(&watched->woken);
}

static void until_told(struct rig *r, const size_t *when)
{
    while (__atomic_load_n(when, __ATOMIC_ACQUIRE) == NEVER)
        sem_wait(&r->woken);
}

static void database_read_tiles(struct rig *r, const struct job *job, uint32_t from, uint32_t to,
                                uint32_t group)
{
    for (uint32_t tile = from; tile < to; tile++) {
        storage_store(r->storage, make_result(job, RUN, tile, &odd, tile));
        if (tile % group == group - 1 || tile + 1 == to)
            for (uint32_t t = from; t <= tile; t++)
                until_told(r, &told.tile[t]);
    }
}

static void live(struct rig *r, const struct job *job, bool alone)
{
    uint32_t n = job_tile_count(job);
    rig_open(r);
    told.ordered[RUN] = calls_so_far();
    storage_submit(r->storage, RUN, RUN * 1000003u, 3, "me", job, NULL);
    until_told(r, &told.submitted[RUN]);
    storage_set_state(r->storage, RUN, JOB_RUNNING, "");
    database_read_tiles(r, job, 0, n / 3, 2);
    if (!alone) {
        told.ordered[DELETED] = calls_so_far();
        storage_submit(r->storage, DELETED, DELETED * 1000003u, 3, "me", job, NULL);
        until_told(r, &told.submitted[DELETED]);
    }
    storage_set_state(r->storage, RUN, JOB_PAUSED, "for lunch");
    database_read_tiles(r, job, n / 3, n / 2, 3);
    rig_close(r);
    rig_open(r);
    storage_set_state(r->storage, RUN, JOB_RUNNING, "");
    storage_set_state(r->storage, DELETED, JOB_CANCELLED, "no more");
    database_read_tiles(r, job, n / 2, n - 2, 4);
    told.delete_ordered = calls_so_far();
    if (!alone) {
        storage_delete(r->storage, DELETED);
        until_told(r, &told.deleted);
    }
    database_read_tiles(r, job, n - 2, n, 1);
    storage_finish(r->storage, RUN);
    until_told(r, &told.finished);
    rig_close(r);
}

/* --- after the crash ------------------------------------------------------------------------- */

static struct recovered_job *known(const struct rig *r, uint32_t id)
{
    for (size_t i = 0; i < storage_recovered_count(r->storage); i++)
        if (storage_recovered(r->storage, i)->id == id)
            return storage_recovered(r->storage, i);
    return NULL;
}

static void check_job(struct rig *r, const struct job *job, size_t upto)
{
    const struct recovered_job *k = known(r, RUN);
    char folder[160];
    folder_of(r, RUN, folder);
    assert_true(k ? told.ordered[RUN] <= upto : told.submitted[RUN] > upto);
    if (!k) {
        assert_int_equal(access(folder, F_OK), -1);
        return;
    }
    assert_true(k->state == JOB_DONE || told.finished > upto);
    for (uint32_t tile = 0; tile < job_tile_count(job) && k->tile_done; tile++)
        assert_true(k->tile_done[tile] || told.tile[tile] > upto);
    check_planes(job, folder, k->state == JOB_DONE ? ".npy" : ".partial.npy", &odd, k->tile_done);
}

static void check_deleted(struct rig *r, size_t upto)
{
    const struct recovered_job *k = known(r, DELETED);
    char folder[160];
    folder_of(r, DELETED, folder);
    if (k)
        assert_true(told.ordered[DELETED] <= upto && told.deleted > upto);
    else
        assert_true(told.submitted[DELETED] > upto || told.delete_ordered <= upto);
    assert_int_equal(access(folder, F_OK), k ? 0 : -1);
}

static void go_on(struct rig *r, const struct job *job)
{
    struct recovered_job *k = known(r, RUN);
    struct err err = {0};
    char folder[160];
    assert_int_equal(storage_start(r->storage, &err), 0);
    r->durable = 0;
    if (!k) {
        rig_submit(r, RUN, job);
    } else if (!k->tile_done) {
        return;
    }
    uint32_t wanted = 0;
    for (uint32_t tile = 0; tile < job_tile_count(job); tile++) {
        if (k && k->tile_done[tile])
            continue;
        storage_store(r->storage, make_result(job, RUN, tile, &odd, tile));
        wanted++;
    }
    while (r->durable < wanted)
        rig_wait(r, STORAGE_DURABLE);
    storage_finish(r->storage, RUN);
    rig_wait(r, STORAGE_FINISHED);
    folder_of(r, RUN, folder);
    check_planes(job, folder, ".npy", &odd, NULL);
}

static void check_state(struct rig *r, const struct job *job, size_t upto, enum crash_kind kind,
                        uint64_t seed)
{
    struct err err = {0};
    nftw(r->root, rig_unlink, 16, FTW_DEPTH | FTW_PHYS);
    assert_int_equal(mkdir(r->root, 0700), 0);
    crash_disk_make(upto, kind, seed);
    if (storage_open(&r->config, &r->storage, &err) != 0)
        fail_msg("crash after %zu calls, kind %d, seed %" PRIu64 ": %s", upto, (int)kind, seed,
                 err.text);
    check_job(r, job, upto);
    if (!r->config.results)
        check_deleted(r, upto);
    if ((upto + seed) % 5 == 0)
        go_on(r, job);
    rig_close(r);
}

/* The names of folders that were there before the first call. */
static int crash_setup(void **state)
{
    int rc = rig_setup(state);
    struct rig *r = *state;
    snprintf(r->data, sizeof r->data, "%s/data", r->root);
    snprintf(r->results, sizeof r->results, "%s/out", r->root);
    return rc;
}

/* Records a life. */
static void record(struct rig *r, const struct job *job)
{
    for (size_t *t = (size_t *)&told; t < (size_t *)(&told + 1); t++)
        *t = NEVER;
    watched = r;
    r->config.wake = woken;
    sys_root = r->root;
    sys_after = crash_record;
    live(r, job, r->config.results != NULL);
    sys_root = NULL;
    sys_after = NULL;
    r->config.wake = rig_wake;
    assert_true(crash_count > 200);
}

static void every_crash_state(struct rig *r, struct job *job, size_t stride)
{
    unsigned each = (unsigned)setting("CRASH_STATES", 1), states = 0;
    assert_true(job_tile_count(job) > 8 && job_tile_count(job) < TILES);
    record(r, job);
    for (size_t upto = 0; upto <= crash_count; upto += stride) {
        check_state(r, job, upto, CRASH_KILL, 0);
        check_state(r, job, upto, CRASH_SYNCED_ONLY, 0);
        for (unsigned seed = 1; seed <= each; seed++)
            check_state(r, job, upto, CRASH_RANDOM, seed * 1000003 + upto);
        states += 2 + each;
    }
    print_message("%zu calls, %u disks\n", crash_count, states);
    crash_reset();
    job_destroy(job);
}

static void test_every_crash_state(void **state)
{
    every_crash_state(*state, make_job(4, 9, 1, true, 1e8), STRIDE);
}

/* The same of results that are left under way: whole pages past the cache, parts of pages through
 * it, syncs and writes of the writer's threads among storage's own. */
static void test_every_crash_state_of_a_stream(void **state)
{
    struct rig *r = *state;
    struct job *job = make_job(600, 50, 1, true, 3e3);
    r->config.long_bytes = 1;
    assert_int_equal(job->column_blocks, 1);
    assert_true(job_tile(job, 0).row1 * job_columns(job) * sizeof(double) > 3 * 4096);
    every_crash_state(r, job, getenv("CRASH_STATES") ? STRIDE : 2 * STRIDE + 1);
}

static void test_every_crash_state_of_a_run(void **state)
{
    struct rig *r = *state;
    r->config.results = r->results;
    every_crash_state(r, make_job(4, 9, 2, false, 1e8), STRIDE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_every_crash_state, crash_setup, rig_teardown),
        cmocka_unit_test_setup_teardown(test_every_crash_state_of_a_stream, crash_setup,
                                        rig_teardown),
        cmocka_unit_test_setup_teardown(test_every_crash_state_of_a_run, crash_setup, rig_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
