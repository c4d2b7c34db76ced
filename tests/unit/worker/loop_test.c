/* The whole worker against a broker made of this test: what it says, in which order, how it obeys
 * the window, what survives silence, and how it ends. */
#include "tests/unit/worker/fake_broker.h"

#include "worker/host/process.h"
#include <sys/mman.h>
#include <uv.h>

/* The linker's --wrap removes two deadlines that a busy machine could miss. The test advances the
 * worker's clock to simulate silence, and a worker that is slow to exit is not killed. */
__typeof__(uv_now) real_now __asm__("__real_uv_now");
__typeof__(uv_now) advanced_now __asm__("__wrap_uv_now");
__typeof__(process_end_within) ignore_deadline __asm__("__wrap_process_end_within");

static _Atomic uint64_t *advance_ms; /* shared with the worker's process */

uint64_t advanced_now(const uv_loop_t *loop)
{
    return real_now(loop) + *advance_ms;
}

void ignore_deadline(unsigned seconds)
{
    (void)seconds;
}

static void from_hello_to_bye(void **state)
{
    struct bench *b = *state;
    struct answer a[2];
    struct err err;
    expect(b, WIRE_HELLO);
    assert_int_equal(b->msg.hello.store, 0);
    assert_int_equal(b->msg.hello.threads, 2);
    assert_int_equal(b->msg.hello.pid, b->child);
    assert_int_equal(b->msg.hello.self_test, selftest_run(&err));
    assert_int_not_equal(b->msg.hello.self_test, 0);
    assert_int_equal(b->msg.hello.hold_bytes, 16 << 20);
    assert_int_equal(b->msg.hello.holdings.count, 0);
    assert_memory_equal(b->msg.hello.host.data, "testhost", 8);
    welcome(b, store, wide);
    lease(b, 0, 2, token);

    expect(b, WIRE_GET_JOB); /* the document comes in two parts, and nonsense between them */
    assert_int_equal(b->msg.get.offset, 0);
    part(b, WIRE_JOB_PART, &b->document, 0, 100);
    expect(b, WIRE_GET_JOB);
    assert_int_equal(b->msg.get.offset, 100);
    part(b, WIRE_JOB_PART, &b->document, 50, 10);
    send_bytes(b, "nonsense", 8);
    part(b, WIRE_JOB_PART, &b->document, 100, WIRE_PART_MAX);

    collect(b, a, 2);
    for (uint32_t tile = 0; tile < 2; tile++) {
        check_answer(b, tile, &a[tile]);
        forget(&a[tile]);
    }
    do /* an answer that is not acknowledged keeps its lease alive */
        expect(b, WIRE_HEARTBEAT);
    while (b->msg.heartbeat.sent_bytes < b->result_bytes);
    assert_int_equal(b->msg.heartbeat.sent_bytes, b->result_bytes);
    assert_int_equal(b->msg.heartbeat.progress.count, 1);
    struct wire_progress p = wire_progress_at(&b->msg.heartbeat.progress, 0);
    assert_true(token_equal(p.token, token));
    assert_int_equal(p.points_done, job_tile_points(b->job, 0) + job_tile_points(b->job, 1));
    ack(b, WIRE_ACK, 0, 2);
    do
        expect(b, WIRE_HEARTBEAT);
    while (b->msg.heartbeat.progress.count > 0);

    kill(b->child, SIGTERM);
    expect(b, WIRE_BYE);
    assert_int_equal(await_end(b), 0);
}

static void a_job_is_fetched_once(void **state)
{
    struct bench *b = *state;
    struct answer a;
    begin(b, wide, 0, 1);
    collect(b, &a, 1);
    ack(b, WIRE_ACK, 0, 1);
    forget(&a);
    lease(b, 1, 1, token); /* the job is known: no question, just the answer */
    do {
        assert_true(receive(b, clock_now_ms() + PATIENCE_MS));
        assert_int_not_equal(b->msg.type, WIRE_GET_JOB);
    } while (b->msg.type != WIRE_RESULT);
    assert_int_equal(b->msg.result.tile, 1);
}

/* receive() asserts the window at each part. */
static void the_window_is_obeyed(void **state)
{
    struct bench *b = *state;
    struct answer a = {0};
    const uint64_t half = job_tile_points(b->job, 0) * 4; /* of the values */
    begin(b, half, 0, 1);
    while (b->result_bytes + 8 <= half) {
        expect(b, WIRE_RESULT);
        add_part(b, &a);
    }
    expect(b, WIRE_HEARTBEAT); /* it has stopped, and lives */
    assert_int_equal(b->msg.heartbeat.sent_bytes, b->result_bytes);
    expect(b, WIRE_HEARTBEAT);
    while (!is_whole(&a)) {
        b->window += 8000;
        pong(b);
        uint64_t before = b->result_bytes;
        while (!is_whole(&a) && b->result_bytes + 8 < b->window) {
            expect(b, WIRE_RESULT);
            add_part(b, &a);
        }
        assert_true(b->result_bytes > before);
    }
    check_answer(b, 0, &a);
    forget(&a);
}

