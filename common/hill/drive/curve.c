/* Adaptive segments: march from stop to stop, halve a segment until its series is complete, try
 * twice the length after each success. All decisions depend on the function's values alone. */
#include "common/hill/drive/curve.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/search.h"
#include "common/simd/exact.h"
#include "common/hill/drive/series_check.h"
#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define DEVIATIONS  1.0   /* of the sum of independent roundings: norms leave ten times that */
#define INDEPENDENT 256.0 /* segments at most: a solution may live in a few of them */
#define FEW         4.0   /* the same, where a number is small beside others of its solution; ... */
#define READS       5.0   /* ... where it is asked for at more times, roundings there add up, too */
#define ORTHOGONAL  0.03  /* of what is orthogonal to low orders */

/* By which halving a segment lowers its tail, unless a fifth derivative or a lower one jumps. */
#define GAIN         64.0
#define GAIN_AT_LAST 4.0  /* when it ends in rounding then */
#define NOISY        8.0  /* times the rounding that is expected, a tail may be luck */
#define SMALL        1e-9 /* beside the largest value: digits of less are of no use */
#define REST         1e-6 /* of a segment: what is no segment by itself */

#define STALLED 1e-3 /* of the time covered: the last tenth of the segments covers less */

enum { POLL_SEGMENTS = 1024 };
enum { SEARCHED_MAX = 16 }; /* segments among which a bisection is as fast as a guess */

void curve_fini(struct curve *c)
{
    mem_free(c->segments);
    mem_free(c->coef);
    memset(c, 0, sizeof *c);
}

void curve_add(struct curve *c, double t0, double t1, const double *coef, int n, double error,
               double bound)
{
    if (c->count % POLL_SEGMENTS == 0)
        cancel_poll();
    MEM_RESERVE(c->segments, c->cap, c->count + 1);
    MEM_RESERVE(c->coef, c->coef_cap, c->coef_count + (size_t)n);
    memcpy(c->coef + c->coef_count, coef, (size_t)n * sizeof *coef);
    c->segments[c->count++] = (struct segment){.t0 = t0,
                                               .t1 = t1,
                                               .error = error,
                                               .bound = bound,
                                               .at = (uint32_t)c->coef_count,
                                               .n = (uint32_t)n};
    c->coef_count += (size_t)n;
}

/* The segment of t, or the one before it, if all segments have the same length. */
static size_t guess_segment(const struct curve *c, double t)
{
    const double from = c->segments[0].t0, to = c->segments[c->count - 1].t1;
    const double place = (t - from) / (to - from) * (double)c->count - 0.5;
    return place > 0 && place < (double)c->count ? (size_t)place : 0;
}

size_t curve_find(const struct curve *c, double t, size_t hint)
{
    size_t low = 0, high = c->count - 1;
    if (hint == 0 && c->count > SEARCHED_MAX)
        hint = guess_segment(c, t);
    if (hint <= high && c->segments[hint].t0 <= t) {
        /* Questions come in order of time as a rule: look at the neighbour first. */
        if (hint == high || t < c->segments[hint].t1)
            return hint;
        low = hint + 1;
        if (low == high || t < c->segments[low].t1)
            return low;
    }
    return SEARCH_FIRST(low, high, i, !(t < c->segments[i].t1));
}

/* The place of t in a segment, from -1 to 1. */
static double find_place(const struct segment *s, double t)
{
    return ((t - s->t0) - (s->t1 - t)) / (s->t1 - s->t0);
}

double curve_eval(const struct curve *c, size_t segment, double t)
{
    const struct segment *s = &c->segments[segment];
    return legendre_eval(c->coef + s->at, (int)s->n, find_place(s, t));
}

double curve_eval_after(const struct curve *c, size_t segment, double t, double delay)
{
    const struct segment *s = &c->segments[segment];
    const double place = find_place(s, t) + 2 * delay / (s->t1 - s->t0);
    return legendre_eval(c->coef + s->at, (int)s->n, place);
}

