/* Estimates the error of a time average from its record; see time_average.h.
 *
 * The mean of the blocks is the constant term of their cosine series. In a stationary window, the
 * next few terms fluctuate as much as that one, so their mean square estimates its variance. That
 * holds for chaos and noise, where the mean converges like a random walk. It also holds for regular
 * motion, where only the incomplete cycles at the ends of the window matter.
 *
 * Three tests look for a window that is not stationary: has_slow_fluctuations, find_trend and
 * find_restless_quarter. If one of them objects, the error is infinite, unless the cause is a small
 * transient that has settled. It is always infinite for a burst or an exponential growth. The rates
 * of false alarms below are those of white noise. */
#include "common/solver/observers/time_average.h"

#include "common/base/extremes.h"
#include "common/simd/scalar.h"
#include <math.h>

enum { BLOCKS = TIME_AVERAGE_BLOCKS, HALF = BLOCKS / 2, QUARTER = BLOCKS / 4 };

/* Standard errors in the stated error. Student's distribution with 16 degrees of freedom would need
 * only 3.3 for a coverage of 99.5 %. The rest allows for skewed and correlated blocks. */
#define COVERAGE_FACTOR 5
#define TOLERANCE_MIN   1e-12 /* a smaller one would take rounding errors for a trend */

/* A drift may continue for many windows, so it is harmless only below this share of the error. */
#define HARMLESS_DRIFT 0.01

/* If the period of an oscillation nearly divides a block, the blocks beat with up to this share of
 * its range. A trend that small may enlarge the error by a limited factor instead. */
#define BEAT_SHARE      3e-4
#define BEAT_FACTOR_MAX 8

/* Ratios of mean squares at which the tests object. Together they give 0.4 % false alarms. */
#define SLOW_RATIO    10
#define FIRST_RATIO   14
#define TREND_RATIO   300
#define QUARTER_RATIO 50

/* A transient is small if its effect is below a share of the range of the later signal, plus a few
 * floors. So it is if the signal itself changes by less than a share of its peak. */
#define RANGE_SHARE 0.05
#define FLOORS_MAX  4
#define PEAK_SHARE  1e-3

/* ---- cosine series ---- */

enum { TERMS = 47 };

/* Consecutive blocks, less the mean of the window. */
struct blocks {
    const double *value;
    const double *cosine; /* of pi times the relative position of each block's centre */
    size_t count;
};

static void fill_cosines(double *cosine, size_t count)
{
    for (size_t j = 0; j < count / 2; j++) {
        cosine[j] = scalar_cos(M_PI * ((double)j + 0.5) / (double)count);
        cosine[count - 1 - j] = -cosine[j];
    }
}

/* Writes the first terms of the cosine series, as sums over the blocks. The cosines of the multiple
 * angles come from Chebyshev's recurrence. */
static void transform(struct blocks b, size_t terms, double *term)
{
    double before[BLOCKS], now[BLOCKS];
    for (size_t j = 0; j < b.count; j++) {
        before[j] = b.value[j] * b.cosine[j];
        now[j] = b.value[j];
    }
    for (size_t k = 0; k < terms; k++) {
        term[k] = 0;
        for (size_t j = 0; j < b.count; j++) {
            const double next = 2 * b.cosine[j] * now[j] - before[j];
            term[k] += now[j];
            before[j] = now[j];
            now[j] = next;
        }
    }
}

/* The same with the taper sin^4, which removes the incomplete cycles at the ends. The terms are
 * scaled so that term 1 is the change of a linear trend across the blocks. */
static void transform_tapered(struct blocks b, size_t terms, double *term)
{
    const double mean_weight = 3.0 / 8, trend_weight = 16 / (75 * M_PI * M_PI);
    double weight[BLOCKS], tapered[BLOCKS], mean = 0;
    for (size_t j = 0; j < b.count; j++) {
        const double sine_squared = 1 - b.cosine[j] * b.cosine[j];
        weight[j] = sine_squared * sine_squared / (double)b.count;
        mean += weight[j] * b.value[j] / mean_weight;
    }
    for (size_t j = 0; j < b.count; j++)
        tapered[j] = weight[j] * (b.value[j] - mean) / trend_weight;
    transform((struct blocks){tapered, b.cosine, b.count}, terms, term);
}

/* Returns the mean square of the terms from `first` to `last`. */
static double find_power(const double *term, size_t first, size_t last)
{
    double sum = 0;
    for (size_t k = first; k <= last; k++)
        sum += term[k] * term[k];
    return sum / (double)(last + 1 - first);
}

/* Combines the slope and the curvature of tapered terms. In white noise, the second has three times
 * the variance of the first. */
