/* A worker tells the broker about work that precedes the first point of a tile. */
#include "tests/unit/worker/fake_broker.h"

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nodes_are_reported_as_milestones, setup_chart, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
