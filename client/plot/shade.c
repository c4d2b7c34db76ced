/* See shade.h. */
#include "client/plot/shade.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define MANY_DECADES 1e3  /* largest over median: beyond it a linear scale shows little */
#define BOTH_SIGNS   0.04 /* the smaller side over the larger one */
#define LARGE_TRACE  20   /* over its stable level: beyond it a trace is logarithmic */
#define DEEPEST      1e-4 /* the lower end of a logarithmic scale, of the lowest quarter's size */
#define STABLE_PART  0.25 /* the most negative growth rate on the bar, over the largest one */

static int by_size(const void *a, const void *b)
{
    double x = fabs(*(const double *)a), y = fabs(*(const double *)b);
    return (x > y) - (x < y);
}

/* What the choice is made of. */
struct look {
    double low, high;       /* of the finite values */
    double smallest;        /* above 0; 0 when there is none */
    double quarter, median; /* of the sizes of what is not 0 */
    double largest;
};

static size_t drop_the_rest(double *values, size_t n)
{
    size_t m = 0;
    for (size_t i = 0; i < n; i++)
        if (isfinite(values[i]) && fabs(values[i]) < 1e299)
            values[m++] = values[i];
    return m;
}

static struct look look_at(double *values, size_t n)
{
    struct look l = {.low = (double)INFINITY, .high = -(double)INFINITY};
    n = drop_the_rest(values, n);
    if (n == 0)
        return (struct look){.low = 0, .high = 1};
    qsort(values, n, sizeof *values, by_size);
    size_t zeros = 0;
    for (size_t i = 0; i < n; i++) {
        l.low = fmin(l.low, values[i]);
        l.high = fmax(l.high, values[i]);
        zeros += values[i] == 0;
        if (l.smallest == 0 && values[i] > 0)
            l.smallest = values[i];
    }
    l.quarter = zeros < n ? fabs(values[zeros + (n - zeros) / 4]) : 0;
    l.median = zeros < n ? fabs(values[zeros + (n - zeros) / 2]) : 0;
    l.largest = fmax(fabs(l.low), fabs(l.high));
    return l;
}

static double power_below(double x)
{
    return pow(10, floor(log10(x) + 1e-9));
}

/* Both ends are a little apart even when all values are one. */
static void open_up(double *low, double *high)
{
    if (*low < *high)
        return;
    double half = *low == 0 ? 1 : fabs(*low) / 2;
    *low -= half;
    *high += half;
}

static bool wants_decades(const struct look *l, const struct shade_wish *wish)
{
    if (wish->has_scale)
        return wish->scale != SCALE_LINEAR;
    double largest = wish->has_range ? fmax(fabs(wish->low), fabs(wish->high)) : l->largest;
    if (wish->criterion.kind == CRITERION_TRACE && wish->criterion.decisive)
        return largest > LARGE_TRACE * wish->criterion.level;
    return l->median > 0 && largest / l->median > MANY_DECADES;
}

static enum scale_kind kind_of(const struct shade *s, const struct look *l,
                               const struct shade_wish *wish)
{
    if (!wants_decades(l, wish) || l->largest == 0)
        return SCALE_LINEAR;
    return s->low > 0 && s->criterion.kind == CRITERION_NONE ? SCALE_LOG : SCALE_SYMLOG;
}

static struct criterion find_criterion(const struct shade_wish *wish)
{
    bool applies = wish->criterion.decisive && (!wish->has_map || wish->map == COLOUR_STABILITY);
    return applies ? wish->criterion : (struct criterion){.kind = CRITERION_NONE};
}

static enum colour_map choose_map(const struct shade *s, const struct shade_wish *wish)
{
    if (s->criterion.kind != CRITERION_NONE)
        return COLOUR_STABILITY;
    if (wish->has_map && wish->map != COLOUR_STABILITY)
        return wish->map;
    if (wish->criterion.is_centred && s->scale.kind != SCALE_LOG)
        return COLOUR_CHAOS;
    double smaller = fmin(-s->low, s->high), largest = fmax(fabs(s->low), fabs(s->high));
    double enough = s->scale.kind == SCALE_SYMLOG ? s->scale.linear : BOTH_SIGNS * largest;
    return smaller > enough ? COLOUR_BLUES_REDS : COLOUR_VIRIDIS;
}