void curve_at_points(const struct curve *c, size_t segment, const struct gauss *g, double t0,
                     double t1, double *value)
{
    enum { CUBIC_TERMS = 4 }; /* are too few for a batch */
    const struct segment *s = &c->segments[segment];
    /* The times themselves would be rounded, by far too much if they count from a distant origin. */
    const double first = find_place(s, t0), length = 2 * (t1 - t0) / (s->t1 - s->t0);
    for (int i = 0; i < g->n; i++)
        value[i] = first + g->x[i] * length;
    if (s->n > CUBIC_TERMS)
        legendre_eval_batch(c->coef + s->at, (int)s->n, (size_t)g->n, value, value);
    for (int i = 0; s->n <= CUBIC_TERMS && i < g->n; i++)
        value[i] = legendre_eval(c->coef + s->at, (int)s->n, value[i]);
}

double curve_next_stop(const double *stops, size_t stop_count, double t, double to)
{
    size_t next = SEARCH_FIRST(0, stop_count, i, !(stops[i] > t));
    return next < stop_count && stops[next] < to ? stops[next] : to;
}

/* Where a segment ends that starts at t and is to have this length: at the stop, if hardly more
 * than nothing would be left before it. */
static double curve_segment_end(double t, double length, double stop)
{
    return t + length < stop - REST * length ? t + length : stop;
}

/* Whether the last segments of c cover next to nothing of the time before them. */
static int curve_is_stalled(const struct curve *c)
{
    double end = c->segments[c->count - 1].t1;
    return end - c->segments[c->count - c->count / 10 - 1].t0 < STALLED * (end - c->segments[0].t0);
}

bool curve_exceeds_limit(const struct curve *c, double to, size_t segments_max)
{
    if (c->count <= CURVE_SEGMENTS_MAX)
        return false;
    const double from = c->segments[0].t0, end = c->segments[c->count - 1].t1;
    return c->count > segments_max || curve_is_stalled(c) ||
           (double)c->count * (to - from) > (double)segments_max * (end - from);
}

/* Refuses a function whose curve c has exceeded its limit, with the reason. Returns -1. */
static int curve_refuse_count(const struct curve *c, const double *stops, size_t stop_count,
                              struct err *err)
{
    double from = c->segments[0].t0, t = c->segments[c->count - 1].t1;
    size_t first = SEARCH_FIRST(0, stop_count, i, !(stops[i] > from));
    size_t passed = SEARCH_FIRST(first, stop_count, i, !(stops[i] > t)) - first;
    if (curve_is_stalled(c)) {
        err_set(err, ERR_JOB_REFUSED,
                "the function varies too fast near t = %.9g to be approximated, even with %zu "
                "polynomial pieces",
                t, c->count - 1);
        return err_hint(err, "if the function is singular at that time, exclude the time from the "
                             "time span");
    }
    err_set(err, ERR_JOB_REFUSED,
            "the function has too many %s to be approximated: the limit of %zu polynomial pieces "
            "is reached at t = %.6g",
            passed > c->count / 2 ? "jumps and kinks" : "oscillations", c->count - 1, t);
    return err_hint(err, "shorten the time span");
}

/* What the last coefficients say about those that follow. */
static double curve_tail(const double *coef, int n)
{
    double last = fabs(coef[n - 1]), before = fabs(coef[n - 2]);
    return last > before ? last : before;
}

/* A segment on its way into a curve. */
struct draft {
    struct segment segment; /* error: what samples have in common */
    double coef[GAUSS_MAX], tail, noise;
};

static double rounding_of(const struct draft *d)
{
    return fmax(CURVE_ROUNDING * d->segment.bound, d->segment.error + d->noise);
}

/* Whether a segment's series ends in rounding, or the segment cannot be any shorter. */
static int complete(const struct draft *d)
{
    const struct segment *s = &d->segment;
    return d->tail <= rounding_of(d) || s->t1 - s->t0 <= 8 * DBL_EPSILON * fabs(s->t0);
}

/* An error counts by its integral over time, so a kink (or a jump) that nobody announced may stay
 * inside a segment that is short enough; `most` is the largest value met so far. */
static int is_negligible(const struct draft *d, double most, double span)
{
    return d->tail * (d->segment.t1 - d->segment.t0) <= 1e-17 * most * span;
}

/* Whether a segment with a negligible tail is halved all the same, for where a function is small
 * among its values a large q may make that tail count. */
static int gains(const struct draft *half, const struct draft *d, double most)
{
    double rounding = fmax(rounding_of(d), CURVE_ROUNDING * SMALL * most);
    double gain = complete(half) ? GAIN_AT_LAST : GAIN;
    return d->tail > NOISY * rounding &&
           d->tail * half->segment.bound > gain * half->tail * d->segment.bound;
}

