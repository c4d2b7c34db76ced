/* See sheet.h. The last lines of the sample show the separator and the typical row, since the first
 * lines may be titles. The rows begin at the first line that resembles the typical one. */
#include "common/table/sheet.h"

#include "common/base/arena.h"
#include <math.h>
#include <string.h>

#define NUMERIC_CHARACTERS SEPARATOR_CHARACTERS "0123456789.:+-eE()"

enum { VOTING_LINES = 16, SAMPLE_BYTES_MAX = 1 << 24 };

/* How well a separator explains a line. */
enum fit {
    FIT_NONE,
    FIT_WORDS,    /* it has no number, and counts only if no line has one */
    FIT_DOUBTFUL, /* a cell seems to contain the true separator */
    FIT_PARTLY,   /* it has more numbers than such cells, or only numbers with units */
    FIT_LABELLED,
    FIT_VALUES = 2 * FIT_LABELLED,
};

static bool is_value(enum cell_kind kind)
{
    return kind == CELL_NUMBER || kind == CELL_MOMENT || kind == CELL_PERCENTAGE;
}

static enum cell_kind get_kind(const struct sheet *s, size_t column)
{
    const struct cell c = cells_get(&s->row, column);
    const enum cell_kind kind = cell_kind(&c);
    return kind == CELL_TEXT && missing_lists(s->reader, &c) ? CELL_MISSING : kind;
}

void layout_cut(struct sheet *s, const struct line *line)
{
    s->line = *line;
    if (s->is_mixed && line->len > 0) {
        buf_clear(&s->spaced);
        buf_add(&s->spaced, line->at, line->len);
        s->line.at = buf_text(&s->spaced);
        for (char *p = (char *)s->spaced.data; (p = strpbrk(p, ",;")) != NULL;)
            *p = ' ';
    }
    struct line rest = s->line;
    const char *brace = s->request.has_edges ? memchr(line->at, '{', line->len) : NULL;
    s->dictionary = (struct cell){"", 0};
    if (brace != NULL && brace > line->at && strchr(SEPARATOR_CHARACTERS, brace[-1]) != NULL) {
        rest.len = (size_t)(brace - line->at) - 1;
        s->dictionary = (struct cell){brace, line->len - rest.len - 1};
    }
    cells_cut(&rest, s->separator, &s->row);
    if (s->has_wanted_header && s->separator != SEPARATOR_BLANK && s->row.used > 0 &&
        s->row.used < s->row.count && s->row.count < s->row_width)
        cells_cut_head(&rest, s->separator, &s->row); /* a label such as "% of x" is no comment */
}

/* Cuts a line of the sample, and returns whether it has a cell. */
static bool cut(struct sheet *s, size_t index)
{
    cancel_poll();
    layout_cut(s, &s->reader->sample.lines[index]);
    return s->row.used > 0;
}

/* ---- the separator ---- */

/* Whether text such as "a;1" or "1 2" shows that the line was cut in the wrong places. */
static bool is_miscut(const struct sheet *s, const struct cell *c)
{
    char preferred[SEPARATORS + 1] = "\"";
    strncat(preferred, SEPARATOR_CHARACTERS, s->separator);
    return !cell_is_quoted(c, &s->line) &&
           (cell_has_any(c, preferred) ||
            (cell_has_any(c, SEPARATOR_CHARACTERS) && cell_has_only(c, NUMERIC_CHARACTERS)));
}

static unsigned rate_row(const struct sheet *s)
{
    size_t numbers = 0, texts = 0, quantities = 0, miscut = 0;
    if (s->row.count < 2 && (s->separator != SEPARATOR_BLANK || s->request.has_edges))
        return 0;
    for (const struct cell *c = s->row.all; c < s->row.all + s->row.used; c++) {
        const enum cell_kind kind = cell_kind(c);
        numbers += kind == CELL_NUMBER || kind == CELL_PERCENTAGE;
        texts += kind == CELL_TEXT;
        quantities += kind == CELL_TEXT && cell_is_quantity(c);
        miscut += kind == CELL_TEXT && is_miscut(s, c);
    }
    if (s->request.has_edges)
        return miscut > 0 ? FIT_DOUBTFUL : FIT_VALUES;
    if (numbers == 0)
        return miscut > 0 || s->row.used < 2 ? 0 : quantities > 0 ? FIT_PARTLY : FIT_WORDS;
    if (miscut > 0)
        return numbers > miscut ? FIT_PARTLY : FIT_DOUBTFUL;
    return texts > 0 ? FIT_LABELLED : FIT_VALUES;
}

