/* Parts of refined cells, as a pool or a caller of hillsweep_solve_rows asks for them. */
#include "tests/unit/common/executor/rig.h"

#include "common/sweep/sweep.h"
#include "common/results/point_status.h"

enum { ROWS = 131 * 2, COLUMNS = 130, POINTS = ROWS * COLUMNS };

/* The boundary between the cells lies within a value of the first axis. */
static const char text[] =
    "{\"equations\": \"x' = a*x - b*x^2 + c\", \"start\": {\"x\": 0.5}, \"t\": 1, \"grid\": "
    "{\"a\": {\"from\": 1, \"to\": 2, \"count\": 131}, \"b\": [1, 2], "
    "\"c\": {\"from\": 0, \"to\": 1, \"count\": 130}}, \"output\": {\"F\": \"x(1)\"}, "
    "\"tolerance\": 1e-6, \"solver\": \"refine\"}";

struct watcher {
    size_t yields, stop_at, done;
};

static int watch(void *arg, size_t points_done)
{
    struct watcher *w = arg;
    assert_in_range(points_done, w->done, POINTS);
    w->done = points_done;
    return ++w->yields == w->stop_at;
}

static int solve(struct rig *r, struct job_tile part, const struct arrays *all,
                 struct progress *progress)
{
    const struct arrays out = arrays_from(all, r->job, part.row0 * COLUMNS + part.column0);
    struct err err;
    return sweep_tile(&r->executor, r->job, &part, &out, progress, &err);
}

static void test_parts_have_the_bytes_and_the_cost_of_the_whole(void **state)
{
    struct rig r;
    struct arrays whole, parts;
    struct watcher once = {0}, stopped = {.stop_at = 2}, by_parts = {0};
    struct progress progress = {.yield = watch, .arg = &once};
    (void)state;
    rig_init(&r, text);
    arrays_init(&whole, r.job, POINTS, true);
    arrays_init(&parts, r.job, POINTS, true);
    assert_int_equal(solve(&r, (struct job_tile){0, ROWS, 0, COLUMNS}, &whole, &progress), 0);
    assert_non_null(memchr(whole.status, POINT_INTERPOLATED, POINTS));

    progress = (struct progress){.yield = watch, .arg = &stopped};
    assert_int_equal(solve(&r, (struct job_tile){0, 1, 0, 1}, &parts, &progress), -1);

    progress = (struct progress){.yield = watch, .arg = &by_parts};
    for (size_t row = 0; row < ROWS; row++) {
        const size_t cut = 1 + row % (COLUMNS - 1);
        const struct job_tile left = {row, row + 1, 0, cut}, right = {row, row + 1, cut, COLUMNS};
        assert_int_equal(solve(&r, left, &parts, &progress), 0);
        assert_int_equal(solve(&r, right, &parts, &progress), 0);
    }
    assert_int_equal(progress.done, POINTS);
    assert_int_equal(by_parts.yields, once.yields);
    assert_memory_equal(parts.status, whole.status, POINTS);
    assert_memory_equal(parts.value[0], whole.value[0], POINTS * sizeof(double));
    assert_memory_equal(parts.error[0], whole.error[0], POINTS * sizeof(float));
    arrays_fini(&whole);
    arrays_fini(&parts);
    rig_fini(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_parts_have_the_bytes_and_the_cost_of_the_whole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
