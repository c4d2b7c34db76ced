/* How workers are divided between jobs: lease sizes, recall, owners, and the facts of `why`. The
 * world's workers have two threads. tests/sim/sharing measures the same rules at scale. */
#include "tests/unit/broker/scheduler_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { THREADS = 2 };

static size_t count_unsolved(const struct world *w, uint32_t job)
{
    size_t n = 0;
    for (size_t k = 0; k < w->workers[0].held_count; k++)
        n += w->workers[0].held[k].job == job && !w->workers[0].held[k].solved;
    return n;
}

/* Returns a job of which the worker has solved some tiles of 1 ms, and holds many more. */
static uint32_t start_cheap_job(struct world *w)
{
    uint32_t job = world_job(w, 30, 30, 0);
    world_hello(w, 0);
    world_store(w, 0);
    world_work(w, 0, 100, 1);
    assert_true(count_unsolved(w, job) > 20);
    return job;
}

static struct queue_why ask_why(struct world *w, uint32_t job)
{
    struct queue_why why;
    assert_int_equal(scheduler_job_why(w->q, w->now_ms, job, &why), 0);
    return why;
}

static void a_cheap_job_does_not_size_the_leases_of_the_next(void **state)
{
    struct world *w = *state;
    start_cheap_job(w);
    world_work_off(w);
    w->solve_us = 200000;
    uint32_t job = world_job(w, 30, 30, 0);
    world_store(w, 0);
    for (int i = 0; i < 50; i++) {
        assert_in_range(count_unsolved(w, job), 1, 15); /* 1.5 s of both threads */
        world_advance(w, 200);
        world_solve_next(w, 0);
        world_store(w, 9);
    }
}

static void tiles_that_turn_out_expensive_are_recalled(void **state)
{
    struct world *w = *state;
    uint32_t job = start_cheap_job(w);
    w->solve_us = 1000000;
    world_advance(w, 1000);
    world_solve_next(w, 0);
    assert_in_range(count_unsolved(w, job), THREADS, 10);
    w->solve_us = 0;
    world_work_off(w);
    world_assert_whole(w, job);
}

static void an_urgent_job_recalls_waiting_tiles(void **state)
{
    struct world *w = *state;
    uint32_t job = start_cheap_job(w), urgent = world_job(w, 30, 30, 1);
    world_store(w, 0);
    world_advance(w, 250);
    assert_int_equal(count_unsolved(w, job), THREADS);
    assert_true(count_unsolved(w, urgent) > 0);
    assert_int_equal(ask_why(w, urgent).workers_queued, 1);
    world_work_off(w);
    world_assert_whole(w, job);
    world_assert_whole(w, urgent);
}

static void a_raised_priority_recalls_waiting_tiles(void **state)
{
    struct world *w = *state;
    uint32_t job = start_cheap_job(w), other = world_job(w, 30, 30, -1);
    world_store(w, 0);
    world_advance(w, 250);
    assert_int_equal(count_unsolved(w, other), 0);
    assert_int_equal(scheduler_job_priority(w->q, w->now_ms, other, 1, NULL), 0);
    world_advance(w, 250);
    assert_int_equal(count_unsolved(w, job), THREADS);
    assert_true(count_unsolved(w, other) > 0);
}

static void an_urgent_tile_takes_one_thread_from_tiles_that_do_not_end(void **state)
{
    struct world *w = *state;
    uint32_t job = start_cheap_job(w), urgent = world_job(w, 1, 1, 1);
    world_store(w, 0);
    world_advance(w, 900);
    assert_int_equal(count_unsolved(w, urgent), 1);
    assert_int_equal(count_unsolved(w, job), THREADS);
    assert_int_equal(ask_why(w, urgent).workers_queued, 1);
    world_advance(w, 700);
    assert_int_equal(ask_why(w, urgent).workers_queued, 0);
    /* No other tile may take that thread while the worker prepares the urgent job. */
    assert_int_equal(count_unsolved(w, job), THREADS - 1);
    world_work_off(w);
    world_assert_whole(w, job);
    world_assert_whole(w, urgent);
}

/* The worker's first lease is at work for so many seconds, and none of its tiles ends. */
static void run_long_tile(struct world *w, uint32_t *cpu_ms, int seconds)
{
    const struct world_worker *worker = &w->workers[0];
    for (int s = 0; s < seconds; s++) {
        struct wire_progress list[WORLD_HELD];
        uint32_t n = 0;
        world_advance(w, 1000);
        *cpu_ms += 1000;
        for (size_t k = 0; k < worker->held_count; k++) {
            const uint32_t ms = k < THREADS && worker->held[k].job == 1 ? *cpu_ms : 0;
            list[n++] = (struct wire_progress){
                .token = worker->held[k].token, .cpu_ms = ms, .milestones = ms};
        }
        struct wire_msg m = {.type = WIRE_HEARTBEAT};
        m.heartbeat.hold_bytes = 1 << 20;
        m.heartbeat.sent_bytes = worker->sent;
        m.heartbeat.progress = (struct wire_list){.count = n, .items = list};
        scheduler_worker_heartbeat(w->q, w->now_ms, worker->number, &m);
        world_act(w);
    }
}

