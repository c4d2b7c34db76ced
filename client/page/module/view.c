/* The picture: the part of the chart that is in view, solved column by column and coloured. */
#include "client/page/module/page.h"

#include "client/library/plan.h"

#include <math.h>
#include <stdio.h>

/* Takes the job of another picture: its grid are the middles of the pixels. */
EXPORT struct hillsweep_plan *page_set_view(struct page *p, const char *job, size_t length)
{
    struct hillsweep_plan *view;
    if (hillsweep_plan_create(job, length, NULL, &view, &p->error) != 0)
        return NULL;
    hillsweep_plan_destroy(p->view);
    return p->view = view;
}

/* The mark of value `at` of the first output. `verdict` is as in page_solve. */
static enum page_mark choose_mark(const struct arrays *a, size_t point, size_t at, size_t verdict)
{
    double value = a->value[0][at];
    if (isnan(value))
        return a->status[point] == HILLSWEEP_POINT_FAILED ? PAGE_FAILED : PAGE_NO_VALUE;
    if (a->error[0] ? shade_is_unreliable(value, a->error[0][at])
                    : a->status[point] == HILLSWEEP_POINT_LIMITED)
        return PAGE_UNRELIABLE;
    return verdict && value <= 0 && a->value[verdict][point] == 0 ? PAGE_UNDECIDED : PAGE_VALUE;
}

/* Solves the columns [from, to) of the view, which have so many rows. Returns the values of the
 * first output as [column][row], and then a byte with the mark of each. With two axes a series is
 * taken at its last time. With one, the rows are its times but for the first and the last one.
 * `verdict` is the index of an output `stable` that judges the first one, a growth rate; or 0. */
EXPORT const double *page_solve(struct page *p, size_t from, size_t to, size_t rows, size_t verdict)
{
    const struct job *job = plan_get_job(p->view);
    size_t count = (to - from) * rows, each = job_output_values(job, 0);
    bool over_time = job->axis_count == 1;
    struct arrays a;
    arrays_init(&a, job, over_time ? to - from : count, job->errors);
    float *const *errors = job->errors ? a.error : NULL;
    const double *x = job->axis[0].values.values + from;
    int rc = over_time
                 ? hillsweep_points(p->view, to - from, &x, a.value, errors, a.status, &p->error)
                 : hillsweep_solve_rows(p->view, from, to, a.value, errors, a.status, NULL, NULL,
                                        &p->error);
    double *values = page_reserve(p, count * (sizeof *values + 1));
    uint8_t *marks = (uint8_t *)(values + count);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        size_t point = over_time ? i / rows : i;
        size_t at = point * each + (over_time ? 1 + i % rows : each - 1);
        values[i] = a.value[0][at];
        marks[i] = (uint8_t)choose_mark(&a, point, at, verdict);
    }
    arrays_fini(&a);
    return rc ? NULL : values;
}

/* --- colours --------------------------------------------------------------------------------- */

static void put_colour(struct json_out *o, const char *key, struct rgb c)
{
    char css[sizeof "#rrggbb"];
    snprintf(css, sizeof css, "#%02x%02x%02x", c.r, c.g, c.b);
    json_put_string(o, key, css);
}

/* The colours of the legend. */
EXPORT const char *page_palette(struct page *p)
{
    struct json_out *o = json_object();
    put_colour(o, "stable", COLOUR_STABLE);
    put_colour(o, "unstable", colour_of_unstable(false));
    put_colour(o, "negative", colour_of_unstable(true));
    put_colour(o, "undecided", colour_of_flag(0.5));
    put_colour(o, "failed", COLOUR_FAILED);
    put_colour(o, "noValue", COLOUR_NOT_DONE);
    return page_print(p, o);
}

/* Chooses the colours of page_bar and page_paint for some values, which it reorders. map and scale
 * as in shade.h; -1: whatever suits the values. criterion and level are those of the output. */
EXPORT const char *page_choose_shade(struct page *p, double *values, size_t count, int map,
                                     int scale, int criterion, double level)
{
    struct shade_wish wish = {
        .has_map = map >= 0,
        .map = map >= 0 ? (enum colour_map)map : COLOUR_VIRIDIS,
        .has_scale = scale >= 0,
        .scale = scale >= 0 ? (enum scale_kind)scale : SCALE_LINEAR,
        .criterion = {.kind = (enum criterion_kind)(criterion > 0 ? criterion : CRITERION_NONE),
 .level = level, .decisive = criterion > 0, .is_centred = criterion == PAGE_CENTRED, .has_labels = criterion == PAGE_LABELS},
    };
    shade_choose(values, count, &wish, &p->shade);
    struct json_out *o = json_object();
    json_put_integer(o, "map", p->shade.map);
    json_put_integer(o, "kind", p->shade.scale.kind);
    json_put_number(o, "linear", p->shade.scale.linear);
    json_put_number(o, "lo", p->shade.low);
    json_put_number(o, "hi", p->shade.high);
    json_put_integer(o, "criterion", p->shade.criterion.kind);
    struct json_out *labels = json_put_array(o, "labels");
    for (size_t k = 0; k < p->shade.label_count; k++) {
        struct json_out *label = json_add_object(labels);
        json_put_number(label, "value", p->shade.label[k].value);
        put_colour(label, "colour", p->shade.label[k].colour);
    }
    return page_print(p, o);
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
    uint32_t *pixels = page_reserve(p, count * sizeof *pixels);
    for (size_t i = 0; i < count; i++) {
        double at = low + (high - low) * ((double)i + 0.5) / (double)count;
        pixels[i] = pack_colour(shade_at(&p->shade, scale_value(s, at)));
    }
    return pixels;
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
                              enum page_mark mark)
{
    if (isnan(value))
        return mark == PAGE_FAILED ? COLOUR_FAILED : COLOUR_NOT_DONE;
    if (mark == PAGE_UNDECIDED && shade->criterion.kind == CRITERION_GROWTH)
        return colour_of_flag(0.5);
    if (shade->label_count > 0)
        return shade_at(shade, value);
    if (criterion_is_stable(&shade->criterion, value))
        return COLOUR_STABLE;
    while (value < s->from[s->last])
        s->last--;
    while (s->last + 1 < SHADE_COLOURS && value >= s->from[s->last + 1])
        s->last++;
    return shade->colours[s->last];
}

/* Values and marks of page_solve as pixels, the last row first. Values with an infinite error
 * are transparent: the script stipples them at the resolution of the screen. */
EXPORT const uint32_t *page_paint(struct page *p, const double *values, const uint8_t *marks,
                                  size_t columns, size_t rows)
{
    struct steps s;
    uint32_t *pixels = page_reserve(p, columns * rows * sizeof *pixels);
    make_steps(&p->shade, &s);
    for (size_t i = 0, at = 0; i < columns; i++)
        for (size_t j = 0; j < rows; j++, at++) {
            uint32_t colour = pack_colour(find_colour(&p->shade, &s, values[at], marks[at]));
            pixels[(rows - 1 - j) * columns + i] = marks[at] == PAGE_UNRELIABLE ? 0 : colour;
        }
    return pixels;
}
