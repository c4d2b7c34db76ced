/* See function.h. The rows are visited for the order of day, month and year, then for the earliest
 * instant, and at last for their times. */
#include "common/table/function.h"

#include <math.h>
#include <string.h>

#define ISO_HINT "write dates as year-month-day, as in 2024-01-31; or, " EVEN_HINT

#define PARTS_HINT                                                                                 \
    "list the columns of the time from the year to the second, as in [YEAR, MONTH, DAY] or "       \
    "[DATE, HOUR]; or combine them into one column"

enum field { YEAR, MONTH, DAY, HOUR, MINUTE, SECOND, FIELDS };

struct survey {
    struct dates *dates;
    unsigned orders;          /* in which all dates are valid */
    unsigned rising, falling; /* the orders in which some date does so */
    struct instant last[DATE_ORDERS];
    size_t line; /* of the first date */
    char text[48];
    struct moment first;
    bool has_several_days;
};

/* ---- one row ---- */

/* Where spaces separate the columns, AM or PM is a cell of its own. */
static struct cell get_cell(const struct sheet *s, size_t column)
{
    struct cell c = cells_get(&s->row, column);
    const struct cell next = cells_get(&s->row, column + 1);
    if (s->separator == SEPARATOR_BLANK && c.len > 0 && cell_is_among(&next, "AM,PM,"))
        c.len = (size_t)(next.at + next.len - c.at);
    return c;
}

static int read_cell(struct dates *d, size_t column, struct moment *m)
{
    const struct cell c = get_cell(d->sheet, column);
    if (moment_read(c.at, c.len, m))
        return 0;
    return table_refuse(&d->reader->file, d->sheet->line.number,
                        "correct the value, or remove the row",
                        "\"%.*s\" is not a valid date or time of day", CELL_SHOW(&c));
}

/* Whether a title has the word of another period than the field. A quarter or a week would
 * otherwise pass for a month. */
static bool names_other_period(const struct cell *title, enum field field)
{
    static const char *const words[] = {"year", "mon",     "day", "hour", "min",
                                        "sec",  "quarter", "qtr", "week", "doy"};
    const struct line name = {title->at, title->len, 0};
    for (size_t k = 0; k < sizeof words / sizeof *words; k++)
        if (line_find_word(&name, words[k]) != NULL)
            return line_find_word(&name, words[field]) == NULL;
    return false;
}

/* Refuses the column i of the time unless its name and its value suit the field. */
static int check_field(struct dates *d, size_t i, enum field field, bool is_valid)
{
    static const char *const fields[] = {"year", "month", "day", "hour", "minute", "second"};
    struct sheet *s = d->sheet;
    const struct cell c = cells_get(&s->row, d->column[i]), *title = &s->column[d->column[i]].title;
    if (!d->has_checked_names && names_other_period(title, field))
        return table_refuse(s->reader, s->header->number, PARTS_HINT,
                            "the column \"%.*s\" is listed in the place of the %s",
                            CELL_SHOW(title), fields[field]);
    if (is_valid)
        return 0;
    return table_refuse(s->reader, s->line.number, "correct the value; or " PARTS_HINT,
                        "\"%.*s\" in column %zu is not a valid %s", CELL_SHOW(&c), d->column[i] + 1,
                        fields[field]);
}

/* Reads the year, the month and any day, by joining their cells to a date such as 2024-Jan-31. */
static int read_date_fields(struct dates *d, struct moment *m)
{
    char text[160];
    size_t len = 0;
    *m = (struct moment){0};
    for (enum field field = YEAR; field <= DAY && field < d->count; field++) {
        const struct cell c = cells_get(&d->sheet->row, d->column[field]);
        const char *dash = field == YEAR ? "" : "-";
        double x = NAN;
        if (cell_read_number(&c, &x))
            len += (size_t)snprintf(text + len, sizeof text - len, "%s%.10g", dash, x);
        else
            len += (size_t)snprintf(text + len, sizeof text - len, "%s%.*s", dash, CELL_SHOW(&c));
        const bool is_valid = field == YEAR ? x >= 1000 && x <= 9999 && x == floor(x)
                                            : moment_read(text, len, m) && !m->has_clock &&
                                                  m->lacks_day == (field == MONTH);
        if (check_field(d, field, field, is_valid) != 0)
            return -1;
    }
    return 0;
}

