/* Storage on a healthy disk: every byte of every file, whatever the shape, the order, the coding;
 * what workers may not do. */
#include "broker/storage/internal.h"
#include "tests/unit/broker/storage_rig.h"
#include "tests/unit/skip.h"

static void check_small_files(const struct job *job, const char *folder)
{
    char path[300], shape[64];
    size_t len;
    struct buf text = {0};
    job_format(job, &text);
    snprintf(path, sizeof path, "%s/job.json", folder);
    unsigned char *bytes = read_whole(path, &len);
    assert_int_equal(len, text.len);
    assert_memory_equal(bytes, text.data, len);
    free(bytes);
    buf_fini(&text);

    snprintf(shape, sizeof shape, "(%zu,)", job_rows(job));
    bytes = read_npy(folder, "q.npy", "<f8", shape, 8 * job_rows(job));
    assert_memory_equal(bytes, job->axis[0].values.values, 8 * job_rows(job));
    free(bytes);
    snprintf(shape, sizeof shape, "(%zu,)", job_columns(job));
    bytes = read_npy(folder, "a.npy", "<f8", shape, 8 * job_columns(job));
    assert_memory_equal(bytes, job->axis[1].values.values, 8 * job_columns(job));
    free(bytes);
}

static const double spans[] = {10, 1e4, 1e6, 1e8};

static void test_every_byte_of_random_jobs(void **state)
{
    struct rig *r = *state;
    uint64_t seed = 20240229;
    rig_open(r);
    for (uint32_t id = 1; id <= 24; id++) {
        struct content c = {.salt = id, .odd = id % 3 != 0};
        struct job *job =
            make_job(1 + draw(&seed, 70), 1 + draw(&seed, 130), 1 + (unsigned)draw(&seed, 3),
                     draw(&seed, 2), spans[draw(&seed, 4)]);
        char folder[160];
        folder_of(r, id, folder);
        rig_submit(r, id, job);
        check_small_files(job, folder);
        rig_store_all(r, id, job, &c, seed);
        assert_true(exists(folder, "field_0.partial.npy"));
        assert_false(exists(folder, "field_0.npy"));
        storage_finish(r->storage, id);
        rig_wait(r, STORAGE_FINISHED);
        assert_false(exists(folder, "field_0.partial.npy"));
        check_planes(job, folder, ".npy", &c, NULL);
        check_records(job, folder, &c);
        job_destroy(job);
    }
    assert_int_equal(r->stalled, 0);
    assert_int_equal(r->dropped, 0);
}

/* Tiles of the largest size, several to a band, rows that are not whole. */
static void test_large_tiles(void **state)
{
    struct rig *r = *state;
    struct content c = {.salt = 5, .odd = true};
    struct job *job = make_job(500, 1300, 2, true, 10);
    char folder[160];
    folder_of(r, 1, folder);
    rig_open(r);
    rig_submit(r, 1, job);
    rig_store_all(r, 1, job, &c, 1);
    storage_finish(r->storage, 1);
    rig_wait(r, STORAGE_FINISHED);
    check_planes(job, folder, ".npy", &c, NULL);
    check_records(job, folder, &c);
    job_destroy(job);
}

/* --- bands ----------------------------------------------------------------------------------- */

/* What went into the files in long stretches, from any thread of storage. */
static struct stretch {
    off_t at;
    size_t len;
} stretches[4096];
static atomic_size_t stretch_count;

static ssize_t noting_pwrite(int fd, const void *data, size_t len, off_t at)
{
    size_t i = len >= 1000 ? atomic_fetch_add(&stretch_count, 1) : 4096;
    if (i < 4096)
        stretches[i] = (struct stretch){at, len};
    return pwrite(fd, data, len, at);
}

/* A band that is there goes in stretches of several rows; tiles without all of their neighbours go
 * too, when nothing else comes, but not before. */
