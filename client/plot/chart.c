/* See chart.h. Lengths are in units of the frame. */
#include "client/plot/chart.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

static const struct rgb PAPER = {0xff, 0xff, 0xff};
static const struct rgb BETWEEN_DOTS = {0xc4, 0xc4, 0xc4}; /* several colour maps include white */

enum { RIGHT = 120, NARROW_RIGHT = 90, PLAIN_RIGHT = 30 };
enum { BAR_GAP = 22, NARROW_GAP = 10, BAR_WIDTH = 18, BAR_LABEL = 26, EDGE = 4 };
#define CLEARLY 0.01    /* of the bar's length: a mean over a pixel hides less */
#define FAINT   1e-6    /* of a pixel: less of it is rounding */

/* --- points ---------------------------------------------------------------------------------- */

/* The pixel at x to the right and y upwards. A failed point is worth one even where most of it is
 * well. */
static struct rgb choose_colour(const struct frame *f, const struct chart *c, size_t x, size_t y)
{
    const struct raster *r = c->raster;
    size_t column = c->transposed ? y : x, row = c->transposed ? x : y;
    double value, unit = f->u * canvas_sharpness(f->canvas);
    enum raster_class class = raster_pixel(r, column, row, &value);
    if ((double)r->covered[RASTER_FAILED][column * r->height + row] > FAINT)
        return COLOUR_FAILED;
    if (r->is_scattered && r->covered[class][column * r->height + row] == 0)
        return BETWEEN_DOTS;
    if (class == RASTER_NOT_DONE)
        return legend_pattern(LEGEND_NOT_DONE, COLOUR_NOT_DONE, x, y, unit);
    enum legend_mark mark = class == RASTER_UNRELIABLE ? LEGEND_UNRELIABLE : LEGEND_COLOUR;
    return legend_pattern(mark, shade_at(c->shade, value), x, y, unit);
}

static void draw_points(const struct frame *f, const struct chart *c)
{
    const struct raster *r = c->raster;
    size_t columns = c->transposed ? r->height : r->width, rows = r->width + r->height - columns;
    struct rgb *pixels AUTO_FREE = mem_alloc(columns * rows, sizeof *pixels);
    for (size_t y = 0; y < rows; y++)
        for (size_t x = 0; x < columns; x++)
            pixels[y * columns + x] = choose_colour(f, c, x, rows - 1 - y);
    canvas_image(f->canvas, pixels, columns, rows, f->area.x, f->area.y, f->area.w, f->area.h);
}

/* Dark with a pale rim, to be seen on every colour. The stability map needs no rim. */
static void draw_boundary(const struct frame *f, const struct chart *c)
{
    const struct frame_rect *a = &f->area;
    const struct contour *b = c->boundary;
    if (!b || b->count == 0)
        return;
    bool rim = c->shade->map != COLOUR_STABILITY;
    if (rim)
        canvas_pieces(f->canvas, b, a->x, a->y, a->w, a->h, 3 * f->u, PAPER, 0.55);
    canvas_pieces(f->canvas, b, a->x, a->y, a->w, a->h, (rim ? 1.3 : 1) * f->u, FRAME_INK, 1);
}

/* --- colour bar ------------------------------------------------------------------------------ */

/* A triangle over or below the bar: there are values beyond it. */
static void draw_beyond(const struct frame *f, const struct chart *c, double x, double y, double up)
{
    const struct shade *s = c->shade;
    double w = BAR_WIDTH * f->u, h = 11 * f->u * up;
    struct contour_point corners[] = {{x, y}, {x + w, y}, {x + w / 2, y - h}};
    canvas_polygon(f->canvas, corners, 3, shade_at(s, up > 0 ? s->high : s->low));
}

static void draw_bar_colours(const struct frame *f, const struct chart *c, double x, double low,
                             double high)
{
    const struct shade *s = c->shade;
    size_t n = (size_t)(f->area.h * canvas_sharpness(f->canvas));
    struct rgb *pixels AUTO_FREE = mem_alloc(n, sizeof *pixels);
    for (size_t i = 0; i < n; i++) {
        double at = high - (high - low) * ((double)i + 0.5) / (double)n;
        pixels[i] = shade_at(s, scale_value(&s->scale, at));
    }
    canvas_image(f->canvas, pixels, 1, n, x, f->area.y, BAR_WIDTH * f->u, f->area.h);
    canvas_frame(f->canvas, x + 0.5, f->area.y + 0.5, BAR_WIDTH * f->u - 1, f->area.h - 1, f->u,
                 FRAME_INK);
}

static bool has_only_legend(const struct shade *s)
{
    return s->criterion.kind == CRITERION_FLAG || s->label_count > 0;
}

static bool has_bar(const struct chart *c)
{
    const uint64_t *points = c->raster->points;
    return !has_only_legend(c->shade) &&
           points[RASTER_VALUE] + points[RASTER_UNRELIABLE] > 0;
}

/* Returns the part of the colour scale that the bar shows. */
static struct scale find_bar_scale(const struct shade *s)
{
    return (struct scale){s->scale.kind, s->low, s->high, s->scale.linear, false};
}

static double find_bar_left(const struct frame *f)
{
    return f->area.x + f->area.w + (f->page.narrow ? NARROW_GAP : BAR_GAP) * f->u;
}

/* Returns the right end of the bar's tick labels. */
static double find_bar_right(const struct frame *f, const struct chart *c)
{
    struct scale shown = find_bar_scale(c->shade);
    return find_bar_left(f) + BAR_WIDTH * f->u + frame_scale_width(f, &shown);
}