/* What the series leaves out. Where it is complete, that is orthogonal to all low orders and next
 * to nothing in any integral with what a solution looks like there. */
static double left_out(const struct draft *d)
{
    double share = d->tail <= rounding_of(d) ? ORTHOGONAL : 1;
    return share * d->tail + ORTHOGONAL * DBL_EPSILON * d->segment.bound;
}

/* What a series that looks good enough has missed becomes its tail. */
static int look_closer(const struct curve_span *span, int n, curve_fn *fn, void *arg,
                       struct draft *d, struct err *err)
{
    struct segment *s = &d->segment;
    struct deviation seen;
    struct series_check check = {.span = span,
                                 .fn = fn,
                                 .arg = arg,
                                 .t0 = s->t0,
                                 .t1 = s->t1,
                                 .coef = d->coef,
                                 .n = n,
                                 .rounding = rounding_of(d)};
    if (series_check(&check, &seen, err) != 0)
        return -1;
    d->tail = fmax(d->tail, seen.off);
    s->bound = fmax(s->bound, seen.off > 0 ? seen.size : 0);
    return 0;
}

/* The roundings of the transform add up near the ends of a segment, and a nearly constant function
 * has long ones. Only its differences from one sample are transformed. */
static void expand_samples(const struct gauss *g, const double *value, double *coef)
{
    const double change_max = 0.01;
    double middle = value[g->n / 2], difference[GAUSS_MAX];
    for (int i = 0; i < g->n; i++)
        middle = fabs(value[i] - middle) <= change_max * fabs(middle) ? middle : 0;
    for (int i = 0; i < g->n; i++)
        difference[i] = value[i] - middle;
    gauss_series(g, difference, coef);
    coef[0] += middle;
}

/* Series of one segment [t0, t1], `most` being the largest value before; -1 when the function
 * cannot be evaluated. */
static int sample(const struct curve_span *span, double most, const struct gauss *g, curve_fn *fn,
                  void *arg, struct draft *d, struct err *err)
{
    struct segment *s = &d->segment;
    double t[GAUSS_MAX], low[GAUSS_MAX], value[GAUSS_MAX], error[GAUSS_MAX], noise[GAUSS_MAX];
    for (int i = 0; i < g->n; i++) {
        const struct sum node = add_exactly(s->t0, g->x[i] * (s->t1 - s->t0));
        t[i] = node.high;
        low[i] = node.low;
    }
    if ((span->exact != NULL ? span->exact(arg, (size_t)g->n, t, low, value, error, noise, err)
                             : fn(arg, (size_t)g->n, t, value, error, noise, err)) != 0)
        return -1;
    s->error = s->bound = d->noise = 0;
    for (int i = 0; i < g->n; i++) {
        s->bound = fmax(s->bound, fabs(value[i]));
        s->error = fmax(s->error, error[i]);
        d->noise = fmax(d->noise, noise[i]);
    }
    expand_samples(g, value, d->coef);
    d->tail = curve_tail(d->coef, g->n);
    double ends =
        fmax(fabs(legendre_eval(d->coef, g->n, -1)), fabs(legendre_eval(d->coef, g->n, 1)));
    s->bound = 1.03 * fmax(s->bound, ends); /* a peak may hide between two points */
    if (!complete(d) && !is_negligible(d, most, span->to - span->from))
        return 0;
    return look_closer(span, g->n, fn, arg, d, err);
}

/* In how many segments a curve's roundings are made: few, where they are those of a pulse. */
static double count_noisy(const struct curve *c, const double *noise)
{
    double sum = 0, squares = 0;
    for (size_t k = 0; k < c->count; k++) {
        double own = noise[k] * (c->segments[k].t1 - c->segments[k].t0);
        sum += own;
        squares += own * own;
    }
    double alike = squares > 0 ? sum * sum / squares : 1; /* so many with the same each */
    return fmax(1, fmin(2 * alike, (double)c->count));
}

/* Whether a solution is asked for in a segment or next to it. */
static int is_read(const struct segment *s, const struct curve_span *span)
{
    double length = s->t1 - s->t0;
    size_t next = SEARCH_FIRST(0, span->read_count, i, span->reads[i] < s->t0 - length);
    return next < span->read_count && span->reads[next] <= s->t1 + length;
}

