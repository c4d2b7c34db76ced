/* The database: what a commit returned for is there, what was rolled back is not; foreign, newer
 * and damaged files are refused with a sentence. */
#include "tests/unit/broker/storage_rig.h"
#include "tests/unit/setting.h"
#include "broker/database/database.h"

#include <sqlite3.h>

struct bench {
    char folder[64], path[96];
    struct database *database;
    struct err err;
};

static int setup(void **state)
{
    struct bench *b = calloc(1, sizeof *b);
    strcpy(b->folder, "/tmp/database-test-XXXXXX");
    assert_non_null(mkdtemp(b->folder));
    snprintf(b->path, sizeof b->path, "%s/db", b->folder);
    *state = b;
    return 0;
}

static int teardown(void **state)
{
    struct bench *b = *state;
    database_close(b->database);
    nftw(b->folder, rig_unlink, 16, FTW_DEPTH | FTW_PHYS);
    free(b);
    return 0;
}

static void reopen(struct bench *b)
{
    database_close(b->database);
    b->database = NULL;
    if (database_open(b->path, &disk_system, &b->database, &b->err) != 0)
        fail_msg("%s", b->err.text);
}

static void refused(struct bench *b, enum err_code code, const char *why)
{
    assert_int_equal(database_open(b->path, &disk_system, &b->database, &b->err), -1);
    assert_int_equal(b->err.code, code);
    assert_non_null(strstr(b->err.text, why));
    assert_true(b->err.hint[0] != '\0');
}

static void execute_at(const char *path, const char *sql)
{
    sqlite3 *db;
    assert_int_equal(sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, "PRAGMA locking_mode = EXCLUSIVE", NULL, NULL, NULL),
                     SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(db);
}

static void execute(struct bench *b, const char *sql)
{
    database_close(b->database);
    b->database = NULL;
    execute_at(b->path, sql);
}

static const struct database_job sample = {
    .id = 5,
    .key = UINT64_MAX - 6,
    .state = 2,
    .priority = INT32_MIN,
    .reason = "it's \"so\"",
    .owner = "me",
    .submitted_s = 1700000000,
    .frontier = UINT32_MAX,
    .status_clean = 3,
    .row_blocks = 7,
    .column_blocks = 8,
    .document = "\0doc\0",
    .document_bytes = 5,
};

static int check_sample(void *arg, const struct database_job *job)
{
    ++*(int *)arg;
    assert_int_equal(job->id, 5);
    assert_true(job->key == UINT64_MAX - 6);
    assert_int_equal(job->state, 2);
    assert_true(job->priority == INT32_MIN);
    assert_string_equal(job->reason, "it's \"so\"");
    assert_string_equal(job->owner, "me");
    assert_int_equal(job->submitted_s, 1700000000);
    assert_int_equal(job->finished_s, 0);
    assert_int_equal(job->frontier, UINT32_MAX);
    assert_int_equal(job->status_clean, 3);
    assert_int_equal(job->row_blocks, 7);
    assert_int_equal(job->column_blocks, 8);
    assert_int_equal(job->document_bytes, 5);
    assert_memory_equal(job->document, "\0doc\0", 5);
    return 0;
}

static int count_job(void *arg, const struct database_job *job)
{
    (void)job;
    ++*(int *)arg;
    return 0;
}

static void begin(struct bench *b)
{
    assert_int_equal(database_begin(b->database, &b->err), 0);
}

static void test_jobs(void **state)
{
    struct bench *b = *state;
    int n = 0;
    reopen(b);
    uint64_t id = database_id(b->database);
    assert_true(id != 0);
    assert_int_equal(database_next_job(b->database), 1);
    begin(b);
    assert_int_equal(database_add_job(b->database, &sample, &b->err), 0);
    database_rollback(b->database);
    reopen(b);
    assert_int_equal(database_read_jobs(b->database, count_job, &n, &b->err), 0);
    assert_int_equal(n, 0);
    assert_int_equal(database_next_job(b->database), 1);
    begin(b);
    assert_int_equal(database_add_job(b->database, &sample, &b->err), 0);
    assert_int_equal(database_commit(b->database, &b->err), 0);
    reopen(b);
    assert_int_equal(database_read_jobs(b->database, check_sample, &n, &b->err), 0);
    assert_int_equal(n, 1);
    assert_int_equal(database_next_job(b->database), 6);
    assert_true(database_id(b->database) == id);

    begin(b);
    assert_int_equal(database_delete_job(b->database, 5, &b->err), 0);
    assert_int_equal(database_commit(b->database, &b->err), 0);
    n = 0;
    assert_int_equal(database_read_jobs(b->database, count_job, &n, &b->err), 0);
    assert_int_equal(n, 0);
    reopen(b);
    assert_int_equal(database_next_job(b->database), 6);
}

static int check_tile(void *arg, const struct database_tile *tile)
{
    uint32_t i = (*(uint32_t *)arg)++;
    assert_int_equal(tile->tile, 3 * i);
    assert_int_equal(tile->crc, UINT32_MAX - i);
    assert_int_equal(tile->seq, 10 + i);
    assert_int_equal(tile->failed, i);
    if (i == 7)
        assert_memory_equal(tile->status, "\2\3", 2);
    else
        assert_null(tile->status);
    return i == 8 ? 77 : 0;
}

