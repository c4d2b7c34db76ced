/* See internal.h: what stands above the rows: names and units of the columns, and the times of
 * instruments that write a first one and a step instead of a column. */
#include "common/table/internal.h"
#include "common/base/number.h"
#include "common/base/shortest.h"
#include "common/table/names.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

/* ---- names and units ---- */

enum { NAME_LINES = 4 }; /* from the first row up, empty ones not counted */

static void copy_text(char out[TABLE_NAME], const char *at, size_t len)
{
    while (len > 0 && *at == ' ') {
        at++;
        len--;
    }
    while (len > 0 && at[len - 1] == ' ')
        len--;
    if (len >= TABLE_NAME)
        for (len = TABLE_NAME - 1; len > 0 && (at[len] & 0xC0) == 0x80; len--)
            ;
    memcpy(out, at, len);
    out[len] = '\0';
}

static size_t count_used(const struct layout *l)
{
    size_t used = l->column_count;
    while (used > 0 && l->columns[used - 1].values + l->columns[used - 1].texts == 0)
        used--;
    return used;
}

static bool cut_names(const struct line *line, const struct layout *l, struct cells *out)
{
    const size_t width = count_used(l);
    const struct names_rows rows = {l->separator, width, l->column_count < 2,
                                    width > 2 && l->columns[0].counts};
    return names_cut(line, &rows, out);
}

/* Names stand above at least two columns of values, or above the only one. They are texts, but a
 * number may be one of them where a line of units follows. */
static bool are_names(const struct cells *cells, const struct layout *l, bool numbers)
{
    size_t above = 0, columns = 0, texts = 0, overloads = 0;
    for (size_t c = 0; c < l->column_count; c++) {
        if (l->columns[c].values == 0)
            continue;
        columns++;
        if (c >= cells->count || cells->all[c].len == 0)
            continue;
        above++;
        texts += cell_kind(&cells->all[c]) == CELL_TEXT;
        overloads += cell_is_overload(&cells->all[c]);
    }
    if (overloads > 0 && overloads == above)
        return false;
    return texts >= (numbers ? 1 : above) && above >= (columns < 2 ? columns : 2);
}

static bool are_units(const struct cells *cells)
{
    for (size_t c = 0; c < cells->count; c++)
        if (cells->all[c].len > 0 && !names_is_unit(&cells->all[c]) &&
            cell_kind(&cells->all[c]) == CELL_TEXT)
            return false;
    return true;
}

/* "Time (s)", "Time [s]", "U / V" */
static void set_name(struct column_use *use, const struct cell *c)
{
    const char *end = c->at + c->len, *at = end;
    copy_text(use->name, c->at, c->len);
    if (c->len > 2 && (end[-1] == ')' || end[-1] == ']'))
        at = names_find_bracket(c);
    else
        for (size_t i = 1; i + 1 < c->len && at == end; i++) {
            struct cell unit = {c->at + i + 1, c->len - i - 1};
            while (unit.len > 1 && *unit.at == ' ') {
                unit.at++;
                unit.len--;
            }
            if (c->at[i] == '/' && names_is_unit(&unit))
                at = c->at + i;
        }
    if (at == end || at == c->at)
        return;
    copy_text(use->name, c->at, (size_t)(at - c->at));
    copy_text(use->unit, at + 1, (size_t)(end - at) - 1 - (*at != '/'));
}

static void set_unit(struct column_use *use, const struct cell *c)
{
    size_t bracket = names_is_bracketed(c);
    copy_text(use->unit, c->at + bracket, c->len - 2 * bracket);
}

static void read_names(struct layout *l, const struct sample *s)
{
    struct cells cells, units = {.count = 0};
    size_t seen = 0;
    for (size_t i = l->first; i-- > 0 && seen < NAME_LINES;) {
        if (s->lines[i].len == 0)
            continue;
        seen++;
        if (!cut_names(&s->lines[i], l, &cells) || !are_names(&cells, l, units.count > 0)) {
            if (units.count > 0)
                break;
            continue;
        }
        if (l->head_end == 0)
            l->head_end = i + 1;
        if (units.count == 0 && are_units(&cells)) {
            units = cells;
            continue;
        }
        for (size_t c = 0; c < cells.count && c < l->column_count; c++)
            set_name(&l->columns[c], &cells.all[c]);
        for (size_t c = 0; c < units.count && c < l->column_count; c++)
            set_unit(&l->columns[c], &units.all[c]);
        return;
    }
    for (size_t c = 0; c < units.count && c < l->column_count; c++)
        set_name(&l->columns[c], &units.all[c]); /* "s,V" alone */
}

