/* The problems of the tables. "driven", "mathieu" and "preheat" are the question's family; the
 * others were chosen to be unlike them: other spans, negative q, the general affine form, tables,
 * jumps, bound states, large a, long times, start values that depend on the point. */
#include "tests/truth/problems.h"

#include <math.h>
#include <stdio.h>

static struct taylor rescaled_sum(quad x, quad s, struct taylor y)
{
    return add(constant(x), scale(s, y));
}

/* --- the question's family --- */

static struct taylor driven_f(quad t0)
{
    return rescaled_sum(1, 0.3, cosine(linear(1.7, 0, t0)));
}

static struct taylor preheat_f(quad t0)
{
    return linear(0.05, 1, t0);
}

void w_is_y(quad t0, double middle, const struct taylor *y, struct coefficients *out)
{
    (void)t0, (void)middle;
    out->w = *y;
}

static void w_is_y2(quad t0, double middle, const struct taylor *y, struct coefficients *out)
{
    (void)t0, (void)middle;
    out->w = mul(*y, *y);
}

void w_is_cos2t(quad t0, double middle, const struct taylor *y, struct coefficients *out)
{
    (void)middle, (void)y;
    out->w = cosine(linear(2, 0, t0));
}

/* --- other y --- */

static struct taylor tilted_f(quad t0)
{
    return rescaled_sum(1.3, -0.5, sine(linear(0.9, 0, t0)));
}

static struct taylor blend_f(quad t0)
{
    return rescaled_sum(2, 1, cosine(linear(1, 0, t0)));
}

static void blend(quad t0, double middle, const struct taylor *y, struct coefficients *out)
{
    (void)t0, (void)middle;
    out->w = add(*y, scale(0.5, derivative(*y)));
}

struct taylor stiff_f(quad t0)
{
    return rescaled_sum(4, 1, sine(linear(3, 0, t0)));
}

/* --- the affine form --- */

static void affine(quad t0, double middle, const struct taylor *y, struct coefficients *out)
{
    (void)middle, (void)y;
    struct taylor c = cosine(linear(2, 0, t0));
    out->w = rescaled_sum(-0.25, 1, mul(c, mul(c, c)));
    out->u = linear(0.2, 0, t0);
    out->v = rescaled_sum(1, 0.3, cosine(linear(3, 0, t0)));
    out->damping = rescaled_sum(0.1, 0.05, sine(linear(1, 0, t0)));
}

/* --- tables --- */

enum { SPLINE_KNOTS = 33, POLYLINE_KNOTS = 34 };

static double spline_t(int i)
{
    return i * 0.25;
}

static double spline_w(int i)
{
    return (13 * i % 29 - 14) / 16.0;
}

static double polyline_t(int i)
{
    return i * 0.25 + 7 * i % 5 / 32.0;
}

static double polyline_w(int i)
{
    return (11 * i % 23 - 10) / 8.0;
}

static int knot_after(double (*knot)(int), int count, double t)
{
    int i = 1;
    while (i < count - 1 && knot(i) <= t)
        i++;
    return i;
}

static int knots_as_breaks(double (*knot)(int), int count, quad *at)
{
    for (int i = 0; i < count; i++)
        at[i] = knot(i);
    return count;
}

/* The natural cubic spline on equidistant knots: m[i] is its second derivative at knot i. */
static void spline_moments(quad *m)
{
    quad h = 0.25, diagonal[SPLINE_KNOTS], right[SPLINE_KNOTS];
    m[0] = m[SPLINE_KNOTS - 1] = 0;
    for (int i = 1; i < SPLINE_KNOTS - 1; i++) {
        diagonal[i] = 4;
        right[i] = 6 * ((quad)spline_w(i + 1) - 2 * (quad)spline_w(i) + spline_w(i - 1)) / (h * h);
        if (i > 1) {
            diagonal[i] -= 1 / diagonal[i - 1];
            right[i] -= right[i - 1] / diagonal[i - 1];
        }
    }
    for (int i = SPLINE_KNOTS - 2; i > 0; i--)
        m[i] = (right[i] - m[i + 1]) / diagonal[i];
}

void spline(quad t0, double middle, const struct taylor *y, struct coefficients *out)
{
    (void)y;
    quad m[SPLINE_KNOTS], h = 0.25;
    spline_moments(m);
    int i = knot_after(spline_t, SPLINE_KNOTS, middle) - 1;
    quad x = t0 - spline_t(i), w = spline_w(i), next = spline_w(i + 1);
    quad b = (next - w) / h - h * (2 * m[i] + m[i + 1]) / 6, c = m[i] / 2,
         d = (m[i + 1] - m[i]) / (6 * h);
    out->w = (struct taylor){
        {w + x * (b + x * (c + x * d)), b + x * (2 * c + 3 * x * d), c + 3 * x * d, d}};
}

int spline_breaks(quad *at)
{
    return knots_as_breaks(spline_t, SPLINE_KNOTS, at);
}