/* Reads the columns from i on: one time of day, or the hour, the minute and the second. */
static int read_clock_fields(struct dates *d, size_t i, struct moment *m)
{
    static const double seconds[] = {[HOUR] = 3600, 60, 1}, most[] = {[HOUR] = 24, 60, 61};
    const struct cell first = get_cell(d->sheet, d->column[i]);
    struct moment clock;
    if (i + 1 == d->count && moment_read(first.at, first.len, &clock) && clock.has_clock &&
        m->orders != 0) {
        m->clock = clock.clock;
        return 0;
    }
    if (m->orders == 0 || m->lacks_day || d->count - i > FIELDS - HOUR)
        return table_refuse(d->sheet->reader, d->sheet->line.number, PARTS_HINT,
                            "the listed columns are not a whole date and its time of day");
    double sum = 0;
    for (enum field field = HOUR; i < d->count; i++, field++) {
        const struct cell c = cells_get(&d->sheet->row, d->column[i]);
        double x = NAN;
        const bool is_valid = cell_read_number(&c, &x) && x >= 0 && x <= most[field];
        if (check_field(d, i, field, is_valid) != 0)
            return -1;
        sum += x * seconds[field];
    }
    /* A double has the seconds of a day to nanoseconds, but not to picoseconds. */
    m->clock = (struct instant){(int64_t)sum, 1000 * llround((sum - floor(sum)) * 1e9)};
    return 0;
}

static int read_moment(struct dates *d, struct moment *m)
{
    const size_t clock = d->has_years ? HOUR : 1;
    if ((d->has_years ? read_date_fields(d, m) : read_cell(d, d->column[0], m)) != 0 ||
        (clock < d->count && read_clock_fields(d, clock, m) != 0))
        return -1;
    d->has_checked_names = true;
    if (!m->is_short_clock || m->orders != 0)
        return 0;
    return table_refuse(
        &d->reader->file, d->sheet->line.number,
        "write hours, minutes and seconds: 12:01:00 or 00:12:01; or, " EVEN_HINT,
        "a time such as 12:01 is ambiguous: it may be hours and minutes, or minutes "
        "and seconds");
}

bool dates_lack_time(const struct dates *d)
{
    const struct cell c = cells_get(&d->sheet->row, d->column[0]);
    return cell_is_blank(&c) || missing_lists(&d->reader->file, &c);
}

/* Without a date, a time that falls by more than half a day has passed midnight. */
static struct instant follow_moment(struct dates *d, const struct moment *m)
{
    const int64_t around = m->lacks_hours ? 3600 : DAY_S;
    struct instant at = moment_get_instant(m, d->order);
    if (m->orders == 0 && d->has_last && at.seconds + d->added_s < d->last.seconds - around / 2)
        d->added_s += around;
    at.seconds += d->added_s;
    d->has_last = true;
    return d->last = at;
}

/* ---- dates and times of day in two columns ---- */

/* Whether the current row has only a time of day in the column, or only a date. */
static bool has_part(const struct sheet *s, size_t column, bool has_clock)
{
    const struct cell c = cells_get(&s->row, column);
    struct moment m;
    return moment_read(c.at, c.len, &m) && m.has_clock == has_clock && (m.orders == 0) == has_clock;
}

size_t dates_find_column(struct sheet *s, bool has_clock)
{
    sheet_cut_first_row(s);
    for (size_t k = 0; k < s->row.count; k++)
        if (cell_kind(&s->row.all[k]) == CELL_MOMENT && has_part(s, k, has_clock))
            return k;
    return COLUMN_NONE;
}

/* Returns the column that may complete the given one. An adjoining one is preferred. */
static size_t find_partner(struct sheet *s, size_t column, bool has_clock)
{
    const size_t first = dates_find_column(s, has_clock);
    const size_t usual = has_clock ? column + 1 : column - 1, other = 2 * column - usual;
    return first == COLUMN_NONE            ? first
           : has_part(s, usual, has_clock) ? usual
           : has_part(s, other, has_clock) ? other
                                           : first;
}

/* Times of day may also be those of a sunrise or a gust, which do not belong to the dates. If they
 * are all equal, both readings give the same times. */
