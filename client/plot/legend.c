/* See legend.h. Lengths are in units of the frame. */
#include "client/plot/legend.h"

#include "client/terminal/text.h"

#include <assert.h>
#include <math.h>
#include <stdio.h>

static const struct rgb HATCH = {0xb8, 0xb8, 0xb8}, WHITE = {0xff, 0xff, 0xff};

enum { SQUARE = 13, LINE = 22, TEXT_GAP = 6, ENTRY_GAP = 16, HATCH_PERIOD = 9 };
enum { ROW = 20, EDGE = 4 };
enum { NAME_GAP = 24 }; /* between the name of the x axis and a legend on the same line */

void legend_add(struct legend *l, enum legend_mark mark, struct rgb colour, const char *text)
{
    assert(l->count < LEGEND_ENTRIES_MAX);
    struct legend_entry *e = &l->entries[l->count++];
    *e = (struct legend_entry){.mark = mark, .colour = colour};
    snprintf(e->text, sizeof e->text, "%s", text);
}

void legend_add_counted(struct legend *l, enum legend_mark mark, struct rgb colour,
                        const char *what, uint64_t count)
{
    char text[TEXT_MAX + 32], number[TEXT_MAX];
    snprintf(text, sizeof text, "%s: %s", what, count_format(count, number));
    if (count > 0)
        legend_add(l, mark, colour, text);
}

struct rgb legend_pattern(enum legend_mark mark, struct rgb colour, size_t x, size_t y, double unit)
{
    double period = HATCH_PERIOD * unit;
    if (mark == LEGEND_NOT_DONE)
        return fmod((double)(x + y), period) < period * 0.22 ? HATCH : colour;
    if (mark != LEGEND_UNRELIABLE)
        return colour;
    /* Black and white dots alternate, so that one of them shows on any colour. */
    size_t dot = (size_t)fmax(round(2 * unit), 1), i = x / dot % 4, j = y / dot % 4;
    return i != j || i % 2 ? colour : i == 0 ? FRAME_INK : WHITE;
}

static double measure_mark(const struct frame *f, const struct legend_entry *e)
{
    return (e->mark == LEGEND_LINE || e->mark == LEGEND_CROSS ? LINE : SQUARE) * f->u;
}

static double measure_entries(const struct legend *l, const struct frame *f, size_t from, size_t to)
{
    double width = 0;
    for (size_t i = from; i < to; i++)
        width += measure_mark(f, &l->entries[i]) + (TEXT_GAP + (i > from ? ENTRY_GAP : 0)) * f->u +
                 canvas_text_width(f->canvas, &f->pale, l->entries[i].text);
    return width;
}

static size_t find_row_end(const struct legend *l, const struct frame *f, size_t from, double width)
{
    size_t to = from + 1;
    while (to < l->count && measure_entries(l, f, from, to + 1) <= width)
        to++;
    return to;
}

struct legend_place legend_find_place(const struct legend *l, const struct frame *f,
                                      const char *x_name)
{
    double right = f->area.x + f->area.w, name = canvas_text_width(f->canvas, &f->italic, x_name);
    struct legend_place place = {right, right - f->page.place.x - EDGE * f->u, 0};
    if (name / 2 + NAME_GAP * f->u + measure_entries(l, f, 0, l->count) <= f->area.w / 2)
        return place;
    for (size_t from = 0; from < l->count; from = find_row_end(l, f, from, place.width))
        place.footer += ROW;
    return place;
}

static void draw_square(const struct frame *f, const struct legend_entry *e, double x, double y)
{
    double side = round(SQUARE * f->u), sharpness = canvas_sharpness(f->canvas);
    size_t n = (size_t)ceil(side * sharpness);
    struct rgb *pixels AUTO_FREE = mem_alloc(n * n, sizeof *pixels);
    for (size_t i = 0; i < n * n; i++)
        pixels[i] = legend_pattern(e->mark, e->colour, i % n, n - i / n, f->u * sharpness);
    x = round(x);
    y = round(y - side / 2);
    canvas_image(f->canvas, pixels, n, n, x, y, side, side);
    canvas_frame(f->canvas, x + 0.5, y + 0.5, side - 1, side - 1, 0.8 * f->u, f->pale.colour);
}

static void draw_cross(const struct frame *f, const struct legend_entry *e, double x, double y)
{
    const double right = x + measure_mark(f, e), middle = (x + right) / 2, arm = 3.5 * f->u;
    canvas_line(f->canvas, x, frame_crisp(y), right, frame_crisp(y), 1.3 * f->u, HATCH);
    canvas_line(f->canvas, middle - arm, y - arm, middle + arm, y + arm, 1.3 * f->u, e->colour);
    canvas_line(f->canvas, middle - arm, y + arm, middle + arm, y - arm, 1.3 * f->u, e->colour);
}

static void draw_entry(const struct frame *f, const struct legend_entry *e, double x, double y)
{
    double right = x + measure_mark(f, e);
    if (e->mark == LEGEND_LINE)
        canvas_line(f->canvas, x, frame_crisp(y), right, frame_crisp(y), 1.3 * f->u, e->colour);
    else if (e->mark == LEGEND_CROSS)
        draw_cross(f, e, x, y);
    else
        draw_square(f, e, x, y);
    canvas_text(f->canvas, &f->pale, right + TEXT_GAP * f->u, y, 0, e->text);
}

void legend_draw(const struct legend *l, const struct frame *f, const struct legend_place *place)
{
    double y = f->area.y + f->area.h + (FRAME_NAME + (place->footer > 0 ? ROW : 0)) * f->u;
    for (size_t from = 0, to; from < l->count; from = to) {
        to = find_row_end(l, f, from, place->width);
        for (size_t i = from; i < to; i++)
            draw_entry(f, &l->entries[i], place->right - measure_entries(l, f, i, to), y);
        y += ROW * f->u;
    }
}

void legend_attach(const struct legend *l, struct frame *f, double right, const char *x_name)
{
    const struct legend_place place = legend_find_place(l, f, x_name);
    f->page.footer = place.footer;
    f->area = frame_area(&f->page, right, f->y);
    legend_draw(l, f, &place);
}