static void test_a_band_is_written_as_one(void **state)
{
    struct rig *r = *state;
    struct content c = {.salt = 8};
    struct disk noting = disk_system;
    struct err err = {0};
    struct job *job = make_job(400, 3000, 1, false, 10);
    uint32_t n = job_tile_count(job), column_blocks = job->column_blocks;
    size_t row = 8 * job_columns(job), begin = 4096 + job_tile(job, column_blocks).row0 * row;
    char folder[160];
    assert_true(n >= 2 * column_blocks && column_blocks > 2);
    rig_open(r);
    rig_submit(r, 1, job);
    rig_close(r);
    noting.pwrite = noting_pwrite;
    r->config.disk = &noting;
    stretch_count = 0;
    assert_int_equal(storage_open(&r->config, &r->storage, &err), 0);
    for (uint32_t tile = 1; tile < 2 * column_blocks; tile++) /* all but one of the first band */
        storage_store(r->storage, make_result(job, 1, tile, &c, tile));
    assert_int_equal(storage_start(r->storage, &err), 0); /* there they are, all at once */
    for (r->durable = 0; r->durable < 2 * column_blocks - 1;)
        if (rig_wait(r, STORAGE_DURABLE)->tile < column_blocks) /* the second band comes first */
            assert_true(r->durable > column_blocks);
    rig_settle(r, 1); /* the statuses are written, too: nobody notes anything any more */
    assert_true(stretch_count <= 4096);
    size_t whole = 0, others = 0;
    for (size_t i = 0; i < stretch_count; i++) {
        bool second = stretches[i].at >= (off_t)begin;
        assert_true(!second || stretches[i].len >= 2 * row || stretches[i].len < row / 2);
        whole += second && stretches[i].len >= 2 * row;
        others += !second && stretches[i].len >= row / 2;
    }
    assert_true(whole > 0 && others >= job_tile(job, 0).row1);
    storage_store(r->storage, make_result(job, 1, 0, &c, 0));
    for (uint32_t tile = 2 * column_blocks; tile < n; tile++)
        storage_store(r->storage, make_result(job, 1, tile, &c, tile));
    while (r->durable < n)
        rig_wait(r, STORAGE_DURABLE);
    storage_finish(r->storage, 1);
    rig_wait(r, STORAGE_FINISHED);
    folder_of(r, 1, folder);
    check_planes(job, folder, ".npy", &c, NULL);
    rig_close(r);
    job_destroy(job);
}

/* Hands the first tile of a grid to storage before its thread starts, and returns for how long the
 * tile would wait although nothing else comes. Checks that it is written in the end. */
static int find_patience_ms(struct rig *r, uint32_t id, size_t rows, size_t columns)
{
    struct content c = {.salt = id};
    struct err err = {0};
    struct job *job = make_job(rows, columns, 1, true, 10);
    job->row_blocks = 1;
    job->column_blocks = 2;
    rig_open(r);
    rig_submit(r, id, job);
    rig_close(r);
    assert_int_equal(storage_open(&r->config, &r->storage, &err), 0);
    struct order *o = mailbox_new_order(ORDER_RESULT, id);
    o->results_end = &o->results;
    mailbox_join_result(o, make_result(job, id, 0, &c, 0));
    assert_null(band_select(r->storage, o, false));
    const int patience = band_patience_ms(r->storage);
    assert_int_equal(storage_start(r->storage, &err), 0);
    rig_wait(r, STORAGE_DURABLE);
    rig_close(r);
    job_destroy(job);
    return patience;
}

static void test_only_tall_tiles_wait_longer_for_their_band(void **state)
{
    assert_true(find_patience_ms(*state, 1, 4000, 8) > 0);
    assert_int_equal(find_patience_ms(*state, 2, 500, 64), 0);
}

#define PYTHON "\"${HILLSWEEP_TEST_PYTHON:-python3}\""

static void test_numpy_reads_all(void **state)
{
    struct rig *r = *state;
    if (system(PYTHON " -c 'import numpy' 2>/dev/null") != 0)
        skip_because("numpy is not installed");
    struct content c = {.salt = 1};
    struct job *job = make_job(5, 9, 1, true, 1e6);
    rig_open(r);
    rig_submit(r, 1, job);
    rig_store_all(r, 1, job, &c, 1);
    rig_settle(r, 1);
    char command[1200];
    snprintf(command, sizeof command,
             "cd %s/jobs/1 && " PYTHON " -c \"\n"
             "import numpy as np\n"
             "f = np.load('field_0.partial.npy', mmap_mode='r')\n"
             "e = np.load('field_0.error.npy'); s = np.load('status.npy')\n"
             "assert f.shape == (5, 9) and f.dtype == np.float64 and f.flags.c_contiguous\n"
             "assert e.shape == (5, 9) and e.dtype == np.float32\n"
             "assert s.dtype == np.uint8 and (s == 1).all() and np.isfinite(f).all()\n"
             "assert (np.load('q.npy') == np.linspace(0, 4, 5)).all()\n"
             "assert (np.load('a.npy') == np.linspace(-2, 7, 9)).all()\n\"",
             r->data);
    assert_int_equal(system(command), 0);
    job_destroy(job);
}

