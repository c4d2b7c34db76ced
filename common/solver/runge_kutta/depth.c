/* See depth.h. The extrema and the two ends of the polynomial are its *knots*, and divide it into
 * monotonic *arcs*. */
#include "common/solver/runge_kutta/depth.h"

#include "common/base/extremes.h"
#include "common/numeric/polynomial.h"
#include <math.h>
#include <string.h>

/* A kink is tolerated up to this share of its resolution. Its effect is then usually well below the
 * local tolerance. */
#define KINK_NOISE 0.125
/* Over an arc that rises by fewer bands, the error of the time of a crossing exceeds the step. */
#define CLEAN_RISE 4

struct arcs {
    double c[DEPTH_DEGREE + 1];
    double time[DEPTH_DEGREE + 1], depth[DEPTH_DEGREE + 1]; /* of the knots */
    size_t last;                                            /* knot */
};

bool depth_rises(const struct depth *d)
{
    size_t k = 1;
    while (k < DEPTH_DEGREE && d->c[k] == 0)
        k++;
    return d->c[k] > 0;
}

/* A margin that has just crossed may still show a residual on its old side. It is removed. */
static void find_arcs(const struct depth *d, struct arcs *a)
{
    double slope[DEPTH_DEGREE];
    memcpy(a->c, d->c, sizeof a->c);
    if (d->at_zero || (d->is_leaving && d->c[0] > 0 && !depth_rises(d)))
        a->c[0] = 0;
    polynomial_differentiate(a->c, DEPTH_DEGREE, slope);
    a->last = 1 + (d->is_monotonic ? 0 : polynomial_roots(slope, DEPTH_DEGREE - 1, a->time + 1));
    a->time[0] = 0;
    a->time[a->last] = 1;
    for (size_t i = 0; i <= a->last; i++)
        a->depth[i] = polynomial_value(a->c, DEPTH_DEGREE, a->time[i]);
}

/* Returns the time at which the arc that ends at knot i is nearest to a depth. */
static double solve_arc(const struct arcs *a, size_t i, double depth)
{
    double c[DEPTH_DEGREE + 1];
    memcpy(c, a->c, sizeof c);
    c[0] -= depth;
    return polynomial_solve(c, DEPTH_DEGREE, a->time[i - 1], a->time[i]);
}

static double find_time_in_band(const struct arcs *a, size_t i, double band)
{
    if (fabs(a->depth[i - 1]) <= band && fabs(a->depth[i]) <= band)
        return a->time[i] - a->time[i - 1];
    return fabs(solve_arc(a, i, band) - solve_arc(a, i, -band)) + 0x1p-52;
}

/* Whether the errors leave open on which side a threshold or a jump is during an arc. They do not
 * if it clearly approaches or crosses 0, or if it leaves the place where it has crossed. */
static bool is_uncertain_arc(const struct depth *d, const struct arcs *a, size_t i, size_t first)
{
    const double from = a->depth[i - 1], to = a->depth[i];
    const bool starts_inside = fabs(from) <= d->band, ends_inside = fabs(to) <= d->band;
    if (!starts_inside && !ends_inside)
        return false;
    if (ends_inside && (i < a->last || d->ends_run))
        return true;
    if (d->at_zero && i == first)
        return false;
    if (to < from)
        return i > 1 || !d->is_leaving;
    return (starts_inside && i > 1) || to - from < CLEAN_RISE * d->band;
}

/* Whether a resolved margin may just reach a kink within this step. */
static bool is_grazed_kink(const struct depth *d, const struct arcs *a, size_t i)
{
    return i < a->last && fabs(a->depth[i]) <= d->band &&
           a->depth[i] - a->depth[i - 1] > MARGIN_RESOLVED * d->band;
}

/* Whether the root may lie at or before the cut. If an equal or opposite margin has set that cut,
 * the depth there is a rounding error of either sign, and both must still cross together. */
static bool may_reach_zero(const struct depth *d, const struct arcs *a)
{
    return polynomial_value(a->c, DEPTH_DEGREE, d->cut) >= -(d->band + 0x1p-48 * fabs(a->c[0]));
}