/* ---- first time and step ---- */

/* Whether the text begins with one of the labels, letter case, blanks and _ aside; *end is behind
 * it. */
static bool has_label(const struct cell *c, const char *const *labels, const char **end)
{
    for (; *labels; labels++) {
        const char *want = *labels, *at = c->at, *stop = c->at + c->len;
        for (; at < stop && *want; at++) {
            if (tolower((unsigned char)*at) == (unsigned char)*want)
                want++;
            else if (*at != ' ' && *at != '_' && *at != '-')
                break;
        }
        if (*want == '\0' && (at == stop || !isalnum((unsigned char)*at))) {
            *end = at;
            return true;
        }
    }
    return false;
}

static bool read_either(const struct cell *c, double *value)
{
    return numeral_read(c, '.', value) || numeral_read(c, ',', value);
}

/* Whether the text after a number continues it as a formula: "/ 200", "x 10^-3", "pi". */
static bool continues_formula(const char *at, const char *stop)
{
    bool has_operator = false;
    for (; at < stop && *at != '\0' && strchr(" \t*/^x×·", *at); at++) {
        if (at + 1 < stop && at[0] == '/' && strchr("/*", at[1]))
            return false; /* a comment */
        has_operator |= *at != ' ' && *at != '\t';
    }
    struct cell rest = {at, (size_t)(stop - at)};
    const char *end;
    return has_label(&rest, (const char *const[]){"pi", "π", NULL}, &end) ||
           (has_operator && at < stop && isdigit((unsigned char)*at));
}

/* Returns the symbol of the unit of time with which the text begins, or NULL. *end is behind it. */
static const char *read_time_unit(const struct cell *text, const char **end)
{
    static const char *const units[][6] = {
        {"s", "sec", "second", "seconds"},
        {"ms", "msec", "millisecond", "milliseconds"},
        {"us", "usec", "\xC2\xB5s", "\xCE\xBCs", "microseconds"},
        {"ns", "nsec", "nanoseconds"},
        {"ps"},
        {"fs"},
        {"min", "minutes"},
        {"h", "hours"},
    };
    for (size_t i = 0; i < sizeof units / sizeof *units; i++)
        if (has_label(text, units[i], end))
            return units[i][0];
    return NULL;
}

/* A number in the header, with its unit of time or NULL. */
struct quantity {
    double value;
    const char *unit;
    bool has_comma;
};

/* Reads "0.5", "0.5 ms" or "0.5ms". Other words may follow after a space. */
static bool read_quantity(const char *at, const char *stop, struct quantity *out)
{
    struct cell number = {at, 0};
    const char *unit = NULL, *end;
    while (at + number.len < stop && !strchr(" \t;", at[number.len]) && !unit)
        if (isdigit((unsigned char)at[number.len++]))
            unit = read_time_unit(&(struct cell){at + number.len, (size_t)(stop - at) - number.len},
                                  &end);
    out->unit = unit;
    out->has_comma = memchr(number.at, ',', number.len) != NULL;
    return number.len > 0 && !continues_formula(at + number.len, stop) &&
           read_either(&number, &out->value);
}

/* Reads a cell that has only a number. The cell to its right may have the unit. */
static bool read_cell(const struct cells *cells, size_t i, struct quantity *out)
{
    const char *end;
    if (i >= cells->count || !read_either(&cells->all[i], &out->value))
        return false;
    out->has_comma = memchr(cells->all[i].at, ',', cells->all[i].len) != NULL;
    if (i + 1 < cells->count)
        out->unit = read_time_unit(&cells->all[i + 1], &end);
    return true;
}

/* Reads the quantity of the label in cell i, which ends at `end`: in the cell, as in "dt = 0.5 s",
 * to its right, or below. */
static bool read_labelled(const struct cells *cells, size_t i, const char *end,
                          const struct cells *below, struct quantity *out)
{
    const char *stop = cells->all[i].at + cells->all[i].len;
    *out = (struct quantity){0};
    while (end < stop && strchr(" =:\t", *end))
        end++;
    if (end < stop) /* a comma here separates cells: "dt,5" is not 0.5 */
        return *end != ',' && read_quantity(end, stop, out);
    return read_cell(cells, i + 1, out) || read_cell(below, i, out);
}