static bool completes_dates(const struct dates *d, size_t clock)
{
    struct sheet *s = d->sheet;
    const struct cell *name = &s->column[clock].name;
    if ((clock + 1 == d->column[0] || clock == d->column[0] + 1) &&
        (name->len == 0 || cell_is_among(name, "time,zeit,uhrzeit,heure,hora,ora,tijd,")))
        return true;
    return (sheet_compare_rows(s, d->column[0]) & COLUMN_REPEATS) != 0 ||
           ((sheet_compare_rows(s, clock) & COLUMN_VARIES) == 0 && s->reader->sample.whole &&
            !d->reader->request->shares_origin);
}

static int join_columns(struct dates *d)
{
    struct sheet *s = d->sheet;
    const size_t given = d->column[0];
    sheet_cut_first_row(s);
    const bool is_clock = has_part(s, given, true), is_date = has_part(s, given, false);
    const size_t partner = is_clock || is_date ? find_partner(s, given, is_date) : COLUMN_NONE;
    if (partner == COLUMN_NONE)
        return 0;
    d->column[0] = is_clock ? partner : given;
    d->column[d->count++] = is_clock ? given : partner;
    if (is_clock || completes_dates(d, partner))
        return 0;
    table_refuse(
        s->reader, s->first + 1, "",
        "the times of day in column %zu (\"%.*s\") may belong to the dates, or be other data",
        partner + 1, CELL_SHOW(&s->column[partner].title));
    return err_hint(
        s->reader->err,
        "to join them, write \"columns\": [[%zu, %zu], %zu]; for the dates alone, write "
        "\"columns\": [[%zu], %zu]",
        given + 1, partner + 1, d->values + 1, given + 1, d->values + 1);
}

/* The first row is read at once, so that a wrong list is refused before a missing unit. */
static int find_listed_columns(struct dates *d)
{
    struct sheet *s = d->sheet;
    const struct table_request *request = d->reader->request;
    struct moment m;
    for (size_t i = 0; i < request->part_count; i++) {
        if (selector_find(s, &request->parts[i], &d->column[d->count]) != 0)
            return -1;
        s->column[d->column[d->count++]].is_used = true;
    }
    return d->count > 1 && sheet_cut_first_row(s) && !dates_lack_time(d) ? read_moment(d, &m) : 0;
}

/* ---- the order of day, month and year ---- */

static int survey_row(void *context)
{
    struct survey *v = context;
    struct dates *d = v->dates;
    const struct cell c = cells_get(&d->sheet->row, d->column[0]);
    struct moment m;
    if (dates_lack_time(d))
        return 0;
    if (read_moment(d, &m) != 0)
        return -1;
    if (v->line == 0) {
        *v = (struct survey){d, m.orders, .line = d->sheet->line.number, .first = m};
        snprintf(v->text, sizeof v->text, "%.*s", CELL_SHOW(&c));
    }
    const bool has_date = (v->orders | m.orders) != 0;
    v->orders &= m.orders;
    if (has_date && v->orders == 0)
        return table_refuse(&d->reader->file, d->sheet->line.number, ISO_HINT,
                            "\"%.*s\" is not written like the dates above it", CELL_SHOW(&c));
    v->has_several_days |= memcmp(m.part, v->first.part, sizeof m.part) != 0;
    for (enum date_order order = 0; order < DATE_ORDERS; order++) {
        if ((v->orders >> order & 1) == 0)
            continue;
        const struct instant at = moment_get_instant(&m, order);
        const bool is_later = d->sheet->line.number > v->line;
        v->rising |= (unsigned)(is_later && at.seconds > v->last[order].seconds) << order;
        v->falling |= (unsigned)(is_later && at.seconds < v->last[order].seconds) << order;
        v->last[order] = at;
    }
    return 0;
}

/* An order is ruled out by an invalid date, or if only another one sorts the rows. Within one day
 * it does not matter, unless other tables have dates too. */
static int find_order(struct dates *d)
{
    struct survey v = {.dates = d};
    if (sheet_visit(d->sheet, survey_row, &v) != 0)
        return -1;
    const unsigned sorted = v.orders & ~(v.rising & v.falling), orders = sorted ? sorted : v.orders;
    d->order = orders != 0 ? (enum date_order)__builtin_ctz(orders) : 0;
    const bool is_same_day =
        !v.has_several_days && v.first.part[0] == v.first.part[1] && !v.first.has_short_year;
    if ((orders & (orders - 1)) == 0 || is_same_day ||
        (!v.has_several_days && !d->reader->request->shares_origin))
        return 0;
    return table_refuse(&d->reader->file, v.line, ISO_HINT,
                        "the date \"%s\" is ambiguous: the %s may come first", v.text,
                        orders == (1U << ORDER_DAY_FIRST | 1U << ORDER_MONTH_FIRST)
                            ? "day or the month"
                            : "year, the day or the month");
}

