/* See internal.h: the first row may be none. Some programs write how many columns and rows follow,
 * and pandas numbers the columns when they have no names. */
#include "common/table/internal.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { ROWS = 200 }; /* that are looked at */

struct rows {
    double t[ROWS], w[ROWS];
    struct cell first[2];
    size_t count;
    uint64_t below;    /* rows after the first one, in the sample */
    size_t long_times; /* with many decimals */
    bool parts[2];     /* a number is not whole */
    bool pointed[2];   /* a whole number is written as 1.0, */
    bool bare[2];      /* or as 1 */
};

static void look_at(struct rows *x, int column, const struct cell *c, double value)
{
    bool point = memchr(c->at, '.', c->len) || memchr(c->at, ',', c->len);
    if (value != floor(value)) {
        x->parts[column] = true;
        return;
    }
    x->pointed[column] |= point;
    x->bare[column] |= !point;
}

/* Seven decimals of a day are less than a second. */
static bool has_decimals(const struct cell *c)
{
    size_t i = 0;
    while (i < c->len && c->at[i] != '.' && c->at[i] != ',')
        i++;
    return c->len - i > 7;
}

static void take_rows(const struct table_reader *r, struct rows *x)
{
    const struct layout *l = &r->layout;
    const struct sample *s = &r->sample;
    struct cells cells;
    for (size_t i = l->first; i < s->count; i++) {
        double t, w;
        cells_cut(&s->lines[i], l->separator, &cells);
        if (l->t >= cells.count || l->w >= cells.count ||
            !numeral_read(&cells.all[l->t], l->decimal, &t) ||
            !numeral_read(&cells.all[l->w], l->decimal, &w))
            continue;
        x->below += i > l->first;
        x->long_times += has_decimals(&cells.all[l->t]);
        if (i == l->first) {
            x->first[0] = cells.all[l->t];
            x->first[1] = cells.all[l->w];
        } else {
            look_at(x, 0, &cells.all[l->t], t);
            look_at(x, 1, &cells.all[l->w], w);
        }
        if (x->count < ROWS) {
            x->t[x->count] = t;
            x->w[x->count++] = w;
        }
    }
}

/* Whether the first time stands where the next ones say. */
static bool is_in_step(const struct rows *x)
{
    double step = x->t[2] - x->t[1];
    return fabs(x->t[1] - x->t[0] - step) <= 1e-6 * fabs(step);
}

/* "2 9": columns and rows, or the reverse. */
static bool gives_size(const struct rows *x, const struct table_reader *r)
{
    double columns = (double)r->layout.column_count, below = (double)x->below;
    double rows = x->t[0] == columns ? x->w[0] : x->w[0] == columns ? x->t[0] : -1;
    return !is_in_step(x) && (rows == below || (!r->sample.whole && rows > below)) &&
           rows == floor(rows);
}

/* "0,1" or "1,2", as nobody writes numbers that are 1.5 or 2.0 elsewhere. */
static bool numbers_columns(const struct rows *x, const struct layout *l)
{
    double from = x->t[0] - (double)l->t;
    bool bare = x->first[0].len == 1 && x->first[1].len == 1 && x->first[1].at[-1] != ' ';
    return bare && (from == 0 || from == 1) && x->w[0] - (double)l->w == from;
}

/* How far w of a row is from the parabola through the three that follow it. */
static double miss_of_parabola(const struct rows *x, size_t i)
{
    const double *t = x->t + i, *w = x->w + i;
    double a = w[1] * (t[0] - t[2]) * (t[0] - t[3]) / ((t[1] - t[2]) * (t[1] - t[3]));
    double b = w[2] * (t[0] - t[1]) * (t[0] - t[3]) / ((t[2] - t[1]) * (t[2] - t[3]));
    double c = w[3] * (t[0] - t[1]) * (t[0] - t[2]) / ((t[3] - t[1]) * (t[3] - t[2]));
    return fabs(a + b + c - w[0]);
}

/* Whether w goes on so smoothly to the first row that chance does not do it. */
static bool is_smooth(const struct rows *x)
{
    double least = INFINITY, most = -INFINITY, usual = 0;
    for (size_t i = 1; i < x->count; i++) {
        least = fmin(least, x->w[i]);
        most = fmax(most, x->w[i]);
        if (i + 3 < x->count)
            usual = fmax(usual, miss_of_parabola(x, i));
    }
    return x->count > 5 && usual < 0.25 * (most - least) && miss_of_parabola(x, 0) <= 2 * usual;
}

static void begin_at(struct table_reader *r, size_t first)
{
    r->layout.first = first;
    r->layout.first_line = first + 1;
}

/* Days since 1899 with a time of day, as spreadsheets store it: 45322.9999768519 */
static bool are_serials(const struct rows *x)
{
    return x->t[0] > 20000 && x->t[0] < 80000 && 2 * x->long_times > x->below;
}

static bool has_digit(const struct cell *c)
{
    for (size_t i = 0; i < c->len; i++)
        if (c->at[i] >= '0' && c->at[i] <= '9')
            return true;
    return false;
}