static struct wire_holding only_holding(struct bench *b)
{
    assert_int_equal(b->msg.hello.holdings.count, 1);
    return wire_holding_at(&b->msg.hello.holdings, 0);
}

static void silence_and_who_bring_hello_with_all_it_holds(void **state)
{
    struct bench *b = *state;
    struct answer a[2];
    begin(b, wide, 0, 2);
    collect(b, a, 2);
    forget(&a[0]);
    forget(&a[1]);
    uint64_t session = b->msg.sender;
    while (b->msg.type != WIRE_HELLO) { /* and no PONG to its heartbeats */
        *advance_ms += PATIENCE_MS;
        assert_true(receive(b, clock_now_ms() + PATIENCE_MS));
    }
    assert_int_equal(b->msg.sender, session);
    assert_int_equal(b->msg.hello.store, store);
    struct wire_holding h = only_holding(b);
    assert_true(h.solved && h.first_tile == 0 && h.tile_count == 2 && h.job == JOB);
    assert_true(token_equal(h.token, token));

    welcome(b, store, wide); /* everything is sent again */
    collect(b, a, 2);
    for (uint32_t tile = 0; tile < 2; tile++) {
        check_answer(b, tile, &a[tile]);
        forget(&a[tile]);
    }
    ack(b, WIRE_ACK, 0, 1);
    say(b, &(struct wire_msg){.type = WIRE_WHO});
    expect(b, WIRE_HELLO);
    h = only_holding(b);
    assert_true(h.solved && h.first_tile == 1 && h.tile_count == 1);

    welcome(b, store + 1, wide); /* the DATA of another broker: nothing is held any more */
    say(b, &(struct wire_msg){.type = WIRE_WHO});
    expect(b, WIRE_HELLO);
    assert_int_equal(b->msg.hello.store, store + 1);
    assert_int_equal(b->msg.hello.holdings.count, 0);
}

static void a_broker_that_was_started_again_gets_everything(void **state)
{
    struct bench *b = *state;
    struct answer a;
    begin(b, wide, 0, 1);
    collect(b, &a, 1);
    forget(&a);
    shut(b);
    serve(b);
    expect(b, WIRE_HELLO);
    struct wire_holding h = only_holding(b);
    assert_true(h.solved && h.first_tile == 0 && h.tile_count == 1);
    welcome(b, store, wide);
    collect(b, &a, 1);
    check_answer(b, 0, &a);
    forget(&a);

    b->boot++; /* or so quickly that nobody noticed */
    pong(b);
    expect(b, WIRE_HELLO);
}

enum { ENDLESS_TILES = 8 };

static void what_is_dropped_is_forgotten(void **state)
{
    struct bench *b = *state;
    begin(b, wide, 0, ENDLESS_TILES);
    do
        expect(b, WIRE_HEARTBEAT);
    while (b->msg.heartbeat.progress.count == 0);
    ack(b, WIRE_DROP, 0, ENDLESS_TILES);
    do
        expect(b, WIRE_HEARTBEAT);
    while (b->msg.heartbeat.progress.count > 0);
}

/* Waits for RETURN messages that cover all these tiles. */
static void expect_returned(struct bench *b, uint32_t count, const char *reason)
{
    uint32_t back = 0;
    while (back < count) {
        expect(b, WIRE_RETURN);
        assert_true(token_equal(b->msg.give_back.token, token));
        assert_int_equal(b->msg.give_back.job, JOB);
        assert_int_equal(b->msg.give_back.reason.len, strlen(reason));
        assert_memory_equal(b->msg.give_back.reason.data, reason, strlen(reason));
        back += b->msg.give_back.tile_count;
    }
    assert_int_equal(back, count);
}

static void sigterm_gives_the_rest_back(void **state)
{
    struct bench *b = *state;
    begin(b, wide, 0, ENDLESS_TILES);
    expect(b, WIRE_HEARTBEAT);
    kill(b->child, SIGTERM);
    expect_returned(b, ENDLESS_TILES, strsignal(SIGTERM));
    expect(b, WIRE_BYE);
    assert_int_equal(await_end(b), 0);
}

/* With an answer that nobody acknowledges it waits for a second. */
static void sigterm_does_not_wait_for_ever(void **state)
{
    struct bench *b = *state;
    struct answer a;
    begin(b, wide, 0, 1);
    collect(b, &a, 1);
    forget(&a);
    kill(b->child, SIGTERM);
    assert_int_equal(await_end(b), 0);
}

static void the_lifelines_end_is_the_workers_end(void **state)
{
    struct bench *b = *state;
    begin(b, wide, 0, ENDLESS_TILES);
    expect(b, WIRE_HEARTBEAT);
    close(b->lifeline);
    b->lifeline = -1;
    assert_int_equal(await_end(b), 0);
}

