/* A few slow points are shared among idle workers, but only where that makes them end sooner. */
#include "tests/unit/broker/scheduler_world.h"

#include "broker/queue/worker.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { TILE_MS = 60000 };

/* Adds a job of one tile, whose estimated cost is far too low. */
static void add_job(struct world *w, uint32_t points)
{
    struct world_job *j = &w->jobs[w->job_count++];
    j->tiles = 1;
    j->durable = mem_alloc(1, 1);
    j->spec = (struct queue_job){.id = 1,
                                 .row_count = 1,
                                 .column_count = points,
                                 .row_blocks = 1,
                                 .column_blocks = 1,
                                 .point_bytes = 13,
                                 .point_cost_ns = 1e4,
                                 .lanes = 32,
                                 .cost_is_guess = true};
    scheduler_job_add(w->q, w->now_ms, &j->spec);
    world_act(w);
}

/* The worker has used so much processor time on its first tile, which needs tile_ms in all. */
static void send_progress(struct world *w, size_t worker, uint32_t points, uint32_t cpu_ms,
                          uint32_t tile_ms, bool is_lockstep)
{
    const double solved = (double)points * cpu_ms / tile_ms;
    const struct wire_progress p = {.token = w->workers[worker].held[0].token,
                                    .milestones = cpu_ms,
                                    .cpu_ms = cpu_ms,
                                    .partial = (uint32_t)(solved * WIRE_POINT_PARTS),
                                    .is_lockstep = is_lockstep};
    struct wire_msg m = {.type = WIRE_HEARTBEAT};
    m.heartbeat.hold_bytes = 1 << 20;
    m.heartbeat.progress = (struct wire_list){.count = 1, .items = &p};
    scheduler_worker_heartbeat(w->q, w->now_ms, w->workers[worker].number, &m);
    world_act(w);
}

/* A second passes, after which the first worker has used so much processor time in all. */
static void report_progress(struct world *w, uint32_t points, uint32_t cpu_ms, bool is_lockstep)
{
    world_advance(w, 1000);
    send_progress(w, 0, points, cpu_ms, TILE_MS, is_lockstep);
    for (size_t i = 1; i < WORLD_WORKERS; i++)
        world_beat(w, i);
}

/* The first worker gets the tile, and the others are idle. */
static void start_job(struct world *w, uint32_t points)
{
    add_job(w, points);
    world_hello(w, 0);
    world_store(w, 0);
    for (size_t i = 1; i < WORLD_WORKERS; i++)
        world_hello(w, i);
}

/* Returns the number of pieces that are leased within the first seconds. */
static size_t count_pieces(struct world *w, uint32_t points, bool is_lockstep)
{
    size_t pieces = 0;
    start_job(w, points);
    for (uint32_t second = 1; second <= 5 && pieces == 0; second++) {
        report_progress(w, points, 1000 * second, is_lockstep);
        for (size_t i = 0; i < WORLD_WORKERS; i++)
            for (size_t k = 0; k < w->workers[i].held_count; k++)
                pieces += w->workers[i].held[k].count > 0;
    }
    return pieces;
}

static void separate_points_get_a_worker_each(void **state)
{
    assert_int_equal(count_pieces(*state, 4, false), 4);
}

static void four_points_in_lockstep_are_not_interrupted(void **state)
{
    assert_int_equal(count_pieces(*state, 4, true), 0);
}

static void six_points_in_lockstep_become_two_pieces(void **state)
{
    assert_int_equal(count_pieces(*state, 6, true), 2);
}

/* Two workers with a tile of four points in lockstep. */
struct race {
    struct world *world;
    uint32_t helper_tile_ms; /* the second worker's processor time for the tile */
    uint32_t cpu_ms[2];
};

/* In each second, the holder gets so much processor time. Returns the seconds in which the other
 * worker has had a copy. */
static unsigned run_race(struct race *r, unsigned seconds, uint32_t holder_ms)
{
    struct world *w = r->world;
    unsigned copied = 0;
    for (unsigned i = 0; i < seconds; i++) {
        world_advance(w, 1000);
        send_progress(w, 0, 4, r->cpu_ms[0] += holder_ms, TILE_MS, true);
        const bool has_copy = w->workers[1].held_count > 0;
        r->cpu_ms[1] = has_copy ? r->cpu_ms[1] + 1000 : 0;
        copied += has_copy;
        if (has_copy)
            send_progress(w, 1, 4, r->cpu_ms[1], r->helper_tile_ms, true);
        else if (w->workers[1].alive)
            world_beat(w, 1);
    }
    return copied;
}

/* The second worker joins when the first has solved half of the tile. */
static struct race start_race(struct world *w, uint32_t helper_tile_ms)
{
    struct race r = {.world = w, .helper_tile_ms = helper_tile_ms};
    add_job(w, 4);
    world_hello(w, 0);
    world_store(w, 0);
    run_race(&r, TILE_MS / 2000, 1000);
    world_hello(w, 1);
    return r;
}

static void an_equal_worker_is_probed_once_and_helps_only_if_the_holder_starves(void **state)
{
    struct race r = start_race(*state, TILE_MS);
    assert_in_range(run_race(&r, 5, 1000), 1, 3);
    assert_int_equal(run_race(&r, 15, 1000), 0);
    assert_in_range(run_race(&r, 30, 10), 20, 30);
}

static void a_faster_worker_keeps_its_copy(void **state)
{
    struct race r = start_race(*state, TILE_MS / 4);
    assert_int_equal(run_race(&r, 12, 1000), 12);
}

static void a_dropped_copy_does_not_make_its_worker_seem_starved(void **state)
{
    struct world *w = start_race(*state, TILE_MS).world;
    struct err err;
    world_advance(w, 1900);
    assert_int_equal(w->workers[1].held_count, 1);
    assert_int_equal(scheduler_job_cancel(w->q, w->now_ms, 1, &err), 0);
    world_act(w);
    assert_int_equal(w->workers[1].held_count, 0);
    world_beat(w, 1);
    assert_true(worker_thread_share(worker_find(w->q, w->workers[1].number)) > 0.9);
}

#define IN_WORLD(test) cmocka_unit_test_setup_teardown(test, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_WORLD(separate_points_get_a_worker_each),
        IN_WORLD(four_points_in_lockstep_are_not_interrupted),
        IN_WORLD(six_points_in_lockstep_become_two_pieces),
        IN_WORLD(an_equal_worker_is_probed_once_and_helps_only_if_the_holder_starves),
        IN_WORLD(a_faster_worker_keeps_its_copy),
        IN_WORLD(a_dropped_copy_does_not_make_its_worker_seem_starved),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
