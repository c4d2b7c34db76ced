/* The connection against a broker that the test plays itself. */
#include "tests/unit/client/fake_broker.h"

#include "client/connection/change.h"

/* A request may be repeated wherever the broker is kept waiting for a processor. */
static void call_is_answered(enum manner manner, unsigned asked_least)
{
    struct broker *b = broker_start(manner);
    struct connection *connection = connect_to(b);
    struct buf json = {0};
    struct err err;
    assert_int_equal(connection_call(connection, "why", "{}", &json, &err), 0);
    assert_string_equal(buf_text(&json), "{\"version\": \"test\"}");
    connection_close(connection);
    broker_join(b);
    assert_int_equal(b->requests, 1); /* all with its tag */
    assert_true(b->asked >= asked_least);
    buf_fini(&json);
    broker_stop(b);
}

static void a_request_is_answered(void **state)
{
    (void)state;
    call_is_answered(ANSWER, 1);
}

static void jobs_come_in_pages(void **state)
{
    (void)state;
    struct broker *b = broker_start(ANSWER);
    struct connection *connection = connect_to(b);
    cJSON *list;
    struct err err;
    size_t count;
    assert_int_equal(lists_fetch_jobs(connection, &list, &err), 0);
    connection_close(connection);
    broker_join(b);
    assert_int_equal(b->requests, 3);
    struct job_status *views = status_read_list(list, &count);
    assert_int_equal(count, 7);
    for (unsigned i = 0; i < 7; i++)
        assert_int_equal(views[i].id, i + 1);
    free(views);
    cJSON_Delete(list);
    broker_stop(b);
}

static void a_lost_request_is_repeated_with_its_tag(void **state)
{
    (void)state;
    call_is_answered(ANSWER_LATE, 2);
}

static void what_is_not_the_answer_is_ignored(void **state)
{
    (void)state;
    call_is_answered(GARBAGE, 1);
}

static void a_refusal_is_an_error(void **state)
{
    (void)state;
    struct broker *b = broker_start(REFUSE);
    struct connection *connection = connect_to(b);
    struct buf json = {0};
    struct err err;
    assert_int_equal(connection_call(connection, "status", "{\"job\":9}", &json, &err), -1);
    assert_int_equal(err.code, ERR_NO_SUCH_JOB);
    assert_string_equal(err.text, "no job 9");
    assert_string_equal(err.hint, "list");
    connection_close(connection);
    buf_fini(&json);
    broker_stop(b);
}

static void another_version_is_told(void **state)
{
    (void)state;
    struct broker *b = broker_start(OTHER_VERSION);
    struct connection *connection = connect_to(b);
    struct buf json = {0};
    struct err err;
    assert_int_equal(connection_call(connection, "ping", "{}", &json, &err), -1);
    assert_int_equal(err.code, ERR_VERSION);
    connection_close(connection);
    buf_fini(&json);
    broker_stop(b);
}

static void nobody_is_unreachable(void **state)
{
    struct connection *connection;
    struct buf json = {0};
    struct err err;
    (void)state;
    assert_int_equal(
        connection_open("ipc:///tmp/hillsweep-nobody", "the test", NULL, 50, &connection, &err), 0);
    assert_int_equal(connection_call(connection, "ping", "{}", &json, &err), -1);
    assert_int_equal(err.code, ERR_UNREACHABLE);
    assert_non_null(strstr(err.text, "ipc:///tmp/hillsweep-nobody"));
    assert_non_null(strstr(err.text, "the test"));
    connection_close(connection);
    assert_int_equal(connection_open("carrier://pigeon", "the test", NULL, 50, &connection, &err),
                     -1);
    assert_int_equal(err.code, ERR_USAGE);
    buf_fini(&json);
}

static void a_file_comes_in_pages(void **state)
{
    (void)state;
    struct broker *b = broker_start(ANSWER);
    struct connection *connection = connect_to(b);
    struct buf data = {0};
    struct connection_page page;
    struct err err;
    uint64_t offset = 4096;
    assert_int_equal(
        connection_fetch(connection, 1, "F.npy", offset, FILE_BYTES, &data, &page, &err), 0);
    assert_int_equal(data.len, FILE_BYTES - offset); /* up to the file's end */
    assert_int_equal(page.file_bytes, FILE_BYTES);
    for (size_t i = 0; i < data.len; i++)
        if (data.data[i] != file_byte(offset + i))
            fail_msg("byte %zu is wrong", i);
    connection_close(connection);
    buf_fini(&data);
    broker_stop(b);
}

static void a_document_goes_up_in_parts(void **state)
{
    enum { BYTES = 700001 };
    (void)state;
    struct broker *b = broker_start(ANSWER);
    struct connection *connection = connect_to(b);
    unsigned char *document = mem_alloc(BYTES, 1);
    struct buf json = {0};
    struct err err;
    for (size_t i = 0; i < BYTES; i++)
        document[i] = file_byte(i);
    assert_int_equal(
        connection_upload(connection, "submit", 99, document, BYTES, "{}", &json, &err), 0);
    connection_close(connection);
    broker_join(b);
    assert_int_equal(b->uploaded, BYTES);
    assert_memory_equal(b->document, document, BYTES);
    free(document);
    buf_fini(&json);
    broker_stop(b);
}

