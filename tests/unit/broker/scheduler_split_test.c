/* A few slow points are shared among idle workers, but only where that makes them end sooner. */
#include "tests/unit/broker/scheduler_world.h"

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

/* A second passes, after which the first worker has used so much processor time in all. */
static void report_progress(struct world *w, uint32_t points, uint32_t cpu_ms, bool is_lockstep)
{
    const double solved = (double)points * cpu_ms / TILE_MS;
    const struct wire_progress p = {.token = w->workers[0].held[0].token,
                                    .milestones = cpu_ms,
                                    .cpu_ms = cpu_ms,
                                    .partial = (uint32_t)(solved * WIRE_POINT_PARTS),
                                    .is_lockstep = is_lockstep};
    struct wire_msg m = {.type = WIRE_HEARTBEAT};
    m.heartbeat.hold_bytes = 1 << 20;
    m.heartbeat.progress = (struct wire_list){.count = 1, .items = &p};
    world_advance(w, 1000);
    scheduler_worker_heartbeat(w->q, w->now_ms, w->workers[0].number, &m);
    world_act(w);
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

static size_t count_copies(const struct world *w)
{
    size_t copies = 0;
    for (size_t i = 1; i < WORLD_WORKERS; i++)
        copies += w->workers[i].held_count;
    return copies;
}

/* The holder shares its core at first, so the tile is late once it runs at full speed. */
static void an_advanced_tile_is_copied_only_if_its_holder_starves(void **state)
{
    struct world *w = *state;
    uint32_t cpu_ms = 0;
    start_job(w, 4);
    while (cpu_ms < TILE_MS * 9 / 10)
        report_progress(w, 4, cpu_ms += cpu_ms < TILE_MS * 3 / 4 ? 400 : 1000, true);
    assert_int_equal(count_copies(w), 0);
    for (int second = 0; second < 30; second++)
        report_progress(w, 4, cpu_ms += 10, true);
    assert_true(count_copies(w) > 0);
}

#define IN_WORLD(test) cmocka_unit_test_setup_teardown(test, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_WORLD(separate_points_get_a_worker_each),
        IN_WORLD(four_points_in_lockstep_are_not_interrupted),
        IN_WORLD(six_points_in_lockstep_become_two_pieces),
        IN_WORLD(an_advanced_tile_is_copied_only_if_its_holder_starves),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
