/* Bytes that rot in the state of the broker: whatever happens to the database, to its WAL, to the
 * copies of jobs or to the records of tiles, what comes up is what was acknowledged, or less of it
 * (then it is computed again), and never anything else. FLIPS=1000 for more flips of each kind. */
#include "tests/unit/broker/storage_rig.h"
#include "tests/unit/setting.h"

#include "broker/database/backup.h"

static struct content plain = {.salt = 21}, odd = {.salt = 22, .odd = true};

/* --- a DATA with one job of each kind -------------------------------------------------------- */

enum { RUNNING = 1, DONE, PAUSED, CANCELLED, FRESH, JOBS = 5 };

struct scene {
    struct job *job[JOBS + 1];
    uint8_t *done[JOBS + 1]; /* durable tiles, as was told */
    char whole[160];         /* a copy of DATA after an orderly end */
    char torn[160];          /* and of one that was cut off, with its WAL */
};

static struct scene scene;

static const struct content *content_of(uint32_t id)
{
    return id == DONE ? &plain : &odd;
}

static void copy_tree(const char *from, const char *to)
{
    char command[600];
    snprintf(command, sizeof command, "rm -rf '%s' && cp -a '%s' '%s'", to, from, to);
    assert_int_equal(system(command), 0);
}

static void store_some(struct rig *r, uint32_t id, uint32_t step)
{
    const struct job *job = scene.job[id];
    uint32_t count = 0;
    r->durable = 0;
    for (uint32_t tile = 0; tile < job_tile_count(job); tile += step, count++) {
        storage_store(r->storage, make_result(job, id, tile, content_of(id), tile));
        scene.done[id][tile] = 1;
    }
    while (r->durable < count)
        rig_wait(r, STORAGE_DURABLE);
}

static void fill(struct rig *r)
{
    for (uint32_t id = 1; id <= JOBS; id++)
        rig_submit(r, id, scene.job[id]);
    storage_set_state(r->storage, RUNNING, JOB_RUNNING, "");
    storage_set_priority(r->storage, RUNNING, -7);
    store_some(r, RUNNING, 2);
    store_some(r, DONE, 1);
    storage_finish(r->storage, DONE);
    rig_wait(r, STORAGE_FINISHED);
    store_some(r, PAUSED, 3);
    storage_set_state(r->storage, PAUSED, JOB_PAUSED, "for lunch");
    store_some(r, CANCELLED, 2);
    storage_set_state(r->storage, CANCELLED, JOB_CANCELLED, "no more");
    rig_settle(r, RUNNING);
}

static int group_setup(void **state)
{
    struct rig *r;
    (void)state;
    rig_setup((void **)&r);
    for (uint32_t id = 1; id <= JOBS; id++) {
        scene.job[id] = make_job(9, 10 + id, 1 + id % 2, id != PAUSED, 3e6);
        scene.done[id] = mem_alloc(job_tile_count(scene.job[id]), 1);
        assert_true(job_tile_count(scene.job[id]) > 6);
    }
    snprintf(scene.torn, sizeof scene.torn, "%s.torn", r->root);
    snprintf(scene.whole, sizeof scene.whole, "%s.whole", r->root);
    rig_open(r);
    fill(r);
    copy_tree(r->data, scene.torn);
    rig_close(r);
    copy_tree(r->data, scene.whole);
    return rig_teardown((void **)&r);
}

static int group_teardown(void **state)
{
    (void)state;
    nftw(scene.torn, rig_unlink, 16, FTW_DEPTH | FTW_PHYS);
    nftw(scene.whole, rig_unlink, 16, FTW_DEPTH | FTW_PHYS);
    for (uint32_t id = 1; id <= JOBS; id++) {
        job_destroy(scene.job[id]);
        free(scene.done[id]);
    }
    return 0;
}

/* A fresh copy of the scene in the rig's place. */
static void stage(struct rig *r, const char *from)
{
    struct stat st;
    char parent[96];
    snprintf(parent, sizeof parent, "%s/state", r->root);
    if (stat(parent, &st) != 0)
        assert_int_equal(mkdir(parent, 0700), 0);
    copy_tree(from, r->data);
}

