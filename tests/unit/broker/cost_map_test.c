/* The cost map alone: what it counts, what it interpolates, and when it asks for samples. */
#include "broker/queue/cost_map.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct queue_config config;

struct grid {
    struct tile_table tiles;
    uint32_t rows, columns;
    struct cost_map *map;
};

static void grid_init(struct grid *g, uint32_t rows, uint32_t columns, double prior_ns,
                      double write_ns)
{
    g->rows = rows;
    g->columns = columns;
    tile_table_init(&g->tiles, &config, rows, columns);
    g->map =
        cost_map_create(&g->tiles, &(struct cost_map_spec){columns, prior_ns, write_ns, false});
}

static void grid_fini(struct grid *g)
{
    cost_map_destroy(g->map);
    tile_table_fini(&g->tiles);
}

static void lease_tile(struct grid *g, uint32_t tile)
{
    tile_event(&g->tiles, g->columns, tile, TILE_LEASE);
    cost_map_note_waiting(g->map, tile, false);
}

static void every_tile_is_in_one_cell(void **state)
{
    (void)state;
    static const uint32_t shapes[][2] = {{1, 1},   {1, 5000}, {5000, 1}, {33, 33},
                                         {3, 777}, {777, 3},  {100, 47}};
    for (size_t i = 0; i < sizeof shapes / sizeof *shapes; i++) {
        struct grid g;
        grid_init(&g, shapes[i][0], shapes[i][1], 1, 0);
        assert_int_equal((uint32_t)cost_map_left(g.map).total_ns, g.tiles.count);
        for (uint32_t tile = 0; tile < g.tiles.count; tile++)
            lease_tile(&g, tile);
        assert_true(cost_map_left(g.map).total_ns == 0);
        grid_fini(&g);
    }
}

static void a_recovered_job_counts_only_what_is_left(void **state)
{
    (void)state;
    struct tile_table tiles;
    tile_table_init(&tiles, &config, 10, 10);
    for (uint32_t tile = 0; tile < 40; tile++)
        tile_event(&tiles, 10, tile, tile < 30 ? TILE_DURABLE : TILE_HOLD);
    struct cost_map *map = cost_map_create(&tiles, &(struct cost_map_spec){10, 1, 0, false});
    assert_int_equal((uint32_t)cost_map_left(map).total_ns, 70);
    cost_map_destroy(map);
    tile_table_fini(&tiles);
}

/* The cost grows 10^4-fold along the sweep, and the prior is that of the first row. */
static void the_first_samples_find_the_total(void **state)
{
    (void)state;
    struct grid g;
    grid_init(&g, 200, 50, 1e6, 0);
    double total_ns = 0;
    for (uint32_t row = 0; row < g.rows; row++)
        total_ns += g.columns * 1e6 * pow(1e4, (double)row / g.rows);
    uint32_t samples = 0;
    for (uint32_t tile; cost_map_wants_sample(g.map) && cost_map_take_sample(g.map, &tile);) {
        uint32_t row = tile / g.columns;
        double ns = 1e6 * pow(1e4, (double)row / g.rows);
        lease_tile(&g, tile);
        cost_map_note_cost(g.map, tile, ns);
        total_ns -= ns;
        samples++;
    }
    assert_in_range(samples, 256, 300);
    assert_true(fabs(cost_map_left(g.map).total_ns / total_ns - 1) < 0.2);
    assert_true(cost_map_tile_ns(g.map, 0) < 3e6);
    assert_true(cost_map_tile_ns(g.map, g.tiles.count - 1) > 3e9);
    grid_fini(&g);
}

/* Eight samples in six rows; the cost triples from row to row. */
static void a_cost_that_depends_on_one_axis_is_spread_along_the_other(void **state)
{
    (void)state;
    struct grid g;
    grid_init(&g, 6, 11, 1e8, 0);
    for (uint32_t tile, n = 0; n < 8 && cost_map_take_sample(g.map, &tile); n++) {
        uint32_t row = tile / g.columns;
        lease_tile(&g, tile);
        cost_map_note_cost(g.map, tile, 1e7 * pow(3, row));
    }
    for (uint32_t tile = 5 * g.columns; tile < g.tiles.count; tile++)
        assert_true(cost_map_tile_ns(g.map, tile) > 2e9);
    grid_fini(&g);
}