/* Examines the arcs from the one that ends at knot `first`, up to the first root. */
static void follow_arcs(const struct depth *d, const struct arcs *a, size_t first,
                        struct depth_verdict *v)
{
    for (size_t i = first; i <= a->last; i++) {
        const double depth = a->depth[i];
        if (d->kind == MARGIN_KINK ? is_grazed_kink(d, a, i) : is_uncertain_arc(d, a, i, first))
            v->uncertain += (d->kind == MARGIN_KINK ? 2 : 1) * find_time_in_band(a, i, d->band);
        v->is_unresolved |=
            i < a->last && fabs(depth) > d->band && fabs(depth) <= d->band + d->roughness;
        if (!(depth > 0))
            continue;
        if (d->at_zero && i == first)
            v->root = 0;
        else if (a->depth[i - 1] > 0)
            v->root = a->time[i - 1];
        else if (a->time[i] <= d->cut || may_reach_zero(d, a))
            v->root = solve_arc(a, i, 0);
        return;
    }
}

static struct depth_verdict tolerate_noise(const struct depth *d)
{
    return (struct depth_verdict){.root = INFINITY,
                                  .tolerated = find_greater(d->upper, 0),
                                  .uncertain = d->kind != MARGIN_KINK,
                                  .is_noise = true};
}

static struct depth_verdict examine_band(const struct depth *d)
{
    struct depth_verdict v = {.root = INFINITY};
    const bool is_kink = d->kind == MARGIN_KINK;
    const double noise = is_kink ? KINK_NOISE * d->resolution : d->band;
    v.is_noise = d->upper <= noise && d->lower >= -(is_kink ? MARGIN_RESOLVED * noise : noise);
    if (v.is_noise && (is_kink || !d->is_leaving || d->at_zero || d->lower == d->upper))
        return tolerate_noise(d);
    struct arcs a;
    find_arcs(d, &a);
    /* The first knots may be noise, as when a state rises from 0 like a high power of the time. */
    size_t quiet = 0;
    while ((d->kind != MARGIN_THRESHOLD || d->at_zero) && quiet <= a.last &&
           fabs(a.depth[quiet]) <= noise)
        v.tolerated = find_greater(a.depth[quiet++], v.tolerated);
    if (quiet == 1 && a.depth[1] > 0) /* the crossing is located at once */
        v.tolerated = 0;
    if (quiet == 0 && a.depth[0] > 0)
        v.root = 0;
    if (!is_kink && !d->at_zero)
        quiet = 0;
    else if (quiet > a.last)
        v.uncertain = !is_kink;
    if (v.root > 0 || !is_kink) {
        const double root = v.root;
        follow_arcs(d, &a, quiet > 0 ? quiet : 1, &v);
        v.root = find_lesser(root, v.root);
    }
    /* A margin that has settled on 0 would cross again and again, as if the solution slid. */
    if (v.is_noise && d->kind == MARGIN_JUMP && isfinite(v.root))
        return tolerate_noise(d);
    v.tolerated = is_kink || isinf(v.root) ? v.tolerated : 0;
    return v;
}

/* Returns the time for which the side of a kink is open by its present errors, apart from a clean
 * crossing. Such a graze may extend over many steps, or reach just beyond 0. */
static double measure_graze(const struct depth *d)
{
    const double band = d->present_band;
    if (!(band > 0 && d->upper >= -band))
        return 0;
    struct arcs a;
    find_arcs(d, &a);
    double time = 0;
    for (size_t i = 1; i <= a.last; i++)
        if (fabs(a.depth[i]) <= band || (fabs(a.depth[i - 1]) <= band && (i > 1 || !d->is_leaving)))
            time += find_time_in_band(&a, i, band);
    return time;
}

/* If the frozen branch of a kink is flat, as in max(x - c, 0), the two solutions do not differ by
 * the effect of the other one. Every graze must therefore count. */
struct depth_verdict depth_examine(const struct depth *d)
{
    struct depth_verdict v = examine_band(d);
    v.uncertain_depth = d->band;
    if (v.uncertain == 0) {
        v.uncertain = measure_graze(d);
        v.uncertain_depth = d->present_band;
    }
    return v;
}
