/* See raster.h. A row of the grid is first spread along the height and then added to the columns
 * that its q covers, so that a point costs the same however large the grid is. */
#include "client/plot/raster.h"

#include "client/plot/shade.h"
#include "common/results/point_status.h"

#include <math.h>
#include <string.h>

/* Stands for an infinite value in a mean: beyond every scale, and a million of them stay finite. */
#define BEYOND 1e300

void raster_init(struct raster *r, const struct axis *q, const struct axis *a, size_t width,
                 size_t height)
{
    *r = (struct raster){.width = width, .height = height, .q = q, .a = a};
    r->low = (double)INFINITY;
    r->high = -(double)INFINITY;
    r->sum = mem_alloc(width * height, sizeof *r->sum);
    r->row_sum = mem_alloc(height, sizeof *r->row_sum);
    for (int c = 0; c < RASTER_CLASSES; c++) {
        r->covered[c] = mem_alloc(width * height, sizeof **r->covered);
        r->row_covered[c] = mem_alloc(height, sizeof **r->row_covered);
    }
}

void raster_fini(struct raster *r)
{
    free(r->sum);
    free(r->row_sum);
    for (int c = 0; c < RASTER_CLASSES; c++) {
        free(r->covered[c]);
        free(r->row_covered[c]);
    }
}

/* The pixels [first, last] that [low, high] of [0, 1] touches. */
static void pixels(double low, double high, size_t n, size_t *first, size_t *last)
{
    double most = (double)n - 1;
    *first = (size_t)fmin(fmax(floor(low * (double)n), 0), most);
    *last = (size_t)fmin(fmax(ceil(high * (double)n) - 1, (double)*first), most);
}

/* How much of pixel p lies in [low, high]. */
static double share(double low, double high, size_t n, size_t p)
{
    double from = fmax(low * (double)n, (double)p), to = fmin(high * (double)n, (double)p + 1);
    return to > from ? to - from : 0;
}

static enum raster_class classify(uint8_t status, double value, float error)
{
    if (status == POINT_OPEN)
        return RASTER_NOT_DONE;
    if (isnan(value))
        return status == POINT_FAILED ? RASTER_FAILED : RASTER_NO_VALUE;
    return shade_is_unreliable(value, error) ? RASTER_UNRELIABLE : RASTER_VALUE;
}

/* Counts the point; returns what stands for it in a mean. */
static double count_value(struct raster *r, enum raster_class class, double value)
{
    r->points[class]++;
    if (class != RASTER_VALUE && class != RASTER_UNRELIABLE)
        return 0;
    r->zeros += value == 0;
    if (isinf(value)) {
        r->infinite++;
        return value < 0 ? -BEYOND : BEYOND;
    }
    r->low = value < r->low ? value : r->low;
    r->high = value > r->high ? value : r->high;
    return value;
}

static void begin_row(struct raster *r)
{
    memset(r->row_sum, 0, r->height * sizeof *r->row_sum);
    for (int c = 0; c < RASTER_CLASSES; c++)
        memset(r->row_covered[c], 0, r->height * sizeof **r->row_covered);
}

static float find_valued_area(float *const covered[RASTER_CLASSES], size_t at)
{
    return covered[RASTER_VALUE][at] + covered[RASTER_UNRELIABLE][at];
}

/* Adds a part of a pixel to its sum. Of labels, one that outweighs all before it is kept instead. */
static void add_part(const struct raster *r, double *sum, double value, double part, float area)
{
    if (!r->has_labels)
        *sum += part * value;
    else if (part > (double)area)
        *sum = value;
}

static void spread_value(struct raster *r, size_t j, double value, enum raster_class class)
{
    double low = r->a->low[j], high = r->a->high[j];
    double counted = count_value(r, class, value);
    size_t first, last;
    pixels(low, high, r->height, &first, &last);
    for (size_t p = first; p <= last; p++) {
        double part = share(low, high, r->height, p);
        if (class == RASTER_VALUE || class == RASTER_UNRELIABLE)
            add_part(r, &r->row_sum[p], counted, part, find_valued_area(r->row_covered, p));
        r->row_covered[class][p] += (float)part;
    }
}

static void add_row(struct raster *r, size_t i)
{
    double low = r->q->low[i], high = r->q->high[i];
    size_t first, last;
    pixels(low, high, r->width, &first, &last);
    for (size_t x = first; x <= last; x++) {
        double part = share(low, high, r->width, x);
        double *sum = r->sum + x * r->height;
        for (size_t y = 0; y < r->height; y++)
            add_part(r, &sum[y], r->row_sum[y],
                     r->has_labels ? part * (double)find_valued_area(r->row_covered, y) : part,
                     find_valued_area(r->covered, x * r->height + y));
        for (int c = 0; c < RASTER_CLASSES; c++) {
            float *covered = r->covered[c] + x * r->height;
            for (size_t y = 0; y < r->height; y++)
                covered[y] += (float)part * r->row_covered[c][y];
        }
    }
}

/* Dots cover about a third of the area, within limits. A failed point is never hidden. */
static void add_dot(struct raster *r, size_t i, double value, enum raster_class class)
{
    const double width = (double)r->width, height = (double)r->height;
    const double radius =
        fmax(0.75, fmin(sqrt(0.1 * width * height / (double)r->a->count), height / 100));
    const double x = r->q->place[i] * width, y = r->a->place[i] * height;
    const double counted = count_value(r, class, value);
    size_t left, right, bottom, top;
    pixels((x - radius) / width, (x + radius) / width, r->width, &left, &right);
    pixels((y - radius) / height, (y + radius) / height, r->height, &bottom, &top);
    for (size_t column = left; column <= right; column++)
        for (size_t row = bottom; row <= top; row++) {
            const size_t at = column * r->height + row;
            if (hypot((double)column + 0.5 - x, (double)row + 0.5 - y) > radius ||
                r->covered[RASTER_FAILED][at] > 0)
                continue;
            r->sum[at] = counted;
            for (enum raster_class c = RASTER_VALUE; c < RASTER_CLASSES; c++)
                r->covered[c][at] = c == class ? 1 : 0;
        }
}

void raster_add(struct raster *r, size_t count, const double *values, const float *errors,
                const uint8_t *status, size_t each)
{
    for (size_t i = 0; i < count; i += each, status++)
        for (size_t j = i; j < i + each; j++) {
            enum raster_class class = classify(*status, values[j], errors ? errors[j] : 0);
            if (r->is_scattered) {
                add_dot(r, r->next_a++, values[j], class);
                continue;
            }
            if (r->next_a == 0)
                begin_row(r);
            spread_value(r, r->next_a++, values[j], class);
            if (r->next_a < r->a->count)
                continue;
            add_row(r, r->next_q++);
            r->next_a = 0;
        }
}

enum raster_class raster_pixel(const struct raster *r, size_t column, size_t row, double *value)
{
    size_t at = column * r->height + row;
    enum raster_class most = RASTER_VALUE;
    for (enum raster_class c = RASTER_UNRELIABLE; c < RASTER_CLASSES; c++)
        if (r->covered[c][at] > r->covered[most][at])
            most = c;
    double area = (double)find_valued_area(r->covered, at);
    bool has_value = most == RASTER_VALUE || most == RASTER_UNRELIABLE;
    *value = has_value && area > 0 ? r->sum[at] / (r->has_labels ? 1 : area) : (double)NAN;
    return has_value && area <= 0 ? RASTER_NOT_DONE : most;
}
