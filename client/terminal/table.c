/* See table.h. */
#include "client/terminal/table.h"
#include "client/terminal/direction.h"
#include "client/terminal/text.h"

#include "common/base/buf.h"
#include "common/cli/wrap.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

enum {
    GAP = 2,
    NAME_LEAST = 16, /* while columns can be left out, */
    NAME_TINY = 6,   /* and after that */
    TEXT_LEAST = 24, /* a text that has less room goes ... */
    BELOW = 4,       /* ... below its row, so far from the left */
};

struct table {
    const struct table_column *columns;
    size_t count, rows;
    char **cells; /* [row * count + column] */
};

/* What is printed of a table. */
struct view {
    const struct table *table;
    FILE *out;
    size_t *widths; /* 0: the column is left out */
    size_t room;    /* of a line; SIZE_MAX off a terminal */
};

struct table *table_create(const struct table_column *columns, size_t count)
{
    struct table *t = mem_alloc(1, sizeof *t);
    t->columns = columns;
    t->count = count;
    return t;
}

void table_destroy(struct table *t)
{
    for (size_t i = 0; i < t->rows * t->count; i++)
        free(t->cells[i]);
    free(t->cells);
    free(t);
}

void table_add(struct table *t, const char *const *cells)
{
    t->cells = mem_resize(t->cells, (t->rows + 1) * t->count, sizeof(char *));
    for (size_t i = 0; i < t->count; i++) {
        char *cell = t->cells[t->rows * t->count + i] = mem_strdup(cells[i]);
        text_replace_controls(cell);
    }
    t->rows++;
}

static size_t find_width(const struct table *t, size_t column)
{
    size_t widest = 0;
    for (size_t row = 0; row < t->rows; row++) {
        size_t n = text_columns(t->cells[row * t->count + column]);
        widest = n > widest ? n : widest;
    }
    if (widest == 0 && t->columns[column].rank > 0)
        return 0;
    size_t name = strlen(t->columns[column].name);
    return widest > name ? widest : name;
}

static size_t line_width(const struct view *v)
{
    size_t sum = 0;
    for (size_t i = 0; i < v->table->count; i++)
        if (v->widths[i] > 0 && v->table->columns[i].kind != TABLE_TEXT)
            sum += v->widths[i] + (sum > 0 ? GAP : 0);
    return sum;
}

static void shorten_names(struct view *v, size_t least)
{
    for (size_t i = 0; i < v->table->count; i++) {
        size_t width = line_width(v), *name = &v->widths[i];
        if (width <= v->room || v->table->columns[i].kind != TABLE_NAME || *name <= least)
            continue;
        size_t over = width - v->room;
        *name = *name > least + over ? *name - over : least;
    }
}

static void leave_out_columns(struct view *v)
{
    while (line_width(v) > v->room) {
        size_t least = SIZE_MAX;
        for (size_t i = 0; i < v->table->count; i++)
            if (v->widths[i] > 0 && v->table->columns[i].rank > 0 &&
                (least == SIZE_MAX || v->table->columns[i].rank > v->table->columns[least].rank))
                least = i;
        if (least == SIZE_MAX)
            return;
        v->widths[least] = 0;
    }
}

/* Prints a text after a row that has come to column `at`, `gap` columns further on. */
static void print_text(const struct view *v, const char *text, size_t at, size_t gap)
{
    const struct wrap page = {v->out, v->room};
    size_t left = at + gap;
    if (left + TEXT_LEAST > v->room && left + text_columns(text) > v->room) {
        fputc('\n', v->out);
        left = gap = BELOW;
    }
    wrap_indent(&page, gap);
    wrap_flow(&page, text, strlen(text), left, left);
}

/* Prints a cell in at most `width` columns, with a mark if it is cut. Returns the columns used. */
static size_t print_cell(const char *cell, size_t width, FILE *out)
{
    const char *mark = text_columns(cell) > width ? "..." : "";
    char *shown AUTO_FREE = mem_strndup(cell, text_cut(cell, width - strlen(mark)));
    const struct direction d = direction_of(shown, out);
    size_t columns = text_columns(shown) + strlen(mark);
    fprintf(out, "%s%s%s%s", d.before, shown, d.after, mark);
    return columns;
}

/* Spaces are printed before what comes after them, so that no line ends in any. */
static void print_row(const struct view *v, const char *const *cells)
{
    size_t at = 0, gap = 0;
    for (size_t i = 0; i < v->table->count; i++) {
        const struct table_column *column = &v->table->columns[i];
        if (v->widths[i] == 0 || (column->kind == TABLE_TEXT && !*cells[i]))
            continue;
        if (column->kind == TABLE_TEXT) {
            print_text(v, cells[i], at, gap);
            return;
        }
        size_t length = text_columns(cells[i]), width = v->widths[i];
        size_t pad = length < width ? width - length : 0;
        gap += column->kind == TABLE_RIGHT ? pad : 0;
        if (length > 0) {
            fprintf(v->out, "%*s", (int)gap, "");
            pad = width - print_cell(cells[i], width, v->out);
            at += gap + width - pad;
            gap = 0;
        }
        gap += GAP + (column->kind == TABLE_RIGHT ? 0 : pad);
    }
    fputc('\n', v->out);
}

void table_print(const struct table *t, FILE *out)
{
    table_print_within(t, wrap_open(out, SIZE_MAX, SIZE_MAX).width, out);
}

void table_print_within(const struct table *t, size_t width, FILE *out)
{
    const char **names AUTO_FREE = mem_alloc(t->count, sizeof *names);
    struct view v = {t, out, mem_alloc(t->count, sizeof *v.widths), width};
    for (size_t i = 0; i < t->count; i++) {
        names[i] = t->columns[i].name;
        v.widths[i] = find_width(t, i);
    }
    shorten_names(&v, NAME_LEAST);
    leave_out_columns(&v);
    shorten_names(&v, NAME_TINY);
    const struct table_column *last = &t->columns[t->count - 1];
    if (last->kind == TABLE_TEXT && line_width(&v) + GAP + TEXT_LEAST > v.room)
        names[t->count - 1] = ""; /* it goes below */
    if (t->rows > 0)
        print_row(&v, names);
    for (size_t row = 0; row < t->rows; row++)
        print_row(&v, (const char *const *)&t->cells[row * t->count]);
    free(v.widths);
}