static void test_readers_paths(void **state)
{
    struct rig *r = *state;
    struct content c = {.salt = 1};
    struct job *job = make_job(4, 4, 2, true, 1e8);
    char path[300];
    bool final;
    rig_open(r);
    rig_submit(r, 1, job);
    assert_int_equal(
        storage_find_file(r->storage, 1, job, "field_1.npy", path, sizeof path, &final), 0);
    assert_non_null(strstr(path, "/jobs/1/field_1.partial.npy"));
    assert_false(final);
    assert_int_equal(storage_find_file(r->storage, 1, job, "status.npy", path, sizeof path, &final),
                     0);
    assert_false(final);
    assert_int_equal(storage_find_file(r->storage, 1, job, "q.npy", path, sizeof path, &final), 0);
    assert_true(final);
    const char *const none[] = {"w.npy", "field_2.npy", "../lock", "field_1.partial.npy", ""};
    for (size_t i = 0; i < sizeof none / sizeof *none; i++)
        assert_int_equal(storage_find_file(r->storage, 1, job, none[i], path, sizeof path, &final),
                         -1);
    rig_store_all(r, 1, job, &c, 3);
    storage_finish(r->storage, 1);
    rig_wait(r, STORAGE_FINISHED);
    assert_int_equal(
        storage_find_file(r->storage, 1, job, "field_1.npy", path, sizeof path, &final), 0);
    assert_non_null(strstr(path, "/jobs/1/field_1.npy"));
    assert_true(final);
    assert_int_equal(storage_find_file(r->storage, 1, job, "status.npy", path, sizeof path, &final),
                     0);
    assert_true(final);
    job_destroy(job);
}

/* --- repeated, other and malformed results --------------------------------------------------- */

static struct result *as_compare(struct result *result)
{
    result->compare = true;
    return result;
}

static enum storage_event_type next_of(struct rig *r, struct result *result)
{
    uint64_t bytes = result->data_bytes;
    uint32_t tile = result->tile, sender = result->parts[0].worker; /* its part is the bad one */
    storage_store(r->storage, result);
    struct storage_event e;
    while (!storage_next_event(r->storage, &e))
        sem_wait(&r->woken);
    assert_int_equal(e.tile, tile);
    assert_int_equal(e.worker, sender ? sender : 7);
    assert_int_equal(e.data_bytes, bytes);
    return e.type;
}

static void test_the_first_counts(void **state)
{
    struct rig *r = *state;
    struct content c = {.salt = 1}, other = {.salt = 2};
    struct job *job = make_job(6, 11, 2, true, 1e6);
    char folder[160];
    folder_of(r, 1, folder);
    rig_open(r);
    rig_submit(r, 1, job);
    assert_int_equal(next_of(r, make_result(job, 1, 0, &c, 1)), STORAGE_DURABLE);
    assert_int_equal(next_of(r, make_result(job, 1, 0, &c, 2)), STORAGE_SAME);
    assert_int_equal(next_of(r, make_result(job, 1, 0, &other, 3)), STORAGE_DIFFERS);
    assert_int_equal(next_of(r, as_compare(make_result(job, 1, 0, &c, 4))), STORAGE_SAME);
    assert_int_equal(next_of(r, as_compare(make_result(job, 1, 0, &other, 5))), STORAGE_DIFFERS);
    assert_int_equal(next_of(r, as_compare(make_result(job, 1, 1, &c, 6))), STORAGE_DURABLE);

    for (uint32_t tile = 2; tile < job_tile_count(job); tile++)
        assert_int_equal(next_of(r, make_result(job, 1, tile, &c, tile)), STORAGE_DURABLE);
    rig_settle(r, 1);
    check_planes(job, folder, ".partial.npy", &c, NULL);
    job_destroy(job);
}

/* Many of one tile in one group: which is first is what storage was given first. */
static void test_duplicates_within_a_group(void **state)
{
    struct rig *r = *state;
    struct content c = {.salt = 1}, other = {.salt = 2};
    struct job *job = make_job(8, 8, 1, true, 1e8);
    char folder[160];
    folder_of(r, 1, folder);
    rig_open(r);
    rig_submit(r, 1, job);
    uint32_t n = job_tile_count(job);
    assert_true(n >= 16);
    for (uint32_t tile = 0; tile < n; tile++) {
        storage_store(r->storage, make_result(job, 1, tile, &c, tile));
        storage_store(r->storage, make_result(job, 1, tile, &other, tile));
        storage_store(r->storage, as_compare(make_result(job, 1, tile, &c, tile + 9)));
    }
    unsigned count[STORAGE_LOST + 1] = {0};
    for (uint32_t i = 0; i < 3 * n;) {
        struct storage_event e;
        for (; storage_next_event(r->storage, &e); i++)
            count[e.type]++;
        if (i < 3 * n)
            sem_wait(&r->woken);
    }
    assert_int_equal(count[STORAGE_DURABLE], n);
    assert_int_equal(count[STORAGE_DIFFERS], n);
    assert_int_equal(count[STORAGE_SAME], n);
    storage_finish(r->storage, 1);
    rig_wait(r, STORAGE_FINISHED);
    check_planes(job, folder, ".npy", &c, NULL);

    /* The job is over, and a restart later: what is late is still compared. */
    assert_int_equal(next_of(r, make_result(job, 1, 3, &other, 1)), STORAGE_DIFFERS);
    rig_close(r);
    rig_open(r);
    assert_int_equal(next_of(r, make_result(job, 1, 3, &c, 1)), STORAGE_SAME);
    check_planes(job, folder, ".npy", &c, NULL);
    job_destroy(job);
}

