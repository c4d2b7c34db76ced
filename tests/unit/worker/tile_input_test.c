/* A tile's input: how a worker asks for it, and how pieces of the tile use it. */
#include "common/protocol/link.h"
#include "common/simd/crc32c.h"
#include "worker/compute/tile_input.h"
#include "worker/session/inputs.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { TILE = 1, POINTS = 6 }; /* the last two rows of the table, times three values of k */

static struct job_solver *create_solver(void)
{
    static const char text[] =
        "{\"equations\": \"x' = c\", \"start\": {\"x\": \"k\"}, \"t\": 1, \"output\": \"x(1)\","
        "\"points\": {\"c\": [10, 20, 30, 40]}, \"grid\": {\"k\": [1, 2, 3]},"
        "\"errors\": false, \"tiles\": [2, 1]}";
    struct job *job;
    struct buf document = {0};
    struct err err;
    assert_int_equal(job_parse(text, strlen(text), NULL, &job, &err), 0);
    job_encode(job, &document);
    job_destroy(job);
    struct job_solver *solver = job_solver_create(&document, 1);
    assert_int_equal(job_solver_build(solver, &err), 0);
    return solver;
}

static void write_input(struct buf *out)
{
    static const double rows[] = {30, 40}, reused[] = {-1, -2};
    static const uint8_t status[POINTS] = {0, 1, 0, 0, 4, 0};
    const uint32_t crc = crc32c(crc32c(0, status, sizeof status), reused, sizeof reused);
    buf_add(out, rows, sizeof rows);
    buf_add(out, &crc, sizeof crc);
    buf_add(out, status, sizeof status);
    buf_add(out, reused, sizeof reused);
}

static void check_piece(struct job_solver *solver, uint32_t first, uint32_t count)
{
    static const double expected[POINTS] = {31, -1, 33, 41, -2, 43};
    struct task *task = task_create(TASK_SOLVE, solver);
    task->tile = TILE;
    task->first = first;
    task->count = count;
    task->result = tile_result_create(job_solver_job(solver), count);
    write_input(&task->input);
    assert_int_equal(tile_input_solve(task, 0, (struct progress){0}), 0);
    for (uint32_t i = 0; i < count; i++) {
        assert_true(fabs(tile_result_field(task->result, 0)[i] - expected[first + i]) < 1e-12);
        assert_int_equal(tile_result_status(task->result)[i], first + i == 4 ? 4 : 1);
    }
    task_destroy(task);
}

static void test_every_piece_gets_its_rows_and_reused_points(void **state)
{
    (void)state;
    struct job_solver *solver = create_solver();
    for (uint32_t first = 0; first < POINTS; first++)
        for (uint32_t count = 1; first + count <= POINTS; count++)
            check_piece(solver, first, count);
    job_solver_destroy(solver);
}

static void receive_byte(struct inputs *queue, uint64_t uid, uint32_t offset, const char *byte)
{
    const struct wire_msg part = {.tag = uid,
                                  .input = {.offset = offset, .total = 2, .data = {byte, 1}}};
    inputs_receive(queue, &part);
}

static void test_lost_and_repeated_parts_keep_the_order_of_tasks(void **state)
{
    (void)state;
    struct inputs queue = {0};
    struct wire_msg request;
    struct task *task = task_create(TASK_SOLVE, NULL);
    inputs_add(&queue, task, 7, true);
    inputs_add(&queue, task_create(TASK_SOLVE, NULL), 8, false);
    assert_true(inputs_next_request(&queue, 0, &request));
    assert_false(inputs_next_request(&queue, LINK_REPEAT_MS - 1, &request));
    assert_true(inputs_next_request(&queue, LINK_REPEAT_MS, &request));
    receive_byte(&queue, 8, 0, "x"); /* of another job with the same number */
    receive_byte(&queue, 7, 0, "a");
    receive_byte(&queue, 7, 0, "a");
    assert_null(inputs_peek_ready(&queue));
    assert_true(inputs_next_request(&queue, LINK_REPEAT_MS, &request));
    assert_int_equal(request.input.offset, 1);
    receive_byte(&queue, 7, 1, "b");
    assert_ptr_equal(inputs_peek_ready(&queue), task);
    assert_string_equal(buf_text(&task->input), "ab");
    task_destroy(inputs_remove(&queue, 0));
    inputs_fini(&queue);
}

/* Answers the requests of one round trip in reverse order, with one byte each, and counts them. */
static size_t answer_backward(struct inputs *queue, int64_t now_ms, const char *text, uint32_t lost)
{
    struct wire_msg part[17];
    size_t count = 0;
    while (inputs_next_request(queue, now_ms, &part[count]))
        assert_in_range(++count, 1, 16);
    assert_true(inputs_deadline(queue) > now_ms);
    for (size_t i = count; i-- > 0;) {
        part[i].input.total = (uint32_t)strlen(text);
        part[i].input.data = (struct wire_span){text + part[i].input.offset, 1};
        if (part[i].input.offset != lost)
            inputs_receive(queue, &part[i]);
    }
    return count;
}

static void test_several_parts_are_in_flight(void **state)
{
    (void)state;
    static const char text[] = "abcdefghijklmnopq";
    struct inputs queue = {0};
    for (uint64_t uid = 0; uid < 3; uid++)
        inputs_add(&queue, task_create(TASK_SOLVE, NULL), uid, true);
    assert_int_equal(answer_backward(&queue, 0, text, UINT32_MAX), 3);
    assert_int_equal(answer_backward(&queue, 0, text, UINT32_MAX), 16);
    assert_int_equal(answer_backward(&queue, 0, text, 12), 16);
    assert_null(inputs_peek_ready(&queue));
    for (int trip = 0; trip < 3; trip++)
        answer_backward(&queue, LINK_REPEAT_MS, text, UINT32_MAX);
    while (queue.count > 0) {
        assert_non_null(inputs_peek_ready(&queue));
        assert_string_equal(buf_text(&inputs_peek_ready(&queue)->input), text);
        task_destroy(inputs_remove(&queue, 0));
    }
    inputs_fini(&queue);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_piece_gets_its_rows_and_reused_points),
        cmocka_unit_test(test_lost_and_repeated_parts_keep_the_order_of_tasks),
        cmocka_unit_test(test_several_parts_are_in_flight),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
