/* Draws workers and jobs from a seed. Every owner has enough work to outlast the measured minute.
 * Within a job, tile costs span a factor of 10^4 in one of several shapes. The scheduler's prior is
 * wrong by up to a factor of 100 either way. */
#include "tests/sim/sharing/sharing.h"

#include "common/base/buf.h"
#include <math.h>
#include <stdlib.h>

enum {
    TILES_LEAST = 64,
    TILES_MOST = 1 << 20,
    TILES_OF_ALL_JOBS = 1200000, /* bounds the simulation's own run time */
    FINE_TILES_PART = 20,        /* the rest of them only serves to keep tiles below the peak */
    URGENT_JOBS = 6,
};

#define RANGE        1e4 /* between the cheapest and the most expensive tile of a job */
#define PEAK_MOST_US 1e6 /* four times what tiles are cut for (common/job/tiles.c) */

/* SplitMix64. */
uint64_t scenario_random(void *scenario)
{
    struct scenario *s = scenario;
    uint64_t z = s->random += 0x9e3779b97f4a7c15U;
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9U;
    z = (z ^ z >> 27) * 0x94d049bb133111ebU;
    return z ^ z >> 31;
}

static double uniform(struct scenario *s, double low, double high)
{
    return low + (high - low) * (double)(scenario_random(s) >> 11) * 0x1p-53;
}

static double log_uniform(struct scenario *s, double low, double high)
{
    return exp(uniform(s, log(low), log(high)));
}

static uint32_t between(struct scenario *s, uint32_t low, uint32_t high)
{
    return low + (uint32_t)(scenario_random(s) % (high - low + 1));
}

enum profile { FLAT, RISING, FALLING, ACROSS, DIAGONAL, BAND, DISC, SAWTOOTH, NOISE, PROFILES };

static const char *const profile_names[PROFILES] = {
    "flat", "rising", "falling", "across", "diagonal", "band", "disc", "sawtooth", "noise"};

struct shape {
    enum profile profile;
    double x, y, size; /* of a band or disc */
    double teeth;
};

/* Returns the cost at a point of the unit square, from 1 / RANGE to 1. The sweep runs along y. */
static double relative_cost(struct scenario *s, const struct shape *shape, double x, double y)
{
    const double level[PROFILES] = {
        [FLAT] = 1,
        [RISING] = y,
        [FALLING] = 1 - y,
        [ACROSS] = x,
        [DIAGONAL] = (x + y) / 2,
        [BAND] = fabs(y - shape->y) < shape->size / 2,
        [DISC] = hypot(x - shape->x, y - shape->y) < shape->size,
        [SAWTOOTH] = fmod(y * shape->teeth, 1), /* an outer axis repeats the inner ones */
        [NOISE] = uniform(s, 0, 1),
    };
    return pow(RANGE, level[shape->profile] - 1);
}

static double mean_relative_cost(struct scenario *s, const struct shape *shape)
{
    enum { POINTS = 2000 };
    double sum = 0;
    for (int i = 0; i < POINTS; i++) {
        double x = uniform(s, 0, 1), y = uniform(s, 0, 1);
        sum += relative_cost(s, shape, x, y);
    }
    return sum / POINTS;
}

static struct shape draw_shape(struct scenario *s)
{
    struct shape shape = {.profile = (enum profile)between(s, 0, PROFILES - 1)};
    shape.x = uniform(s, 0, 1);
    shape.y = uniform(s, 0, 1);
    shape.size = log_uniform(s, 0.1, 0.5);
    shape.teeth = between(s, 2, 20);
    return shape;
}

/* Scales the tiles to total_us, and draws the prior. */
static void fill_tiles(struct scenario *s, struct planned_job *j, const struct shape *shape)
{
    uint32_t tiles = j->row_blocks * j->column_blocks;
    double sum = 0;
    j->tile_us = mem_alloc(tiles, sizeof *j->tile_us);
    for (uint32_t t = 0; t < tiles; t++) {
        uint32_t row = t / j->column_blocks, column = t % j->column_blocks;
        double cost =
            relative_cost(s, shape, (column + 0.5) / j->column_blocks, (row + 0.5) / j->row_blocks);
        j->tile_us[t] = (float)(cost * uniform(s, 0.8, 1.2));
        sum += (double)j->tile_us[t];
    }
    for (uint32_t t = 0; t < tiles; t++)
        j->tile_us[t] *= (float)(j->total_us / sum);
    j->profile = profile_names[shape->profile];
    j->side = 1U << between(s, 0, 6);
    j->prior_us = j->total_us / tiles * log_uniform(s, 0.01, 100);
}

