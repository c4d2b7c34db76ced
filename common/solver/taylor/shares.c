/* How large the last terms of a point's steps may be, as a share of the tolerance.
 *
 * What becomes of a step's error differs by orders of magnitude over a chart, as where damping
 * makes it fade. Points that are tried first tell: a plane through the logarithms of their errors
 * over the two axes. */
#include "common/simd/elementary.h"
#include "common/solver/taylor/internal.h"

#include <math.h>
#include <stdlib.h>

#define SHARE_SMALL 1e-4
#define SHARE_LARGE 20.0
#define TERM_MOST   1e-4    /* of the speed: what is known of a step's error holds for small ones */
#define ERROR_SMALL 0x1p-20 /* of what is allowed: less is as good */
#define EXCESS_EASY 1024    /* of an error: steps of order 20 must then be 30 % shorter */
#define GOAL        0.5     /* which most points stay below */

void shares_reset(struct ode *o)
{
    o->share = o->outputs->reduction_count > 0 ? 0.1 : 2; /* then all of each step matters */
    o->share_most = SHARE_LARGE;
    o->slope[0] = o->slope[1] = 0;
}

/* That of the chart's centre times a power of two: few of them differ. */
double shares_find(const struct ode *o, const double axis[2])
{
    double rise = 0;
    for (int i = 0; i < 2; i++)
        rise += o->slope[i] * (axis[i] - o->centre[i]);
    double share = ldexp(o->share, -(int)floor(find_lesser(find_greater(rise, -30), 30) + 0.5));
    return find_lesser(find_greater(share, SHARE_SMALL),
                       find_lesser(SHARE_LARGE, TERM_MOST / o->tolerance));
}

/* Logarithms of errors to base 2, of the same share. Returns how many there are. */
static size_t find_heights(const struct ode_work *w, struct first_try *known)
{
    size_t count = 0;
    for (size_t k = 0; k < w->first_count; k++) {
        known[count] = w->first[k];
        double *height = &known[count].worst;
        if (!isfinite(*height))
            continue;
        *height = fmax(*height, ERROR_SMALL) / known[count].share;
        elementary_log(1, height, height);
        *height *= M_LOG2E;
        count++;
    }
    return count;
}

/* By least squares. */
static void fit_plane(struct ode *o, const struct ode_work *w)
{
    struct first_try known[FIRSTS];
    size_t count = find_heights(w, known);
    double mean[3] = {0}, square[2] = {0}, mixed = 0, by[2] = {0};
    for (size_t k = 0; k < count; k++) {
        mean[0] += known[k].axis[0] / (double)count;
        mean[1] += known[k].axis[1] / (double)count;
        mean[2] += known[k].worst / (double)count;
    }
    for (size_t k = 0; k < count; k++) {
        double x[2] = {known[k].axis[0] - mean[0], known[k].axis[1] - mean[1]};
        mixed += x[0] * x[1];
        for (int i = 0; i < 2; i++) {
            square[i] += x[i] * x[i];
            by[i] += x[i] * (known[k].worst - mean[2]);
        }
    }
    for (int i = 0; i < 2; i++) /* an axis of one value, and two that say the same */
        square[i] = square[i] > 0 ? square[i] * 1.0001 : 1;
    for (int i = 0; i < 2; i++) {
        double slope =
            (by[i] * square[!i] - by[!i] * mixed) / (square[0] * square[1] - mixed * mixed);
        o->centre[i] = isfinite(slope) ? mean[i] : 0;
        o->slope[i] = isfinite(slope) ? slope : 0;
    }
}

static int by_size(const void *x, const void *y)
{
    double a = *(const double *)x, b = *(const double *)y;
    return (a > b) - (a < b);
}

void ode_tune(struct ode *o, const struct ode_work *w)
{
    double worst[FIRSTS];
    size_t count = w->first_count;
    if (count < FIRSTS / 4)
        return;
    if (o->share_most == SHARE_LARGE)
        fit_plane(o, w);
    /* An error follows the last terms, ... */
    for (size_t k = 0; k < count; k++)
        worst[k] = w->first[k].worst * (shares_find(o, w->first[k].axis) / w->first[k].share);
    qsort(worst, count, sizeof *worst, by_size);
    double most = worst[count * 9 / 10];
    if (!(most > 0 && most < INFINITY))
        return;
    o->share = fmin(fmax(o->share * GOAL / most, SHARE_SMALL), o->share_most);
    /* ... but where steps end at switches it may leap up: a further try makes them no longer. */
    o->share_most = o->share;
}

size_t ode_work_count_easy(const struct ode_work *w)
{
    size_t count = 0;
    for (const struct first_try *f = w->first; f < w->first + w->first_count; f++)
        count += !f->is_limited && f->worst <= EXCESS_EASY;
    return count;
}
