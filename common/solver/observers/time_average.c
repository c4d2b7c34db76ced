/* Keeps the record of a time average; see time_average.h. time_average_error.c judges it. */
#include "common/solver/observers/time_average.h"

#include "common/base/extremes.h"
#include <math.h>

enum { BLOCKS = TIME_AVERAGE_BLOCKS, MOMENTS = TIME_AVERAGE_MOMENTS };

void time_average_start(struct time_average *a, double begin, double end)
{
    *a = (struct time_average){.begin = begin,
                               .scale = BLOCKS / (end - begin),
                               .low = {INFINITY, INFINITY},
                               .high = {-INFINITY, -INFINITY}};
}

static size_t find_block(double position)
{
    return position >= BLOCKS ? BLOCKS - 1 : position > 0 ? (size_t)position : 0;
}

/* The weights of the three blocks are (1 - u)^2/2, 1/2 + u - u^2 and u^2/2. */
static void distribute_moments(struct time_average *a, size_t block, const double moment[MOMENTS])
{
    a->block[block > 0 ? block - 1 : block] += (moment[0] + moment[2]) / 2 - moment[1];
    a->block[block] += moment[0] / 2 + moment[1] - moment[2];
    a->block[block + 1 < BLOCKS ? block + 1 : block] += moment[2] / 2;
    a->total += moment[0];
}

void time_average_add_moments(struct time_average *a, size_t block, const double moment[MOMENTS],
                              double low, double high)
{
    const size_t half = 2 * block / BLOCKS;
    distribute_moments(a, block, moment);
    a->low[half] = find_lesser(low, a->low[half]);
    a->high[half] = find_greater(high, a->high[half]);
}

/* Writes the integrals of the polynomial times 1, s and s^2, from 0 to s. The constant term is
 * omitted. */
static void integrate_change(const double *c, int degree, double s, double integral[MOMENTS])
{
    double power = s * s;
    for (int j = 0; j < MOMENTS; j++, power *= s) {
        double sum = 0;
        for (int k = degree; k > 0; k--)
            sum = sum * s + c[k] / (k + j + 1);
        integral[j] = sum * power;
    }
}

/* The moments cancel in a piece that spans many blocks. The constant term is therefore integrated
 * within each block, so that a signal at rest gives equal blocks. */
double time_average_add_piece(struct time_average *a, double from, double to, const double *c,
                              int degree)
{
    const double length = to - from;
    double before[MOMENTS] = {0}, reached = from;
    for (size_t block = find_block(from); reached < to; block++) {
        const double end = block + 1 < BLOCKS ? find_lesser((double)block + 1, to) : to;
        const double offset = from - (double)block; /* u = offset + s length */
        const double u = reached - (double)block, v = end - (double)block;
        double after[MOMENTS], part[MOMENTS];
        integrate_change(c, degree, (end - from) / length, after);
        for (int j = 0; j < MOMENTS; j++) {
            part[j] = length * (after[j] - before[j]);
            before[j] = after[j];
        }
        const double first = offset * part[0] + length * part[1];
        const double second = offset * first + length * (offset * part[1] + length * part[2]);
        const double constant = c[0] * (end - reached), mean = c[0] + part[0] / (end - reached);
        const double moment[] = {constant + part[0], constant * (u + v) / 2 + first,
                                 constant * (u * u + u * v + v * v) / 3 + second};
        time_average_add_moments(a, block, moment, mean, mean);
        reached = end;
    }
    return length * (c[0] + before[0]);
}

void time_average_add_events(struct time_average *a, double position, double count)
{
    const size_t block = find_block(position);
    const double u = position - (double)block;
    distribute_moments(a, block, (double[]){count, count * u, count * u * u});
    a->events += count;
}

void time_average_add_record(struct time_average *a, double factor,
                             const struct time_average *other)
{
    for (size_t j = 0; j < BLOCKS; j++)
        a->block[j] += factor * other->block[j];
    a->total += factor * other->total;
}