static void read_steps(const struct sample *s, size_t lines, enum separator separator,
                       struct steps *out)
{
    static const char *const starts[] = {"start", "x0",    "t0",        "xorigin",
                                         "xorg",  "xzero", "starttime", NULL};
    static const char *const steps[] = {"increment",    "xincrement",     "xincr",
                                        "xinc",         "tinc",           "deltax",
                                        "deltat",       "delta",          "dx",
                                        "dt",           "sampleinterval", "samplinginterval",
                                        "sampleperiod", "samplingperiod", "samplingtime",
                                        "timeinterval", "timestep",       NULL};
    static const struct cells none = {.count = 0};
    struct cells cells, below;
    const char *end;
    struct quantity q;
    for (size_t i = 0; i < lines; i++) {
        cells_cut_head(&s->lines[i], separator, &cells);
        if (i + 1 < lines)
            cells_cut_head(&s->lines[i + 1], separator, &below);
        for (size_t c = 0; c < cells.count; c++) {
            const struct cells *next = i + 1 < lines ? &below : &none;
            if (has_label(&cells.all[c], starts, &end) && read_labelled(&cells, c, end, next, &q)) {
                out->start = q.value;
                out->start_unit = q.unit;
            }
            if (has_label(&cells.all[c], steps, &end) && read_labelled(&cells, c, end, next, &q) &&
                q.value > 0 && isfinite(q.value)) {
                out->step = q.value;
                out->step_unit = q.unit;
                out->has_decimal_comma = q.has_comma;
                out->known = true;
            }
        }
    }
}

/* Commas are tried first, so that a decimal comma in the value overrides its integer part. */
struct steps head_find_steps(const struct sample *s, size_t lines)
{
    struct steps steps = {0};
    lines = lines < s->count ? lines : s->count;
    read_steps(s, lines, SEPARATOR_COMMA, &steps);
    read_steps(s, lines, SEPARATOR_TAB, &steps);
    read_steps(s, lines, SEPARATOR_SEMICOLON, &steps);
    return steps;
}

static int check_units(struct table_reader *r, const struct steps *s)
{
    if (s->start == 0 || !s->start_unit)
        return 0;
    if (s->step_unit && strcmp(s->step_unit, s->start_unit) != 0)
        return table_refuse(
            r, 0, "write the start time and the time step in the unit that the job uses for t",
            "the file's header uses different units for the start time (%s) and the time step (%s)",
            s->start_unit, s->step_unit);
    if (!s->step_unit && strcmp(s->start_unit, "s") != 0)
        table_warn(r,
                   "the file's header gives the start time in %s but no unit for the time step, so "
                   "the step is assumed to be in %s too",
                   s->start_unit, s->start_unit);
    return 0;
}

int head_check_step(struct table_reader *r, const struct steps *stated)
{
    char given[NUMBER_TEXT];
    char found[NUMBER_TEXT];
    double step = r->request->step;
    if (step == 0 || !stated->known || fabs(step - stated->step) <= 1e-9 * step)
        return check_units(r, stated);
    number_format(step, given);
    number_format(stated->step, found);
    return table_refuse(r, 0, "remove \"step\", or correct the header of the file",
                        "the job's \"step\" is %s, but the file's header states a time step of %s",
                        given, found);
}

static struct shortest decimal_of(double value)
{
    struct shortest d = shortest_decimal(value);
    for (; d.digits % 10 == 0; d.digits /= 10)
        d.exponent++;
    return d;
}

/* Counts in units of the last decimal of both numbers, so that 3 steps of 0.0005 are the double
 * nearest to 0.0015, as if the file had the times themselves. */
double head_time(const struct steps *steps, double count)
{
    double start = steps->start, step = steps->step, plain = start + count * step;
    struct shortest a = {0}, b = decimal_of(step);
    if (start != 0)
        a = decimal_of(fabs(start));
    int last = start != 0 && a.exponent < b.exponent ? a.exponent : b.exponent;
    double first = (double)a.digits, each = (double)b.digits, scale = 1;
    for (int e = last; start != 0 && e < a.exponent; e++)
        first *= 10;
    for (int e = last; e < b.exponent; e++)
        each *= 10;
    for (int e = 0; e < abs(last) && e < 23; e++)
        scale *= 10;
    double units = (start < 0 ? -first : first) + count * each;
    if (abs(last) > 22 || !(first < 0x1p52 && fabs(count * each) < 0x1p52))
        return plain;
    return last < 0 ? units / scale : units * scale;
}

void head_read(struct table_reader *r)
{
    struct layout *l = &r->layout;
    read_names(l, &r->sample);
    read_steps(&r->sample, l->first,
               l->separator < SEPARATOR_BLANK ? l->separator : SEPARATOR_SEMICOLON, &l->steps);
}
