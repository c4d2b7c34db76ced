/* See series_check.h. A peak of Gaussian shape is seen by the double's last digit up to six of its
 * widths away, so that places a 4096th of the span apart find all that are wider than a 50,000th.
 */
#include "common/hill/drive/series_check.h"

#include "common/base/search.h"
#include <float.h>
#include <math.h>

#define ROOM    64
#define OFFSET  0.38196601125010515 /* of the first place, in strides: the golden section */
#define ALLOWED 32.0                /* roundings: an interpolant magnifies those of its samples */

/* From a stop on, places at L 2^-k; the points of a series begin at L 2^-7.6. */
#define NEAREST  36
#define FARTHEST 6
#define LAST_GAP 0x1p-7

#define STOP_ROUNDING (4 * DBL_EPSILON) /* relative; any nearer place may lie beyond the jump */

#define FLATNESS 1e-5 /* relative: a plateau changes no more than that within its width */

struct places {
    double t[ROOM], share[ROOM]; /* share: of the segment, how much a place speaks for at most */
    size_t n;
    double plateau; /* places with a smaller share may lie on the plateau of a touch */
};

/* Compares at the first n places. */
static int compare_places(const struct series_check *check, const struct places *p, size_t n,
                          struct deviation *seen, struct err *err)
{
    double value[ROOM], error[ROOM], noise[ROOM], x[ROOM] = {0}, series[ROOM];
    if (n > 0 && check->fn(check->arg, n, p->t, value, error, noise, err) != 0)
        return -1;
    for (size_t i = 0; i < n; i++)
        x[i] = ((p->t[i] - check->t0) - (check->t1 - p->t[i])) / (check->t1 - check->t0);
    legendre_eval_batch(check->coef, check->n, n, x, series);
    for (size_t i = 0; i < n; i++) {
        double off = fabs(value[i] - series[i]);
        const double height = fabs(value[n - 1] - series[n - 1]);
        if (p->share[i] < p->plateau && fabs(off - height) <= FLATNESS * height)
            continue;
        seen->size = fmax(seen->size, p->share[i] * fabs(value[i]));
        if (off > ALLOWED * (check->rounding + (error[i] + noise[i])))
            seen->off = fmax(seen->off, p->share[i] * off);
    }
    return 0;
}

static void add_place(const struct series_check *check, double t, double share, struct places *p)
{
    if (!(t > check->t0 && t < check->t1))
        return;
    p->t[p->n] = t;
    p->share[p->n++] = share;
}

static int is_stop(const struct curve_span *s, double t)
{
    return t == s->from || t == s->to ||
           curve_next_stop(s->stops, s->stop_count, nextafter(t, -INFINITY), s->to) == t;
}

/* The width of the plateau to ignore at this time, or 0. */
static double find_plateau(const struct touches *all, double t)
{
    const size_t at = SEARCH_FIRST(0, all->count, i, all->list[i].t + all->list[i].width < t);
    if (at == all->count)
        return 0;
    return all->list[at].t - all->list[at].width < t ? all->list[at].width : 0;
}

/* What a function does there may be infinite, and yet next to nothing in an integral. And
 * t^2/(1 - cos(t)) is 2 for all that matters, but 0/0 in doubles where t is small: where it fails,
 * nobody looks closer than where it does not. */
static void look_near(const struct series_check *check, double end, double length,
                      struct deviation *seen)
{
    struct places p = {.plateau = 2 * find_plateau(&check->span->touches, end) / fabs(length)};
    for (int k = FARTHEST; k <= NEAREST && fabs(ldexp(length, -k)) > STOP_ROUNDING * fabs(end); k++)
        add_place(check, end + ldexp(length, -k), ldexp(1, 1 - k), &p);
    for (size_t n = p.n; n > 0 && compare_places(check, &p, n, seen, NULL) != 0;)
        n /= 2;
}

static int look_between(const struct series_check *check, struct deviation *seen, struct err *err)
{
    double from = check->span->from, stride = (check->span->to - from) / SERIES_CHECK_PLACES, t;
    struct places p = {.n = 0};
    if (check->t1 - check->t0 <= GAUSS_MAX * stride)
        return 0;
    for (double k = ceil((check->t0 - from) / stride - OFFSET);
         (t = from + (k + OFFSET) * stride) < check->t1; k++) {
        add_place(check, t, 1, &p);
        if (p.n == ROOM) {
            if (compare_places(check, &p, p.n, seen, err) != 0)
                return -1;
            p.n = 0;
        }
    }
    return compare_places(check, &p, p.n, seen, err);
}

/* A peak that the next segment has may rise after the last point of this one. */
static void look_at(const struct series_check *check, double end, struct deviation *seen)
{
    const struct places p = {.t = {end}, .share = {LAST_GAP}, .n = 1};
    compare_places(check, &p, 1, seen, NULL); /* where it has no value it is closed in on anyway */
}

int series_check(const struct series_check *check, struct deviation *seen, struct err *err)
{
    *seen = (struct deviation){0, 0};
    if (is_stop(check->span, check->t0))
        look_near(check, check->t0, check->t1 - check->t0, seen);
    else
        look_at(check, check->t0, seen);
    if (is_stop(check->span, check->t1))
        look_near(check, check->t1, check->t0 - check->t1, seen);
    else
        look_at(check, check->t1, seen);
    return check->span->has_all_stops ? 0 : look_between(check, seen, err);
}
