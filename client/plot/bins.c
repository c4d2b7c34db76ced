/* See bins.h. */
#include "client/plot/bins.h"

#include "common/base/buf.h"

#include <math.h>

#define WHOLE_MAX 1e15 /* larger numbers are whole for lack of digits */
#define WIDTH_MIN 1e-9 /* relative; values that differ by less are taken to differ by rounding */

static void align_to_whole_numbers(struct bins *bins)
{
    const double low = ceil(bins->scale.lo), numbers = floor(bins->scale.hi) - low + 1;
    const double width = ceil(numbers / (double)bins->count);
    bins->count = (size_t)ceil(numbers / width);
    bins->scale.lo = low - 0.5;
    bins->scale.hi = bins->scale.lo + (double)bins->count * width;
}

void bins_choose(const double *values, size_t count, const struct shade_wish *wish,
                 struct bins *out)
{
    double *finite = mem_alloc(count + 1, sizeof *finite), least = (double)INFINITY;
    size_t n = 0;
    bool are_whole = true;
    for (const double *x = values; x < values + count; x++)
        if (isfinite(*x)) {
            finite[n++] = *x;
            least = fabs(*x) < WHOLE_MAX ? fmin(least, *x) : least;
            are_whole &= *x == floor(*x) && fabs(*x) < WHOLE_MAX;
        }
    struct shade shade;
    shade_choose(finite, n, wish, &shade);
    mem_free(finite);
    struct scale *scale = &out->scale;
    *scale = shade.scale;
    scale->lo =
        wish->has_range ? shade.low : fmin(shade.low, least); /* a colour bar omits a tail */
    scale->hi = fmax(shade.high, scale->lo + WIDTH_MIN * fabs(scale->lo));
    out->count = (size_t)fmin(fmax(ceil(2 * cbrt((double)n)), 1), BINS_MAX);
    if (are_whole && !wish->has_range && scale->kind == SCALE_LINEAR)
        align_to_whole_numbers(out);
    for (size_t i = 1; i < out->count; i++)
        out->edges[i] = scale_value(scale, (double)i / (double)out->count);
    out->edges[0] = scale->lo;
    out->edges[out->count] = scale->hi;
}

size_t bins_find(const struct bins *bins, double value)
{
    size_t low = 0, high = bins->count;
    if (!(value >= bins->edges[low] && value <= bins->edges[high]))
        return bins->count;
    while (high - low > 1) {
        const size_t middle = (low + high) / 2;
        if (value < bins->edges[middle])
            high = middle;
        else
            low = middle;
    }
    return low;
}