static void test_malformed_results_are_dropped(void **state)
{
    struct rig *r = *state;
    struct content c = {.salt = 1};
    struct job *job = make_job(8, 8, 1, true, 1e6);
    rig_open(r);
    rig_submit(r, 1, job);
    struct result *bad = make_result(job, 1, 0, &c, 1);
    bad->tile = job_tile_count(job);
    assert_int_equal(next_of(r, bad), STORAGE_DROPPED);
    bad = make_result(job, 1, 0, &c, 1);
    bad->parts[0].plane = 3;
    assert_int_equal(next_of(r, bad), STORAGE_DROPPED);
    bad = make_result(job, 1, 0, &c, 1);
    bad->parts[0].first = UINT32_MAX;
    assert_int_equal(next_of(r, bad), STORAGE_DROPPED);
    bad = make_result(job, 1, 0, &c, 1);
    bad->parts[0].count++;
    bad->parts[0].worker = 9; /* of several workers' pieces this one is at fault */
    assert_int_equal(next_of(r, bad), STORAGE_DROPPED);
    bad = make_result(job, 1, 0, &c, 1);
    bad->parts[0].len--;
    assert_int_equal(next_of(r, bad), STORAGE_DROPPED);
    bad = make_result(job, 1, 0, &c, 1);
    bad->parts[bad->part_count - 1].coding = 2;
    assert_int_equal(next_of(r, bad), STORAGE_DROPPED);
    assert_int_equal(next_of(r, make_result(job, 9, 0, &c, 1)), STORAGE_DROPPED);
    assert_int_equal(next_of(r, make_result(job, 1, 0, &c, 1)), STORAGE_DURABLE);
    job_destroy(job);
}

/* --- a run ----------------------------------------------------------------------------------- */

static bool waits_for_more(struct storage *s)
{
    pthread_mutex_lock(&s->mutex);
    bool waits = s->gather_bytes > 0;
    pthread_mutex_unlock(&s->mutex);
    return waits;
}

/* Whether the storage of this tile, which comes alone, has waited for more. */
static bool waits_with(struct rig *r, const struct job *job, uint32_t tile)
{
    bool waited = false;
    struct storage_event event = {0};
    storage_store(r->storage, make_result(job, 1, tile, &(struct content){0}, tile));
    while (event.type != STORAGE_DURABLE) {
        waited = waited || waits_for_more(r->storage);
        storage_next_event(r->storage, &event);
    }
    assert_int_equal(event.tile, tile);
    return waited;
}

/* A run gathers small results, but nothing waits for more than its job has. */
static void test_a_run_gathers_results(void **state)
{
    struct rig *r = *state;
    struct job *job = make_job(64, 64, 1, false, 1e5);
    uint32_t last = job_tile_count(job) - 1;
    r->config.results = r->results;
    rig_open(r);
    rig_submit(r, 1, job);
    for (uint32_t tile = 0; tile + 1 < last; tile++)
        storage_store(r->storage, make_result(job, 1, tile, &(struct content){0}, tile));
    while (r->durable + 1 < last)
        rig_wait(r, STORAGE_DURABLE);
    assert_true(waits_with(r, job, last - 1));
    assert_false(waits_with(r, job, last));
    rig_close(r);
    job_destroy(job);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, rig_setup, rig_teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_every_byte_of_random_jobs),
        TEST(test_large_tiles),
        TEST(test_a_band_is_written_as_one),
        TEST(test_only_tall_tiles_wait_longer_for_their_band),
        TEST(test_numpy_reads_all),
        TEST(test_readers_paths),
        TEST(test_the_first_counts),
        TEST(test_duplicates_within_a_group),
        TEST(test_malformed_results_are_dropped),
        TEST(test_a_run_gathers_results),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
