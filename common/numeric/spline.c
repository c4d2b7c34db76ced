/* See spline.h. */
#include "common/numeric/spline.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/numeric/overshoot.h"
#include <math.h>
#include <string.h>

static double width_of(const struct knots *p, size_t k)
{
    return p->t[k + 1] - p->t[k];
}

static double slope_of(const struct knots *p, size_t k)
{
    return (p->w[k + 1] - p->w[k]) / width_of(p, k);
}

/* Three times the change of slope between two intervals that share a knot. */
static double slope_change(const struct knots *p, size_t left, size_t right)
{
    double before = (p->w[left + 1] - p->w[left]) * (1 / width_of(p, left));
    double after = (p->w[right + 1] - p->w[right]) * (1 / width_of(p, right));
    return 3 * (after - before);
}

/* Half of the second derivative at each knot: a symmetric tridiagonal system, which a period closes
 * to a ring, solved by its LDL' factors. A natural spline has 0 at both ends, a periodic one the
 * same there. */
static void solve_spline(const struct knots *p, int periodic, double *half)
{
    size_t last = p->n - 1;
    double *pivot AUTO_FREE = mem_alloc(3 * p->n, sizeof *pivot);
    double *next = pivot + p->n, *ring = next + p->n; /* row k's factors for knots k + 1 and last */
    double ring_pivot = 0, ring_bend = 0;
    for (size_t k = 1; k < last; k++) {
        double before = width_of(p, k - 1), after = width_of(p, k);
        double fill = k > 1 ? -ring[k - 1] * before : periodic ? before : 0;
        pivot[k] = 2 * (after + before) - before * next[k - 1];
        half[k] = slope_change(p, k - 1, k) - next[k - 1] * half[k - 1];
        if (k + 1 == last) { /* its next knot is the last one */
            next[k] = (after + fill) / pivot[k];
            break;
        }
        next[k] = after / pivot[k];
        ring[k] = fill / pivot[k];
        ring_pivot += pivot[k] * ring[k] * ring[k];
        ring_bend += ring[k] * half[k];
    }
    if (periodic) {
        size_t k = last - 1;
        pivot[last] =
            2 * (width_of(p, 0) + width_of(p, k)) - ring_pivot - pivot[k] * next[k] * next[k];
        half[last] = (slope_change(p, k, 0) - ring_bend - next[k] * half[k]) / pivot[last];
    }
    for (size_t k = last; k-- > 1;)
        half[k] = half[k] / pivot[k] - next[k] * half[k + 1] - ring[k] * half[last];
    half[0] = half[last];
}

static void fit_spline(const struct knots *p, int periodic, struct cubic *piece)
{
    double *half AUTO_FREE = mem_alloc(p->n, sizeof *half);
    solve_spline(p, periodic, half);
    for (size_t k = 0; k + 1 < p->n; k++) {
        double h = width_of(p, k);
        piece[k].b = slope_of(p, k) - h * (half[k + 1] + 2 * half[k]) / 3;
        piece[k].c = half[k];
        piece[k].d = (half[k + 1] - half[k]) / (3 * h);
    }
}

/* Slope at the knot between the intervals of m[0] and m[1], by the two on either side; `corner`
 * where each side is straight. */
static double akima_slope(const double *m, double corner)
{
    double left = fabs(m[0] - m[-1]), both = fabs(m[2] - m[1]) + left;
    return both == 0 ? corner : (1 - left / both) * m[0] + left / both * m[1];
}

/* Akima's spline: outliers stay local. */
static void fit_akima(const struct knots *p, struct cubic *piece)
{
    size_t count = p->n - 1;
    double *slopes AUTO_FREE = mem_alloc(count + 4, sizeof *slopes), *m = slopes + 2;
    for (size_t k = 0; k < count; k++)
        m[k] = slope_of(p, k);
    m[-1] = 2 * m[0] - m[1];
    m[-2] = 3 * m[0] - 2 * m[1];
    m[count] = 2 * m[count - 1] - m[count - 2];
    m[count + 1] = 3 * m[count - 1] - 2 * m[count - 2];
    for (size_t k = 0; k < count; k++) {
        double h = width_of(p, k);
        double from = akima_slope(m + k - 1, m[k]), to = akima_slope(m + k, m[k]);
        piece[k].b = from;
        piece[k].c = (3 * m[k] - 2 * from - to) / h;
        piece[k].d = (from + to - 2 * m[k]) / (h * h);
    }
}

