/* See winding.h. On a piece of length h, a function differs from its chord by at most h^2/8 times
 * its second derivative. Pieces are halved until that proves a sign. */
#include "common/solver/floquet/winding.h"

#include <math.h>
#include <stdlib.h>

#define LENGTH_MIN 0x1p-20

struct sample {
    double x, value[2];
};

struct tracer {
    struct winding *winding;
    const struct winding_series *curve;
    double curvature[2];
};

/* Markov's inequality gives |T_k''| <= k^2 (k^2 - 1) / 3. */
static double bound_curvature(const struct winding_series *s)
{
    double sum = 0;
    for (size_t k = 2; k < s->terms; k++)
        sum += fabs(s->coefficient[k]) * (double)(k * k * (k * k - 1)) / 3;
    return sum;
}

/* Clenshaw's recurrence. */
static struct sample take_sample(const struct winding_series *curve, double x)
{
    struct sample s = {.x = x};
    for (size_t i = 0; i < 2; i++) {
        double b = 0, previous = 0;
        for (size_t k = curve[i].terms; k-- > 0;) {
            const double next = curve[i].coefficient[k] - previous + 2 * x * b;
            previous = b, b = next;
        }
        s.value[i] = b - x * previous;
    }
    return s;
}

/* Whether the curve stays in a half plane between two samples. The errors are doubled to cover the
 * rounding of those. */
static bool stays_within(const struct tracer *t, int half_plane, struct sample a, struct sample b)
{
    const unsigned i = (unsigned)half_plane % 2;
    const double sign = (unsigned)half_plane % 4 < 2 ? 1 : -1;
    const double margin = 2 * t->curve[i].error + t->curvature[i] * (b.x - a.x) * (b.x - a.x) / 8;
    return sign * a.value[i] > margin && sign * b.value[i] > margin;
}

/* Two pieces share a point, so their half planes are never opposite. */
static bool add_pieces(const struct tracer *t, struct sample a, struct sample b)
{
    static const int turn[] = {0, 1, -1, 2};
    struct winding *w = t->winding;
    const int last = w->count > 0 ? w->half_plane[w->count - 1] : 0;
    for (size_t k = 0; k < 4 && w->count < WINDING_PIECES_MAX; k++)
        if (stays_within(t, last + turn[k], a, b)) {
            w->count += k > 0 || w->count == 0;
            w->end[w->count - 1] = b.x;
            w->half_plane[w->count - 1] = last + turn[k];
            return true;
        }
    const struct sample middle = take_sample(t->curve, (a.x + b.x) / 2);
    return b.x - a.x > LENGTH_MIN && add_pieces(t, a, middle) && add_pieces(t, middle, b);
}

void winding_trace(struct winding *w, const struct winding_series curve[2], double x,
                   int half_plane)
{
    const struct tracer t = {w, curve, {bound_curvature(curve), bound_curvature(curve + 1)}};
    w->count = 0;
    if (!add_pieces(&t, take_sample(curve, -1), take_sample(curve, 1))) {
        w->count = 0;
        return;
    }
    const int turns = (int)round((half_plane - winding_find_half_plane(w, x)) / 4.0);
    for (size_t k = 0; k < w->count; k++)
        w->half_plane[k] += 4 * turns;
}

int winding_find_half_plane(const struct winding *w, double x)
{
    size_t k = 0;
    while (k + 1 < w->count && w->end[k] < x)
        k++;
    return w->half_plane[k];
}

int winding_from_zeros(double zeros, double v)
{
    const int count = (int)zeros;
    return (v > 0) == (count % 2 == 0) ? 2 * count + 1 : -2 * count - 1;
}

double winding_to_zeros(int half_plane, double v)
{
    const int zeros = abs(half_plane) / 2;
    const bool is_before_zero = (half_plane * v > 0) != (zeros % 2 == 0);
    return zeros > 0 && half_plane % 2 == 0 && is_before_zero ? zeros - 1 : zeros;
}