/* ---- the origin ---- */

static int include_row(void *context)
{
    struct dates *d = context;
    struct moment m;
    if (dates_lack_time(d))
        return 0;
    if (read_moment(d, &m) != 0)
        return -1;
    if (m.orders == 0 && d->reader->request->time_unit >= TIME_MONTH)
        return table_refuse(&d->reader->file, d->sheet->line.number,
                            "choose a shorter \"time_unit\"",
                            "months and years follow the calendar, but these times have no dates");
    if (calendar_include(&d->reader->out->origin, follow_moment(d, &m), m.orders != 0))
        return 0;
    return table_refuse(&d->reader->file, d->sheet->line.number,
                        "add the dates to the times of day",
                        "some tables of the job have dates, and others only times of day, so they "
                        "have no common time 0");
}

/* Whether all numbers in the column's sample may be dates such as 20240131. Unix times can resemble
 * YYYYMMDDhh before the year 1900. */
static bool resembles_dates(const struct dates *d)
{
    struct sheet *s = d->sheet;
    const struct sheet_column *column = &s->column[d->column[0]];
    size_t count = 0;
    struct moment m;
    if (column->first < 1e5 || (column->first >= 1e9 && column->first < 1.9e9))
        return false;
    for (size_t i = s->first; i < s->reader->sample.count; i++) {
        layout_cut(s, &s->reader->sample.lines[i]);
        const struct cell c = cells_get(&s->row, d->column[0]);
        count += moment_read(c.at, c.len, &m);
    }
    const bool is_expected = d->reader->request->time_unit != TIME_NONE ||
                             cell_is_among(&column->name, "date,datum,fecha,month,");
    return is_expected ? 2 * count > column->values : count == column->values;
}

int dates_prepare(struct dates *d)
{
    struct table_reader *file = &d->reader->file;
    const struct table_request *request = d->reader->request;
    const size_t *kinds = d->sheet->column[d->column[0]].kinds;
    const bool has_moments = kinds[CELL_MOMENT] > 0 && kinds[CELL_MOMENT] >= kinds[CELL_NUMBER];
    const bool has_dates = has_moments || resembles_dates(d);
    d->has_years = !has_dates && request->part_count > 0;
    d->is_used = has_dates || d->has_years;
    if (!d->is_used)
        return 0;
    if (find_listed_columns(d) != 0)
        return -1;
    if (request->time_unit == TIME_NONE && !has_moments && d->count == 1)
        return table_refuse(file, d->sheet->first + 1,
                            "if they are dates, add \"time_unit\": " CALENDAR_UNITS
                            "; if they are numbers, name the column t and add .0 to the first",
                            "the times are ambiguous: they may be numbers, or dates such as "
                            "20240131");
    if (request->time_unit == TIME_NONE)
        return table_refuse(file, d->sheet->first + 1, "add \"time_unit\": " CALENDAR_UNITS,
                            "the times are dates or times of day, but the unit of the job's time "
                            "is not known");
    if ((!request->lists_time_columns && join_columns(d) != 0) || find_order(d) != 0 ||
        sheet_visit(d->sheet, include_row, d) != 0)
        return -1;
    d->added_s = 0;
    d->has_last = false;
    return 0;
}

int dates_refuse_form(struct sheet *s, size_t column)
{
    const struct cell c = cells_get(&s->row, column);
    if (cell_is_quantity(&c) || !cell_is_ascii(&c))
        return table_refuse_number(s->reader, s->line.number, &c);
    return table_refuse(s->reader, s->line.number, ISO_HINT,
                        "the time \"%.*s\" is neither a number nor a date in a known form",
                        CELL_SHOW(&c));
}

int dates_read(struct dates *d, double *t)
{
    struct moment m;
    if (read_moment(d, &m) != 0)
        return -1;
    *t = calendar_measure(&d->reader->out->origin, follow_moment(d, &m),
                          d->reader->request->time_unit);
    return 0;
}