/* Steffen's monotonic interpolation: no slope that makes a cubic overshoot its knots. */
static double steffen_slope(const struct knots *p, size_t knot)
{
    if (knot == 0 || knot == p->n - 1)
        return slope_of(p, knot == 0 ? 0 : knot - 1);
    double before = width_of(p, knot - 1), after = width_of(p, knot);
    double left = slope_of(p, knot - 1), right = slope_of(p, knot);
    double parabola = (left * after + right * before) / (before + after);
    double least = fmin(fabs(left), fmin(fabs(right), 0.5 * fabs(parabola)));
    return (left < 0) != (right < 0) ? 0 : copysign(2 * least, left);
}

struct cubic spline_make_hermite(double secant, const double slope[2], double width)
{
    return (struct cubic){slope[0], (3 * secant - 2 * slope[0] - slope[1]) / width,
                          (slope[0] + slope[1] - 2 * secant) / width / width};
}

static void fit_steffen(const struct knots *p, struct cubic *piece)
{
    for (size_t k = 0; k + 1 < p->n; k++) {
        const double slope[] = {steffen_slope(p, k), steffen_slope(p, k + 1)};
        piece[k] = spline_make_hermite(slope_of(p, k), slope, width_of(p, k));
    }
}

/* Finds the slopes of the natural spline that has Steffen's slope at each limited knot, and a
 * continuous second derivative at all others. The system is tridiagonal. */
static void solve_slopes(const struct knots *p, const bool *is_limited, double *slope)
{
    double *next AUTO_FREE = mem_alloc(p->n, sizeof *next); /* row k's factor for knot k + 1 */
    for (size_t k = 0; k < p->n; k++) {
        if (is_limited[k]) {
            slope[k] = steffen_slope(p, k);
            continue;
        }
        const double before = k > 0 ? 1 / width_of(p, k - 1) : 0;
        const double after = k + 1 < p->n ? 1 / width_of(p, k) : 0;
        const double pivot = 2 * (before + after) - (k > 0 ? before * next[k - 1] : 0);
        const double left = k > 0 ? before * (3 * slope_of(p, k - 1) - slope[k - 1]) : 0;
        slope[k] = (left + (k + 1 < p->n ? after * 3 * slope_of(p, k) : 0)) / pivot;
        next[k] = after / pivot;
    }
    for (size_t k = p->n - 1; k-- > 0;)
        slope[k] -= next[k] * slope[k + 1];
}

/* Limits the knots of the pieces that overshoot. Returns whether that has added any knot. */
static bool limit_pieces(const struct knots *p, const double *slope, bool *is_limited)
{
    const struct extent table = overshoot_find_extent(p->w, p->n);
    bool has_changed = false;
    for (size_t k = 0; k + 1 < p->n; k++) {
        const struct cubic piece = spline_make_hermite(slope_of(p, k), slope + k, width_of(p, k));
        if ((!is_limited[k] || !is_limited[k + 1]) && overshoot_occurs(p, k, piece, table))
            has_changed = is_limited[k] = is_limited[k + 1] = true;
    }
    return has_changed;
}

bool spline_overshoots(const struct knots *p)
{
    double *slope AUTO_FREE = mem_alloc(p->n, sizeof *slope);
    bool *is_limited AUTO_FREE = mem_alloc(p->n, sizeof *is_limited);
    solve_slopes(p, is_limited, slope);
    return limit_pieces(p, slope, is_limited);
}

/* Solving again also removes the ringing that a step has spread over the pieces around it. */
double *spline_find_bounded_slopes(const struct knots *p)
{
    enum { ROUNDS_MAX = 64 }; /* after them, all knots are limited; noise needs about ten */
    double *slope = mem_alloc(p->n, sizeof *slope);
    bool *is_limited AUTO_FREE = mem_alloc(p->n, sizeof *is_limited);
    int round = 0;
    do {
        cancel_poll();
        if (round++ == ROUNDS_MAX)
            memset(is_limited, true, p->n);
        solve_slopes(p, is_limited, slope);
    } while (limit_pieces(p, slope, is_limited));
    return slope;
}

static void fit_bounded(const struct knots *p, struct cubic *piece)
{
    double *slope AUTO_FREE = spline_find_bounded_slopes(p);
    for (size_t k = 0; k + 1 < p->n; k++)
        piece[k] = spline_make_hermite(slope_of(p, k), slope + k, width_of(p, k));
}

struct cubic *spline_fit(enum spline_kind kind, const struct knots *p)
{
    struct cubic *piece = mem_alloc(p->n, sizeof *piece);
    if (kind == SPLINE_AKIMA)
        fit_akima(p, piece);
    else if (kind == SPLINE_STEFFEN)
        fit_steffen(p, piece);
    else if (kind == SPLINE_BOUNDED)
        fit_bounded(p, piece);
    else
        fit_spline(p, kind == SPLINE_PERIODIC, piece);
    return piece;
}
