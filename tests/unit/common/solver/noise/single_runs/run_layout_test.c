/* Which width single noisy runs choose for their rows. */
#include "tests/unit/common/executor/rig.h"

#include "common/solver/noise/single_runs/run_layout.h"

#define SPIKES ", \"events\": {\"spike[j]\": {\"when\": \"x[j] > 1\", \"set\": {\"x[j]\": 0}}}"

struct choice {
    size_t width;
    bool has_loops;
};

/* `keys` is the end of the job's text. */
static struct choice choose_for_ring(int size, size_t runs, const char *keys)
{
    struct buf text = {0};
    struct err err;
    struct job *job;
    struct scheme scheme;
    buf_printf(&text,
               "{\"equations\": \"x[j]' = x[(j + 1) %% %d] - x[j]^3 + xi[j]\", \"t\": 4,"
               " \"noise\": \"xi[j]\", \"index\": {\"j\": %d}, \"start\": {\"x\": 0},"
               " \"output\": \"sample(x[0](4))\"%s}",
               size, size, keys);
    if (job_parse(buf_text(&text), text.len, NULL, &job, &err) != 0)
        fail_msg("%s: %s", buf_text(&text), err.text);
    assert_int_equal(scheme_init(&scheme, job->model, true, &err), 0);
    struct run_layout layout = {.scheme = &scheme};
    const size_t width = run_layout_choose_width(&layout, runs);
    const struct choice choice = {width, layout.loops != NULL};
    run_layout_fini(&layout);
    scheme_fini(&scheme);
    job_destroy(job);
    buf_fini(&text);
    return choice;
}

static void test_few_runs_of_a_large_system_take_one_lane(void **state)
{
    (void)state;
    assert_int_equal(choose_for_ring(256, 1, "").width, 1);
    assert_int_equal(choose_for_ring(256, 3, "").width, 1);
}

static void test_a_sweep_of_a_small_system_needs_no_loops(void **state)
{
    (void)state;
    const struct choice choice = choose_for_ring(4, 64, "");
    assert_int_equal(choice.width, 64);
    assert_false(choice.has_loops);
}

static void test_runs_with_many_thresholds_share_their_level(void **state)
{
    (void)state;
    assert_int_equal(choose_for_ring(40, 3, SPIKES).width, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_few_runs_of_a_large_system_take_one_lane),
        cmocka_unit_test(test_a_sweep_of_a_small_system_needs_no_loops),
        cmocka_unit_test(test_runs_with_many_thresholds_share_their_level),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