static double find_drift(const double *tapered)
{
    return sqrt(tapered[1] * tapered[1] + tapered[2] * tapered[2] / 3);
}

/* ---- tests of stationarity ---- */

/* Whether the first terms far exceed the later ones. They do so in a random walk, in a drift, and
 * if the signal has correlations that last for much of the window. */
static bool has_slow_fluctuations(const double *term, double lenience)
{
    return find_power(term, 1, 3) > lenience * SLOW_RATIO * find_power(term, 9, 32) ||
           find_power(term, 1, 1) > lenience * FIRST_RATIO * find_power(term, 2, 24);
}

/* An oscillation can hide a far smaller trend, as in a resonance that is still ringing up. But its
 * spectrum consists of lines, so the quietest band of the tapered series shows how small a trend
 * can be detected. Returns the drift across the window, or 0 if it is not significant. */
static double find_trend(struct blocks b, double lenience)
{
    enum { FIRST_BAND = 7, BAND = 8 }; /* the taper spreads a trend over the terms before */
    double tapered[TERMS], noise = INFINITY;
    transform_tapered(b, TERMS, tapered);
    for (size_t k = FIRST_BAND; k + BAND <= TERMS; k += BAND)
        noise = find_lesser(find_power(tapered, k, k + BAND - 1), noise);
    const double drift = find_drift(tapered);
    return drift * drift > lenience * TREND_RATIO * noise ? drift : 0;
}

static double find_variance(const double *x, size_t count)
{
    double mean = 0, squares = 0;
    for (size_t j = 0; j < count; j++)
        mean += x[j] / (double)count;
    for (size_t j = 0; j < count; j++)
        squares += (x[j] - mean) * (x[j] - mean);
    return squares / (double)count;
}

/* Returns the quarter whose blocks vary most, if they vary far more than those of another quarter,
 * and by more than `resolution`. Otherwise returns -1. This reveals rare bursts and a change of the
 * regime. The first and the last block are omitted, because they have the incomplete cycles. */
static int find_restless_quarter(const double *value, double resolution, double lenience)
{
    double least = INFINITY, most = 0;
    int restless = -1;
    for (int q = 0; q < 4; q++) {
        const size_t first = q == 0 ? 1 : (size_t)q * QUARTER;
        const double variance = find_variance(value + first, QUARTER - (q == 0 || q == 3));
        least = find_lesser(variance, least);
        restless = variance > most ? q : restless;
        most = find_greater(variance, most);
    }
    return most > lenience * QUARTER_RATIO * least && most > resolution * resolution ? restless
                                                                                     : -1;
}

/* A solution that leaves an unstable equilibrium may still be far below the floor. Its variation
 * then grows from each quarter to the next. */
static bool grows_exponentially(const double *block)
{
    const double growth_min = 3, rounding = 1e-12;
    double spread[4];
    for (size_t q = 1; q < 4; q++) {
        double low = INFINITY, high = -INFINITY;
        for (size_t j = q * QUARTER - 1; j < (q + 1) * QUARTER - 1; j++) {
            low = find_lesser(block[j], low);
            high = find_greater(block[j], high);
        }
        spread[q] = high - low;
    }
    return spread[3] > rounding * fabs(block[BLOCKS - 2]) && spread[3] > growth_min * spread[2] &&
           spread[2] > growth_min * spread[1];
}

/* Compares the drifts in the first, the middle and the last half of the window. The last one must
 * be harmless, or each must be at most half of the one before. */
static bool has_settled(const double *value, double error)
{
    double cosine[HALF], drift[3];
    fill_cosines(cosine, HALF);
    for (size_t k = 0; k < 3; k++) {
        double tapered[3];
        transform_tapered((struct blocks){value + k * QUARTER, cosine, HALF}, 3, tapered);
        drift[k] = find_drift(tapered);
    }
    return 2 * drift[2] <= HARMLESS_DRIFT * error ||
           (2 * drift[2] <= drift[1] && 2 * drift[1] <= drift[0]);
}

/* ---- errors ---- */

static bool is_small_transient(double effect, const struct time_average_scales *s)
{
    return effect <= RANGE_SHARE * s->range + FLOORS_MAX * s->floor || s->is_faint;
}

/* A transient that ends within the first block resembles an incomplete cycle. But its effect far
 * exceeds the range of the later signal. */
static bool is_burst(double effect, const struct time_average_scales *s)
{
    return effect > FLOORS_MAX * (s->range + s->floor) && !s->is_faint;
}

/* The blocks less their mean, and their cosine series. They are divided by a unit, so that no
 * square overflows or underflows. */