static void flip(const char *path, uint64_t bit)
{
    unsigned char byte;
    int fd = open(path, O_RDWR);
    assert_true(fd >= 0);
    assert_int_equal(pread(fd, &byte, 1, (off_t)(bit / 8)), 1);
    byte ^= (unsigned char)(1u << bit % 8);
    assert_int_equal(pwrite(fd, &byte, 1, (off_t)(bit / 8)), 1);
    close(fd);
}

static uint64_t bits_of(const char *path)
{
    struct stat st;
    assert_int_equal(stat(path, &st), 0);
    return 8 * (uint64_t)st.st_size;
}

/* --- what must come up ----------------------------------------------------------------------- */

static const struct recovered_job *known(const struct rig *r, uint32_t id)
{
    for (size_t i = 0; i < storage_recovered_count(r->storage); i++)
        if (storage_recovered(r->storage, i)->id == id)
            return storage_recovered(r->storage, i);
    fail_msg("job %u is lost", id);
    return NULL;
}

static void open_again(struct rig *r)
{
    struct err err = {0};
    if (storage_open(&r->config, &r->storage, &err) != 0)
        fail_msg("%s", err.text);
}

/* All jobs with all that was told of them, whether from the database or not. `lost` tells how many
 * durable tiles may be open again. */
static void check_scene(struct rig *r, unsigned lost)
{
    static const int states[] = {0, JOB_RUNNING, JOB_DONE, JOB_PAUSED, JOB_CANCELLED, JOB_QUEUED};
    assert_int_equal(storage_recovered_count(r->storage), JOBS);
    for (uint32_t id = 1; id <= JOBS; id++) {
        const struct recovered_job *job = known(r, id);
        char folder[160];
        folder_of(r, id, folder);
        assert_true(job->state == states[id] || (id == RUNNING && job->state == JOB_QUEUED) ||
                    lost > 0);
        assert_true(job->key == id * 1000003u);
        assert_int_equal(job->priority, id == RUNNING ? -7 : 3);
        assert_string_equal(job->owner, "me");
        assert_true(job->submitted_s > 0);
        assert_int_equal(job->finished_s > 0, id == DONE || id == CANCELLED);
        if (!job->tile_done)
            continue;
        for (uint32_t tile = 0; tile < job_tile_count(scene.job[id]); tile++) {
            bool missing = scene.done[id][tile] && !job->tile_done[tile];
            assert_true(!missing || lost-- > 0);
            assert_true(scene.done[id][tile] || !job->tile_done[tile]);
        }
        if (id != DONE)
            check_planes(scene.job[id], folder, ".partial.npy", content_of(id), job->tile_done);
    }
    assert_string_equal(known(r, PAUSED)->reason, "for lunch");
    assert_string_equal(known(r, CANCELLED)->reason, "no more");
}

/* The job that was at work comes to the end it would have had. */
static void check_end(struct rig *r, uint32_t id)
{
    const struct recovered_job *job = known(r, id);
    const uint32_t n = job_tile_count(scene.job[id]);
    struct err err = {0};
    char folder[160];
    uint32_t open = 0;
    folder_of(r, id, folder);
    assert_int_equal(storage_start(r->storage, &err), 0);
    r->durable = 0;
    for (uint32_t tile = 0; tile < n; tile++) {
        if (job->tile_done[tile])
            continue;
        storage_store(r->storage, make_result(scene.job[id], id, tile, content_of(id), tile));
        open++;
    }
    while (r->durable < open)
        rig_wait(r, STORAGE_DURABLE);
    storage_finish(r->storage, id);
    rig_wait(r, STORAGE_FINISHED);
    check_planes(scene.job[id], folder, ".npy", content_of(id), NULL);
    folder_of(r, DONE, folder);
    check_planes(scene.job[DONE], folder, ".npy", &plain, NULL);
}

/* --- the database ---------------------------------------------------------------------------- */

