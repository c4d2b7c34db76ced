/* See section.h. */
#include "client/plot/section.h"

#include <float.h>
#include <math.h>

#define MARGIN 0.04 /* of the values' range, on both sides */

enum { SAMPLE_MAX = 4096 };

struct extent {
    double low[2], high[2]; /* of x and y */
    uint64_t dots, stride;
    double sample[SAMPLE_MAX + 2]; /* y of every stride-th dot, and room for both extremes */
    size_t sample_count;
};

typedef void dot_fn(void *arg, double x, double y);

static void visit_point(const struct section_figure *f, uint64_t point, const double *first,
                        const double *second, dot_fn *visit, void *arg)
{
    const struct view_axis *axis = view_only_axis(f->view);
    size_t length = f->points.values[0];
    for (size_t j = 0; j < length; j++) {
        if (axis != NULL)
            visit(arg, axis->values->values[point], first[j]);
        else if (second != NULL)
            visit(arg, first[j], second[j]);
        else if (j + 1 < length)
            visit(arg, first[j], first[j + 1]);
    }
}

/* A point may have failed in another output, and a short section begins with NaN. The last value
 * therefore decides. The only point of a map covers the whole figure. */
static void mark_point(struct section_figure *f, uint64_t point, uint8_t status,
                       const double *first, const double *second)
{
    const struct view_axis *axis = view_only_axis(f->view);
    size_t last = f->points.values[0] - 1;
    bool is_missing = isnan(first[last]) || (second != NULL && isnan(second[last]));
    if (is_missing && (status == POINT_OPEN || status == POINT_FAILED))
        scatter_add_gap(&f->scatter, status == POINT_OPEN ? SCATTER_NOT_DONE : SCATTER_FAILED,
                        axis != NULL ? axis->cells.low[point] : 0,
                        axis != NULL ? axis->cells.high[point] : 1, f->view->transposed);
}

/* Also marks the points without dots, once the scatter exists. */
static int visit_dots(struct section_figure *f, dot_fn *visit, void *arg, struct err *err)
{
    struct points *p = &f->points;
    struct buf status AUTO_FINI = {0}, values[2] = {0};
    uint64_t all = job_points(p->source->job), most = points_batch(p);
    int rc = points_open(p, NULL, err);
    for (uint64_t first = 0; first < all && rc == 0; first += most) {
        size_t count = (size_t)(all - first < most ? all - first : most);
        if (points_status(p, first, count, &status, err) != 0 ||
            points_values(p, 0, first, count, status.data, &values[0], err) != 0 ||
            (p->count > 1 && points_values(p, 1, first, count, status.data, &values[1], err) != 0))
            rc = -1;
        const double *x = (const void *)values[0].data, *y = (const void *)values[1].data;
        for (size_t i = 0, at = 0; i < count && rc == 0; i++, at += p->values[0]) {
            const double *second = p->count > 1 ? y + at : NULL;
            visit_point(f, first + i, x + at, second, visit, arg);
            if (f->scatter.count != NULL)
                mark_point(f, first + i, status.data[i], x + at, second);
        }
    }
    buf_fini(&values[0]);
    buf_fini(&values[1]);
    return rc;
}

static void add_to_sample(struct extent *e, double y)
{
    if (e->sample_count == SAMPLE_MAX) {
        for (size_t i = 0; i < SAMPLE_MAX / 2; i++)
            e->sample[i] = e->sample[2 * i];
        e->sample_count /= 2;
        e->stride = 2 * e->stride + 1; /* odd, because the orbits' periods are often powers of 2 */
    }
    e->sample[e->sample_count++] = y;
}

static void extend(void *arg, double x, double y)
{
    struct extent *e = arg;
    const double dot[2] = {x, y};
    if (!isfinite(x) || !isfinite(y))
        return;
    for (int i = 0; i < 2; i++) {
        e->low[i] = fmin(e->low[i], dot[i]);
        e->high[i] = fmax(e->high[i], dot[i]);
    }
    if (e->dots++ % e->stride == 0)
        add_to_sample(e, y);
}

static void add_dot(void *arg, double x, double y)
{
    struct section_figure *f = arg;
    scatter_add(&f->scatter, f->view->transposed ? y : x, f->view->transposed ? x : y);
}

/* Values that differ by rounding alone, as those of a fixed point do, are not spread out. */
static struct scale fit_scale(double low, double high)
{
    double size = fmax(fabs(low), fabs(high)), margin = MARGIN * high - MARGIN * low;
    if (low > high)
        return (struct scale){.kind = SCALE_LINEAR, .lo = 0, .hi = 1};
    if (margin <= 1e-8 * size)
        margin = size > 0 ? size / 2 : 1;
    return (struct scale){.kind = SCALE_LINEAR, .lo = low - margin, .hi = high + margin};
}