/* The cost doubles from tile to tile at one end, and the prior is five times too low. */
static void a_peak_at_either_end_of_a_small_job_is_found(void **state)
{
    (void)state;
    enum { TILES = 36 };
    for (uint32_t peak = 0; peak < TILES; peak += TILES - 1) {
        struct grid g = {.rows = TILES, .columns = 1};
        double ns[TILES], whole_ns = 0;
        for (uint32_t i = 0; i < TILES; i++)
            whole_ns += ns[i] = 5e6 + 2e9 * pow(0.5, fabs((double)i - peak));
        tile_table_init(&g.tiles, &config, TILES, 1);
        g.map =
            cost_map_create(&g.tiles, &(struct cost_map_spec){1, whole_ns / TILES / 5, 0, true});
        double left_ns = whole_ns;
        uint32_t tile = 0;
        do {
            lease_tile(&g, tile);
            cost_map_note_cost(g.map, tile, ns[tile]);
            left_ns -= ns[tile];
            double ratio = cost_map_left(g.map).total_ns / left_ns;
            assert_true(cost_map_count_samples(g.map) == 0 || ratio < 8);
        } while (cost_map_take_sample(g.map, &tile));
        double ratio = cost_map_left(g.map).total_ns / left_ns;
        assert_true(ratio > 0.5 && ratio < 3);
        grid_fini(&g);
    }
}

/* The cost halves from tile to tile, so all others together cost as much as the peak. */
static void a_peak_at_an_end_does_not_stand_for_its_region(void **state)
{
    (void)state;
    enum { TILES = 32 };
    for (uint32_t peak = 0; peak < TILES; peak += TILES - 1) {
        const uint32_t other = peak == 0 ? 16 : 15;
        struct grid g;
        grid_init(&g, TILES, 1, 1, 0);
        lease_tile(&g, peak);
        lease_tile(&g, other);
        cost_map_note_cost(g.map, peak, 1e9);
        cost_map_note_cost(g.map, other, 1e9 / 65536);
        assert_true(fabs(cost_map_left(g.map).total_ns / 1e9 - 1) < 0.02);
        const uint32_t beside = peak == 0 ? 1 : peak - 1;
        assert_true(fabs(cost_map_tile_ns(g.map, beside) / 5e8 - 1) < 0.02);
        grid_fini(&g);
    }
}

static void a_result_replaces_the_estimate_from_progress(void **state)
{
    (void)state;
    struct grid g;
    grid_init(&g, 4, 4, 1, 0);
    cost_map_note_progress(g.map, 15, 1000);
    assert_true(cost_map_tile_ns(g.map, 14) == 1000);
    cost_map_note_cost(g.map, 15, 8);
    cost_map_note_progress(g.map, 15, 1000);
    assert_true(cost_map_tile_ns(g.map, 14) == 8);
    grid_fini(&g);
}

static void short_jobs_and_jobs_limited_by_the_disk_stay_in_order(void **state)
{
    (void)state;
    struct grid g;
    grid_init(&g, 30, 30, 1e6, 0);
    assert_false(cost_map_wants_sample(g.map));
    cost_map_note_cost(g.map, 0, 1e7);
    assert_true(cost_map_wants_sample(g.map));
    grid_fini(&g);
    grid_init(&g, 100, 100, 1e8, 1e7);
    assert_false(cost_map_wants_sample(g.map));
    cost_map_note_cost(g.map, 0, 1e6);
    assert_false(cost_map_wants_sample(g.map));
    cost_map_note_cost(g.map, 1, 1e8);
    assert_true(cost_map_wants_sample(g.map));
    grid_fini(&g);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_tile_is_in_one_cell),
        cmocka_unit_test(a_recovered_job_counts_only_what_is_left),
        cmocka_unit_test(the_first_samples_find_the_total),
        cmocka_unit_test(a_cost_that_depends_on_one_axis_is_spread_along_the_other),
        cmocka_unit_test(a_peak_at_either_end_of_a_small_job_is_found),
        cmocka_unit_test(a_peak_at_an_end_does_not_stand_for_its_region),
        cmocka_unit_test(a_result_replaces_the_estimate_from_progress),
        cmocka_unit_test(short_jobs_and_jobs_limited_by_the_disk_stay_in_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