/* The second page is of no kind any more: the database has to be made anew. */
static void ruin_database(struct rig *r)
{
    char path[160];
    snprintf(path, sizeof path, "%s/hillsweep.db", r->data);
    flip(path, 4096 * 8 + 1);
}

static void test_a_database_that_is_gone(void **state)
{
    struct rig *r = *state;
    char path[160];
    stage(r, scene.whole);
    snprintf(path, sizeof path, "%s/hillsweep.db", r->data);
    assert_int_equal(unlink(path), 0);
    open_again(r);
    check_scene(r, 0);
    check_end(r, RUNNING);
}

static void test_a_database_of_nonsense(void **state)
{
    struct rig *r = *state;
    char path[160], aside[200];
    stage(r, scene.whole);
    snprintf(path, sizeof path, "%s/hillsweep.db", r->data);
    snprintf(aside, sizeof aside, "%s.damaged", path);
    FILE *f = fopen(path, "w");
    fputs("this was a database once, but somebody wrote into it; it is long enough to be taken "
          "for one at a glance ......",
          f);
    fclose(f);
    open_again(r);
    assert_int_equal(access(aside, F_OK), 0);
    check_scene(r, 0);
    rig_close(r);
    open_again(r); /* the new one has it all */
    check_scene(r, 0);
    check_end(r, PAUSED);
}

/* A row that has rotted costs its tile one computation, never a right byte. */
static void check_verify(struct rig *r, uint32_t id)
{
    struct storage_event e = {0};
    uint32_t damaged = 0, tiles[64];
    storage_verify(r->storage, id);
    while (e.type != STORAGE_VERIFIED) {
        while (!storage_next_event(r->storage, &e))
            sem_wait(&r->woken);
        if (e.type == STORAGE_DAMAGED)
            tiles[damaged++] = e.tile;
    }
    assert_int_equal(e.err.code, 0);
    assert_true(damaged <= 1);
    for (uint32_t i = 0; i < damaged; i++) {
        storage_store(r->storage,
                      make_result(scene.job[id], id, tiles[i], content_of(id), tiles[i]));
        rig_wait(r, STORAGE_DURABLE);
        storage_finish(r->storage, id);
        rig_wait(r, STORAGE_FINISHED);
    }
}

static void test_flips_in_the_database(void **state)
{
    struct rig *r = *state;
    uint64_t seed = 5;
    char path[160];
    snprintf(path, sizeof path, "%s/hillsweep.db", r->data);
    for (unsigned i = 0; i < setting("FLIPS", 40); i++) {
        stage(r, scene.whole);
        flip(path, draw(&seed, i % 4 ? bits_of(path) : 8 * 100)); /* its header is short */
        open_again(r);
        check_scene(r, 0);
        check_end(r, i % 2 ? RUNNING : PAUSED);
        check_verify(r, DONE);
        rig_close(r);
        open_again(r);
        assert_int_equal(known(r, DONE)->state, JOB_DONE);
        rig_close(r);
    }
}

/* SQLite takes a WAL up to the first frame that is not right and forgets the rest. */
static void test_flips_in_the_wal(void **state)
{
    struct rig *r = *state;
    uint64_t seed = 6;
    char path[160];
    snprintf(path, sizeof path, "%s/hillsweep.db-wal", r->data);
    for (unsigned i = 0; i < setting("FLIPS", 40); i++) {
        stage(r, scene.torn);
        assert_true(bits_of(path) > 0);
        flip(path, draw(&seed, bits_of(path)));
        open_again(r);
        check_scene(r, 0);
        if (i % 8 == 0)
            check_end(r, RUNNING);
        rig_close(r);
    }
}

/* --- records and copies ---------------------------------------------------------------------- */

static void test_flips_in_records(void **state)
{
    struct rig *r = *state;
    uint64_t seed = 7;
    char path[300], folder[160];
    for (unsigned i = 0; i < setting("FLIPS", 24); i++) {
        stage(r, i % 2 ? scene.torn : scene.whole);
        folder_of(r, RUNNING, folder);
        snprintf(path, sizeof path, "%s/tiles.crc", folder);
        flip(path, draw(&seed, bits_of(path)));
        open_again(r);
        check_scene(r, 0);
        rig_close(r);
        open_again(r);
        check_scene(r, 0);
        rig_close(r);
    }
}