static void add_job(struct scenario *s, uint32_t owner, double work_us, double tiles_most)
{
    struct planned_job *j = &s->jobs[s->job_count++];
    struct shape shape;
    double peak_tiles; /* with which the most expensive tile costs PEAK_MOST_US */
    do {
        shape = draw_shape(s);
        peak_tiles = work_us / (PEAK_MOST_US * mean_relative_cost(s, &shape));
    } while (peak_tiles > tiles_most && shape.profile != FLAT);
    double tiles = peak_tiles * log_uniform(s, 1, shape.profile == FLAT ? RANGE : 100);
    tiles = fmin(tiles, fmax(peak_tiles, tiles_most / FINE_TILES_PART));
    tiles = fmax(fmin(tiles, tiles_most), TILES_LEAST);
    *j = (struct planned_job){.owner = owner, .total_us = work_us};
    j->submit_us = (int64_t)uniform(s, 0, MINUTE_FROM_US);
    j->column_blocks = (uint32_t)fmax(1, sqrt(tiles) * log_uniform(s, 0.1, 2));
    j->row_blocks = (uint32_t)tiles / j->column_blocks;
    fill_tiles(s, j, &shape);
}

static void add_owner(struct scenario *s, uint32_t owner, double capacity)
{
    uint32_t jobs = between(s, 1, 4);
    /* The first owner to submit may have all workers until the minute begins. */
    double work_us = capacity * (MINUTE_FROM_US + uniform(s, 75, 130) * SECOND_US / s->owner_count);
    double weights[4], sum = 0;
    for (uint32_t k = 0; k < jobs; k++)
        sum += weights[k] = log_uniform(s, 1, 10);
    for (uint32_t k = 0; k < jobs; k++) {
        double part = weights[k] / sum, tiles = TILES_OF_ALL_JOBS * part / s->owner_count;
        add_job(s, owner, work_us * part, fmin(tiles, fmin(TILES_MOST, work_us * part / 100)));
    }
}

static void add_urgent_job(struct scenario *s, uint32_t k)
{
    struct planned_job *j = &s->jobs[s->job_count++];
    *j = (struct planned_job){.owner = OWNERS_MAX, .column_blocks = 1};
    j->row_blocks = between(s, 1, 16);
    j->total_us = log_uniform(s, 1e3, 3e5);
    j->submit_us = MINUTE_FROM_US + (int64_t)((k + uniform(s, 0, 1)) * 10 * SECOND_US);
    fill_tiles(s, j, &(struct shape){.profile = FLAT});
}

/* Returns the workers' capacity: seconds of tile_us per second. */
static double draw_workers(struct scenario *s, uint64_t seed)
{
    enum { WORKERS_MAX = 1000, EXTREME_EVERY = 20 };
    s->worker_count = (uint32_t)log_uniform(s, 1, WORKERS_MAX);
    if (seed % EXTREME_EVERY < 2)
        s->worker_count = seed % EXTREME_EVERY == 0 ? WORKERS_MAX : 1;
    s->workers = mem_alloc(s->worker_count, sizeof *s->workers);
    uint32_t threads_most = between(s, 1, s->worker_count > 200 ? 2 : THREADS_MAX);
    double capacity = 0;
    for (uint32_t i = 0; i < s->worker_count; i++) {
        struct planned_worker *w = &s->workers[i];
        w->threads = between(s, 1, threads_most);
        w->slowness = log_uniform(s, 0.5, 1.5);
        w->cpu_share = between(s, 0, 4) == 0 ? uniform(s, 0.3, 1) : 1;
        capacity += w->threads * w->cpu_share / w->slowness;
    }
    return capacity;
}