/* Returns the number of distinct values, or 0 unless they are few whole numbers. */
static size_t list_labels(const double *values, size_t n, struct shade_label label[COLOUR_LABELS])
{
    size_t count = 0;
    for (const double *x = values; x < values + n; x++) {
        size_t at = 0;
        while (at < count && label[at].value < *x)
            at++;
        if (!isfinite(*x) || (at < count && label[at].value == *x))
            continue;
        if (*x != floor(*x) || count == COLOUR_LABELS)
            return 0;
        memmove(label + at + 1, label + at, (count++ - at) * sizeof *label);
        label[at] = (struct shade_label){.value = *x + 0.0};
    }
    return count;
}

static bool has_own_colour(double label)
{
    return label >= 0 && label < COLOUR_LABELS;
}

/* A small number has the same colour in every figure. The others take the colours that are left. */
static void colour_labels(struct shade *s)
{
    bool is_taken[COLOUR_LABELS] = {};
    for (size_t k = 0; k < s->label_count; k++)
        if (has_own_colour(s->label[k].value))
            is_taken[(size_t)s->label[k].value] = true;
    unsigned spare = COLOUR_LABELS;
    for (struct shade_label *l = s->label; l < s->label + s->label_count; l++) {
        while (!has_own_colour(l->value) && is_taken[--spare])
            continue;
        l->colour = colour_of_label(has_own_colour(l->value) ? (unsigned)l->value : spare);
    }
}

void shade_choose(double *values, size_t n, const struct shade_wish *wish, struct shade *out)
{
    *out = (struct shade){.criterion = find_criterion(wish)};
    if (wish->criterion.has_labels && !wish->has_map && !wish->has_range && !wish->has_scale)
        out->label_count = list_labels(values, n, out->label);
    colour_labels(out);
    struct look l = look_at(values, n);
    out->low = wish->has_range ? wish->low : l.low;
    out->high = wish->has_range ? wish->high : l.high;
    bool is_flag = out->criterion.kind == CRITERION_FLAG;
    if (is_flag) {
        out->low = -1;
        out->high = 1;
    }
    /* All negative growth rates have one colour, so they get only a short part of the bar. */
    if (out->criterion.kind == CRITERION_GROWTH && !wish->has_range && out->high > 0)
        out->low = fmax(out->low, -STABLE_PART * out->high);
    open_up(&out->low, &out->high);
    struct scale *s = &out->scale;
    s->kind = is_flag ? SCALE_LINEAR : kind_of(out, &l, wish);
    if (s->kind == SCALE_LOG && !wish->has_range)
        out->low = fmax(out->low, l.quarter * DEEPEST);
    double largest = fmax(fabs(out->low), fabs(out->high));
    if (s->kind == SCALE_SYMLOG)
        s->linear = power_below(fmin(l.quarter > 0 ? l.quarter : largest, largest / 10));
    if (s->kind == SCALE_SYMLOG && out->criterion.kind == CRITERION_TRACE)
        s->linear = 1; /* smaller values are stable and need no colours */
    out->map = choose_map(out, wish);
    bool centred = out->map != COLOUR_VIRIDIS && out->map != COLOUR_CIVIDIS && s->kind != SCALE_LOG;
    s->lo = centred ? -largest : out->low;
    s->hi = centred ? largest : out->high;
    shade_fill(out);
}

void shade_fill(struct shade *shade)
{
    for (int i = 0; i < SHADE_COLOURS; i++) {
        double x = (double)i / (SHADE_COLOURS - 1);
        shade->colours[i] =
            shade->criterion.kind == CRITERION_FLAG ? colour_of_flag(x) : colour_at(shade->map, x);
    }
}

struct rgb shade_at(const struct shade *shade, double value)
{
    for (size_t k = 0; k < shade->label_count; k++)
        if (shade->label[k].value == value)
            return shade->label[k].colour;
    if (shade->label_count > 0 && has_own_colour(value)) /* it was not among the values */
        return colour_of_label((unsigned)value);
    if (criterion_is_stable(&shade->criterion, value))
        return COLOUR_STABLE;
    double at = scale_at(&shade->scale, value);
    if (shade->scale.kind == SCALE_LOG && value <= 0)
        at = 0;
    if (isnan(at))
        return COLOUR_NOT_DONE;
    return shade->colours[(int)(fmin(fmax(at, 0), 1) * (SHADE_COLOURS - 1) + 0.5)];
}

bool shade_is_unreliable(double value, float error)
{
    return isinf(error) && fabs(value) < (double)FLT_MAX;
}

const char *shade_name_unreliable(bool lacks_errors)
{
    return lacks_errors ? "limited" : "infinite error";
}
