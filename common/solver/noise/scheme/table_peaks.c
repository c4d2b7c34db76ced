/* See table_peaks.h. */
#include "common/solver/noise/scheme/table_peaks.h"

#include "common/base/arena.h"
#include "common/model/table_value.h"
#include <math.h>

#define HEIGHT_MIN 1e-9 /* of a peak, relative to its value */
#define SIDE_RADII 8    /* the distance up to which its sides are examined */
/* If a table has many peaks, those below this share of its range are the scatter of its values. */
#define SCATTER_HEIGHT 0.01
#define FEW_PEAKS      8

/* A table as a function of one argument, while any other one is fixed. */
struct section {
    const struct model_table *table;
    const double *knot; /* [pieces + 1] */
    size_t pieces;
    unsigned order;
    int axis;
    double other;
    double height_min; /* of a peak */
};

static double sample_section(const struct section *s, double x)
{
    x = fmin(fmax(x, s->knot[0]), s->knot[s->pieces]);
    return table_value_at(s->table, s->order, s->axis == 0 ? x : s->other,
                          s->axis == 0 ? s->other : x);
}

/* Returns the radius of the peak at an inner knot, or 0 if there is none. A peak is higher than the
 * total variation of its sides, which the scatter of measured values is not. */
static double measure_peak(const struct section *s, const double *knot, double top)
{
    const double span = s->knot[s->pieces] - s->knot[0];
    const double rise = top - sample_section(s, knot[-1]);
    if (rise == 0 || rise * (top - sample_section(s, knot[1])) < 0)
        return 0;
    double radius = fmin(knot[1] - knot[0], knot[0] - knot[-1]);
    while (radius < span) {
        double side[] = {sample_section(s, *knot - radius), sample_section(s, *knot + radius)};
        double excess = rise > 0 ? top - fmax(side[0], side[1]) : fmin(side[0], side[1]) - top;
        if (excess < -fabs(rise)) /* a higher peak is near */
            return 0;
        excess -= s->height_min + HEIGHT_MIN * fabs(top);
        for (int radii = 2; radii <= SIDE_RADII && excess > 0; radii++)
            for (int k = 0; k < 2; k++) {
                const double next = sample_section(s, *knot + (2 * k - 1) * radii * radius);
                excess -= fabs(next - side[k]);
                side[k] = next;
            }
        if (excess > 0)
            return radius;
        radius *= 2;
    }
    return 0;
}

/* Also widens `extent` to the least and the greatest value at the inner knots. */
static struct buf list_peaks(const struct model_table *t, unsigned order, double height_min,
                             double extent[2])
{
    struct buf peaks = {0};
    for (int axis = 0; axis < table_count_arguments(t); axis++) {
        const struct model_table along = table_axis(t, axis), across = table_axis(t, 1 - axis);
        struct section s = {t, along.breakpoint, along.pieces, order, axis, 0, height_min};
        struct table_peak last = {axis, -INFINITY, 0};
        for (size_t i = 1; i < s.pieces; i++)
            for (size_t j = 0; j <= across.pieces; j++) {
                cancel_poll();
                s.other = across.pieces > 0 ? across.breakpoint[j] : 0;
                const double top = sample_section(&s, s.knot[i]);
                const double radius = measure_peak(&s, s.knot + i, top);
                extent[0] = fmin(extent[0], top);
                extent[1] = fmax(extent[1], top);
                const bool is_covered =
                    s.knot[i] <= last.centre + last.radius && 2 * radius > last.radius;
                if (radius > 0 && !is_covered) {
                    last = (struct table_peak){axis, s.knot[i], radius};
                    buf_add(&peaks, &last, sizeof last);
                }
            }
    }
    return peaks;
}

struct buf table_peaks_find(const struct model_table *t, unsigned order)
{
    double extent[] = {INFINITY, -INFINITY};
    struct buf peaks = list_peaks(t, order, 0, extent);
    if (peaks.len <= FEW_PEAKS * sizeof(struct table_peak))
        return peaks;
    buf_fini(&peaks);
    return list_peaks(t, order, SCATTER_HEIGHT * (extent[1] - extent[0]), extent);
}
