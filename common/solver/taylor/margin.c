/* See margin.h. */
#include "common/solver/taylor/margin.h"

#include "common/base/arena.h"
#include "common/base/extremes.h"
#include "common/numeric/root.h"
#include <math.h>

#define LOOKS_MAX 400
/* Usual searches end sooner. With subnormal coefficients a full one takes milliseconds. */
#define LOOKS_PER_POLL 64

/* A term that is smaller than e^-30 is invisible in a series, so the argument of exp may rise by no
 * more in one step, unless exp underflows. */
#define RISE_MAX  30.0
#define RISE_FROM (-700.0)
#define RISE_TO   710.0 /* an exp that has overflowed is unused, or ends the integration */
/* A divisor or the argument of a root may fall to this fraction in one step. */
#define FALL_MAX 1e-3
/* tanh is 1 beyond EDGE, and 1 - tanh has few correct digits beyond EDGE_END. There its argument
 * may fall by EDGE_MAX in one step. */
#define EDGE     18.0
#define EDGE_END 6.0
#define EDGE_MAX 3.0

#define TANGENCY   16.0 /* a crossing is unclear if it may turn back within so many remainders */
#define SAFE_SHARE 0.7  /* of the time to an unclear crossing; the next series is accurate there */

#define SLOPE_CHANGE_MAX 1e-3 /* relative, within the rounding error of a simple zero */

#define SIMPLE_RATIO 8.0     /* see nears_simple_zero */
#define DOUBLE_ZERO  0x1p-30 /* of the value at the start: a lower minimum counts as zero */

#define POLE_MIN 0x1p-49 /* a weaker pole may be the rounding error of a removable singularity */

/* A level that the argument only touches is no bound, although rounding errors may cross it. */
struct bound margin_floor_bound(struct graph_range range, double side, bool upper)
{
    if (upper)
        return (struct bound){side + 1 >= range.high ? 0 : -1, side + 1};
    return (struct bound){side <= range.low ? 0 : 1, side};
}

static inline struct bound bound_rise(double x, double x_max)
{
    const double level = find_greater(x + RISE_MAX, RISE_FROM);
    return (struct bound){x > x_max ? 0 : -1, x < RISE_FROM / FALL_MAX ? FALL_MAX * x : level};
}

static inline struct bound bound_mark(enum graph_op kind, double x)
{
    double sign = x < 0 ? -1.0 : 1.0;
    if (graph_marks_zero(kind))
        return (struct bound){sign, FALL_MAX * x};
    if (kind != GRAPH_EDGE)
        return bound_rise(x, kind == GRAPH_EXPONENT ? RISE_TO : INFINITY);
    sign = fabs(x) > EDGE_END ? sign : 0;
    return (struct bound){sign, sign * find_lesser(fabs(x) - EDGE_MAX, EDGE)};
}

void margin_bound_marks(enum graph_op kind, size_t lanes, const double *argument,
                        const double *ceiling, double *restrict sign, double *restrict level)
{
    for (size_t k = 0; k < lanes; k++) {
        const struct bound b =
            ceiling != NULL ? (struct bound){-1, ceiling[k]} : bound_mark(kind, argument[k]);
        sign[k] = b.sign;
        level[k] = b.level;
    }
}

double margin_value(const struct margin *m, double s)
{
    double sum = 0;
    for (int i = m->terms - 1; i >= 0; i--)
        sum = sum * s + m->c[i];
    return sum;
}

double margin_slope(const struct margin *m, double s)
{
    double sum = 0;
    for (int i = m->terms - 1; i > 0; i--)
        sum = sum * s + i * m->c[i];
    return sum;
}

double margin_curvature(const struct margin *m, double s)
{
    double sum = 0;
    for (int i = m->terms - 1; i > 1; i--)
        sum = sum * s + i * (i - 1) * m->c[i];
    return sum;
}

struct margin margin_create(const double *argument, size_t stride, int terms, struct bound bound,
                            double h)
{
    struct margin m = {.terms = terms};
    for (int i = 0; i < terms; i++)
        m.c[i] = bound.sign * (argument[(size_t)i * stride] - (i == 0 ? bound.level : 0));
    for (int i = terms - 1; i > 1; i--)
        m.bend = m.bend * h + i * (i - 1) * fabs(m.c[i]);
    for (int i = terms - 1; i > 2; i--)
        m.third = m.third * h + i * (i - 1) * (i - 2) * fabs(m.c[i]);
    for (int i = terms - 1; i >= 0; i--)
        m.noise = m.noise * h + 0x1p-50 * fabs(argument[(size_t)i * stride]);
    return m;
}

struct scaled_margin {
    const struct margin *margin;
    double unit; /* of time */
};

static struct root_tangent evaluate_tangent(const void *scaled, double x)
{
    const struct scaled_margin *s = scaled;
    return (struct root_tangent){margin_value(s->margin, x * s->unit),
                                 margin_slope(s->margin, x * s->unit) * s->unit};
}