struct series {
    double value[BLOCKS], cosine[BLOCKS], term[TERMS];
    double unit, fluctuation;
};

static void expand_record(const struct time_average *a, double least_unit, struct series *s)
{
    s->unit = least_unit;
    for (size_t j = 0; j < BLOCKS; j++) {
        s->value[j] = a->block[j] - a->total / BLOCKS;
        s->unit = find_greater(fabs(s->value[j]), s->unit);
    }
    for (size_t j = 0; s->unit > 0 && j < BLOCKS; j++)
        s->value[j] /= s->unit;
    fill_cosines(s->cosine, BLOCKS);
    transform((struct blocks){s->value, s->cosine, BLOCKS}, TERMS, s->term);
    const double power = find_greater(find_power(s->term, 1, 4), find_power(s->term, 1, 16));
    s->fluctuation = COVERAGE_FACTOR * sqrt(2 * power) / BLOCKS;
}

double time_average_find_fluctuation(const struct time_average *a)
{
    struct series series;
    expand_record(a, 0, &series);
    return series.unit * series.fluctuation;
}

static double estimate_from_blocks(const struct time_average *a,
                                   const struct time_average_scales *s, double lenience)
{
    struct series series;
    expand_record(a, s->floor, &series);
    const double *value = series.value, unit = series.unit, fluctuation = series.fluctuation;
    const struct blocks all = {value, series.cosine, BLOCKS};
    const double floor = unit > 0 ? s->floor / unit : 0, trend = find_trend(all, lenience);
    double error = fluctuation + floor;
    if (is_burst(unit * fluctuation, s) || grows_exponentially(a->block))
        return INFINITY;
    if (unit * trend < BEAT_SHARE * s->range && trend < BEAT_FACTOR_MAX * HARMLESS_DRIFT * error)
        error = find_greater(trend / HARMLESS_DRIFT, error);

    const int restless =
        find_restless_quarter(value, find_greater(floor, HARMLESS_DRIFT * error), lenience);
    const bool is_stationary =
        restless < 0 && trend / HARMLESS_DRIFT <= error &&
        !(fluctuation > floor && has_slow_fluctuations(series.term, lenience));
    const bool is_usable = is_stationary || (restless <= 0 && has_settled(value, error) &&
                                             is_small_transient(unit * fluctuation, s));
    return is_usable ? unit * error : INFINITY;
}

double time_average_find_error(const struct time_average *a, const struct time_average_scales *s,
                               double lenience)
{
    if (!isfinite(a->total) || !isfinite(s->floor))
        return INFINITY;
    if (!a->has_limit)
        return estimate_from_blocks(a, s, lenience);
    const double distance = fabs(a->total / BLOCKS - a->limit);
    return is_small_transient(distance, s) ? 2 * distance + s->floor : INFINITY;
}

struct time_average_scales time_average_find_scales(const struct time_average *a,
                                                    const struct time_average_accuracy *accuracy)
{
    const double low = find_lesser(a->low[0], a->low[1]);
    const double high = find_greater(a->high[0], a->high[1]);
    const double peak = find_greater(find_greater(-low, high), accuracy->peak);
    const double share = TIME_AVERAGE_FLOOR * find_greater(accuracy->tolerance, TOLERANCE_MIN);
    const bool is_square = accuracy->is_square;
    double floor = share * (is_square ? sqrt(peak) : peak) + accuracy->atol;
    if (is_square)
        floor *= 2 * sqrt(fabs(a->total / BLOCKS)) + floor;
    return (struct time_average_scales){
        .floor = floor + accuracy->known_error,
        .range = a->high[1] - a->low[1],
        .is_faint = high - low <= (is_square ? PEAK_SHARE * PEAK_SHARE : PEAK_SHARE) * peak};
}

double time_average_find_mean_error(const struct time_average *a,
                                    const struct time_average_accuracy *accuracy)
{
    const struct time_average_scales s = time_average_find_scales(a, accuracy);
    return time_average_find_error(a, &s, 1);
}

/* The signal of a count runs from 0 to about its mean. */
double time_average_find_count_error(const struct time_average *a, double tolerance)
{
    if (a->events < TIME_AVERAGE_EVENTS_MIN)
        return a->events == 0 ? TIME_AVERAGE_NO_EVENTS_ERROR : INFINITY;
    const struct time_average_scales s = {
        .floor = (1 + TIME_AVERAGE_FLOOR * tolerance * a->events) / BLOCKS,
        .range = a->has_limit ? a->limit : a->total / BLOCKS};
    return BLOCKS * time_average_find_error(a, &s, 1);
}
