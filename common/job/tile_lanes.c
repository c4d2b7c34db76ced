/* See tile_lanes.h. The job does not tell which integrator will solve it, so the cost of a tile is
 * a weighted mean over both. Only integers are used, so every machine chooses the same tiles. */
#include "common/job/tile_lanes.h"

#include "common/base/extremes.h"
#include "common/job/internal.h"
#include "common/model/delay.h"
#include "common/simd/lanes.h"

enum {
    RUNGE_KUTTA_LANES = 16,
    LARGE_STATES = 48,      /* such systems seldom get Taylor series */
    DRAIN_LANES = 2,        /* idle at the end of any tile, since points differ in their steps */
    POINTS_MAX = 8 * LANES, /* larger tiles lose little */
    GAIN_DIVISOR = 50,      /* a smaller part of the cost is not worth a change */
};

struct partition {
    size_t row_blocks, column_blocks;
};

static size_t round_up(size_t n, size_t multiple)
{
    return divide_up(n, multiple) * multiple;
}

/* Returns the weight of the Runge-Kutta method, against 1 for the Taylor method. It exceeds 1 for
 * any job, because the Taylor method skips some of the work of idle lanes. */
static uint64_t weigh_runge_kutta(const struct job *job)
{
    const struct model *m = job->model;
    return m != NULL && (m->state_count >= LARGE_STATES || delay_is_in_model(m)) ? 16 : 2;
}

static uint64_t estimate_tile_cost(size_t points, uint64_t weight)
{
    return weight * (round_up(points, RUNGE_KUTTA_LANES) + DRAIN_LANES) + round_up(points, LANES) +
           DRAIN_LANES;
}

/* The blocks of an axis differ in length by at most one, so tiles have at most four sizes. */
static uint64_t estimate_cost(const struct job *job, struct partition p, uint64_t weight)
{
    const size_t height = job_rows(job) / p.row_blocks, width = job_columns(job) / p.column_blocks;
    const size_t tall = job_rows(job) % p.row_blocks, wide = job_columns(job) % p.column_blocks;
    const uint64_t bands[2] = {p.row_blocks - tall, tall};
    const uint64_t columns[2] = {p.column_blocks - wide, wide};
    uint64_t cost = 0;
    for (size_t i = 0; i < 2; i++)
        for (size_t k = 0; k < 2; k++)
            cost += bands[i] * columns[k] * estimate_tile_cost((height + i) * (width + k), weight);
    return cost;
}

void tile_lanes_fit(struct job *job, size_t points_max, size_t rows_max)
{
    const size_t present = job_largest_tile(job), rows = job_rows(job), columns = job_columns(job);
    if (job_tile_count(job) == 1 || present <= RUNGE_KUTTA_LANES || present > POINTS_MAX)
        return;
    const size_t filled = round_up(present, RUNGE_KUTTA_LANES);
    const size_t largest = filled < points_max ? filled : points_max;
    struct partition best = {job->row_blocks, job->column_blocks};
    const uint64_t weight = weigh_runge_kutta(job);
    uint64_t best_cost = estimate_cost(job, best, weight);
    best_cost -= best_cost / GAIN_DIVISOR;
    for (size_t height = 1; height <= largest && height <= rows && height <= rows_max; height++) {
        for (size_t width = largest / height; 3 * height * width > present; width--) {
            const struct partition p = {divide_up(rows, height), divide_up(columns, width)};
            const uint64_t cost = estimate_cost(job, p, weight);
            if (cost < best_cost && (uint64_t)p.row_blocks * p.column_blocks <= JOB_TILES_MAX) {
                best = p;
                best_cost = cost;
            }
        }
    }
    job->row_blocks = (uint32_t)best.row_blocks;
    job->column_blocks = (uint32_t)best.column_blocks;
}
