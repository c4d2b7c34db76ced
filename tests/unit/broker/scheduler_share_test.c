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
        SCENARIO(owners_share_before_their_jobs),
        SCENARIO(a_paused_worker_is_told_from_a_resting_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
