/* See line_text.h. */
#include "client/plot/line_text.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

enum { LABEL = 16, X_LABEL_ROOM = 12, LINES_A_LABEL = 4, COLUMNS_MIN = 16 };

/* What a picture is drawn with. */
struct style {
    int across, down; /* dots of a character */
    const char *tick, *side, *corner, *floor, *floor_tick;
};
static const struct style BRAILLE = {2, 4, "┤", "│", "└", "─", "┬"},
                          STARS = {1, 1, "+", "|", "+", "-", "+"};

struct sheet {
    const struct style *style;
    int columns, lines;
    unsigned char *dots; /* of each character; Braille's bits */
};

static void set_dot(struct sheet *s, int x, int y)
{
    static const unsigned char BITS[2][4] = {{0x01, 0x02, 0x04, 0x40}, {0x08, 0x10, 0x20, 0x80}};
    int across = s->style->across, down = s->style->down;
    if (y >= 0 && y < s->lines * down)
        s->dots[y / down * s->columns + x / across] |= BITS[x % across][y % down];
}

static void draw_piece(struct sheet *s, struct contour_point from, struct contour_point to)
{
    double width = s->columns * s->style->across - 1, height = s->lines * s->style->down - 1;
    int steps = 1 + (int)fmax(fabs(to.x - from.x) * width, fabs(to.y - from.y) * height);
    for (int i = 0; i <= steps; i++) {
        double at = (double)i / steps, x = from.x + at * (to.x - from.x);
        double y = from.y + at * (to.y - from.y);
        set_dot(s, (int)lround(x * width), (int)lround((1 - y) * height));
    }
}

static void put_character(const struct sheet *s, unsigned char dots, struct buf *out)
{
    const char braille[] = {(char)0xe2, (char)(0xa0 | dots >> 6), (char)(0x80 | (dots & 0x3f)), 0};
    if (!dots)
        buf_str(out, " ");
    else
        buf_str(out, s->style == &STARS ? "*" : braille);
}

static void write_label(double value, char out[LABEL])
{
    snprintf(out, LABEL, "%.5g", value + 0.0); /* -0 becomes 0 */
}

/* The label of each line, or "". Returns the width of the widest. */
static int label_lines(const struct line *l, int lines, char (*labels)[LABEL])
{
    struct ticks ticks;
    int widest = 0;
    ticks_make(&l->y_scale, (size_t)(lines / LINES_A_LABEL + 1), &ticks);
    for (size_t i = 0; i < ticks.count; i++) {
        const struct tick *t = &ticks.items[i];
        long line = lround((1 - scale_at(&l->y_scale, t->value)) * (lines - 1));
        if (t->minor || line < 0 || line >= lines)
            continue;
        write_label(t->value, labels[line]);
        widest = (int)fmax(widest, (double)strlen(labels[line]));
    }
    return widest;
}

/* The floor with its ticks, and the line of their labels. */
static void print_floor(const struct line *l, const struct sheet *s, int margin, struct buf *out)
{
    char *labels AUTO_FREE = mem_alloc((size_t)s->columns + LABEL, 1), label[LABEL];
    bool *is_tick AUTO_FREE = mem_alloc((size_t)s->columns, sizeof *is_tick);
    struct ticks ticks;
    int end = 0; /* of the labels so far */
    ticks_make(&l->x_scale, (size_t)(s->columns / X_LABEL_ROOM + 1), &ticks);
    memset(labels, ' ', (size_t)s->columns + LABEL - 1);
    for (size_t i = 0; i < ticks.count; i++) {
        const struct tick *t = &ticks.items[i];
        int x = (int)lround(scale_at(&l->x_scale, t->value) * (s->columns - 1));
        write_label(t->value, label);
        int length = (int)strlen(label), from = x - length / 2 > 0 ? x - length / 2 : 0;
        if (t->minor || x < 0 || x >= s->columns || from < end)
            continue;
        is_tick[x] = true;
        if (from + length <= s->columns)
            memcpy(labels + from, label, (size_t)length);
        end = from + length + 1;
    }
    buf_printf(out, "%*s%s", margin, "", s->style->corner);
    for (int x = 0; x < s->columns; x++)
        buf_str(out, is_tick[x] ? s->style->floor_tick : s->style->floor);
    buf_printf(out, "\n%*s%.*s\n", margin + 1, "", end > 0 ? end - 1 : 0, labels);
}

void line_text_print(const struct line *l, const char *title, const struct terminal *t, int height,
                     struct buf *out)
{
    char(*labels)[LABEL] = mem_alloc((size_t)height, sizeof *labels);
    int margin = label_lines(l, height, labels) + 1;
    int columns = t->width - margin - 2;
    struct sheet s = {t->unicode ? &BRAILLE : &STARS, columns > COLUMNS_MIN ? columns : COLUMNS_MIN,
                      height, NULL};
    struct contour pieces = {0};
    s.dots = mem_alloc((size_t)(s.columns * s.lines), 1);
    line_trace(l, (size_t)(s.columns * s.style->across), &pieces);
    for (size_t i = 0; i + 1 < pieces.count; i += 2)
        draw_piece(&s, pieces.points[i], pieces.points[i + 1]);
    buf_printf(out, "%*s%s\n", margin + 1, "", title);
    for (int y = 0; y < height; y++) {
        buf_printf(out, "%*s%s", margin, labels[y], *labels[y] ? s.style->tick : s.style->side);
        for (int x = 0; x < s.columns; x++)
            put_character(&s, s.dots[y * s.columns + x], out);
        buf_str(out, "\n");
    }
    print_floor(l, &s, margin, out);
    contour_fini(&pieces);
    free(s.dots);
    free(labels);
}
