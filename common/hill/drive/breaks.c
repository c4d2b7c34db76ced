/* See breaks.h. An argument is a Legendre series between two joints. On an interval the series is
 * bounded by its value and slope in the middle and by how much it can bend: that leaves out
 * intervals without a zero, and tells those on which it goes one way. */
#include "common/hill/drive/breaks.h"

#include "common/base/arena.h"
#include "common/base/search.h"
#include "common/expr/interval.h"
#include "common/numeric/root.h"
#include <float.h>
#include <math.h>
#include <string.h>

#define NARROW  4e-5    /* of the whole time: checks (series_check.h) see what is wider */
#define TAILS   2.5     /* times as far as e^(-x^2) is sech(x)^2 seen */
#define LEAST   0x1p-32 /* of a segment: two zeros that are nearer are an extremum at zero */
#define SPILL   0x1p-20 /* beyond its ends a series is looked at: a zero at a joint has two sides */
#define DOUBLED 30      /* times at most a bracket is */
#define NOISE   1e3 /* times what is nothing: in shorter segments, beside poles, nothing is known */

#define TOUCH_ERRORS 4.0 /* an argument that is further from a level has left it */
#define TOUCH_ROOM   256 /* widths: the samples of a shorter segment may lie on the plateau */

/* Levels of one argument that are tried, for each break that is allowed. A segment's bounds include
 * some that it does not reach. */
enum { LEVELS_PER_BREAK = 16 };

void breaks_init(struct breaks *b)
{
    *b = (struct breaks){.cap = 16, .count_max = CURVE_SEGMENTS_MAX};
    b->t = mem_alloc(b->cap, sizeof *b->t);
    b->off = mem_alloc(b->cap, sizeof *b->off);
}

void breaks_fini(struct breaks *b)
{
    mem_free(b->t);
    mem_free(b->off);
    mem_free(b->touches.list);
    memset(b, 0, sizeof *b);
}

/* Returns whether there is a break within `near` of t. Sets its error to `off` if it is unknown. */
static bool update_near(struct breaks *b, double t, double off, double near)
{
    size_t at = SEARCH_FIRST(0, b->count, i, b->t[i] < t);
    size_t there = at < b->count && b->t[at] - t <= near ? at
                   : at > 0 && t - b->t[at - 1] <= near  ? at - 1
                                                         : b->count;
    if (there < b->count && b->off[there] == BREAKS_OFF_UNKNOWN)
        b->off[there] = off;
    return there < b->count;
}

void breaks_add(struct breaks *b, double t, double off, double near)
{
    if (update_near(b, t, off, near))
        return;
    size_t at = SEARCH_FIRST(0, b->count, i, b->t[i] < t);
    if (b->count == b->cap) {
        b->cap *= 2;
        b->t = mem_resize(b->t, b->cap, sizeof *b->t);
        b->off = mem_resize(b->off, b->cap, sizeof *b->off);
    }
    memmove(b->t + at + 1, b->t + at, (b->count - at) * sizeof *b->t);
    memmove(b->off + at + 1, b->off + at, (b->count - at) * sizeof *b->off);
    b->t[at] = t;
    b->off[at] = off;
    b->count++;
}

/* Adds all breaks of `more` in linear time. None of them is near one of b. */
static void merge_breaks(struct breaks *b, const struct breaks *more)
{
    size_t i = b->count, j = more->count;
    b->count += more->count;
    if (b->count > b->cap) {
        b->cap = b->count;
        b->t = mem_resize(b->t, b->cap, sizeof *b->t);
        b->off = mem_resize(b->off, b->cap, sizeof *b->off);
    }
    while (j > 0) {
        const bool is_own = i > 0 && b->t[i - 1] > more->t[j - 1];
        const struct breaks *from = is_own ? b : more;
        const size_t at = is_own ? --i : --j;
        b->t[i + j] = from->t[at];
        b->off[i + j] = from->off[at];
    }
}

/* ---- zeros of a series ---- */

struct series {
    double coef[GAUSS_MAX];
    int n;
};

static double value_of(const struct series *s, double x)
{
    return legendre_eval(s->coef, s->n, x);
}

/* P_k' = (2k - 1) P_{k-1} + (2k - 5) P_{k-3} + ... */
static struct series slope_of(const struct series *s)
{
    struct series out = {.n = s->n - 1};
    for (int k = 0; k < out.n; k++)
        for (int j = k + 1; j < s->n; j += 2)
            out.coef[k] += (2 * k + 1) * s->coef[j];
    return out;
}

/* A bound of |s| on [-1, 1]. */
static double bound_of(const struct series *s)
{
    double sum = 0;
    for (int k = 0; k < s->n; k++)
        sum += fabs(s->coef[k]);
    return sum;
}