static void test_tiles(void **state)
{
    struct bench *b = *state;
    uint32_t n = 0;
    struct database_tile tile;
    reopen(b);
    begin(b);
    for (uint32_t i = 0; i < 10; i++) {
        tile = (struct database_tile){
            .tile = 3 * i, .crc = UINT32_MAX - i, .seq = 10 + i, .failed = i};
        if (i == 2 || i == 7) { /* that of 2 is older than what is asked for */
            tile.status = "\2\3";
            tile.status_bytes = 2;
        }
        assert_int_equal(database_add_tile(b->database, 4, &tile, &b->err), 0);
    }
    assert_int_equal(database_set_seq(b->database, 19, &b->err), 0);
    assert_int_equal(database_commit(b->database, &b->err), 0);
    reopen(b);
    assert_int_equal(database_seq(b->database), 19);
    assert_int_equal(database_read_tiles(b->database, 4, 15, check_tile, &n, &b->err), 77);
    assert_int_equal(n, 9);
    assert_int_equal(database_read_tiles(b->database, 5, 0, check_tile, &n, &b->err), 0);
    assert_int_equal(n, 9);
    assert_int_equal(database_read_tile(b->database, 4, 9, &tile, NULL, &b->err), 1);
    assert_int_equal(tile.crc, UINT32_MAX - 3);
    assert_int_equal(database_read_tile(b->database, 4, 10, &tile, NULL, &b->err), 0);
}

static void test_others_are_refused(void **state)
{
    struct bench *b = *state;
    reopen(b);
    struct database *second = NULL;
    assert_int_equal(database_open(b->path, &disk_system, &second, &b->err), -1);
    assert_non_null(strstr(b->err.text, "another program has the database"));
    execute(b, "PRAGMA user_version = 4");
    refused(b, ERR_VERSION,
            "newer version of hillsweep (it has format 4, but this broker reads format 2)");
    execute(b, "PRAGMA user_version = 2; PRAGMA application_id = 7");
    refused(b, ERR_STORAGE, "is not a hillsweep database");
    execute(b, "PRAGMA application_id = 1213421392; DELETE FROM meta WHERE name = 'seq'");
    assert_int_equal(database_open(b->path, &disk_system, &b->database, &b->err), 1);
    assert_non_null(strstr(b->err.text, "is damaged: the entry \"seq\" is missing"));
}

static int no_room; /* errno of writes */

static ssize_t refuse_write(int fd, const void *data, size_t bytes, off_t at)
{
    (void)fd, (void)data, (void)bytes, (void)at;
    errno = no_room;
    return -1;
}

static void refuse_writes(int why)
{
    sqlite3_vfs *vfs = sqlite3_vfs_find(NULL);
    no_room = why;
    vfs->xSetSystemCall(vfs, "pwrite", (sqlite3_syscall_ptr)refuse_write);
    vfs->xSetSystemCall(vfs, "pwrite64", (sqlite3_syscall_ptr)refuse_write);
}

static void allow_writes(void)
{
    sqlite3_vfs *vfs = sqlite3_vfs_find(NULL);
    vfs->xSetSystemCall(vfs, NULL, NULL);
}

static void test_a_quota_is_named(void **state)
{
    struct bench *b = *state;
    reopen(b);
    begin(b);
    assert_int_equal(database_add_job(b->database, &sample, &b->err), 0);
    refuse_writes(EDQUOT);
    int rc = database_commit(b->database, &b->err);
    allow_writes();
    assert_int_equal(rc, -1);
    assert_non_null(strstr(b->err.text, "the disk quota is used up"));
    database_rollback(b->database);
    begin(b);
    assert_int_equal(database_add_job(b->database, &sample, &b->err), 0);
    assert_int_equal(database_commit(b->database, &b->err), 0);
}

static void copy_file(const char *from, const char *to)
{
    size_t len;
    unsigned char *bytes = read_whole(from, &len);
    FILE *f = fopen(to, "wb");
    assert_non_null(f);
    assert_int_equal(fwrite(bytes, 1, len, f), len);
    assert_int_equal(fclose(f), 0);
    free(bytes);
}

/* A broker was killed on a full disk: the next one starts, so that jobs can be deleted. */
static void test_no_room_at_the_start(void **state)
{
    static const int whys[] = {ENOSPC, EDQUOT};
    struct bench *b = *state;
    char wal[110], left[110], left_wal[120];
    snprintf(wal, sizeof wal, "%s-wal", b->path);
    snprintf(left, sizeof left, "%s.left", b->path);
    snprintf(left_wal, sizeof left_wal, "%s-wal", left);
    reopen(b);
    begin(b);
    assert_int_equal(database_add_job(b->database, &sample, &b->err), 0);
    assert_int_equal(database_commit(b->database, &b->err), 0);
    for (int i = 0; i < 2; i++) {
        int n = 0;
        struct database *after;
        copy_file(b->path, left);
        copy_file(wal, left_wal);
        refuse_writes(whys[i]);
        int rc = database_open(left, &disk_system, &after, &b->err);
        if (rc == 0)
            rc = database_read_jobs(after, check_sample, &n, &b->err);
        allow_writes();
        if (rc != 0)
            fail_msg("%s", b->err.text);
        assert_int_equal(n, 1);
        database_close(after);
    }
}