static void polyline(quad t0, double middle, const struct taylor *y, struct coefficients *out)
{
    (void)y;
    int i = knot_after(polyline_t, POLYLINE_KNOTS, middle) - 1;
    quad slope =
        ((quad)polyline_w(i + 1) - polyline_w(i)) / ((quad)polyline_t(i + 1) - polyline_t(i));
    out->w = linear(slope, polyline_w(i) - slope * polyline_t(i), t0);
}

static int polyline_breaks(quad *at)
{
    return knots_as_breaks(polyline_t, POLYLINE_KNOTS, at);
}

const char *problem_table(const struct problem *p)
{
    static char text[4096];
    int is_spline = p->coefficients == spline, at = 0;
    if (!is_spline && p->coefficients != polyline)
        return NULL;
    int count = is_spline ? SPLINE_KNOTS : POLYLINE_KNOTS;
    for (int row = 0; row < 2; row++) {
        double (*of)(int) =
            row == 0 ? is_spline ? spline_t : polyline_t : (is_spline ? spline_w : polyline_w);
        at += snprintf(text + at, sizeof text - (size_t)at, "%s\"%s\": [",
                       row == 0 ? "{\"table\": {" : ", ", row == 0 ? "t" : "w");
        for (int i = 0; i < count; i++)
            at +=
                snprintf(text + at, sizeof text - (size_t)at, "%s%.17g", i > 0 ? ", " : "", of(i));
        at += snprintf(text + at, sizeof text - (size_t)at, "]");
    }
    snprintf(text + at, sizeof text - (size_t)at, "}, \"interpolation\": \"%s\"}",
             is_spline ? "cspline" : "linear");
    return text;
}

/* --- jumps and kinks, decay, chirp, two frequencies --- */

/* |sin t| + (t >= 2.5) */
static void jumps(quad t0, double middle, const struct taylor *y, struct coefficients *out)
{
    (void)y;
    struct taylor s = sine(linear(1, 0, t0));
    out->w = add(scale(sin(middle) < 0 ? -1 : 1, s), constant(middle > 2.5));
}

static int jump_breaks(quad *at)
{
    at[0] = 2.5;
    at[1] = M_PIq;
    at[2] = 2 * M_PIq;
    return 3;
}

static void well(quad t0, double middle, const struct taylor *y, struct coefficients *out)
{
    (void)middle, (void)y;
    struct taylor t = linear(1, -6, t0);
    out->w = inverse(add(constant(1), mul(t, t)));
}

static void chirp(quad t0, double middle, const struct taylor *y, struct coefficients *out)
{
    (void)middle, (void)y;
    struct taylor t = linear(1, 0, t0);
    out->w = cosine(scale(0.5, mul(t, t)));
}

static void two_tones(quad t0, double middle, const struct taylor *y, struct coefficients *out)
{
    (void)middle, (void)y;
    out->w = add(cosine(linear(1, 0, t0)), scale(0.5, cosine(linear(1.618, 0, t0))));
}

static void mode_start(quad a, quad q, quad z[2])
{
    z[0] = 1 / sqrtq(2 * sqrtq(a));
    z[1] = q / 4 - sqrtq(sqrtq(a));
}

static void tilted_start(quad a, quad q, quad z[2])
{
    (void)a, (void)q;
    z[0] = 0.3;
    z[1] = -1.1;
}

#define DRIVEN_Y "y'' + (1 + 0.3*cos(1.7*t))*y = 0"
#define QUESTION                                                                                   \
    .q = {0, 4, 100}, .a = {-2, 7, 100}, .last = 157 * (10.0 / 200), .last_index = 157,            \
    .times = "{\"from\": 0, \"to\": 10, \"count\": 201}", .points = 200