static void a_pause_is_obeyed(void **state)
{
    struct bench *b = *state;
    begin(b, wide, 0, ENDLESS_TILES);
    expect(b, WIRE_HEARTBEAT);
    b->paused = true;
    pong(b);
    expect_returned(b, ENDLESS_TILES, "paused");
    do
        expect(b, WIRE_HEARTBEAT);
    while (b->msg.heartbeat.hold_bytes != 0 || b->msg.heartbeat.progress.count != 0);
    lease(b, 0, 1, token); /* crossed the pause on its way */
    expect_returned(b, 1, "paused");
    b->paused = false;
    pong(b);
    do
        expect(b, WIRE_HEARTBEAT);
    while (b->msg.heartbeat.hold_bytes == 0);
}

static void refuse(struct bench *b, uint16_t code, uint32_t retry_ms)
{
    expect(b, WIRE_HELLO);
    say(b, &(struct wire_msg){
               .type = WIRE_REFUSED,
               .refused = {code, retry_ms, wire_str("a sentence")},
           });
}

static void refused_for_a_while_and_for_good(void **state)
{
    struct bench *b = *state;
    refuse(b, ERR_OTHER, 50);
    refuse(b, ERR_VERSION, 0);
    assert_int_equal(await_end(b), ERR_VERSION);
}

static void a_broker_of_another_version(void **state)
{
    struct bench *b = *state;
    struct buf out = {0};
    expect(b, WIRE_HELLO);
    wire_encode(&(struct wire_msg){.type = WIRE_WHO}, &out);
    out.data[4]++;
    send_bytes(b, out.data, out.len);
    buf_fini(&out);
    assert_int_equal(await_end(b), ERR_VERSION);
}

static void a_job_that_cannot_be_built(void **state)
{
    struct bench *b = *state;
    expect(b, WIRE_HELLO);
    welcome(b, store, wide);
    lease(b, 0, 1, token);
    expect(b, WIRE_GET_JOB);
    struct buf nonsense = {.data = (unsigned char *)"nonsense", .len = 8};
    part(b, WIRE_JOB_PART, &nonsense, 0, 8);
    expect(b, WIRE_JOB_FAIL);
    assert_int_equal(b->msg.job_fail.code, ERR_JOB_REFUSED);
    do
        expect(b, WIRE_HEARTBEAT);
    while (b->msg.heartbeat.progress.count > 0);
}

/* What is lost is asked for again. */
static void questions_are_repeated(void **state)
{
    struct bench *b = *state;
    expect(b, WIRE_HELLO);
    expect(b, WIRE_HELLO);
    welcome(b, store, wide);
    lease(b, 0, 1, token);
    expect(b, WIRE_GET_JOB);
    expect(b, WIRE_GET_JOB);
}

static void a_piece_is_some_points_of_a_tile(void **state)
{
    struct bench *b = *state;
    enum { FIRST = 395, COUNT = 1210 }; /* ends and begins within rows */
    struct answer whole, some = {0};
    begin(b, wide, 0, 1);
    collect(b, &whole, 1);
    ack(b, WIRE_ACK, 0, 1);
    say(b, &(struct wire_msg){
               .type = WIRE_LEASE,
               .lease = {JOB, 0, 1, FIRST, COUNT, token, 0},
           });
    while (!is_whole(&some)) {
        expect(b, WIRE_RESULT);
        assert_int_equal(b->msg.result.first, FIRST);
        assert_int_equal(b->msg.result.count, COUNT);
        add_part(b, &some);
    }
    assert_int_equal(some.total[0], COUNT * 8);
    assert_memory_equal(some.bytes[0], whole.bytes[0] + FIRST * 8, COUNT * 8);
    if (some.coding[1] == WIRE_RAW)
        assert_memory_equal(some.bytes[1], whole.bytes[1] + FIRST * 4, COUNT * 4);
    forget(&whole);
    forget(&some);
}

int main(void)
{
#define TEST(f)         cmocka_unit_test_setup_teardown(f, setup, teardown)
#define ENDLESS_TEST(f) cmocka_unit_test_setup_teardown(f, setup_endless, teardown)
    const struct CMUnitTest tests[] = {
        TEST(from_hello_to_bye),
        TEST(a_job_is_fetched_once),
        TEST(the_window_is_obeyed),
        TEST(silence_and_who_bring_hello_with_all_it_holds),
        TEST(a_broker_that_was_started_again_gets_everything),
        ENDLESS_TEST(what_is_dropped_is_forgotten),
        ENDLESS_TEST(sigterm_gives_the_rest_back),
        TEST(sigterm_does_not_wait_for_ever),
        ENDLESS_TEST(the_lifelines_end_is_the_workers_end),
        ENDLESS_TEST(a_pause_is_obeyed),
        TEST(refused_for_a_while_and_for_good),
        TEST(a_broker_of_another_version),
        TEST(a_job_that_cannot_be_built),
        TEST(questions_are_repeated),
        TEST(a_piece_is_some_points_of_a_tile),
    };
    advance_ms =
        mmap(NULL, sizeof *advance_ms, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(advance_ms != MAP_FAILED);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
