/* The picture: the part of the chart that is in view, solved column by column and coloured. */
#include "client/page/module/page.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Takes the job of another picture: its grid are the middles of the pixels. `has_errors` must
 * be true only if the job stores errors. Returns 0 or -1. */
EXPORT int page_set_view(struct page *p, const char *job, size_t length, bool has_errors)
{
    struct hillsweep_plan *view;
    if (hillsweep_plan_create(job, length, NULL, &view, &p->error) != 0)
        return -1;
    hillsweep_plan_destroy(p->view);
    p->view = view;
    p->has_errors = has_errors;
    return 0;
}

/* A view with one axis shows a series over time. Its first time only starts the integration. */
static bool is_over_time(const struct page *p)
{
    return hillsweep_plan_layout(p->view)->axis_count == 1;
}

/* Points of a column. */
EXPORT size_t page_rows(const struct page *p)
{
    const struct hillsweep_layout *layout = hillsweep_plan_layout(p->view);
    return is_over_time(p) ? layout->outputs[0].values - 1 : layout->axes[1].count;
}

static void reserve_points(struct page *p, size_t points)
{
    if (points <= p->room)
        return;
    p->values = mem_resize(p->values, points, sizeof *p->values);
    p->errors = mem_resize(p->errors, points, sizeof *p->errors);
    p->status = mem_resize(p->status, points, sizeof *p->status);
    p->pixels = mem_resize(p->pixels, points, sizeof *p->pixels);
    p->room = points;
}

/* Solves the columns [from, to) of the view. With two axes a series is taken at its last time.
 * Returns 0 or -1. */
EXPORT int page_solve(struct page *p, size_t from, size_t to)
{
    size_t rows = page_rows(p), points = (to - from) * rows;
    size_t each = hillsweep_plan_layout(p->view)->outputs[0].values;
    bool over_time = is_over_time(p);
    reserve_points(p, (over_time ? to - from : points) * each);
    float *const *errors = p->has_errors ? &p->errors : NULL;
    const double *x = hillsweep_plan_layout(p->view)->axes[0].values + from;
    if (over_time
            ? hillsweep_points(p->view, to - from, &x, &p->values, errors, p->status, &p->error)
            : hillsweep_solve_rows(p->view, from, to, &p->values, errors, p->status, NULL, NULL,
                                   &p->error))
        return -1;
    for (size_t i = 0; each > 1 && i < points; i++) {
        size_t source = over_time ? i + i / rows + 1 : (i + 1) * each - 1;
        p->values[i] = p->values[source];
        p->errors[i] = p->has_errors ? p->errors[source] : 0;
    }
    for (size_t i = points; over_time && i-- > 0;)
        p->status[i] = p->status[i / rows];
    return 0;
}

/* --- colours --------------------------------------------------------------------------------- */

static void put_colour(struct json_out *o, const char *key, struct rgb c)
{
    char css[sizeof "#rrggbb"];
    snprintf(css, sizeof css, "#%02x%02x%02x", c.r, c.g, c.b);
    json_put_string(o, key, css);
}

/* Chooses colours for the columns that were solved last. map and scale as in shade.h; -1: whatever
 * suits the values. criterion and level are those of the output, from page_set_job. */
EXPORT const char *page_choose_shade(struct page *p, size_t columns, int map, int scale,
                                     int criterion, double level)
{
    size_t points = columns * page_rows(p);
    struct shade_wish wish = {
        .has_map = map >= 0,
        .map = map >= 0 ? (enum colour_map)map : COLOUR_VIRIDIS,
        .has_scale = scale >= 0,
        .scale = scale >= 0 ? (enum scale_kind)scale : SCALE_LINEAR,
        .criterion = {(enum criterion_kind)criterion, level, criterion != CRITERION_NONE, false},
    };
    if (criterion == PAGE_CENTRED)
        wish.criterion = (struct criterion){.is_centred = true};
    struct shade s;
    double *values = mem_alloc(points, sizeof *values);
    memcpy(values, p->values, points * sizeof *values);
    shade_choose(values, points, &wish, &s);
    free(values);
    struct json_out *o = json_object();
    json_put_integer(o, "map", s.map);
    json_put_integer(o, "kind", s.scale.kind);
    json_put_number(o, "lo", s.scale.lo);
    json_put_number(o, "hi", s.scale.hi);
    json_put_number(o, "linear", s.scale.linear);
    json_put_number(o, "low", s.low);
    json_put_number(o, "high", s.high);
    json_put_integer(o, "criterion", s.criterion.kind);
    json_put_number(o, "level", s.criterion.level);
    put_colour(o, "stable", COLOUR_STABLE);
    put_colour(o, "unstable", colour_of_unstable(false));
    put_colour(o, "negative", colour_of_unstable(true));
    return page_print(p, o);
}

