/* See bins.h. */
#include "client/plot/bins.h"

#include "common/base/buf.h"

#include "common/base/search.h"
#include <math.h>

#define WHOLE_MAX    1e15 /* larger numbers are whole for lack of digits */
#define WIDTH_MIN    1e-9 /* relative; values that differ by less are taken to differ by rounding */
#define LOG_GAIN_MIN 1.5  /* the factor by which a logarithmic scale must widen the histograms */

static void align_to_whole_numbers(struct bins *bins)
{
    const double low = ceil(bins->scale.lo), numbers = floor(bins->scale.hi) - low + 1;
    const double width = ceil(numbers / (double)bins->count);
    bins->count = (size_t)ceil(numbers / width);
    bins->scale.lo = low - 0.5;
    bins->scale.hi = bins->scale.lo + (double)bins->count * width;
}

/* Chooses the scale, and returns the number of finite values. */
static size_t choose_scale(const double *values, size_t count, const struct shade_wish *wish,
                           struct scale *scale, bool *are_whole)
{
    double *finite AUTO_FREE = mem_alloc(count + 1, sizeof *finite), least = (double)INFINITY;
    size_t n = 0;
    *are_whole = true;
    for (const double *x = values; x < values + count; x++)
        if (isfinite(*x)) {
            finite[n++] = *x;
            least = fabs(*x) < WHOLE_MAX ? fmin(least, *x) : least;
            *are_whole &= *x == floor(*x) && fabs(*x) < WHOLE_MAX;
        }
    struct shade shade;
    shade_choose(finite, n, wish, &shade);
    *scale = shade.scale;
    scale->lo =
        wish->has_range ? shade.low : fmin(shade.low, least); /* a colour bar omits a tail */
    scale->hi = fmax(shade.high, scale->lo + WIDTH_MIN * fabs(scale->lo));
    return n;
}

/* Returns the part of the scale that one of the histograms typically covers: the geometric mean
 * over those whose values differ. */
static double measure_coverage(const double *values, size_t length, size_t histograms,
                               const struct scale *scale)
{
    double sum = 0, terms = 0;
    for (const double *own = values; own < values + histograms * length; own += length) {
        double low = (double)INFINITY, high = -(double)INFINITY;
        for (size_t i = 0; i < length; i++) {
            low = fmin(low, own[i]);
            high = fmax(high, own[i]);
        }
        const double width = fmin(scale_at(scale, high), 1) - fmax(scale_at(scale, low), 0);
        sum += width > 0 ? log(width) : 0;
        terms += width > 0;
    }
    return terms > 0 ? exp(sum / terms) : 1;
}

/* Distributions of very different widths, such as those of escape times, share a logarithmic scale
 * if each covers much more of that. Returns their coverage. */
static double share_scale(const double *values, size_t length, size_t histograms, bool may_change,
                          struct scale *scale)
{
    const double coverage = measure_coverage(values, length, histograms, scale);
    if (!may_change || scale->kind != SCALE_LINEAR || !(scale->lo > 0))
        return coverage;
    const struct scale logarithmic = {.kind = SCALE_LOG, .lo = scale->lo, .hi = scale->hi};
    const double other = measure_coverage(values, length, histograms, &logarithmic);
    if (other < LOG_GAIN_MIN * coverage)
        return coverage;
    *scale = logarithmic;
    return other;
}

void bins_choose(const double *values, size_t count, size_t histograms,
                 const struct shade_wish *wish, struct bins *out)
{
    struct scale *scale = &out->scale;
    bool are_whole;
    const size_t n = choose_scale(values, count, wish, scale, &are_whole);
    const bool may_change = !wish->has_scale && !wish->has_range && !are_whole;
    const double coverage =
        histograms > 1 ? share_scale(values, count / histograms, histograms, may_change, scale) : 1;
    const double wanted = 2 * cbrt((double)n / (double)histograms) / coverage;
    out->count = (size_t)fmin(fmax(ceil(wanted), 1), BINS_MAX);
    if (are_whole && !wish->has_range && scale->kind == SCALE_LINEAR)
        align_to_whole_numbers(out);
    for (size_t i = 1; i < out->count; i++)
        out->edges[i] = scale_value(scale, (double)i / (double)out->count);
    out->edges[0] = scale->lo;
    out->edges[out->count] = scale->hi;
}

size_t bins_find(const struct bins *bins, double value)
{
    if (!(value >= bins->edges[0] && value <= bins->edges[bins->count]))
        return bins->count;
    return SEARCH_FIRST(1, bins->count, i, !(value < bins->edges[i])) - 1;
}
