/* See scatter.h. */
#include "client/plot/scatter.h"

#include "client/plot/legend.h"

#include <math.h>

static const struct rgb INK = {0x0b, 0x2a, 0x55}, PAPER = {0xff, 0xff, 0xff},
                        BAR = {0xa9, 0xc6, 0xe3};

enum { RIGHT = 30, FEW_DOTS = 3000 };
#define SMALL_DOT   1.0 /* units */
#define LARGE_DOT   3.0
#define DOT_OPACITY 0.45 /* of one small dot */

void scatter_init(struct scatter *s, const struct frame_page *page, const struct scale *x,
                  const struct scale *y, double sharpness, uint64_t dots)
{
    const struct frame_rect area = frame_area(page, RIGHT, y);
    double size = (dots <= FEW_DOTS ? LARGE_DOT : SMALL_DOT) * page->unit * sharpness;
    *s = (struct scatter){.page = *page,
                          .x = *x,
                          .y = *y,
                          .width = (size_t)fmax(1, area.w * sharpness),
                          .height = (size_t)fmax(1, area.h * sharpness),
                          .dot = (size_t)fmax(1, round(size))};
    s->count = mem_alloc(s->width * s->height, sizeof *s->count);
    s->has_bar = mem_alloc(s->width * s->height, sizeof *s->has_bar);
    s->column_gap = mem_alloc(s->width, sizeof *s->column_gap);
    s->row_gap = mem_alloc(s->height, sizeof *s->row_gap);
}

void scatter_fini(struct scatter *s)
{
    mem_free(s->count);
    mem_free(s->has_bar);
    mem_free(s->column_gap);
    mem_free(s->row_gap);
    *s = (struct scatter){0};
}

/* The first pixel of a dot whose centre is at that fraction of a side. */
static size_t first_pixel(double at, size_t side, size_t dot)
{
    return (size_t)fmax(0, fmin(round(at * (double)side - (double)dot / 2), (double)side - 1));
}

void scatter_add(struct scatter *s, double x, double y)
{
    double right = scale_at(&s->x, x), down = 1 - scale_at(&s->y, y);
    if (!(right >= 0 && right <= 1 && down >= 0 && down <= 1))
        return;
    size_t left = first_pixel(right, s->width, s->dot), top = first_pixel(down, s->height, s->dot);
    for (size_t row = top; row < top + s->dot && row < s->height; row++)
        for (size_t column = left; column < left + s->dot && column < s->width; column++)
            s->count[row * s->width + column] += s->count[row * s->width + column] < UINT32_MAX;
}

void scatter_add_bar(struct scatter *s, double left, double bottom, double right, double top)
{
    const size_t last_row = first_pixel(1 - bottom, s->height, 1);
    const size_t last_column = first_pixel(right, s->width, 1);
    for (size_t row = first_pixel(1 - top, s->height, 1); row <= last_row; row++)
        for (size_t column = first_pixel(left, s->width, 1); column <= last_column; column++)
            s->has_bar[row * s->width + column] = true;
}

void scatter_add_gap(struct scatter *s, enum scatter_gap gap, double low, double high,
                     bool transposed)
{
    uint8_t *gaps = transposed ? s->row_gap : s->column_gap;
    size_t side = transposed ? s->height : s->width;
    size_t first = first_pixel(transposed ? 1 - high : low, side, 0);
    double end = round((transposed ? 1 - low : high) * (double)side);
    for (size_t i = first; i == first || (i < side && (double)i < end); i++)
        gaps[i] = gaps[i] > gap ? gaps[i] : (uint8_t)gap;
    s->gaps[gap]++;
}

static struct rgb choose_background(const struct scatter *s, size_t column, size_t row, double unit)
{
    if (s->column_gap[column] == SCATTER_FAILED || s->row_gap[row] == SCATTER_FAILED)
        return COLOUR_FAILED;
    if (s->column_gap[column] == SCATTER_NOT_DONE || s->row_gap[row] == SCATTER_NOT_DONE)
        return legend_pattern(LEGEND_NOT_DONE, COLOUR_NOT_DONE, column, s->height - 1 - row, unit);
    return s->has_bar[row * s->width + column] ? BAR : PAPER;
}

static uint8_t blend(uint8_t paper, uint8_t ink, double opacity)
{
    return (uint8_t)lround(paper + (ink - paper) * opacity);
}

static void draw_dots(const struct scatter *s, const struct frame *f)
{
    const double unit = f->u * canvas_sharpness(f->canvas);
    struct rgb *pixels AUTO_FREE = mem_alloc(s->width * s->height, sizeof *pixels);
    for (size_t i = 0; i < s->width * s->height; i++) {
        struct rgb paper = choose_background(s, i % s->width, i / s->width, unit);
        double opacity = 1 - pow(1 - DOT_OPACITY, s->count[i]);
        pixels[i] = (struct rgb){blend(paper.r, INK.r, opacity), blend(paper.g, INK.g, opacity),
                                 blend(paper.b, INK.b, opacity)};
    }
    canvas_image(f->canvas, pixels, s->width, s->height, f->area.x, f->area.y, f->area.w,
                 f->area.h);
}

void scatter_draw(const struct scatter *s, struct canvas *canvas, const struct frame_names *names)
{
    struct legend legend = {0};
    struct frame_page page = s->page;
    struct frame f;
    legend_add_counted(&legend, LEGEND_COLOUR, COLOUR_FAILED, "failed", s->gaps[SCATTER_FAILED]);
    legend_add_counted(&legend, LEGEND_NOT_DONE, COLOUR_NOT_DONE, "not done",
                       s->gaps[SCATTER_NOT_DONE]);
    frame_init(&f, canvas, &page, RIGHT, &s->x, &s->y);
    const struct legend_place place = legend_find_place(&legend, &f, names->x);
    page.footer = place.footer;
    frame_init(&f, canvas, &page, RIGHT, &s->x, &s->y);
    draw_dots(s, &f);
    legend_draw(&legend, &f, &place);
    frame_draw(&f, names);
}
