/* A job for which workers have too little memory. */
#include "tests/unit/broker/scheduler_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void run_out_of_memory(struct world *w, size_t worker, uint32_t job)
{
    struct wire_msg m = {.type = WIRE_JOB_FAIL};
    m.job_fail.job = job;
    m.job_fail.code = ERR_NO_MEMORY;
    m.job_fail.text = wire_str("out of memory");
    scheduler_worker_job_fail(w->q, w->now_ms, w->workers[worker].number, &m);
    world_act(w);
}

static uint32_t start_job_on_two_workers(struct world *w)
{
    uint32_t job = world_job(w, 1, 1, 0);
    world_hello(w, 0);
    world_store(w, 0);
    world_hello(w, 1);
    return job;
}

static void test_the_job_fails_when_every_worker_has_run_out(void **state)
{
    struct world *w = *state;
    uint32_t job = start_job_on_two_workers(w);
    run_out_of_memory(w, 0, job);
    assert_int_equal(world_info(w, job).state, JOB_RUNNING);
    assert_int_equal(world_info(w, job).workers, 1);
    run_out_of_memory(w, 1, job);
    assert_int_equal(world_info(w, job).state, JOB_FAILED);
    assert_string_equal(world_info(w, job).reason, "out of memory");
    struct queue_worker_info worker;
    assert_true(scheduler_worker_next(w->q, w->now_ms, &(uint64_t){0}, &worker));
    assert_string_equal(worker.reason, ""); /* the job is no longer why it is idle */
}

/* This is how a failed job is resumed. */
static void test_a_job_that_is_added_again_goes_to_the_same_workers(void **state)
{
    struct world *w = *state;
    uint32_t job = start_job_on_two_workers(w);
    run_out_of_memory(w, 0, job);
    run_out_of_memory(w, 1, job);
    scheduler_job_remove(w->q, w->now_ms, job);
    w->workers[0].held_count = w->workers[1].held_count = 0;
    w->jobs[0].spec.state = JOB_QUEUED;
    scheduler_job_add(w->q, w->now_ms, &w->jobs[0].spec);
    world_act(w);
    world_store(w, 0);
    assert_int_equal(world_info(w, job).workers, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_the_job_fails_when_every_worker_has_run_out,
                                        world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(test_a_job_that_is_added_again_goes_to_the_same_workers,
                                        world_setup, world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
