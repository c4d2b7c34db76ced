/* The broker merges the runs of workers: lines grow without gaps, and no point changes. */
#include "broker/job/checkpoints.h"
#include "common/results/point_status.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { COLUMNS = 6, ROOM = 256 };

static struct job *job; /* two lines in one tile */

static int parse_job(void **state)
{
    static const char text[] =
        "{\"equations\": \"x' = a - b*x\", \"start\": {\"x\": 0}, \"t\": 1, \"carry\": \"a\", "
        "\"grid\": {\"b\": [1, 2], \"a\": [1, 2, 3, 4, 5, 6]}, \"output\": \"x(1)\", \"errors\": "
        "false}";
    (void)state;
    return job_parse(text, sizeof text - 1, NULL, &job, NULL);
}

static int destroy_job(void **state)
{
    (void)state;
    job_destroy(job);
    return 0;
}

/* All values of the run, and its state, are its line_length. Returns its size. */
static size_t encode_run(uint32_t first, uint32_t count, uint8_t length, unsigned char out[ROOM])
{
    const struct checkpoint_run run = {.first = first,
                                       .count = count,
                                       .line_length = length,
                                       .state_bytes = length < COLUMNS,
                                       .state = &length};
    double value[COLUMNS];
    uint8_t status[COLUMNS];
    for (size_t i = 0; i < COLUMNS; i++) {
        value[i] = length;
        status[i] = POINT_DONE;
    }
    checkpoint_run_encode(&run, job, &(struct arrays){.value = {value}, .status = status}, out);
    return checkpoint_run_measure(&run, job);
}

static bool add_run(struct checkpoints *c, uint32_t first, uint32_t count, uint8_t length)
{
    unsigned char data[ROOM];
    struct checkpoint_run run;
    assert_true(
        checkpoint_run_next(data, encode_run(first, count, length, data), &(size_t){0}, &run));
    return checkpoint_run_fits(&run, job) && checkpoints_add(c, job, &run);
}

static void lines_grow_without_gaps(void **state)
{
    (void)state;
    struct checkpoints c = {0};
    assert_false(add_run(&c, 4, 2, 6)); /* the end of a line without its beginning */
    assert_true(add_run(&c, 0, 2, 2));
    assert_false(add_run(&c, 3, 1, 4));
    assert_false(add_run(&c, 3, 1, 3)); /* as if the line ran backward */
    assert_true(add_run(&c, 0, 3, 3));
    assert_false(add_run(&c, 0, 1, 1)); /* from a slower worker */
    assert_true(add_run(&c, 10, 2, 2)); /* the second line runs backward */
    assert_true(add_run(&c, 6, 4, 6));
    struct piece_data *runs = checkpoints_list(&c, job);
    assert_memory_equal(runs->data, ((double[]){2, 2, 3}), 3 * sizeof(double));
    assert_true(runs->count == 3 && runs->state.len == 1 && runs->state.data[0] == 3);
    assert_true(runs->next->count == COLUMNS && runs->next->state.len == 0);

    assert_int_equal(c.stored_points, 0);
    checkpoints_note_durable(&c, runs);
    checkpoints_note_durable(&c, runs->next);
    assert_int_equal(c.stored_points, 3 + COLUMNS);
    runs->next->kind = PIECE_KIND_RESULT; /* the scheduler counts the points of a piece */
    checkpoints_note_durable(&c, runs->next);
    assert_int_equal(c.stored_points, 3);
    piece_data_destroy_list(runs);
    checkpoints_fini(&c);
}

static void invalid_runs_are_refused(void **state)
{
    (void)state;
    struct checkpoints c = {0};
    assert_false(add_run(&c, 0, 0, 0));
    assert_false(add_run(&c, 5, 2, 1));
    assert_false(add_run(&c, 2, 1, 1));
    assert_false(add_run(&c, 2 * COLUMNS, 1, 1));
    assert_false(add_run(&c, UINT32_MAX, 2, 5));
    assert_int_equal(c.count, 0);
    unsigned char data[ROOM];
    struct checkpoint_run run;
    for (size_t i = 0, bytes = encode_run(0, 2, 2, data); i < bytes; i++) {
        assert_false(checkpoint_run_next(data, i, &(size_t){0}, &run));
        data[i] ^= 0x80;
        assert_false(checkpoint_run_next(data, bytes, &(size_t){0}, &run));
        data[i] ^= 0x80;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_grow_without_gaps),
        cmocka_unit_test(invalid_runs_are_refused),
    };
    return cmocka_run_group_tests(tests, parse_job, destroy_job);
}