/* Damping makes z' forget all but the latest roundings. Returns how many segments like s would have
 * the same effect if their weights were equal: the integral of a weight exp(-damping t), squared,
 * over the integral of its square. */
static double count_remembered(const struct segment *s, const struct curve_span *span)
{
    double length = s->t1 - s->t0, t = s->t0 + length / 2, damping, error, noise;
    if (span->damping == NULL ||
        span->damping(span->damping_arg, 1, &t, &damping, &error, &noise, NULL) != 0)
        return INFINITY;
    return damping > 0 ? 2 / (damping * length) : (double)INFINITY;
}

/* Roundings of the samples cancel for the most part, all the more the more samples there are. But a
 * number that is small beside others of its solution has those of the last moments alone. */
static void add_noise(struct curve *c, const double *noise, int samples,
                      const struct curve_span *span)
{
    double alike = fmin(count_noisy(c, noise), INDEPENDENT);
    double alone = fmin(alike, fmax(FEW, (double)span->read_count / READS));
    for (size_t k = 0; k < c->count; k++) {
        struct segment *s = &c->segments[k];
        double segments = fmin(is_read(s, span) ? alone : alike, count_remembered(s, span));
        s->error += DEVIATIONS * noise[k] / sqrt(fmax(samples * segments, 1));
    }
}

/* Returns how many terms of a series are kept, and adds what the others amount to to its error.
 * Between close jumps, the higher terms are only rounding errors, but they take most of the memory.
 * Only a constant keeps fewer than 6, because the methods take a cubic to be exact. */
static int shorten_series(struct draft *d, int n)
{
    enum { TERMS_MIN = 6 };
    int kept = n;
    while (kept > 1 && d->coef[kept - 1] == 0)
        kept--;
    if (kept == 1)
        return 1;
    double dropped = 0;
    for (; n > TERMS_MIN && fabs(d->coef[n - 1]) <= d->noise; n--)
        dropped = fmax(dropped, fabs(d->coef[n - 1]));
    d->segment.error += ORTHOGONAL * dropped;
    return n;
}

/* As curve_build; noise[segment] grows with the curve. */
static int build(struct curve *c, const struct gauss *g, curve_fn *fn, void *arg,
                 const struct curve_span *span, double **noise, struct err *err)
{
    double t = span->from, step = span->to - span->from, most = 0;
    size_t cap = 0;
    while (t < span->to) {
        double stop = curve_next_stop(span->stops, span->stop_count, t, span->to);
        struct draft d = {.segment = {.t0 = t, .t1 = curve_segment_end(t, step, stop)}};
        struct segment *s = &d.segment;
        if (sample(span, most, g, fn, arg, &d, err) != 0)
            return -1;
        most = fmax(most, s->bound);
        while (!complete(&d)) {
            struct draft half = {.segment = {.t0 = t, .t1 = t + (s->t1 - t) / 2}};
            if (sample(span, most, g, fn, arg, &half, err) != 0)
                return -1;
            if (is_negligible(&d, most, span->to - span->from) && !gains(&half, &d, most))
                break;
            most = fmax(most, half.segment.bound);
            d = half;
        }
        MEM_RESERVE(*noise, cap, c->count + 1);
        (*noise)[c->count] = d.noise;
        s->error += left_out(&d);
        const bool is_one_of_many = c->count >= CURVE_SEGMENTS_MAX && s->t1 == stop;
        const int terms = is_one_of_many ? shorten_series(&d, g->n) : g->n;
        curve_add(c, t, s->t1, d.coef, terms, s->error, s->bound);
        if (curve_exceeds_limit(c, span->to, span->segments_max))
            return curve_refuse_count(c, span->stops, span->stop_count, err);
        /* A segment that a stop has cut short says nothing about the next one. */
        step = fmax(2 * (s->t1 - t), s->t1 == stop ? step : 0);
        t = s->t1;
    }
    return 0;
}

int curve_build(struct curve *c, const struct gauss *g, curve_fn *fn, void *arg,
                const struct curve_span *span, struct err *err)
{
    double *noise AUTO_FREE = NULL;
    int rc = build(c, g, fn, arg, span, &noise, err);
    if (rc == 0)
        add_noise(c, noise, g->n, span);
    return rc;
}

double curve_find_peak(const struct curve *c)
{
    double peak = 0;
    for (size_t k = 0; k < c->count; k++)
        peak = fmax(peak, c->segments[k].bound);
    return peak;
}
