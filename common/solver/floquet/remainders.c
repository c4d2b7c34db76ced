/* See remainders.h. */
#include "common/solver/floquet/remainders.h"

#include "common/base/buf.h"
#include <math.h>
#include <stdlib.h>

/* More periods cannot be counted exactly. */
constexpr double PERIODS_MAX = 1e15;

/* A time such as t0 + k*P, or an entry of an evenly spaced list, has been rounded a few times. */
constexpr double TIME_ROUNDING = 0x1p-51;

/* A merger gives all its times the error of the latest. Their numbers of periods may therefore
 * differ only by so many binary digits. */
constexpr int MERGED_DIGITS = 10;

void remainders_fini(struct remainders *r)
{
    mem_free(r->time);
    mem_free(r->list);
    *r = (struct remainders){0};
}

void remainders_clear(struct remainders *r)
{
    r->time_count = r->count = r->grouped_times = 0;
}

void remainders_add_time(struct remainders *r, const struct period_clock *c, size_t number,
                         double time, double error)
{
    const double span = time - c->from;
    MEM_RESERVE(r->time, r->time_capacity, r->time_count + 1);
    struct reduced_time *t = &r->time[r->time_count++];
    *t = (struct reduced_time){number, .rest = NAN};
    if (!(span >= 0 && span <= PERIODS_MAX * c->period))
        return;
    t->rest = fmod(span, c->period);
    t->periods = round(span / c->period);
    t->slack = c->merges ? TIME_ROUNDING * (fabs(c->from) + span) : 0;
    t->error =
        error + c->from_error + (c->from != 0) * 0x1p-53 * span + t->periods * c->period_error;
    const double distance = fmin(t->rest, c->period - t->rest); /* from the nearest whole period */
    if (distance <= t->error + t->slack) {
        t->error += distance;
        t->rest = 0;
    } else {
        t->periods = round((span - t->rest) / c->period);
    }
}

static int classify_time(const struct reduced_time *t)
{
    return t->periods < 1 << MERGED_DIGITS ? 0 : ilogb(t->periods) / MERGED_DIGITS;
}

static int compare_rests(double a, double b)
{
    const double x = isnan(a) ? INFINITY : a;
    const double y = isnan(b) ? INFINITY : b;
    return (x > y) - (x < y);
}

static int compare_times(const void *first, const void *second)
{
    const struct reduced_time *a = first;
    const struct reduced_time *b = second;
    const int by_class = classify_time(a) - classify_time(b);
    const int order = by_class != 0 ? by_class : compare_rests(a->rest, b->rest);
    return order != 0 ? order : (a->number > b->number) - (a->number < b->number);
}

static int compare_remainders(const void *first, const void *second)
{
    const struct remainder *a = first;
    const struct remainder *b = second;
    const int order = compare_rests(a->rest, b->rest);
    return order != 0 ? order : (a->first > b->first) - (a->first < b->first);
}

/* Returns the remainder that begins with this one of the sorted times. */
static struct remainder merge_times(const struct remainders *r, size_t first)
{
    const struct reduced_time *t = &r->time[first];
    struct remainder merged = {t->rest, t->error, first, 1};
    for (const struct reduced_time *next = t + 1;
         next < r->time + r->time_count && classify_time(next) == classify_time(t) &&
         next->rest - t->rest < t->slack + next->slack;
         next++, merged.count++)
        merged.error = fmax(merged.error, next->error);
    const double last = t[merged.count - 1].rest;
    merged.rest += (last - t->rest) / 2;
    merged.error += fmax(merged.rest - t->rest, last - merged.rest);
    return merged;
}

size_t remainders_group(struct remainders *r)
{
    const size_t first = r->count;
    const bool has_several = r->time_count > r->grouped_times + 1;
    if (has_several)
        qsort(r->time + r->grouped_times, r->time_count - r->grouped_times, sizeof *r->time,
              compare_times);
    for (; r->grouped_times < r->time_count; r->grouped_times += r->list[r->count++].count) {
        MEM_RESERVE(r->list, r->capacity, r->count + 1);
        r->list[r->count] = merge_times(r, r->grouped_times);
    }
    if (has_several)
        qsort(r->list + first, r->count - first, sizeof *r->list, compare_remainders);
    return first;
}
