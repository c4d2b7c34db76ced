/* The facts that `why` is made of. */
#include "tests/unit/broker/scheduler_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct queue_why why(struct world *w, uint32_t job)
{
    struct queue_why y;
    assert_int_equal(scheduler_job_why(w->q, w->now_ms, job, &y), 0);
    assert_true(y.workers >= y.workers_here + y.workers_elsewhere + y.workers_resting +
                                 y.workers_idle + y.workers_banned);
    return y;
}

static void nobody_is_there(void **state)
{
    struct world *w = *state;
    uint32_t job = world_job(w, 2, 3, 0);
    struct queue_why y = why(w, job);
    assert_int_equal(y.workers, 0);
    assert_int_equal(y.tiles[TILE_OPEN], 6);
    assert_int_equal(scheduler_job_why(w->q, w->now_ms, job + 1, &y), -1);
}

static void a_run_waits_for_its_workers(void **state)
{
    struct world *w = *state;
    uint32_t job = world_job(w, 2, 3, 0);
    w->one_worker = true;
    world_restart(w);
    assert_string_equal(world_info(w, job).reason, "waiting for a worker to connect");
}

/* Sends a heartbeat that reports so many solved points in the worker's first lease. */
static void report_points(struct world *w, uint32_t points)
{
    struct wire_progress progress = {.token = w->workers[0].held[0].token, .points_done = points};
    struct wire_msg m = {.type = WIRE_HEARTBEAT};
    m.heartbeat.progress = (struct wire_list){.count = 1, .items = &progress};
    scheduler_worker_heartbeat(w->q, w->now_ms, w->workers[0].number, &m);
}

static void only_solved_leases_wait_for_the_network(void **state)
{
    struct world *w = *state;
    uint32_t job = world_job(w, 1, 1, 0);
    world_store(w, 0);
    world_hello(w, 0);
    report_points(w, 99);
    assert_int_equal(why(w, job).points_on_their_way, 0);
    report_points(w, 100);
    assert_int_equal(why(w, job).points_on_their_way, 100);
    world_solve(w, 0, 0);
    assert_int_equal(why(w, job).points_on_their_way, 0);
}

static void workers_are_here_or_elsewhere(void **state)
{
    struct world *w = *state;
    uint32_t first = world_job(w, 20, 20, 5), second = world_job(w, 20, 20, 0);
    world_store(w, 0);
    world_hello(w, 0);
    struct queue_why a = why(w, first), b = why(w, second);
    assert_int_equal(a.workers_here, 1);
    assert_int_equal(a.jobs_before, 0);
    assert_int_equal(b.workers_here, 0);
    assert_int_equal(b.workers_elsewhere, 1);
    assert_int_equal(b.jobs_before, 1);
    assert_int_equal(b.job_before, first);
    assert_true(a.threads_here > 0);
    assert_int_equal(b.threads_here, 0);
    assert_int_equal(scheduler_job_priority(w->q, w->now_ms, second, 5, NULL), 0);
    assert_int_equal(why(w, second).jobs_before, 0);
    assert_int_equal(why(w, second).jobs_beside, 1);
    world_advance(w, 700);
    assert_true(why(w, first).oldest_lease_ms >= 700);
}

static void a_disk_that_is_full_is_named(void **state)
{
    struct world *w = *state;
    uint32_t job = world_job(w, 4, 4, 0);
    assert_string_equal(why(w, job).stall_reason, "");
    scheduler_storage_stalled(w->q, w->now_ms, "No space left on device");
    assert_string_equal(why(w, job).stall_reason, "No space left on device");
}

static void what_is_held_after_a_restart_has_an_end(void **state)
{
    struct world *w = *state;
    uint32_t job = world_job(w, 4, 4, 0);
    world_store(w, 0);
    world_hello(w, 0);
    world_kill(w, 0);
    world_restart(w);
    struct queue_why y = why(w, job);
    assert_true(y.tiles[TILE_HELD] > 0);
    assert_true(y.hold_ms > 0 && y.hold_ms <= 5000);
    world_advance(w, 6000);
    assert_int_equal(why(w, job).hold_ms, 0);
    assert_int_equal(why(w, job).tiles[TILE_HELD], 0);
}

static void a_long_reason_keeps_both_ends_and_whole_characters(void **state)
{
    struct world *w = *state;
    struct queue_job_info info;
    uint32_t job = world_job(w, 2, 3, 0);
    char reason[1000] = "fault: ";
    for (int i = 0; i < 200; i++)
        strcat(reason, "µ");
    strcat(reason, "; remedy");
    scheduler_job_fail(w->q, w->now_ms, job, reason);
    assert_int_equal(scheduler_job_info(w->q, w->now_ms, job, &info), 0);
    assert_non_null(strstr(info.reason, "fault: µ"));
    assert_non_null(strstr(info.reason, "µ...µ"));
    assert_non_null(strstr(info.reason, "µ; remedy"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nobody_is_there, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(a_run_waits_for_its_workers, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(only_solved_leases_wait_for_the_network, world_setup,
                                        world_teardown),
        cmocka_unit_test_setup_teardown(workers_are_here_or_elsewhere, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(a_long_reason_keeps_both_ends_and_whole_characters,
                                        world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(a_disk_that_is_full_is_named, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(what_is_held_after_a_restart_has_an_end, world_setup,
                                        world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