/* Returns how many workers a small job still waits on, 3 s after it has come into long tiles. */
static uint32_t submit_into_long_tiles(struct world *w, int seconds_before)
{
    uint32_t cpu_ms = 0;
    w->owner = "ann";
    const uint32_t long_job = world_job(w, 30, 30, 0);
    world_hello(w, 0);
    world_store(w, 0);
    run_long_tile(w, &cpu_ms, seconds_before);
    w->owner = "bob";
    const uint32_t small = world_job(w, 1, 1, 0);
    world_store(w, 0);
    run_long_tile(w, &cpu_ms, 3);
    assert_int_equal(count_unsolved(w, small), 1);
    const uint32_t queued = ask_why(w, small).workers_queued;
    assert_int_equal(count_unsolved(w, long_job), THREADS - 1 + queued);
    world_work_off(w);
    world_assert_whole(w, long_job);
    world_assert_whole(w, small);
    return queued;
}

static void a_new_job_of_another_owner_interrupts_a_long_tile(void **state)
{
    assert_int_equal(submit_into_long_tiles(*state, 5), 0);
}

static void a_new_job_does_not_waste_minutes_of_another_owner(void **state)
{
    assert_int_equal(submit_into_long_tiles(*state, 100), 1);
}

static void a_pause_stops_tiles_that_do_not_end(void **state)
{
    struct world *w = *state;
    uint32_t job = start_cheap_job(w);
    assert_int_equal(scheduler_job_pause(w->q, w->now_ms, job, NULL), 0);
    world_advance(w, 900);
    assert_int_equal(count_unsolved(w, job), 0);
    assert_int_equal(scheduler_job_resume(w->q, w->now_ms, job, NULL), 0);
    world_act(w);
    world_work_off(w);
    world_assert_whole(w, job);
}

static void owners_share_before_their_jobs(void **state)
{
    enum { MANY = 4, TILES = 400 };
    struct world *w = *state;
    w->solve_us = 100000;
    w->owner = "many";
    for (int i = 0; i < MANY; i++)
        world_job(w, 30, 30, 0);
    world_hello(w, 0);
    world_store(w, 0);
    world_work(w, 0, 100, 100); /* a newcomer is not owed this time */
    uint32_t before[MANY + 1];
    for (uint32_t job = 1; job <= MANY; job++)
        before[job] = world_info(w, job).tiles_done;
    w->owner = "one";
    uint32_t one = world_job(w, 30, 30, 0);
    world_work(w, 0, TILES, 100);
    assert_in_range(world_info(w, one).tiles_done, TILES / 2 - 15, TILES / 2 + 15);
    for (uint32_t job = 1; job <= MANY; job++)
        assert_in_range(world_info(w, job).tiles_done - before[job], TILES / 8 - 10,
                        TILES / 8 + 10);
    assert_int_equal(ask_why(w, one).owners_beside, 1);
    assert_int_equal(ask_why(w, one).own_jobs_beside, 0);
    assert_int_equal(ask_why(w, 1).own_jobs_beside, MANY - 1);
}

static void a_paused_worker_is_told_from_a_resting_one(void **state)
{
    struct world *w = *state;
    world_hello(w, 0);
    world_hello(w, 1);
    scheduler_worker_pause(w->q, w->now_ms, w->workers[0].number, true);
    struct wire_msg rest = {.type = WIRE_RETURN};
    rest.give_back.reason = wire_str("on battery");
    scheduler_worker_return(w->q, w->now_ms, w->workers[1].number, &rest);
    const struct queue_why why = ask_why(w, world_job(w, 2, 2, 0));
    assert_int_equal(why.workers_resting, 2);
    assert_int_equal(why.workers_paused, 1);
    assert_int_equal(why.workers_idle, 0);
    assert_string_equal(why.rest_reason, "on battery");
}

int main(void)
{
#define SCENARIO(f) cmocka_unit_test_setup_teardown(f, world_setup, world_teardown)
    const struct CMUnitTest tests[] = {
        SCENARIO(a_cheap_job_does_not_size_the_leases_of_the_next),
        SCENARIO(tiles_that_turn_out_expensive_are_recalled),
        SCENARIO(an_urgent_job_recalls_waiting_tiles),
        SCENARIO(a_raised_priority_recalls_waiting_tiles),
        SCENARIO(an_urgent_tile_takes_one_thread_from_tiles_that_do_not_end),
        SCENARIO(a_new_job_of_another_owner_interrupts_a_long_tile),
        SCENARIO(a_new_job_does_not_waste_minutes_of_another_owner),
        SCENARIO(a_pause_stops_tiles_that_do_not_end),
        SCENARIO(owners_share_before_their_jobs),
        SCENARIO(a_paused_worker_is_told_from_a_resting_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