/* Adds up the fits of the last lines, and returns whether any of them has a number. Spaces explain
 * every row that tabs do, so they must not win by titles such as "Run 3". */
static bool count_votes(struct sheet *s, unsigned votes[SEPARATORS])
{
    unsigned words[SEPARATORS] = {0}, titles = 0;
    size_t seen = 0;
    for (size_t i = s->reader->sample.count; i-- > s->request.top && seen < VOTING_LINES;) {
        unsigned fit[SEPARATORS], best = FIT_NONE;
        for (enum separator each = 0; each < SEPARATORS; each++) {
            s->separator = each;
            fit[each] = cut(s, i) ? rate_row(s) : FIT_NONE;
            (fit[each] == FIT_WORDS ? words : votes)[each] += fit[each];
            best = fit[each] > best ? fit[each] : best;
        }
        if (fit[SEPARATOR_TAB] <= FIT_WORDS && fit[SEPARATOR_BLANK] > FIT_WORDS &&
            (s->row.count < 2 || fit[SEPARATOR_BLANK] < FIT_VALUES || get_kind(s, 0) == CELL_TEXT))
            titles += fit[SEPARATOR_BLANK];
        seen += best > FIT_WORDS;
    }
    if (votes[SEPARATOR_TAB] >= titles)
        votes[SEPARATOR_BLANK] -= titles;
    if (seen == 0)
        memcpy(votes, words, sizeof words);
    return seen > 0;
}

/* What the lines look like if their commas separate cells. */
struct commas {
    const struct line *first;
    size_t names;          /* in the line above the first one */
    size_t rows, words;    /* words: in each row, if spaces separate them */
    bool is_miscut;        /* 0,5 1,5 */
    bool has_leading_zero; /* 1,05 */
    bool is_ascending;     /* the first cells could number or label the rows */
    size_t digits;         /* after each comma; 0 if they differ */
};

/* Returns the number of names above a row, or 0 if that line fits neither reading of the row. */
static size_t count_names(struct sheet *s, size_t row, size_t words)
{
    const struct line *lines = s->reader->sample.lines;
    while (row > s->request.top && line_is_empty(&lines[row - 1]))
        row--;
    if (row == s->request.top || strpbrk(lines[row - 1].at, "=:") != NULL)
        return 0;
    cells_cut_head(&lines[row - 1], SEPARATOR_COMMA, &s->row);
    if (s->row.used > 1)
        return s->row.used;
    size_t wanted = 0; /* NumPy's users write "# a b" above rows such as 1,5 */
    cells_cut_head(&lines[row - 1], SEPARATOR_BLANK, &s->row);
    for (size_t k = 0; s->request.is_wanted != NULL && k < s->row.used; k++)
        wanted += header_is_wanted(s, s->row.all[k]);
    return words > 1 ? s->row.used == words : wanted > 1 ? wanted : 1;
}

static struct commas examine_commas(struct sheet *s)
{
    struct commas c = {0};
    double last = 0, value;
    for (size_t i = s->request.top; i < s->reader->sample.count; i++) {
        s->separator = SEPARATOR_BLANK;
        if (!cut(s, i))
            continue;
        const size_t words = s->row.used;
        const bool is_row = rate_row(s) >= FIT_LABELLED && strchr(s->line.at, '=') == NULL;
        if (c.rows == 0 && (!is_row || words != c.words))
            c = (struct commas){.first = &s->reader->sample.lines[i],
                                .names = count_names(s, i, words),
                                .words = is_row ? words : 0,
                                .is_ascending = true};
        s->separator = SEPARATOR_COMMA;
        if (!is_row || !cut(s, i) || s->row.used < 2) {
            c.is_ascending &= !is_row;
            continue;
        }
        const struct cell after = s->row.all[1];
        c.is_miscut |= rate_row(s) < FIT_LABELLED;
        c.has_leading_zero |= after.len > 1 && *after.at == '0' && after.at[1] != '.';
        c.is_ascending &=
            numeral_read(s->row.all, '.', &value) && value >= 0 && (c.rows == 0 || value > last);
        c.digits = c.rows++ == 0 || c.digits == after.len ? after.len : 0;
        last = c.is_ascending ? value : last;
    }
    return c;
}