struct zeros {
    const struct series *value, *slope;
    double bend; /* bound of the second derivative */
    double x[GAUSS_MAX];
    int count;
    size_t intervals; /* examined so far */
};

static double evaluate_series(const void *series, double x)
{
    return value_of(series, x);
}

static void find_zeros(struct zeros *z, double from, double to)
{
    double x = from + (to - from) / 2, r = (to - from) / 2;
    double value = value_of(z->value, x), slope = value_of(z->slope, x);
    if (z->count == GAUSS_MAX || fabs(value) > r * (fabs(slope) + 0.5 * z->bend * r) || r < LEAST)
        return;
    if (slope == 0 && z->bend * r == 0) /* it has underflowed to a constant */
        return;
    /* Near a zero of high order, the bound on the curvature excludes only tiny intervals. */
    const bool is_exhausted = ++z->intervals > 20000 && r < 0x1p-10;
    if (fabs(slope) <= z->bend * r && !is_exhausted) {
        cancel_poll();
        find_zeros(z, from, x);
        find_zeros(z, x, to);
        return;
    }
    double first = value_of(z->value, from), last = value_of(z->value, to);
    if ((first < 0) != (last < 0))
        z->x[z->count++] = root_middle(root_bisect(
            evaluate_series, z->value, (struct root_bracket){from, to, last > first}, 0x1p-53));
}

static struct zeros zeros_of(const struct series *value, const struct series *slope)
{
    struct series bend = slope_of(slope);
    struct zeros z = {.value = value, .slope = slope, .bend = bound_of(&bend)};
    if (isfinite(z.bend)) /* otherwise no interval could be excluded */
        find_zeros(&z, -1 - SPILL, 1 + SPILL);
    return z;
}

/* ---- an argument ---- */

struct search {
    struct breaks *known;
    struct breaks found; /* new ones, kept apart so that they are added near the end of a list */
    struct function argument;
    const struct term_switch *s;
    double from, to, near, narrow; /* the whole time, what of it is nothing, and what is little */
    const struct segment *at;      /* of the argument's curve, ... */
    struct series value, slope, bend;
    size_t levels;      /* tried so far */
    bool jumps;         /* the function does so at the levels */
    struct value_range range; /* of the argument */
};

static double time_of(const struct search *s, double x)
{
    return s->at->t0 + (s->at->t1 - s->at->t0) * (0.5 + 0.5 * x);
}

/* Its value less a level; 0 where it has none. */
static double value_at(struct search *s, double t, double level, double *off)
{
    double value = level, error = 0, noise = 0;
    (void)function_eval(&s->argument, 1, &t, &value, &error, &noise, NULL);
    *off = error + noise;
    return value - level;
}

static void note_break(struct search *s, double t, double off)
{
    if (t - s->from > s->near && s->to - t > s->near && !update_near(s->known, t, off, s->near))
        breaks_add(&s->found, t, off, s->near);
}

static bool has_room(const struct search *s)
{
    return s->known->count + s->found.count <= s->known->count_max;
}

struct side {
    struct search *search;
    double level, sign;
    double *off; /* receives the error of the last value */
};

/* Positive on the side of the level that has the given sign. */
static double measure_side(const void *side, double t)
{
    const struct side *s = side;
    return s->sign * value_at(s->search, t, s->level, s->off);
}

/* Finds the first time on the far side of a crossing near t. There is none where the series has two
 * zeros by a rounding and the argument touches the level. */
static void place_crossing(struct search *s, double t, double level, double slope)
{
    double reach = s->near, from = t, to = t, first = 0, last = 0, off = 0;
    for (int i = 0; i < DOUBLED && !(first * last < 0); i++) {
        from = fmax(t - reach, s->from);
        to = fmin(t + reach, s->to);
        first = value_at(s, from, level, &off);
        last = value_at(s, to, level, &off);
        reach *= 2;
    }
    if (!(first * last < 0))
        return;
    const struct side side = {s, level, first, &off};
    to = root_bisect(measure_side, &side, (struct root_bracket){from, to, false}, 0).high;
    note_break(s, to, off / slope + DBL_EPSILON * fabs(to));
}

/* Breaks are where the argument crosses a level; a feature is narrow where it does so steeply. */
static void find_crossings(struct search *s, double level)
{
    double half = (s->at->t1 - s->at->t0) / 2;
    struct series value = s->value;
    value.coef[0] -= level;
    struct zeros z = zeros_of(&value, &s->slope);
    for (int i = 0; i < z.count; i++) {
        double slope = fabs(value_of(&s->slope, z.x[i])) / half;
        if (s->s->kind == SWITCH_BREAK || slope * s->narrow > TAILS)
            place_crossing(s, time_of(s, z.x[i]), level, slope);
    }
}

