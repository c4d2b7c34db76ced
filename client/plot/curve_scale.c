/* See curve_scale.h. Growth over many decades needs a logarithmic scale, whereas a pulse or a decay
 * is usually wanted on a linear one. A time series is therefore judged by its values up to its
 * peak. Along a parameter, the values count as a tail once they are tiny. */
#include "client/plot/curve_scale.h"

#include "common/base/buf.h"
#include <math.h>
#include <string.h>

#define TINY       1e-10 /* relative to 1, or to the largest value if that is smaller */
#define TAIL_DEPTH 1e-3  /* how far a logarithmic scale reaches below the values before the peak */
#define FLAT       0.03  /* of the largest value; smaller ones look like 0 on a linear scale */
#define LAW_DEPTH  1e-6  /* of the largest value; a smaller one is taken for part of a tail */

/* Returns the number of values up to and including the first of the largest magnitude. */
static size_t count_rise(const double *curve, size_t length)
{
    size_t count = 0;
    double peak = 0;
    for (size_t i = 0; i < length; i++)
        if (isfinite(curve[i]) && fabs(curve[i]) > peak) {
            peak = fabs(curve[i]);
            count = i + 1;
        }
    return count;
}

/* The next two functions return the smallest magnitude that a logarithmic scale must resolve, or 0
 * if the scale is to be linear. */
static double find_floor_over_time(const double *values, size_t count, size_t length,
                                   const struct shade_wish *wish, double *scratch)
{
    struct shade rise;
    size_t used = 0;
    for (const double *curve = values; curve < values + count * length; curve += length) {
        const size_t n = count_rise(curve, length);
        memcpy(scratch + used, curve, n * sizeof *scratch);
        used += n;
    }
    shade_choose(scratch, used, wish, &rise);
    if (rise.scale.kind == SCALE_LINEAR)
        return 0;
    return TAIL_DEPTH * (rise.scale.kind == SCALE_LOG ? rise.low : rise.scale.linear);
}

static double find_floor(const double *values, size_t count, const struct shade *usual)
{
    const double least = TINY * fmin(fmax(fabs(usual->low), fabs(usual->high)), 1);
    size_t below = 0, above = 0;
    for (size_t i = 0; i < count; i++) {
        below += values[i] != 0 && fabs(values[i]) < least;
        above += fabs(values[i]) >= least;
    }
    return below > above ? 0 : least;
}

/* Whether the values are positive and have no tail, but most look like 0 on the linear scale. */
static bool resembles_power_law(const double *values, size_t count, const struct shade *linear)
{
    size_t flat = 0, visible = 0;
    for (size_t i = 0; i < count; i++) {
        flat += values[i] < FLAT * linear->high;
        visible += values[i] >= FLAT * linear->high;
    }
    return flat > visible && linear->low > LAW_DEPTH * linear->high;
}

static void choose_with_scale(const double *values, size_t count, enum scale_kind kind,
                              double *scratch, struct shade *out)
{
    memcpy(scratch, values, count * sizeof *scratch);
    shade_choose(scratch, count, &(struct shade_wish){.has_scale = true, .scale = kind}, out);
}

void curve_scale_choose(const double *values, size_t count, size_t length, struct curve_axis along,
                        const struct shade_wish *wish, struct shade *out)
{
    const size_t size = count * length;
    double *scratch AUTO_FREE = mem_alloc(size + 1, sizeof *scratch);
    memcpy(scratch, values, size * sizeof *scratch);
    shade_choose(scratch, size, wish, out);
    const bool is_free = !wish->has_scale && !wish->has_range;
    if (is_free && out->scale.kind == SCALE_LINEAR && along.is_logarithmic && !along.is_time &&
        resembles_power_law(values, size, out))
        choose_with_scale(values, size, SCALE_LOG, scratch, out);
    if (!is_free || out->scale.kind == SCALE_LINEAR)
        return;
    const double least = along.is_time ? find_floor_over_time(values, count, length, wish, scratch)
                                       : find_floor(values, size, out);
    if (least == 0) {
        choose_with_scale(values, size, SCALE_LINEAR, scratch, out);
    } else if (out->scale.kind == SCALE_LOG) {
        out->scale.lo = out->low = fmax(out->low, least);
    } else {
        out->scale.linear = fmax(out->scale.linear, pow(10, floor(log10(least))));
    }
}