/* Decides lines such as "1,5" and "a 1,5", whose commas may be decimal marks. */
static enum separator decide_commas(struct sheet *s, bool has_lines_without)
{
    enum { CONVINCING_ROWS = 40 }; /* a tenth of all decimals begin with 0 */
    const struct commas c = examine_commas(s);
    if (c.names > 1 && c.rows > 0 && !c.is_miscut)
        return SEPARATOR_COMMA;
    if (c.rows == 0 || c.is_miscut || (c.words > 1 ? has_lines_without : c.has_leading_zero))
        return SEPARATOR_BLANK;
    if (c.words > 1 && s->request.has_edges)
        return c.words > 2 ? SEPARATOR_BLANK : SEPARATOR_COMMA;
    if (c.words == 1 && !s->request.prefers_one_column) {
        if (s->request.may_lack_times && c.digits > 1 && c.rows > 1 && c.rows < CONVINCING_ROWS)
            s->ambiguous_line = c.first;
        return SEPARATOR_COMMA;
    }
    if (c.names == 0 && c.words == 1 && c.rows == 1 && !has_lines_without)
        return SEPARATOR_COMMA; /* a vector in one row */
    if (c.names == 0 && (c.words > 1 || c.is_ascending))
        s->ambiguous_line = c.first;
    return SEPARATOR_BLANK;
}

/* Returns whether any line has a number. */
static bool choose_separator(struct sheet *s)
{
    unsigned votes[SEPARATORS] = {0};
    const bool has_numbers = count_votes(s, votes);
    enum separator best = SEPARATOR_TAB;
    for (enum separator each = 0; each < SEPARATORS; each++)
        best = votes[each] > votes[best] ? each : best;
    const unsigned comma = votes[SEPARATOR_COMMA], blank = votes[SEPARATOR_BLANK];
    if (has_numbers && best >= SEPARATOR_COMMA && comma >= FIT_LABELLED && blank >= comma)
        best = decide_commas(s, blank > comma);
    s->separator = votes[best] > 0 ? best : SEPARATOR_BLANK;
    return has_numbers;
}

/* Pairs of numbers that were typed by hand may have different separators. A decimal point must show
 * that the commas are among them. */
static void detect_mixture(struct sheet *s)
{
    const enum separator separator = s->separator;
    bool has_point = false, is_needed = false, are_pairs = true;
    for (size_t i = s->request.top; are_pairs && i < s->reader->sample.count; i++) {
        s->separator = SEPARATOR_BLANK;
        s->is_mixed = true;
        if (!cut(s, i) || get_kind(s, 0) != CELL_NUMBER)
            continue;
        are_pairs = s->row.count == 2 && get_kind(s, 1) == CELL_NUMBER;
        has_point |=
            cell_has_any(s->row.all, ".") || (are_pairs && cell_has_any(&s->row.all[1], "."));
        s->separator = separator;
        s->is_mixed = false;
        is_needed |= cut(s, i) && (s->row.used < 2 || rate_row(s) < FIT_VALUES);
    }
    s->is_mixed = are_pairs && has_point && is_needed;
    s->separator = s->is_mixed ? SEPARATOR_BLANK : separator;
    s->decimal = s->is_mixed ? '.' : s->decimal;
}

/* ---- the typical row ---- */

/* Returns a hash of the columns in which the row has values, and counts them. */
static uint64_t find_pattern(const struct sheet *s, size_t *values)
{
    uint64_t pattern = s->separator == SEPARATOR_BLANK || s->request.has_edges ? s->row.used : 0;
    *values = s->request.has_edges; /* an edge needs none */
    for (size_t k = 0; k < s->row.used; k++)
        if (is_value(get_kind(s, k))) {
            pattern = pattern * 0x100000001b3 + k + 1;
            ++*values;
        }
    return pattern;
}

/* Of the last rows, it is the one whose pattern has the most values in all. */
static void find_typical_row(struct sheet *s)
{
    uint64_t pattern[VOTING_LINES];
    size_t index[VOTING_LINES], values[VOTING_LINES], count = 0, best = 0, best_score = 0;
    for (size_t i = s->reader->sample.count; i-- > s->request.top && count < VOTING_LINES;)
        if (cut(s, i)) {
            pattern[count] = find_pattern(s, &values[count]);
            index[count] = i;
            count += values[count] > 0;
        }
    for (size_t i = 0; i < count; i++) {
        size_t score = 0;
        for (size_t k = 0; k < count; k++)
            score += pattern[k] == pattern[i] ? values[k] : 0;
        best = score > best_score ? i : best;
        best_score = score > best_score ? score : best_score;
    }
    s->width = count > 0 && cut(s, index[best]) ? s->row.count : 0;
    s->typical_width = count > 0 ? s->row.used : 0;
    s->column = mem_alloc(s->width + 1, sizeof *s->column);
    for (size_t k = 0; k < s->width; k++)
        s->column[k].typical = get_kind(s, k);
}

/* The cells of a line in the columns where the typical row has values. */
struct comparison {
    size_t kinds[CELL_KINDS];
    size_t columns, alike, quantities;
    size_t first; /* of these columns */
};