/* The nearest level to a value. */
static double nearest_level(const struct term_switch *s, double value)
{
    return s->every > 0 ? s->at + s->every * floor((value - s->at) / s->every + 0.5) : s->at;
}

static bool is_on_level(struct search *s, double t, double level)
{
    double off;
    const double distance = fabs(value_at(s, fmin(fmax(t, s->from), s->to), level, &off));
    return distance <= TOUCH_ERRORS * off;
}

/* Lists an extremum at t if rounding keeps the argument on the level on both sides of it. */
static void note_touch(struct search *s, double t, double level)
{
    struct touches *all = &s->known->touches;
    double width = s->near;
    while (width < s->to - s->from && is_on_level(s, t - width, level) &&
           is_on_level(s, t + width, level))
        width *= 2;
    if (width < NOISE * s->near || width >= s->to - s->from)
        return;
    note_break(s, t, 0);
    const size_t at = SEARCH_FIRST(0, all->count, i, all->list[i].t < t);
    if ((all->count & (all->count - 1)) == 0)
        all->list = mem_resize(all->list, 2 * all->count + 1, sizeof *all->list);
    memmove(all->list + at + 1, all->list + at, (all->count++ - at) * sizeof *all->list);
    all->list[at] = (struct touch){fmin(fmax(t, s->from), s->to), width,
                                   level <= s->range.low || level >= s->range.high};
}

/* An extremum is a kink where it touches a level, as in sqrt(x^2), and narrow where the argument
 * has doubled its distance soon. */
static void find_extrema(struct search *s)
{
    double half = (s->at->t1 - s->at->t0) / 2;
    struct zeros z = zeros_of(&s->slope, &s->bend);
    for (int i = 0; i < z.count; i++) {
        double value = value_of(&s->value, z.x[i]), bend = fabs(value_of(&s->bend, z.x[i])) / 2;
        double far = s->s->kind == SWITCH_BREAK ? fabs(value - nearest_level(s->s, value)) : 1;
        if (far * half * half < bend * s->narrow * s->narrow)
            note_break(s, time_of(s, z.x[i]), 0);
        if (s->jumps)
            note_touch(s, time_of(s, z.x[i]), nearest_level(s->s, value));
    }
}

/* Whether the segment has more crossings than a curve can have, closer together than two times can
 * be told apart. */
static int is_too_dense(const struct search *s)
{
    double crossings = fabs(value_of(&s->value, 1) - value_of(&s->value, -1)) / s->s->every;
    return crossings > CURVE_SEGMENTS_MAX && crossings * s->near > s->at->t1 - s->at->t0;
}

/* Crossings of equally spaced levels between low and high, in the order of time if the argument is
 * monotonic. Returns -1 where they cannot be listed. */
static int find_levels(struct search *s, double low, double high)
{
    const struct term_switch *w = s->s;
    if (is_too_dense(s))
        return -1;
    const bool falls = value_of(&s->value, 1) < value_of(&s->value, -1);
    const double step = falls ? -1 : 1;
    for (double n = falls ? floor((high - w->at) / w->every) : ceil((low - w->at) / w->every);
         (falls ? w->at + n * w->every >= low : w->at + n * w->every <= high) && has_room(s);
         n += step) {
        if (++s->levels > LEVELS_PER_BREAK * s->known->count_max || n + step == n)
            return -1;
        cancel_poll();
        find_crossings(s, w->at + n * w->every);
    }
    return 0;
}

static int search_segment(struct search *s, const struct curve *c, size_t k)
{
    const struct term_switch *w = s->s;
    s->at = &c->segments[k];
    s->value = (struct series){.n = (int)s->at->n};
    memcpy(s->value.coef, c->coef + s->at->at, s->at->n * sizeof(double));
    s->slope = slope_of(&s->value);
    s->bend = slope_of(&s->slope);
    double most = bound_of(&s->value), rest = most - fabs(s->value.coef[0]);
    if (s->at->t1 - s->at->t0 < NOISE * s->near)
        return 0;
    if (rest <= CURVE_ROUNDING * most + s->at->error) {
        const double distance = fabs(s->value.coef[0] - nearest_level(w, s->value.coef[0]));
        s->known->rests_on_jump |=
            s->jumps && w->argument->inputs > 1 && distance <= CURVE_ROUNDING * most + s->at->error;
        return 0;
    }
    double low = s->value.coef[0] - rest, high = s->value.coef[0] + rest;
    if (!(w->every > 0)) {
        if (low <= w->at && w->at <= high)
            find_crossings(s, w->at);
    } else if (find_levels(s, low, high) != 0) {
        return -1;
    }
    if (has_room(s))
        find_extrema(s);
    return 0;
}

