/* Problems with up to 160,000 radians of phase: large a, and large q, where K = u + a v + q w
 * changes its sign. Their tables show what a solver keeps of so many oscillations, and how it gets
 * through turning points and barriers. */
#include "tests/truth/problems.h"

static struct taylor rescaled(quad x, quad s, struct taylor y)
{
    return add(constant(x), scale(s, y));
}

/* A wave that is long compared to all oscillations; damped. */
static void fast_affine(quad t0, double middle, const struct taylor *y, struct coefficients *out)
{
    (void)middle, (void)y;
    out->w = cosine(linear(2, 0, t0));
    out->u = scale(1000, sine(linear(1, 0, t0)));
    out->v = rescaled(1, 0.25, cosine(linear(3, 0, t0)));
    out->damping = rescaled(0.125, 0.0625, sine(linear(1, 0, t0)));
}

#define COS2T(about_, limit)                                                                       \
    .about = about_, .equation = "z'' + (a + q*cos(2*t))*z = 0", .q = {0, (limit) / 10, 21},       \
    .a = {(limit) / 2, (limit), 51}, .last = 10, .coefficients = w_is_cos2t, .fast = 1

const struct problem fast_problems[] = {
    {.name = "fast_1e2", COS2T("w(t) = cos(2t); a to 100.", 1e2)},
    {.name = "fast_1e4", COS2T("w(t) = cos(2t); a to 1e4.", 1e4)},
    {.name = "fast_1e6", COS2T("w(t) = cos(2t); a to 1e6.", 1e6)},
    {.name = "fast_1e8", COS2T("w(t) = cos(2t); a to 1e8.", 1e8)},
    {.name = "fast_driven",
     .about = "y'' + (4 + sin 3t) y = 0, y(0)=1, y'(0)=0; w = y; a to 1e6, large q.",
     .background = "y'' + (4 + sin(3*t))*y = 0",
     .equation = "z'' + (a + q*y)*z = 0",
     .q = {-4e5, 4e5, 21},
     .a = {6e5, 1e6, 51},
     .last = 10,
     .y_start = {1, 0},
     .f = stiff_f,
     .coefficients = w_is_y,
     .fast = 1},
    {.name = "fast_spline",
     .about = "w is the natural cubic spline through a rough table; a to 1e6.",
     .q = {-1e5, 1e5, 21},
     .a = {2e5, 1e6, 51},
     .last = 7.6,
     .equation = "z'' + (a + q*W(t))*z = 0",
     .coefficients = spline,
     .breaks = spline_breaks,
     .fast = 1},
    {.name = "fast_turn",
     .about = "w(t) = cos(2t), q up to 30 a and negative a: turning points and barriers.",
     .equation = "z'' + (a + q*cos(2*t))*z = 0",
     .q = {-2e5, 3e5, 31},
     .a = {-1e4, 5e5, 61},
     .last = 3,
     .coefficients = w_is_cos2t,
     .points = 200,
     .fast = 1},
    {.name = "fast_affine",
     .about = "w = cos 2t, u = 1000 sin t, v = 1 + cos(3t)/4, damping (2 + sin t)/16; a to 1e6.",
     .equation = "z'' + (2 + sin(t))/16*z' + "
                 "(1000*sin(t) + a*(1 + cos(3*t)/4) + q*cos(2*t))*z = 0",
     .q = {-1e5, 1e5, 21},
     .a = {1e4, 1e6, 51},
     .last = 6,
     .coefficients = fast_affine,
     .fast = 1},
};

const int fast_problem_count = sizeof fast_problems / sizeof *fast_problems;