/* A short label stands above the bar; a longer one runs along it. Above a narrowed map, the
 * subtitle may need that place. */
static bool is_label_above(const struct frame *f, const struct chart *c)
{
    double room = ((f->page.narrow ? NARROW_RIGHT - NARROW_GAP : RIGHT - BAR_GAP) - EDGE) * f->u;
    return (f->page.aspect == 0 || f->page.lines < 2) &&
           canvas_text_width(f->canvas, &f->italic, c->field) <= room;
}

static void draw_bar(const struct frame *f, const struct chart *c)
{
    const struct frame_rect *a = &f->area;
    const struct shade *s = c->shade;
    const struct raster *r = c->raster;
    double x = find_bar_left(f);
    struct scale shown = find_bar_scale(s);
    draw_bar_colours(f, c, x, scale_at(&s->scale, s->low), scale_at(&s->scale, s->high));
    if (scale_at(&shown, r->high) > 1 + CLEARLY || r->infinite)
        draw_beyond(f, c, x, a->y - 2 * f->u, 1);
    if (scale_at(&shown, r->low) < -CLEARLY)
        draw_beyond(f, c, x, a->y + a->h + 2 * f->u, -1);
    frame_scale(f, &shown, x + BAR_WIDTH * f->u, 1);
    if (is_label_above(f, c))
        canvas_text(f->canvas, &f->italic, x, a->y - 23 * f->u, 0, c->field);
    else
        frame_text_upwards(f, find_bar_right(f, c) + BAR_LABEL * f->u / 2, c->field);
}

/* --- legend ---------------------------------------------------------------------------------- */

static struct legend make_legend(const struct chart *c)
{
    const struct raster *r = c->raster;
    struct legend l = {0};
    for (size_t k = 0; k < c->shade->label_count; k++) {
        char text[sizeof l.entries->text];
        snprintf(text, sizeof text, "%.180s = %.15g", c->field, c->shade->label[k].value);
        legend_add(&l, LEGEND_COLOUR, c->shade->label[k].colour, text);
    }
    if (c->shade->criterion.kind != CRITERION_NONE)
        legend_add(&l, LEGEND_COLOUR, COLOUR_STABLE, "stable");
    if (c->shade->criterion.kind == CRITERION_TRACE) {
        legend_add(&l, LEGEND_COLOUR, colour_of_unstable(true), "unstable (−)");
        legend_add(&l, LEGEND_COLOUR, colour_of_unstable(false), "unstable (+)");
    } else if (c->shade->criterion.kind != CRITERION_NONE) {
        legend_add(&l, LEGEND_COLOUR, colour_of_unstable(false), "unstable");
    }
    if (c->shade->criterion.kind == CRITERION_FLAG)
        legend_add_counted(&l, LEGEND_COLOUR, shade_at(c->shade, 0), "undecided", r->zeros);
    /* A line that only separates the two colours needs no entry. That of a trace also marks the
     * tongues that are narrower than the grid. */
    bool explained = l.count > 0 && c->shade->criterion.kind != CRITERION_TRACE;
    if (c->boundary && c->boundary->count > 0 && !explained)
        legend_add(&l, LEGEND_LINE, FRAME_INK, c->boundary_label);
    legend_add_counted(&l, LEGEND_UNRELIABLE, COLOUR_NOT_DONE, shade_name_unreliable(r->lacks_errors),
                r->points[RASTER_UNRELIABLE]);
    legend_add_counted(&l, LEGEND_COLOUR, COLOUR_NOT_DONE, "no value", r->points[RASTER_NO_VALUE]);
    legend_add_counted(&l, LEGEND_COLOUR, COLOUR_FAILED, "failed", r->points[RASTER_FAILED]);
    legend_add_counted(&l, LEGEND_NOT_DONE, COLOUR_NOT_DONE, "not done", r->points[RASTER_NOT_DONE]);
    return l;
}

/* --- layout ---------------------------------------------------------------------------------- */

static double default_right(const struct frame_page *page, bool bar)
{
    return !bar ? PLAIN_RIGHT : page->narrow ? NARROW_RIGHT : RIGHT;
}

struct frame_rect chart_area(const struct frame_page *page, const struct axis *y, bool has_bar)
{
    return frame_area(page, default_right(page, has_bar), &y->scale);
}

/* Returns the right margin that the colour bar and its labels need, in units. */
static double measure_right(const struct frame *f, const struct chart *c)
{
    double usual = default_right(&f->page, !has_only_legend(c->shade));
    if (!has_bar(c))
        return usual;
    double needed = (find_bar_right(f, c) - f->area.x - f->area.w) / f->u + EDGE;
    return fmax(usual, needed + (is_label_above(f, c) ? 0 : BAR_LABEL));
}

void chart_draw(struct canvas *canvas, const struct chart *chart)
{
    const struct scale *x = &chart->x->scale, *y = &chart->y->scale;
    const struct legend legend = chart->legend ? *chart->legend : make_legend(chart);
    struct frame_page page = chart->page;
    struct frame f;
    frame_init(&f, canvas, &page, default_right(&page, true), x, y);
    frame_init(&f, canvas, &page, measure_right(&f, chart), x, y);
    const struct legend_place place = legend_find_place(&legend, &f, chart->names.x);
    if (place.footer > 0) {
        page.footer = place.footer;
        frame_init(&f, canvas, &page, measure_right(&f, chart), x, y);
    }
    draw_points(&f, chart);
    draw_boundary(&f, chart);
    if (has_bar(chart))
        draw_bar(&f, chart);
    legend_draw(&legend, &f, &place);
    frame_draw(&f, &chart->names);
}