void scenario_init(struct scenario *s, uint64_t seed)
{
    *s = (struct scenario){.random = seed};
    s->random = scenario_random(s);
    double capacity = draw_workers(s, seed);
    s->owner_count = between(s, 1, OWNERS_MAX);
    for (uint32_t owner = 0; owner < s->owner_count; owner++)
        add_owner(s, owner, capacity);
    for (uint32_t k = 0; k < URGENT_JOBS; k++)
        add_urgent_job(s, k);
}

void scenario_init_steep(struct scenario *s, uint64_t seed)
{
    *s = (struct scenario){.random = seed, .owner_count = 1, .job_count = 1};
    s->random = scenario_random(s);
    s->worker_count = between(s, 1, 2);
    s->workers = mem_alloc(s->worker_count, sizeof *s->workers);
    for (uint32_t i = 0; i < s->worker_count; i++)
        s->workers[i] = (struct planned_worker){between(s, 1, 2), 1, uniform(s, 0.3, 1), 0};
    struct planned_job *j = s->jobs;
    *j = (struct planned_job){.column_blocks = between(s, 1, 2), .side = 16};
    j->row_blocks = between(s, 24, 64) / j->column_blocks;
    j->profile = seed % 2 == 0 ? "rising" : "falling";
    const uint32_t tiles = j->row_blocks * j->column_blocks;
    const double peak_us = log_uniform(s, 1e6, 3e6), floor_us = peak_us / log_uniform(s, 30, 1000);
    const double ratio = uniform(s, 0.3, 0.8); /* between neighbouring rows */
    j->tile_us = mem_alloc(tiles, sizeof *j->tile_us);
    for (uint32_t t = 0; t < tiles; t++) {
        uint32_t distance = (seed % 2 == 0 ? tiles - 1 - t : t) / j->column_blocks;
        j->tile_us[t] = (float)((floor_us + peak_us * pow(ratio, distance)) * uniform(s, 0.9, 1.1));
        j->total_us += (double)j->tile_us[t];
    }
    j->prior_us = j->total_us / tiles * log_uniform(s, 0.2, 5);
}

static int compare_joins(const void *x, const void *y)
{
    const struct planned_worker *a = x, *b = y;
    if (a->join_us != b->join_us)
        return a->join_us < b->join_us ? -1 : 1;
    return (a->slowness > b->slowness) - (a->slowness < b->slowness);
}

/* The workers that are not late join in a random order before the job is submitted. */
static void draw_unequal_workers(struct scenario *s, uint32_t threads, double alone_us)
{
    const double range = log_uniform(s, 3, RANGE), least = between(s, 0, 1) ? 1 : range;
    const double fastest = log_uniform(s, 0.01, 1);
    const bool has_late = between(s, 0, 1);
    s->worker_count = (uint32_t)log_uniform(s, 2, 300);
    s->workers = mem_alloc(s->worker_count, sizeof *s->workers);
    for (uint32_t i = 0; i < s->worker_count; i++) {
        struct planned_worker *w = &s->workers[i];
        const double factor = i == 0 ? 1 : log_uniform(s, least, range);
        w->threads = i == 0 ? threads : between(s, 1, threads);
        w->cpu_share = pow(factor, -0.5 * between(s, 0, 2));
        w->slowness = fastest * factor * w->cpu_share;
        w->join_us = (int64_t)uniform(s, 0, has_late && between(s, 0, 1) ? alone_us : 1000);
    }
}

void scenario_init_unequal(struct scenario *s, uint64_t seed, bool is_alone)
{
    *s = (struct scenario){.random = seed, .owner_count = 1};
    s->random = scenario_random(s);
    const uint32_t threads = between(s, 1, THREADS_MAX);
    const double alone_us = log_uniform(s, 1, 100) * SECOND_US;
    draw_unequal_workers(s, threads, alone_us);
    add_job(s, 0, alone_us * threads / s->workers[0].slowness, log_uniform(s, 1e3, 1e4));
    s->jobs[0].submit_us = 1000;
    s->worker_count = is_alone ? 1 : s->worker_count;
    qsort(s->workers, s->worker_count, sizeof *s->workers, compare_joins);
}

void scenario_fini(struct scenario *s)
{
    for (uint32_t i = 0; i < s->job_count; i++)
        free(s->jobs[i].tile_us);
    free(s->workers);
}