static bool is_value(enum cell_kind kind)
{
    return kind == CELL_NUMBER || kind == CELL_MOMENT;
}

/* Whether a line has several cells, with numbers and perhaps gaps but no text. */
static bool is_numeric(const struct cells *cells)
{
    size_t numbers = 0;
    for (size_t i = 0; i < cells->count; i++) {
        if (cell_kind(&cells->all[i]) == CELL_TEXT && !cell_is_overload(&cells->all[i]))
            return false;
        numbers += cell_kind(&cells->all[i]) == CELL_NUMBER;
    }
    return numbers > 0 && cells->count > 1;
}

/* Whether the first row is 0,1,2,... as pandas labels columns without names. */
static bool has_labels(const struct table_reader *r)
{
    struct cells cells;
    cells_cut(&r->sample.lines[r->layout.first], r->layout.separator, &cells);
    for (size_t i = 0; i < cells.count; i++) {
        char label[24];
        snprintf(label, sizeof label, "%zu", i);
        if (!cell_is(&cells.all[i], label))
            return false;
    }
    return cells.count > 1;
}

static int refuse_labels(struct table_reader *r)
{
    const struct line *line = &r->sample.lines[r->layout.first];
    return table_refuse(
        r, r->layout.first_line,
        "remove the line if it is a header; if it is data, write its numbers with "
        "decimals, such as 0.0",
        "the line \"%.*s\" is ambiguous: it may be a header that numbers the columns, or data",
        (int)(line->len < 24 ? line->len : 24), line->at);
}

/* Whether a line above the first whole row is a row that lacks something. Below the names it is one
 * if it has a value, unless that is how many rows follow; elsewhere titles have values, too, but no
 * gap or error beside them. */
static bool is_damaged(const struct table_reader *r, size_t i)
{
    static const struct cell none = {"", 0};
    const struct layout *l = &r->layout;
    struct cells cells;
    double value = 0;
    cells_cut(&r->sample.lines[i], l->separator, &cells);
    const struct cell *t = l->t < cells.count ? &cells.all[l->t] : &none;
    const struct cell *w = l->w < cells.count ? &cells.all[l->w] : &none;
    enum cell_kind kt = cell_kind(t), kw = cell_kind(w), other = is_value(kt) ? kw : kt;
    bool whole = numeral_read(is_value(kt) ? t : w, l->decimal, &value) && value == floor(value);
    if (l->t == COLUMN_NONE) /* each of them takes a step */
        return i + 1 == l->first &&
               (kw == CELL_MISSING || cell_is_failure(w) || (l->chosen && is_numeric(&cells)));
    if (!is_value(kt) && !is_value(kw))
        return false;
    if (l->head_end > 0)
        return cells.count > 1 || !whole;
    if (is_value(kt) && is_value(kw))
        return false;
    return other == CELL_MISSING || other == CELL_ERROR || (other == CELL_EMPTY && is_value(kw)) ||
           (other == kt && has_digit(t) && !whole && i + 1 == l->first);
}

static void find_damaged(struct table_reader *r)
{
    for (size_t i = r->layout.first; i-- > r->layout.head_end;)
        if (is_damaged(r, i))
            begin_at(r, i);
}

/* Without a column of times, a row that is only a dash delays all samples by a step. */
static void warn_of_dash(struct table_reader *r)
{
    const struct layout *l = &r->layout;
    struct cells cells;
    cells_cut(&r->sample.lines[l->first], l->separator, &cells);
    if (l->w < cells.count && cell_is(&cells.all[l->w], "-"))
        table_warn(r,
                   "the \"-\" on line %zu was read as a missing first sample, so all other samples "
                   "are shifted by one time step; if that line is a header, remove it",
                   l->first_line);
}

int first_check(struct table_reader *r)
{
    const struct layout *l = &r->layout;
    find_damaged(r);
    if (l->t == COLUMN_NONE) {
        warn_of_dash(r);
        return l->chosen && has_labels(r) ? refuse_labels(r) : 0;
    }
    if (l->columns[l->t].moments > 0)
        return 0;
    struct rows *x = mem_alloc(1, sizeof *x);
    take_rows(r, x);
    bool order = x->count > 2 && x->t[1] > x->t[0], numbers = false, certain = false, size = false;
    bool serials = are_serials(x);
    if (x->count > 2 && !l->columns[l->t].name[0]) {
        size = gives_size(x, r);
        numbers = numbers_columns(x, l);
        certain = (x->t[1] < x->t[2] && !order) || (x->pointed[0] && !x->bare[0]) ||
                  (x->pointed[1] && !x->bare[1]);
        numbers &= certain ||
                   (l->separator < SEPARATOR_BLANK && x->parts[0] && x->parts[1] && !is_smooth(x));
    }
    mem_free(x);
    if (serials)
        return table_refuse(
            r, l->first_line,
            "format the column of times as a time of day in the spreadsheet, and export it again",
            "the times look like a spreadsheet's date numbers, which count days");
    if (size || (numbers && certain))
        begin_at(r, l->first + 1);
    return numbers && !certain && !size ? refuse_labels(r) : 0;
}