static struct comparison compare_row(const struct sheet *s)
{
    struct comparison c = {.first = COLUMN_NONE};
    for (size_t k = 0; k < s->width; k++) {
        if (!is_value(s->column[k].typical))
            continue;
        const enum cell_kind kind = get_kind(s, k);
        c.first = c.columns++ == 0 ? k : c.first;
        c.kinds[kind]++;
        c.alike += is_value(kind) && (kind == CELL_MOMENT) == (s->column[k].typical == CELL_MOMENT);
        c.quantities += kind == CELL_TEXT && cell_is_quantity(&s->row.all[k]);
    }
    return c;
}

bool layout_is_clean_row(const struct sheet *s)
{
    const struct comparison c = compare_row(s);
    if (c.columns == 0)
        return s->row.used > 1 && (s->row.used == s->typical_width || s->dictionary.len > 0);
    return c.alike == c.columns &&
           (c.columns > 1 || s->separator != SEPARATOR_BLANK || s->row.used == s->typical_width);
}

bool layout_may_be_row(const struct sheet *s)
{
    for (size_t k = 0; k < s->row.used && k < s->width; k++) {
        const bool has_values = s->column[k].values > 0 || is_value(s->column[k].typical);
        if (has_values && s->row.all[k].len > 0 && get_kind(s, k) != CELL_TEXT)
            return true;
    }
    const struct cell first = cells_get(&s->row, 0);
    return first.len > 0 && is_value(s->column[0].typical) && cell_has_any(&first, "0123456789") &&
           strchr("0123456789.+-<>", *first.at) != NULL;
}

bool layout_is_empty_cell(const struct sheet *s)
{
    return s->row_width == 1 && s->row.count == 1 && s->line.len > 0 && *s->line.at == '"';
}

bool layout_is_rule(const struct line *line)
{
    return line->len > 3 && cell_has_only(&(struct cell){line->at, line->len}, "-=_+~|:# \t") &&
           (memmem(line->at, line->len, "---", 3) != NULL ||
            memchr(line->at, '-', line->len) == NULL);
}

/* ---- the first row ---- */

/* Whether the line is a header of pandas or a spreadsheet, whose corner above the row names is
 * empty. If it has only numbers, they must be in order or above a square, and a single one is 0. */
static bool has_empty_corner(struct sheet *s, size_t index)
{
    size_t above = index, numbers = 0, rises = 0, falls = 0;
    double value = 0, last = 0;
    while (above > s->request.top && !cut(s, above - 1))
        above--;
    if (above > s->request.top && s->row.used >= s->typical_width)
        return false; /* the header is above it */
    if (!cut(s, index) || s->row.all[0].len > 0 || s->column[0].typical == CELL_EMPTY ||
        s->row.used < s->typical_width)
        return false;
    for (size_t k = 1; k < s->row.used; k++)
        if (cell_read_number(&s->row.all[k], &value)) {
            rises += numbers > 0 && value > last;
            falls += numbers > 0 && value < last;
            last = value;
            numbers++;
        }
    if (numbers + 1 < s->row.used ||
        (numbers > 1 && index + numbers + 1 == s->reader->sample.count))
        return true;
    return numbers == 1 ? last == 0 : rises + 1 == numbers || falls + 1 == numbers;
}

/* Whether a line directly above the rows is rather a damaged or incomplete row than a header. */
static bool is_damaged_row(struct sheet *s)
{
    const struct comparison c = compare_row(s);
    const struct cell all = {s->line.at, s->line.len}, first = cells_get(&s->row, c.first);
    const enum cell_kind kind = cell_kind(&first);
    if (c.columns == 0 || (s->separator == SEPARATOR_BLANK && c.first > 0 &&
                           s->row.used != s->typical_width && !is_value(s->column[0].typical)))
        return false;
    if (kind == CELL_TEXT && c.alike > 1 && cell_has_any(&all, "."))
        return true; /* channels are not named by fractions */
    if (kind == CELL_TEXT)
        return c.first == 0 &&
               (c.quantities == c.kinds[CELL_TEXT] || cell_has_only(&all, NUMERIC_CHARACTERS) ||
                (is_miscut(s, &first) && strchr("0123456789-", *first.at) != NULL));
    if (kind == CELL_MOMENT && s->column[c.first].typical != CELL_MOMENT)
        return false; /* the date of the measurement */
    if (is_value(kind) || kind == CELL_FAILED)
        return !cell_has_only(&first, "#");
    const bool has_no_units = s->row.used > 1 && cell_has_only(&all, SEPARATOR_CHARACTERS "-");
    return c.kinds[CELL_TEXT] == 0 && c.kinds[CELL_EMPTY] < c.columns && !has_no_units;
}