/* Neither the record nor the database is there for one tile: it is open, and all else is there. */
static void test_a_record_and_the_database(void **state)
{
    struct rig *r = *state;
    char path[300], folder[160];
    stage(r, scene.whole);
    folder_of(r, RUNNING, folder);
    snprintf(path, sizeof path, "%s/tiles.crc", folder);
    flip(path, 2 * 32 * 8 + 70);
    ruin_database(r);
    open_again(r);
    assert_int_equal(known(r, RUNNING)->tile_done[2], 0);
    check_scene(r, 1);
    check_end(r, RUNNING);
}

/* Data that do not have the CRC that the record names are not believed when a row is missing. */
static void test_data_and_the_database(void **state)
{
    struct rig *r = *state;
    char path[300], folder[160];
    uint64_t seed = 8;
    for (unsigned i = 0; i < setting("FLIPS", 24) / 2; i++) {
        stage(r, scene.whole);
        folder_of(r, RUNNING, folder);
        snprintf(path, sizeof path, "%s/field_0.partial.npy", folder);
        flip(path, 4096 * 8 + draw(&seed, bits_of(path) - 4096 * 8));
        ruin_database(r);
        open_again(r);
        check_scene(r, 1);
        check_end(r, RUNNING);
        rig_close(r);
    }
}

static void test_flips_in_copies(void **state)
{
    struct rig *r = *state;
    uint64_t seed = 9;
    char path[300];
    struct database_job row;
    struct buf memory = {0};
    for (unsigned i = 0; i < setting("FLIPS", 24); i++) {
        uint32_t id = 1 + i % JOBS;
        stage(r, i % 2 ? scene.torn : scene.whole);
        snprintf(path, sizeof path, "%s/copies/%u.job", r->data, id);
        flip(path, draw(&seed, bits_of(path)));
        assert_int_equal(backup_read(&disk_system, r->data, id, &row, &memory), BACKUP_DAMAGED);
        open_again(r);
        check_scene(r, 0);
        assert_int_equal(backup_read(&disk_system, r->data, id, &row, &memory), BACKUP_SOUND);
        rig_close(r);
    }
    buf_fini(&memory);
}

/* Nothing is swept away that somebody may still want. */
static void test_a_copy_and_the_database(void **state)
{
    struct rig *r = *state;
    char path[300], folder[160];
    stage(r, scene.whole);
    snprintf(path, sizeof path, "%s/copies/%u.job", r->data, DONE);
    flip(path, 999);
    ruin_database(r);
    open_again(r);
    assert_int_equal(storage_recovered_count(r->storage), JOBS - 1);
    rig_close(r);
    open_again(r);
    folder_of(r, DONE, folder);
    check_planes(scene.job[DONE], folder, ".npy", &plain, NULL);
}

/* A deleted job does not come back. */
static void test_deleted_is_deleted(void **state)
{
    struct rig *r = *state;
    struct err err = {0};
    char path[300];
    stage(r, scene.whole);
    open_again(r);
    assert_int_equal(storage_start(r->storage, &err), 0);
    storage_delete(r->storage, DONE);
    rig_wait(r, STORAGE_DELETED);
    rig_close(r);
    snprintf(path, sizeof path, "%s/hillsweep.db", r->data);
    assert_int_equal(unlink(path), 0);
    open_again(r);
    assert_int_equal(storage_recovered_count(r->storage), JOBS - 1);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, rig_setup, rig_teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_a_database_that_is_gone), TEST(test_a_database_of_nonsense),
        TEST(test_flips_in_the_database),   TEST(test_flips_in_the_wal),
        TEST(test_flips_in_records),        TEST(test_a_record_and_the_database),
        TEST(test_data_and_the_database),   TEST(test_flips_in_copies),
        TEST(test_a_copy_and_the_database), TEST(test_deleted_is_deleted),
    };
    return cmocka_run_group_tests(tests, group_setup, group_teardown);
}
