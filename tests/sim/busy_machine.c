/* Figures of jobs whose worker slows to 1 % of its speed, as when a machine's owner needs its
 * cores. Each seed draws the size of the job, the worker and the time. */
#include "tests/sim/sim.h"

#include "common/simd/lanes.h"
#include <math.h>
#include <stdlib.h>

enum { STARVED = 100, LINE_POINTS = 64, PATIENCE_MS = 100000000 };

/* A job as equal parts, each of which needs one thread. */
struct work {
    uint32_t parts;
    double part_s;
    bool is_saved; /* a part continues from its checkpoint */
};

static uint32_t count_threads(const struct sim *s)
{
    return s->worker_count * s->workers[0].threads;
}

/* Returns a time between 20 s and 160 s, with a uniform logarithm. */
static double draw_duration_s(struct sim *s)
{
    return 20 * exp2(dice_below(s, 3001) / 1000.0);
}

static struct sim_job *create_job(struct sim *s, uint32_t tiles, uint32_t rows, uint32_t columns,
                                  double point_s)
{
    struct sim_job *j = sim_job_new(s, tiles, 1, rows, columns, 1, true);
    s->knobs.has_slow_jobs = true;
    j->point_us = (int64_t)(point_s * 1e6);
    j->misjudged = exp2((double)dice_between(s, -6, 2));
    j->cost_is_guess = true;
    j->lanes = LANES;
    return j;
}

static struct work submit_short_tiles(struct sim *s)
{
    const uint32_t tiles = (uint32_t)dice_between(s, 100, 400);
    const double tile_s = draw_duration_s(s) * count_threads(s) / tiles / 4;
    disk_submit(s, create_job(s, tiles, 1, 16, tile_s / 16)->id);
    return (struct work){tiles, tile_s, false};
}

/* The points of these tiles finish one after another, and the ideal schedule divides them singly.
 */
static struct work submit_slow_tiles(struct sim *s)
{
    const uint32_t tiles = (uint32_t)dice_between(s, 1, 24), points = tiles * LINE_POINTS;
    const double point_s = draw_duration_s(s) * count_threads(s) / points;
    struct sim_job *j = create_job(s, tiles, 1, LINE_POINTS, point_s);
    j->lanes = 1;
    j->has_checkpoints = true;
    disk_submit(s, j->id);
    return (struct work){points, point_s, false};
}

/* The lines share one tile, or have one each. */
static struct work submit_lines(struct sim *s)
{
    const uint32_t rounds = 1 + dice_below(s, 3);
    const uint32_t lines = rounds * count_threads(s) - dice_below(s, count_threads(s) - 1);
    const uint32_t tiles = dice_below(s, 2) ? lines : 1;
    const double line_s = draw_duration_s(s);
    struct sim_job *j = create_job(s, tiles, lines / tiles, LINE_POINTS, line_s / LINE_POINTS);
    sim_carry_lines(j, 64);
    disk_submit(s, j->id);
    return (struct work){lines, line_s, true};
}

/* Returns the time of a schedule without delays, in which a worker stops at `slow_s`. Its parts
 * then wait for the next free threads. No other part is interrupted. */
static double find_ideal_s(const struct sim *s, struct work work, double slow_s)
{
    const double own = s->workers[0].threads, others = count_threads(s) - own;
    const double whole = floor(slow_s / work.part_s);
    const double saved = work.is_saved ? slow_s / work.part_s - whole : 0;
    const double left = work.parts - own * whole, rounds = ceil(left / others);
    const bool ends_with_moved = left - (rounds - 1) * others <= own;
    return work.part_s *
           fmax(rounds - (ends_with_moved ? saved : 0), ceil(work.parts / (own + others)));
}

static bool is_done(struct sim *s)
{
    return s->disk.jobs[1].state == JOB_DONE;
}

static uint32_t draw_busy_worker(struct sim *s)
{
    uint32_t worker = dice_below(s, s->worker_count);
    for (uint32_t i = 0; i < s->worker_count && farm_is_idle(s, worker); i++)
        worker = (worker + 1) % s->worker_count;
    return worker;
}

static double measure_ratio(struct sim *s, struct work (*submit)(struct sim *s))
{
    sim_run(s, s->now_ms + 3000, NULL);
    const int64_t start_ms = s->now_ms;
    const struct work work = submit(s);
    const double slow_s =
        ceil(work.parts / (double)count_threads(s)) * work.part_s * dice_below(s, 1000) / 1000;
    sim_run(s, start_ms + (int64_t)(1000 * slow_s), is_done);
    s->workers[draw_busy_worker(s)].starved = STARVED;
    if (!sim_run(s, PATIENCE_MS, is_done))
        sim_fail(s, "the job does not end");
    return (double)(s->now_ms - start_ms) / 1000 / find_ideal_s(s, work, slow_s);
}

static const struct scenario {
    const char *what;
    uint32_t workers, threads;
    struct work (*submit)(struct sim *s);
} scenarios[] = {
    {"one of 8 workers slows to 1 %, tiles: time over ideal, 95th perc.", 8, 1, submit_short_tiles},
    {"the same with slow tiles, which are split", 8, 1, submit_slow_tiles},
    {"the same with lines", 8, 1, submit_lines},
    {"the same with lines on two workers of four threads", 2, 4, submit_lines},
};

static int print_scenario(const struct scenario *scenario, size_t count)
{
    int missed = 0;
    double *ratios = mem_alloc(count, sizeof *ratios);
    for (size_t i = 0; i < count; i++) {
        struct sim *s = figures_begin(i + 1, scenario->workers, scenario->threads);
        ratios[i] = measure_ratio(s, scenario->submit);
        missed += !figures_end(s);
    }
    qsort(ratios, count, sizeof *ratios, compare_doubles);
    missed += figures_report(scenario->what, ratios[(95 * count + 99) / 100 - 1], 1.5, "x");
    free(ratios);
    return missed;
}

/* The worker slows before it has used enough processor time to measure the cost of a point. */
static int print_early_slowdown(void)
{
    const double line_s = 2;
    struct sim *s = figures_begin(1, 2, 1);
    sim_run(s, s->now_ms + 3000, NULL);
    const int64_t start_ms = s->now_ms;
    struct sim_job *j = create_job(s, 1, 1, LINE_POINTS, line_s / LINE_POINTS);
    j->misjudged = 1;
    sim_carry_lines(j, 64);
    disk_submit(s, j->id);
    sim_run(s, start_ms + 300, is_done);
    s->workers[draw_busy_worker(s)].starved = STARVED;
    if (!sim_run(s, PATIENCE_MS, is_done))
        sim_fail(s, "the job does not end");
    const double elapsed_s = (double)(s->now_ms - start_ms) / 1000;
    return !figures_end(s) +
           figures_report("a line of 2 s whose worker slows at once: time", elapsed_s, 12, "s");
}

int busy_machine_print_figures(uint64_t seeds)
{
    int missed = print_early_slowdown();
    for (size_t i = 0; i < sizeof scenarios / sizeof *scenarios; i++)
        missed += print_scenario(&scenarios[i], seeds);
    return missed;
}