EXPORT void page_set_shade(struct page *p, int map, int kind, double lo, double hi, double linear,
                           double low, double high, int criterion, double level)
{
    p->shade = (struct shade){
        .map = (enum colour_map)map,
        .scale = {(enum scale_kind)kind, lo, hi, linear, false},
        .low = low,
        .high = high,
        .criterion = {(enum criterion_kind)criterion, level, criterion != CRITERION_NONE, false},
    };
    shade_fill(&p->shade);
}

/* As a canvas has it in memory. */
static uint32_t pack_colour(struct rgb c)
{
    return 0xff000000u | (uint32_t)c.b << 16 | (uint32_t)c.g << 8 | c.r;
}

/* The colours of the scale's part that is in use, from its lower end on. */
EXPORT const uint32_t *page_bar(struct page *p, size_t count)
{
    const struct scale *s = &p->shade.scale;
    double low = scale_at(s, p->shade.low), high = scale_at(s, p->shade.high);
    reserve_points(p, count);
    for (size_t i = 0; i < count; i++) {
        double at = low + (high - low) * ((double)i + 0.5) / (double)count;
        p->pixels[i] = pack_colour(shade_at(&p->shade, scale_value(s, at)));
    }
    return p->pixels;
}

/* Colour i is that of the values in [from[i], from[i + 1]). Neighbouring pixels have nearly the
 * same colour, so a step or two from the last one finds it: shade_at takes ten times as long. */
struct steps {
    double from[SHADE_COLOURS + 1];
    size_t last;
};

static void make_steps(const struct shade *shade, struct steps *s)
{
    for (int i = 1; i < SHADE_COLOURS; i++)
        s->from[i] = scale_value(&shade->scale, (i - 0.5) / (SHADE_COLOURS - 1));
    s->from[0] = -(double)INFINITY;
    s->from[SHADE_COLOURS] = (double)INFINITY;
    s->last = 0;
}

static struct rgb find_colour(const struct shade *shade, struct steps *s, double value,
                              uint8_t status)
{
    if (isnan(value))
        return status == HILLSWEEP_POINT_FAILED ? COLOUR_FAILED : COLOUR_NOT_DONE;
    if (criterion_is_stable(&shade->criterion, value))
        return COLOUR_STABLE;
    while (value < s->from[s->last])
        s->last--;
    while (s->last + 1 < SHADE_COLOURS && value >= s->from[s->last + 1])
        s->last++;
    return shade->colours[s->last];
}

/* The columns that were solved last as pixels, the largest a first. Values with an infinite error
 * are transparent: the script stipples them at the resolution of the screen. */
EXPORT const uint32_t *page_paint(struct page *p, size_t columns)
{
    struct steps s;
    size_t height = page_rows(p);
    make_steps(&p->shade, &s);
    p->unreliable = 0;
    for (size_t i = 0, at = 0; i < columns; i++)
        for (size_t j = 0; j < height; j++, at++) {
            struct rgb colour = find_colour(&p->shade, &s, p->values[at], p->status[at]);
            bool unreliable = p->has_errors && shade_is_unreliable(p->values[at], p->errors[at]);
            p->unreliable += unreliable;
            p->pixels[(height - 1 - j) * columns + i] = unreliable ? 0 : pack_colour(colour);
        }
    return p->pixels;
}

EXPORT size_t page_unreliable(const struct page *p)
{
    return p->unreliable;
}
