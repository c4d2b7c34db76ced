/* A worker tells the broker about work that precedes the first point of a tile. */
#include "tests/unit/worker/fake_broker.h"
#include "worker/compute/milestone.h"

#include <math.h>

/* A chart that is interpolated from hundreds of nodes. */
static const char chart_text[] =
    "{\"equations\": [\"x'' + (900 + a + q*cos(t))*x = y\", \"y'' + 700*y = x\"],"
    " \"grid\": {\"q\": {\"from\": 0, \"to\": 1, \"count\": 200},"
    "            \"a\": {\"from\": 0, \"to\": 50, \"count\": 200}},"
    " \"output\": [\"mu\"]}";

static int setup_chart(void **state)
{
    if (stage(state, chart_text) != 0)
        return -1;
    start_worker(*state, &(struct worker_options){.share = 0.02});
    serve(*state);
    return 0;
}

static void nodes_are_reported_as_milestones(void **state)
{
    struct bench *b = *state;
    struct wire_progress progress = {0};
    begin(b, wide, 0, 1);
    while (progress.milestones < 2) {
        expect(b, WIRE_HEARTBEAT);
        assert_int_equal(b->msg.heartbeat.progress.count, 1);
        progress = wire_progress_at(&b->msg.heartbeat.progress, 0);
        assert_int_equal(progress.points_done, 0);
    }
}

/* Returns the milestones of 5,000 yields that follow as many others. */
static uint64_t count_late_milestones(double partial, double step)
{
    struct milestone_counter counter = {0};
    uint64_t early = 0;
    for (int i = 0; i < 10000; i++) {
        early = i == 5000 ? counter.count : early;
        milestone_note_yield(&counter, 0, partial + i * step);
    }
    return counter.count - early;
}

static void only_a_constant_time_is_no_progress(void **state)
{
    (void)state;
    assert_int_equal(count_late_milestones(0.5, 1e-12), 5000);
    assert_int_equal(count_late_milestones(NAN, 0), 5000);
    assert_int_equal(count_late_milestones(0.5, 0), 0);
    assert_int_equal(count_late_milestones(0, 0), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nodes_are_reported_as_milestones, setup_chart, teardown),
        cmocka_unit_test(only_a_constant_time_is_no_progress),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