/* The margin is negative at `to` but not at `from`. A power of two scales the times exactly. */
static double find_root(const struct margin *m, double from, double to)
{
    int exponent;
    const double high = frexp(to, &exponent);
    const struct scaled_margin s = {m, ldexp(1, exponent)};
    const struct root_bracket b = {from / s.unit, high, false};
    return s.unit * root_refine(evaluate_tangent, &s, b, root_middle(b), 0);
}

/* In a long step the bounds on the derivatives are far too large. That on the third one then needs
 * fewer bisections to find a narrow dip. */
double margin_exit(struct margin *m, double from, double to)
{
    double x = 0.5 * (from + to), r = 0.5 * (to - from), f = 0, slope = 0, half_bend = 0;
    for (int i = m->terms - 1; i >= 0; i--) {
        half_bend = half_bend * x + slope;
        slope = slope * x + f;
        f = f * x + m->c[i];
    }
    double bend = find_lesser(2 * fabs(half_bend) + m->third * r, m->bend);
    if (f > r * (fabs(slope) + 0.5 * bend * r))
        return -1;
    if (fabs(slope) > bend * r || bend == 0 || ++m->looks > LOOKS_MAX) { /* it is monotonic */
        if (margin_value(m, to) >= (m->looks > LOOKS_MAX ? -m->noise : 0))
            return -1;
        return margin_value(m, from) < 0 ? from : find_root(m, from, to);
    }
    if (m->looks % LOOKS_PER_POLL == 0)
        cancel_poll();
    double first = margin_exit(m, from, x);
    return first >= 0 ? first : margin_exit(m, x, to);
}

double margin_next_exit(struct margin *m, double h)
{
    double from = 0;
    double soon = m->c[0] < 0 && m->terms > 1 ? -2 * m->c[0] / m->c[1] : 0;
    if (soon > 0 && soon < MARGIN_SOON * h && margin_value(m, soon) >= 0) {
        from = soon; /* usually it is negative by a rounding error */
    } else if (soon > 0) {
        struct margin outside = *m;
        for (int i = 0; i < m->terms; i++)
            outside.c[i] = -m->c[i];
        from = margin_exit(&outside, 0, h);
        if (from < 0)
            return margin_value(m, h) < -m->noise ? 0 : -1;
        if (margin_value(m, 0.5 * from) < 2 * m->c[0] - m->noise)
            return 0; /* it falls first, as after a rest on its level */
        from += 0x1p-50 * h;
    }
    return from < h ? margin_exit(m, from, h) : -1;
}

/* The truncation error is taken as twice the last two terms. */
static double find_remainder(const struct margin *m, double s)
{
    double sum = 2 * (fabs(m->c[m->terms - 1]) * s + fabs(m->c[m->terms - 2]));
    for (int i = 2; i < m->terms; i++)
        sum *= s;
    return sum;
}

double margin_find_safe_step(const struct margin *m, double exit, double h)
{
    double to = exit >= 0 ? exit : h, remainder = find_remainder(m, to);
    if (!(remainder > m->noise))
        return -1;
    double slope = margin_slope(m, to);
    if (exit >= 0 && slope * slope > TANGENCY * m->bend * remainder)
        to *= 0.9;
    struct margin lowest = *m;
    for (int i = m->terms - 2; i < m->terms; i++)
        lowest.c[i] -= 2 * fabs(m->c[i]);
    lowest.bend *= 3;
    lowest.third *= 3;
    lowest.looks = 0;
    double from = to / 4; /* before that, the remainder is negligible */
    double at = margin_value(&lowest, from) > 0 ? margin_exit(&lowest, from, to) : -1;
    return at >= 0 ? SAFE_SHARE * at : -1;
}

/* Whether the zero that follows the time s is a simple one. Near a multiple zero, the square of the
 * slope is at most twice the value times the second derivative. */
static bool nears_simple_zero(const struct margin *m, double s)
{
    const double slope = margin_slope(m, s), bend = margin_curvature(m, s);
    return slope < 0 && -slope >= SIMPLE_RATIO * bend * (margin_value(m, s) / -slope);
}

struct zero margin_find_zero(struct margin m, enum graph_op kind, double fall, double end, double h)
{
    const bool is_simple = nears_simple_zero(&m, fall);
    const bool is_passable = is_simple || kind == GRAPH_REMOVABLE;
    if (!is_simple && is_passable)
        m.c[0] *= 1 - DOUBLE_ZERO; /* rounding or truncation may have lifted it */
    const double at = is_passable || end <= h ? margin_exit(&m, 0, h) : -1;
    if (at >= (1 - 1e-6) * end)
        return (struct zero){ZERO_CUT_OFF, at};
    return (struct zero){at >= 0 && is_passable ? ZERO_PASSABLE : ZERO_NONE, at};
}

int margin_shows_pole(const double *series, size_t stride, int last, double zero, double noise)
{
    double residue = last * fabs(series[(size_t)last * stride]);
    for (int i = 0; i < last; i++)
        residue *= zero;
    return residue > POLE_MIN * (fabs(series[0]) + noise);
}