/* The same with a job whose last commit was cut off: those tiles are computed anew. */
static void test_no_room_for_rows(void **state)
{
    enum { CUT_OFF = 1 };
    static const int whys[] = {ENOSPC, EDQUOT};
    struct rig *r = *state;
    struct content c = {.salt = 6};
    struct job *job = make_job(8, 8, 1, true, 1e8);
    char path[160];
    snprintf(path, sizeof path, "%s/hillsweep.db", r->config.data);
    rig_open(r);
    rig_submit(r, 1, job);
    for (uint32_t tile = 0; tile <= CUT_OFF; tile++)
        storage_store(r->storage, make_result(job, 1, tile, &c, tile));
    rig_close(r);
    execute_at(path, "DELETE FROM tiles WHERE tile = 1");
    for (int i = 0; i < 2; i++) {
        refuse_writes(whys[i]);
        rig_open(r);
        allow_writes();
        const struct recovered_job *known = storage_recovered(r->storage, 0);
        assert_int_equal(known->state, JOB_QUEUED);
        assert_int_equal(known->tile_done[0], 1);
        assert_int_equal(known->tile_done[CUT_OFF], 0);
        rig_close(r);
    }
    rig_open(r); /* there is room */
    assert_int_equal(storage_recovered(r->storage, 0)->tile_done[0], 1);
    for (uint32_t tile = CUT_OFF + 1; tile < job_tile_count(job); tile++)
        storage_store(r->storage, make_result(job, 1, tile, &c, tile));
    storage_finish(r->storage, 1);
    rig_wait(r, STORAGE_FINISHED);
    folder_of(r, 1, path);
    check_planes(job, path, ".npy", &c, NULL);
    job_destroy(job);
}

/* A database of another program stays as it is. */
static void test_a_foreign_database(void **state)
{
    struct bench *b = *state;
    sqlite3 *db;
    size_t len, after;
    assert_int_equal(sqlite3_open(b->path, &db), SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, "CREATE TABLE dogs(name)", NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(db);
    unsigned char *bytes = read_whole(b->path, &len);
    refused(b, ERR_STORAGE, "is not a hillsweep database");
    unsigned char *now = read_whole(b->path, &after);
    assert_int_equal(len, after);
    assert_memory_equal(bytes, now, len);
    free(bytes);
    free(now);
}

static int count_tile(void *arg, const struct database_tile *tile)
{
    (void)tile;
    ++*(int *)arg;
    return 0;
}

/* Whatever bit is turned, the database is found to be damaged, or all of it can be read. What its
 * values are worth, sink_rebuild_test asks. */
static void test_flipped_bits(void **state)
{
    struct bench *b = *state;
    size_t len;
    reopen(b);
    begin(b);
    assert_int_equal(database_add_job(b->database, &sample, &b->err), 0);
    for (uint32_t i = 0; i < 2000; i++) {
        struct database_tile tile = {.tile = i, .crc = i, .seq = 1};
        assert_int_equal(database_add_tile(b->database, 5, &tile, &b->err), 0);
    }
    assert_int_equal(database_commit(b->database, &b->err), 0);
    database_close(b->database);
    b->database = NULL;
    unsigned char *bytes = read_whole(b->path, &len);
    uint64_t seed = 1;
    for (int round = 0; round < setting("FLIPS", 300); round++) {
        size_t bit = round < 100 * 8 && round % 2 ? (size_t)round : draw(&seed, 8 * len);
        int fd = open(b->path, O_WRONLY | O_TRUNC);
        assert_int_equal(write(fd, bytes, len), len);
        unsigned char other = bytes[bit / 8] ^ (unsigned char)(1u << bit % 8);
        assert_int_equal(pwrite(fd, &other, 1, (off_t)bit / 8), 1);
        close(fd);
        int rc = database_open(b->path, &disk_system, &b->database, &b->err);
        if (rc == 0) {
            int n = 0;
            rc = database_read_jobs(b->database, count_job, &n, &b->err) ||
                 database_read_tiles(b->database, 5, 0, count_tile, &n, &b->err);
            database_close(b->database);
            b->database = NULL;
        } else if (rc == 1) {
            rc = strstr(b->err.text, "is damaged") ? 0 : -1;
        }
        if (rc != 0)
            fail_msg("bit %zu: %d %s", bit, rc, b->err.text);
    }
    free(bytes);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_jobs),
        TEST(test_tiles),
        TEST(test_others_are_refused),
        TEST(test_a_quota_is_named),
        TEST(test_no_room_at_the_start),
        cmocka_unit_test_setup_teardown(test_no_room_for_rows, rig_setup, rig_teardown),
        TEST(test_a_foreign_database),
        TEST(test_flipped_bits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