static int search_curve(struct search *s, const struct curve *c, struct err *err)
{
    for (size_t k = 0; k < c->count && has_room(s); k++) {
        cancel_poll();
        if (search_segment(s, c, k) == 0)
            continue;
        err_set(err, ERR_JOB_REFUSED, "the function has more than %d jumps or poles near t = %.9g",
                CURVE_SEGMENTS_MAX, s->at->t0);
        return err_hint(err, "check the arguments of functions such as mod, floor and tan, or "
                             "exclude that time from the time span");
    }
    return 0;
}

/* Searches the argument's curve in stretches of CURVE_SEGMENTS_MAX segments, so that a long one is
 * never held as a whole. What cannot be a curve to the end is refused with the function itself. */
static int search_argument(struct search *s, const struct gauss *g, struct err *err)
{
    struct curve_span span = {.from = s->from,
                              .to = s->to,
                              .stops = s->known->t,
                              .stop_count = s->known->count,
                              .has_all_stops = 1,
                              .touches = s->known->touches};
    int rc = 0;
    for (size_t count = 0; rc == 0 && span.from < s->to && has_room(s);) {
        struct curve c = {0};
        /* A curve that could not be completed is searched as far as it goes. */
        (void)curve_build(&c, g, function_eval, &s->argument, &span, NULL);
        rc = search_curve(s, &c, err);
        const bool continues = c.count > CURVE_SEGMENTS_MAX && count < s->known->count_max &&
                               !curve_exceeds_limit(&c, s->to, s->known->count_max - count);
        count += c.count;
        span.from = continues ? c.segments[c.count - 1].t1 : s->to;
        curve_fini(&c);
    }
    return rc;
}

int breaks_find(struct breaks *b, const struct function *f, const struct gauss *g, double from,
                double to, struct err *err)
{
    int rc = 0;
    struct term_switch *list AUTO_FREE = term_list_switches(f->term);
    for (size_t i = 0; list[i].argument != NULL; i++) {
        const struct term_switch w = list[i];
        if (rc != 0) {
            term_destroy(w.argument);
            continue;
        }
        struct search s = {.known = b,
                           .argument = {.term = w.argument, .background = f->background},
                           .s = &w,
                           .from = from,
                           .to = to,
                           .near = 4 * DBL_EPSILON * fmax(fabs(from), fabs(to)),
                           .narrow = NARROW * (to - from),
                           .jumps = w.jumps,
                           .range = interval_find_touches(w.argument->graph, w.argument->node)};
        breaks_init(&s.found);
        /* Steps come in order: those within the argument have been looked at. */
        rc = search_argument(&s, g, err);
        merge_breaks(b, &s.found);
        breaks_fini(&s.found);
        term_destroy(w.argument);
    }
    return rc;
}

/* A plateau is an error if the exact argument may cross the level, or if the curve follows it. */
static void blur_touch(const struct touch *touch, struct function *f, struct curve *c)
{
    const double from = c->segments[0].t0, to = c->segments[c->count - 1].t1;
    for (int side = -1; side <= 1; side += 2) {
        const double t[] = {touch->t, touch->t + side * touch->width};
        double value[2], error[2], noise[2];
        if (fmin(t[0], t[1]) < from || fmax(t[0], t[1]) > to ||
            function_eval(f, 2, t, value, error, noise, NULL) != 0)
            continue;
        const struct segment *inner = &c->segments[curve_find(c, t[0] + (t[1] - t[0]) / 64, 0)];
        struct segment *s = &c->segments[curve_find(c, t[1], 0)];
        if (!touch->is_exact || inner->t1 - inner->t0 < TOUCH_ROOM * touch->width)
            s->error += fabs(value[1] - value[0]) * touch->width / (s->t1 - s->t0);
    }
}

void breaks_blur(const struct breaks *b, struct function *f, struct curve *c)
{
    for (size_t i = 0; i < b->touches.count && c->count > 0; i++)
        blur_touch(&b->touches.list[i], f, c);
    for (size_t i = 0; i < b->count && c->count > 0; i++) {
        size_t after = curve_find(c, b->t[i], 0);
        if (!(b->off[i] > 0) || after == 0 || c->segments[after].t0 != b->t[i])
            continue;
        struct segment *s = &c->segments[after], *before = s - 1;
        double jump = fabs(curve_eval(c, after, s->t0) - curve_eval(c, after - 1, s->t0));
        s->error += 0.5 * jump * b->off[i] / (s->t1 - s->t0);
        before->error += 0.5 * jump * b->off[i] / (before->t1 - before->t0);
    }
}