static bool submit_to_busy_disk(void)
{
    enum { CONNECT_MS = 900 }; /* less than until the third ping */
    struct broker *b = broker_start(STORE);
    struct connection *connection = connect_to(b);
    struct buf json = {0};
    struct err err = {0};
    connection_set_connect(connection, CONNECT_MS);
    bool is_submitted =
        connection_upload(connection, "submit", 99, "{}", 2, "{}", &json, &err) == 0;
    connection_close(connection);
    broker_join(b);
    assert_true(is_submitted ? b->pings == 3 : err.code == ERR_UNREACHABLE);
    buf_fini(&json);
    broker_stop(b);
    return is_submitted;
}

/* The time in which a broker has to answer at all says nothing of its disk. On a busy machine even
 * the first answer can be late, but a client that did not wait would fail every attempt. */
static void a_submission_waits_for_the_disk(void **state)
{
    (void)state;
    for (int attempts = 1; !submit_to_busy_disk(); attempts++)
        assert_true(attempts < 60);
}

/* So does a change of a job: the broker is there, and is asked whether it is. */
static void a_change_waits_for_the_disk(void **state)
{
    (void)state;
    struct broker *b = broker_start(STORE);
    struct connection *connection = connect_to(b);
    struct buf json = {0};
    struct err err = {0};
    for (int i = 0; i < 2; i++) /* the third one comes by itself */
        assert_int_equal(connection_call(connection, "ping", "{}", &json, &err), 0);
    assert_int_equal(connection_call(connection, "delete", "{}", &json, &err), 0);
    connection_close(connection);
    buf_fini(&json);
    broker_stop(b);
}

/* A change whose first answer is lost. */
struct lost_change {
    const char *op, *before, *after; /* what the broker makes of the job; NULL: it is gone */
    const char *said;                /* by the answer; NULL: the repetition's refusal stays */
    struct broker *broker;
    pthread_t thread;
    struct buf answer;
    struct err err;
    int rc;
};

static void *make_change(void *arg)
{
    struct lost_change *c = arg;
    struct connection *connection = connect_to(c->broker);
    c->rc = change_request(connection, c->op, "{\"job\":\"last\"}", &c->answer, &c->err);
    connection_close(connection);
    return NULL;
}

/* All at once: each waits for a second until it asks again. */
static void what_a_repetition_finds_done_was_done(void **state)
{
    struct lost_change changes[] = {
        {"cancel", "running", "cancelled", .said = "cancelled"},
        {"pause", "running", "paused", .said = "paused"},
        {"resume", "paused", "running", .said = "running"},
        {"delete", "done", NULL, .said = "done"},
        {"cancel", "cancelled", "cancelled", .said = NULL}, /* before it was asked for */
        {"cancel", "running", "done", .said = NULL},        /* it had ended */
        {"cancel", "running", NULL, .said = NULL},          /* somebody else has deleted it */
    };
    enum { COUNT = sizeof changes / sizeof changes[0] };
    (void)state;
    for (struct lost_change *c = changes; c < changes + COUNT; c++) {
        c->broker = broker_start_with(FORGET, c->before, c->after);
        assert_int_equal(pthread_create(&c->thread, NULL, make_change, c), 0);
    }
    for (struct lost_change *c = changes; c < changes + COUNT; c++) {
        pthread_join(c->thread, NULL);
        broker_stop(c->broker);
        assert_int_equal(c->rc, c->said ? 0 : -1);
        if (c->said)
            assert_non_null(strstr(buf_text(&c->answer), c->said));
        else
            assert_int_equal(c->err.code, c->after ? ERR_USAGE : ERR_NO_SUCH_JOB);
        buf_fini(&c->answer);
    }
}

static int say_stop(void *arg, struct err *err)
{
    char byte;
    assert_int_equal(read(*(int *)arg, &byte, 1), 1);
    return err_set(err, ERR_INTERRUPTED, "stop");
}

static void a_watcher_ends_a_wait(void **state)
{
    int ends[2];
    struct connection *connection;
    struct buf json = {0};
    struct err err;
    (void)state;
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(write(ends[1], "x", 1), 1);
    assert_int_equal(connection_open("ipc:///tmp/hillsweep-nobody", "", NULL, CONNECTION_FOREVER,
                                     &connection, &err),
                     0);
    connection_watch(connection, ends[0], say_stop, &ends[0]);
    assert_int_equal(connection_call(connection, "ping", "{}", &json, &err), -1);
    assert_int_equal(err.code, ERR_INTERRUPTED);
    connection_close(connection);
    close(ends[0]);
    close(ends[1]);
    buf_fini(&json);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_is_answered),
        cmocka_unit_test(jobs_come_in_pages),
        cmocka_unit_test(a_lost_request_is_repeated_with_its_tag),
        cmocka_unit_test(what_is_not_the_answer_is_ignored),
        cmocka_unit_test(a_refusal_is_an_error),
        cmocka_unit_test(another_version_is_told),
        cmocka_unit_test(nobody_is_unreachable),
        cmocka_unit_test(a_file_comes_in_pages),
        cmocka_unit_test(a_document_goes_up_in_parts),
        cmocka_unit_test(a_submission_waits_for_the_disk),
        cmocka_unit_test(a_change_waits_for_the_disk),
        cmocka_unit_test(what_a_repetition_finds_done_was_done),
        cmocka_unit_test(a_watcher_ends_a_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