/* Some programs write the number of rows above them. sheet.c verifies it. */
static bool take_count(struct sheet *s)
{
    if (s->row.count != 1 || s->typical_width < 2 || !cell_has_only(s->row.all, "0123456789") ||
        !numeral_read(s->row.all, '.', &s->announced_rows))
        return false;
    s->count_line = s->line.number;
    return true;
}

static void find_first_row(struct sheet *s)
{
    const struct sample *sample = &s->reader->sample;
    for (s->first = s->request.top; s->first < sample->count; s->first++)
        if (cut(s, s->first) && layout_is_clean_row(s) && !has_empty_corner(s, s->first))
            break;
    for (size_t i = s->first; s->first < sample->count && i-- > s->request.top;) {
        if (!cut(s, i) && !layout_is_empty_cell(s))
            continue;
        if (s->row.used > 0 && (layout_is_rule(&s->line) || !is_damaged_row(s) || take_count(s) ||
                                has_empty_corner(s, i)))
            return;
        s->first = i;
    }
}

/* ---- the columns ---- */

static void survey_cell(struct sheet_column *column, const struct cell *c, size_t row)
{
    double value;
    const bool is_number = cell_read_number(c, &value);
    const bool is_first = column->kinds[CELL_NUMBER] == 1;
    column->counts = is_number && (row == 0 ? value == 0 || value == 1
                                            : column->counts && value == column->last + 1);
    if (!is_number || !numeral_is_valid(value))
        return;
    column->rises |= !is_first && value > column->last;
    column->falls |= !is_first && value < column->last;
    column->first = is_first ? value : column->first;
    column->last = value;
    column->has_leading_zero |= c->len > 1 && *c->at == '0' && cell_has_only(c, "0123456789");
    column->has_fraction |= value != floor(value);
    column->has_hundreds |= fabs(value) >= 100 && !cell_has_any(c, ".,");
}

void layout_widen(struct sheet *s, size_t width)
{
    if (width <= s->width)
        return;
    s->column = mem_resize(s->column, width, sizeof *s->column);
    memset(s->column + s->width, 0, (width - s->width) * sizeof *s->column);
    s->width = width;
}

static void survey_rows(struct sheet *s)
{
    for (size_t i = s->first; i < s->reader->sample.count; i++) {
        if (!cut(s, i) || (s->request.has_footer && !layout_may_be_row(s)))
            continue;
        layout_widen(s, s->row.count);
        enum cell_kind left = CELL_EMPTY;
        for (size_t k = 0; k < s->row.count; k++) {
            struct sheet_column *column = &s->column[k];
            const enum cell_kind kind = get_kind(s, k);
            column->kinds[kind]++;
            column->values += is_value(kind);
            column->labelled += is_value(kind) && left == CELL_TEXT;
            survey_cell(column, &s->row.all[k], s->sample_rows);
            left = kind;
        }
        s->sample_rows++;
    }
}

/* Rows such as 0,05,1,5 have commas both as decimal marks and as separators. */
static void check_double_commas(struct sheet *s)
{
    for (size_t k = 1; s->separator == SEPARATOR_COMMA && s->header == NULL && k < s->width; k += 2)
        if (s->column[k].has_leading_zero && s->width % 2 == 0 && s->request.width == 0 &&
            !s->request.has_edges && strchr(s->reader->sample.lines[s->first].at, '.') == NULL)
            s->ambiguous_line = &s->reader->sample.lines[s->first];
}

void layout_find(struct sheet *s)
{
    struct table_reader *r = s->reader;
    const struct sheet_request *request = &s->request;
    for (size_t bytes = 8 * SAMPLE_BYTES;
         !choose_separator(s) && !r->sample.whole && bytes <= SAMPLE_BYTES_MAX; bytes *= 8) {
        sample_take(&r->sample, r->source, bytes);
    }
    s->decimal = r->options.decimal;
    if (s->decimal != '\0' && s->ambiguous_line != NULL) {
        s->separator = s->decimal == ',' ? SEPARATOR_BLANK : SEPARATOR_COMMA;
        s->ambiguous_line = NULL;
    }
    if (request->is_lenient && !request->prefers_one_column && s->ambiguous_line == NULL)
        detect_mixture(s);
    find_typical_row(s);
    s->row_width = s->width;
    if (request->width > 0)
        s->first = request->top;
    else if (request->is_wanted == NULL || !header_find_wanted(s))
        find_first_row(s);
    survey_rows(s);
    header_read(s);
    if (r->options.decimal != '.')
        check_double_commas(s);
}