/* As for a curve, a logarithmic scale is symmetric unless all values are positive. Reorders the
 * sample. */
static struct scale choose_vertical_scale(struct extent *e, const struct shade_wish *wish)
{
    struct scale s = fit_scale(e->low[1], e->high[1]);
    const bool is_spread = e->high[1] - e->low[1] > (s.hi - s.lo) / 2;
    if (wish->has_range)
        s = (struct scale){.kind = SCALE_LINEAR, .lo = wish->low, .hi = wish->high};
    if (!wish->has_scale || wish->scale == SCALE_LINEAR || e->dots == 0)
        return s;
    struct shade shade;
    e->sample[e->sample_count] = e->low[1];
    e->sample[e->sample_count + 1] = e->high[1];
    shade_choose(e->sample, e->sample_count + 2, wish, &shade);
    s.kind = shade.scale.kind;
    s.linear = shade.scale.linear;
    if (wish->has_range || !is_spread)
        return s;
    const struct scale inner = {s.kind, e->low[1], e->high[1], s.linear, false};
    s.lo = fmax(scale_value(&inner, -MARGIN), s.kind == SCALE_LOG ? DBL_TRUE_MIN : -DBL_MAX);
    s.hi = fmin(scale_value(&inner, 1 + MARGIN), DBL_MAX);
    return s;
}

static void add_field(struct points *to, const struct points *from, size_t k)
{
    to->fields[to->count] = from->fields[k];
    to->is_error[to->count] = from->is_error[k];
    to->values[to->count++] = job_output_values(from->source->job, from->fields[k]);
}

int section_read(struct section_figure *f, const struct view *view, const struct points *points,
                 size_t k, const struct shade_wish *wish, const struct frame_page *page,
                 double sharpness, struct err *err)
{
    const struct view_axis *axis = view_only_axis(view);
    struct extent e = {.low = {INFINITY, INFINITY}, .high = {-INFINITY, -INFINITY}, .stride = 1};
    *f = (struct section_figure){.view = view, .points = {.source = points->source}};
    for (size_t i = k; i <= k + view->layout->is_poincare_map; i++)
        add_field(&f->points, points, i);
    if (visit_dots(f, extend, &e, err) != 0)
        return -1;
    f->low = e.low[axis != NULL];
    f->high = e.high[axis != NULL];
    struct scale x = axis != NULL ? axis->cells.scale : fit_scale(e.low[0], e.high[0]);
    f->scale = choose_vertical_scale(&e, wish);
    scatter_init(&f->scatter, page, view->transposed ? &f->scale : &x,
                 view->transposed ? &x : &f->scale, sharpness, e.dots);
    return visit_dots(f, add_dot, f, err);
}

/* Appends all values of the first field, and its errors if it has any. */
static int read_samples(struct points *p, struct buf *values, struct buf *errors, struct err *err)
{
    struct buf status AUTO_FINI = {0}, batch AUTO_FINI = {0};
    const uint64_t all = job_points(p->source->job), most = points_batch(p);
    int rc = points_open(p, NULL, err);
    for (uint64_t first = 0; first < all && rc == 0; first += most) {
        const size_t count = (size_t)(all - first < most ? all - first : most);
        rc = points_status(p, first, count, &status, err);
        if (rc == 0) {
            rc = points_values(p, 0, first, count, status.data, &batch, err);
            buf_add(values, batch.data, batch.len);
        }
        if (rc == 0 && !p->is_error[0]) {
            rc = points_errors_to_draw(p, 0, first, count, status.data, &batch, err);
            buf_add(errors, batch.data, batch.len);
        }
    }
    return rc;
}

int section_read_histograms(struct section_figure *f, const struct view *view,
                            const struct points *points, size_t k, const struct shade_wish *wish,
                            struct err *err)
{
    struct buf values AUTO_FINI = {0}, errors AUTO_FINI = {0};
    *f = (struct section_figure){
        .points = {.source = points->source}, .low = INFINITY, .high = -INFINITY};
    add_field(&f->points, points, k);
    const int rc = read_samples(&f->points, &values, &errors, err);
    if (rc == 0) {
        const double *x = (const void *)values.data;
        const size_t count = values.len / sizeof *x;
        for (size_t i = 0; i < count; i++)
            if (isfinite(x[i])) {
                f->low = fmin(f->low, x[i]);
                f->high = fmax(f->high, x[i]);
            }
        const float *error = (const void *)errors.data;
        if (view_count(view) > 1)
            histogram_set_init(&f->histograms, view, x, error, f->points.values[0], wish);
        else
            histogram_init(&f->histogram, x, error, count, wish);
        f->scale = view_count(view) > 1 ? f->histograms.bins.scale : f->histogram.bins.scale;
    }
    return rc;
}

void section_fini(struct section_figure *f)
{
    scatter_fini(&f->scatter);
    histogram_set_fini(&f->histograms);
}