const struct problem problems[] = {
    {.name = "driven",
     .about = "y'' + (1 + 0.3 cos(1.7 t)) y = 0, y(0)=1, y'(0)=0; w = y.",
     .background = DRIVEN_Y,
     .equation = "z'' + (a + q*y)*z = 0",
     .y_start = {1, 0},
     .f = driven_f,
     .coefficients = w_is_y,
     QUESTION},
    {.name = "mathieu",
     .about = "w(t) = cos(2t).",
     .equation = "z'' + (a + q*cos(2*t))*z = 0",
     .coefficients = w_is_cos2t,
     QUESTION},
    {.name = "preheat",
     .about = "y'' + (1 + 0.05 t) y = 0, y(0)=1, y'(0)=0; w = y^2.",
     .background = "y'' + (1 + 0.05*t)*y = 0",
     .equation = "z'' + (a + q*y^2)*z = 0",
     .y_start = {1, 0},
     .f = preheat_f,
     .coefficients = w_is_y2,
     QUESTION},
    {.name = "driven_40",
     .about = "As driven, to T = 40.",
     .background = DRIVEN_Y,
     .equation = "z'' + (a + q*y)*z = 0",
     .q = {0, 4, 100},
     .a = {-2, 7, 100},
     .last = 40,
     .y_start = {1, 0},
     .f = driven_f,
     .coefficients = w_is_y},
    {.name = "mathieu_long",
     .about = "w(t) = cos(2t), to T = 200.",
     .equation = "z'' + (a + q*cos(2*t))*z = 0",
     .q = {0, 4, 100},
     .a = {-2, 7, 100},
     .last = 200,
     .coefficients = w_is_cos2t},
    {.name = "tilted",
     .about = "y'' + (1.3 - 0.5 sin(0.9 t)) y = 0, y(-1)=0.4, y'(-1)=-0.7; w = y.",
     .background = "y'' + (1.3 - 0.5*sin(0.9*t))*y = 0",
     .equation = "z'' + (t > -0.5)*(a + q*y)*z = 0",
     .z = {"\"0.3 + 0.5*1.1\"", "-1.1"},
     .q = {-3, 1.5, 67},
     .a = {-1.5, 9, 83},
     .from = -0.5,
     .last = 7.25,
     .y_from = -1,
     .y_start = {0.4, -0.7},
     .f = tilted_f,
     .coefficients = w_is_y,
     .start = tilted_start},
    {.name = "blend",
     .about = "y'' + (2 + cos t) y = 0, y(0)=0.25, y'(0)=1; w = y + y'/2; negative q.",
     .background = "y'' + (2 + cos(t))*y = 0",
     .equation = "z'' + (a + q*(y + y'/2))*z = 0",
     .q = {-4, -0.25, 50},
     .a = {-2, 7, 100},
     .last = 9.3,
     .y_start = {0.25, 1},
     .f = blend_f,
     .coefficients = blend},
    {.name = "high",
     .about = "y'' + (4 + sin 3t) y = 0, y(0)=1, y'(0)=0; w = y; a to 2000.",
     .background = "y'' + (4 + sin(3*t))*y = 0",
     .equation = "z'' + (a + q*y)*z = 0",
     .q = {0, 50, 31},
     .a = {0, 2000, 101},
     .last = 10,
     .y_start = {1, 0},
     .f = stiff_f,
     .coefficients = w_is_y},
    {.name = "affine",
     .about = "w = cos(2t)^3 - 0.25, u = 0.2 t, v = 1 + 0.3 cos(3t), damping 0.1 + 0.05 sin t.",
     .equation = "z'' + (0.1 + 0.05*sin(t))*z' + "
                 "(0.2*t + a*(1 + 0.3*cos(3*t)) + q*(cos(2*t)^3 - 0.25))*z = 0",
     .q = {-2, 5, 40},
     .a = {-1, 12, 90},
     .last = 19,
     .coefficients = affine},
    {.name = "spline",
     .about = "w is the natural cubic spline through a rough table.",
     .q = {-5, 5, 61},
     .a = {-2, 10, 61},
     .last = 7.6,
     .equation = "z'' + (a + q*W(t))*z = 0",
     .coefficients = spline,
     .breaks = spline_breaks},
    {.name = "polyline",
     .about = "w is a polyline through a table of uneven times.",
     .q = {-5, 5, 61},
     .a = {-2, 10, 61},
     .last = 7.9,
     .equation = "z'' + (a + q*W(t))*z = 0",
     .coefficients = polyline,
     .breaks = polyline_breaks},
    {.name = "jumps",
     .about = "w = |sin t|, and 1 more from t = 2.5 on.",
     .equation = "z'' + (a + q*(abs(sin(t)) + step(t - 2.5)))*z = 0",
     .q = {-4, 8, 51},
     .a = {-6, 6, 71},
     .last = 7.7,
     .coefficients = jumps,
     .breaks = jump_breaks},
    {.name = "well",
     .about = "w = 1 / (1 + (t - 6)^2): a well that binds; a from -1.",
     .equation = "z'' + (a + q/(1 + (t - 6)^2))*z = 0",
     .q = {-6, 12, 73},
     .a = {-1, 3, 60},
     .last = 12,
     .coefficients = well},
    {.name = "chirp",
     .about = "w = cos(t^2/2).",
     .equation = "z'' + (a + q*cos(t^2/2))*z = 0",
     .q = {0, 60, 41},
     .a = {0, 100, 101},
     .last = 10.5,
     .coefficients = chirp},
    {.name = "mode",
     .about = "w = cos t + 0.5 cos(1.618 t); z(0) = 1/sqrt(2 sqrt(a)), z'(0) = q/4 - a^(1/4).",
     .equation = "z'' + (a + q*(cos(t) + 0.5*cos(1.618*t)))*z = 0",
     .z = {"\"1/sqrt(2*sqrt(a))\"", "\"q/4 - sqrt(sqrt(a))\""},
     .q = {-2, 6, 45},
     .a = {0.5, 30, 77},
     .last = 25,
     .coefficients = two_tones,
     .start = mode_start},
};

const int problem_count = sizeof problems / sizeof *problems;
