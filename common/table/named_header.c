/* The header is the line, cut at the separator, that names the most wanted columns above a row of
 * numbers. */
#include "common/table/named_header.h"

#include "common/table/names.h"
#include <ctype.h>
#include <string.h>

enum { HEADER_LINES_MAX = 1000 };
enum { SCORE_NO_COMMENT = 2 * NAMED_COLUMNS_MAX, SCORE_ABOVE_NUMBERS = 2 * SCORE_NO_COMMENT };

/* ---- lines ---- */

bool named_header_has_content(const struct line *line)
{
    const char *at = line->at, *end = at + line->len;
    while (at < end && *at == ' ')
        at++;
    if (at < end && cells_start_comment(at, end))
        return false;
    while (at < end && strchr(" \t,;|\"", *at) != NULL)
        at++;
    return at < end;
}

/* Cuts a line in which # may be part of a cell. Unlike cells_cut_head, it keeps the empty cells
 * before leading semicolons. */
static void cut_text(const struct line *line, enum separator separator, struct cells *out)
{
    size_t empty = 0;
    cells_cut_head(line, separator, out);
    for (const char *at = line->at; out->count > 0 && at < out->all[0].at; at++)
        empty += *at == ';' && separator == SEPARATOR_SEMICOLON && out->count + empty < CELLS_MAX;
    memmove(out->all + empty, out->all, out->count * sizeof *out->all);
    out->count += empty;
    for (size_t i = 0; i < empty; i++)
        out->all[i] = (struct cell){line->at, 0};
}

/* In a row that would otherwise be too short, # belongs to a label such as "device #3". */
void named_header_cut_row(const struct named_header *h, const struct line *line, struct cells *out)
{
    cells_cut(line, h->separator, out);
    if (out->count < h->width && (h->separator != SEPARATOR_BLANK || out->count == 0))
        cut_text(line, h->separator, out);
}

const struct cell *named_header_get_cell(const struct named_header *h, const struct cells *row,
                                         size_t column)
{
    static const struct cell empty = {"", 0};
    const size_t position = h->out->position[column];
    return position < row->count ? &row->all[position] : &empty;
}

size_t named_header_count_numbers(const struct named_header *h, const struct cells *row)
{
    size_t count = 0;
    for (size_t i = 0; i < h->out->column_count; i++)
        count += cell_kind(named_header_get_cell(h, row, i)) == CELL_NUMBER;
    return count;
}

/* Returns the first line with content after that line number, or NULL. */
static const struct line *find_row(const struct sample *s, size_t after)
{
    for (size_t i = after; i < s->count; i++)
        if (named_header_has_content(&s->lines[i]))
            return &s->lines[i];
    return NULL;
}

/* ---- names ---- */

static void add_column(struct named_header *h, const char *name, size_t position)
{
    struct named_columns *out = h->out;
    if (out->column_count < NAMED_COLUMNS_MAX && h->request->is_wanted(h->request->context, name)) {
        snprintf(out->name[out->column_count], sizeof *out->name, "%s", name);
        out->position[out->column_count++] = position;
    } else if (name[0] != '\0') {
        named_columns_note(&out->ignored, name);
    }
}

void named_header_take_names(struct named_header *h)
{
    h->width = h->request->name_count;
    for (size_t i = 0; i < h->width; i++)
        add_column(h, h->request->names[i], i);
}

/* Copies a name without its unit, as in "k (N/m)". Unlike in a data file, "k/m" is
 * not k in metres: it may well be a column of quotients. */
static void copy_name(const struct cell *cell, char name[NAMED_COLUMNS_NAME])
{
    size_t len = (size_t)(names_find_bracket(cell) - cell->at);
    len = len < NAMED_COLUMNS_NAME ? len : NAMED_COLUMNS_NAME - 1;
    while (len > 0 && len < cell->len && (cell->at[len] & 0xC0) == 0x80)
        len--; /* to the start of a UTF-8 character */
    while (len > 0 && cell->at[len - 1] == ' ')
        len--;
    snprintf(name, NAMED_COLUMNS_NAME, "%.*s", (int)len, cell->at);
}

void named_header_copy_name(const struct named_header *h, size_t position,
                            char name[NAMED_COLUMNS_NAME])
{
    if (h->line == 0) {
        snprintf(name, NAMED_COLUMNS_NAME, "%s", h->request->names[position]);
        return;
    }
    const struct cell *cell = &h->names.all[position];
    snprintf(name, NAMED_COLUMNS_NAME, "%.*s", (int)cell->len, cell->at);
    if (!h->request->is_wanted(h->request->context, name))
        copy_name(cell, name);
}

static void select_columns(struct named_header *h)
{
    h->width = h->names.count;
    h->out->column_count = 0;
    buf_clear(&h->out->ignored);
    for (size_t i = 0; i < h->width; i++) {
        char name[NAMED_COLUMNS_NAME];
        named_header_copy_name(h, i, name);
        add_column(h, name, i);
    }
}

/* R quotes the header and the row names, and writes no header cell above the latter. */
static bool has_row_names(const struct line *header, size_t width, const struct line *line,
                          const struct cells *row)
{
    return width > 0 && row->count == width + 1 && header->at[0] == '"' && line->at[0] == '"' &&
           (row->all[width].len > 0 || line->at[line->len - 1] == '"');
}

/* Cuts the names as those of a data file if the plain cells do not fit the row below them. */
static void cut_names(struct named_header *h, const struct line *line, const struct line *below)
{
    struct cells cells;
    cut_text(line, h->separator, &h->names);
    select_columns(h);
    if (below == NULL)
        return;
    cells_cut(below, h->separator, &cells);
    h->has_row_names = has_row_names(line, h->width, below, &cells);
    const struct names_rows rows = {
        .separator = h->separator, .width = cells.count, .may_have_index = h->has_row_names};
    const bool may_differ = h->has_row_names || (h->out->column_count == 0 && h->width > 1) ||
                            (h->separator == SEPARATOR_BLANK && h->width > rows.width);
    if (may_differ && names_cut(line, &rows, &cells) && cells.count == rows.width) {
        h->names = cells;
        select_columns(h);
    }
}

/* ---- units ---- */

/* Whether a cell can be in a row of units. A damaged number such as "5 mg" or "n/a" cannot. */
static bool fits_units(const struct cell *c)
{
    if (c->len == 0 || cell_is(c, "-") || cell_is(c, "1") ||
        (c->len > 2 && c->at[0] == '1' && c->at[1] == '/'))
        return true;
    return cell_kind(c) == CELL_TEXT && strchr("0123456789+-.<>~", c->at[0]) == NULL &&
           !cell_is(c, "nd") && !cell_is(c, "n/d");
}

/* A known unit must stand above a number. Below a comment, which may be a title, a single letter is
 * more likely a name. Dashes below all of several names mean that no column has a unit. */
static bool has_units(const struct named_header *h, const struct sample *s, const struct line *line)
{
    const struct line *next = find_row(s, line->number);
    struct cells cells, row;
    bool has_unit = false;
    size_t dashes = 0;
    cut_text(line, h->separator, &cells);
    if (next == NULL || cells_count_used(&cells) > cells_count_used(&h->names) ||
        (h->separator == SEPARATOR_BLANK && cells.count != h->width) ||
        named_header_count_numbers(h, &cells) == h->out->column_count)
        return false;
    named_header_cut_row(h, next, &row);
    for (size_t i = 0; i < cells.count; i++) {
        const struct cell *c = &cells.all[i];
        if (!fits_units(c))
            return false;
        dashes += cell_is(c, "-");
        has_unit |= i < row.count && cell_kind(&row.all[i]) == CELL_NUMBER &&
                    cell_kind(c) == CELL_TEXT && names_may_be_unit(c) &&
                    (c->len > 1 || !h->is_comment);
    }
    return has_unit || (dashes > 1 && dashes == cells_count_used(&h->names));
}

/* ---- the search ---- */

static void take_header(struct named_header *h, const struct sample *s, size_t index,
                        enum separator separator)
{
    const struct line *line = &s->lines[index];
    h->separator = separator;
    h->line = h->last_line = line->number;
    h->is_comment = !named_header_has_content(line);
    h->has_row_names = false;
    const struct line *below = find_row(s, index + 1);
    cut_names(h, line, below);
    if (h->is_comment && index + 1 < s->count)
        below = line + 1;
    if (below != NULL && has_units(h, s, below))
        h->last_line = below->number;
}

/* A title may name parameters too, so it matters most that the next row has a number below a wanted
 * name. */
static size_t score_header(const struct named_header *h, const struct sample *s)
{
    const struct line *line = find_row(s, h->last_line);
    struct cells row = {.count = 0};
    if (h->out->column_count == 0)
        return 0;
    if (line != NULL)
        named_header_cut_row(h, line, &row);
    const size_t score = h->out->column_count + (h->is_comment ? 0 : SCORE_NO_COMMENT);
    if (named_header_count_numbers(h, &row) > 0)
        return score + SCORE_ABOVE_NUMBERS;
    for (size_t i = 0; i < h->width; i++)
        if (cell_kind(&h->names.all[i]) == CELL_NUMBER)
            return 0; /* a row whose label is a name of the job */
    return score;
}

/* A header such as "c in 1/s;k in N/m" has wanted names only if it is wrongly cut at its spaces. */
static int check_words(struct named_header *h, struct table_reader *file, const struct line *header)
{
    const struct line *line = find_row(&file->sample, h->last_line);
    struct cells row, names;
    if (h->separator != SEPARATOR_BLANK || line == NULL)
        return 0;
    cells_cut(line, SEPARATOR_BLANK, &row);
    if (row.count == h->width)
        return 0;
    for (enum separator each = SEPARATOR_TAB; each < SEPARATOR_BLANK; each++) {
        cells_cut(line, each, &row);
        cut_text(header, each, &names);
        for (size_t i = 0; names.count > 1 && names.count == row.count && i < names.count; i++)
            if (memchr(names.all[i].at, ' ', names.all[i].len) != NULL)
                return table_refuse(
                    file, h->line, "write the name alone, or with its unit in brackets: k (N/m)",
                    "the header \"%.*s\" is not the name of a parameter", CELL_SHOW(&names.all[i]));
    }
    return 0;
}

static int refuse_width(struct table_reader *file, size_t line)
{
    return table_refuse(file, line, "save so wide a table as a .npy file, and list its \"columns\"",
                        "only the first %d columns of a text file can be used", CELLS_MAX);
}

/* Refuses a header that names a wanted column beyond the cells that have been cut. */
static int check_far_columns(const struct named_header *h, struct table_reader *file,
                             const struct line *header)
{
    struct named_header far = *h;
    while (far.names.count == CELLS_MAX) {
        const char *at = far.names.all[CELLS_MAX - 1].at;
        at -= at > header->at && at[-1] == '"';
        const struct line rest = {at, header->len - (size_t)(at - header->at), header->number};
        cells_cut_head(&rest, h->separator, &far.names);
        for (size_t i = 1; i < far.names.count; i++) {
            char name[NAMED_COLUMNS_NAME];
            named_header_copy_name(&far, i, name);
            if (h->request->is_wanted(h->request->context, name))
                return refuse_width(file, header->number);
        }
    }
    return 0;
}

/* Quotes the likely header, whose names may differ from those of the job only in letter case. */
static int refuse_names(struct table_reader *file)
{
    enum { QUOTED_BYTES = 80 };
    const struct line *line = find_row(&file->sample, 0);
    size_t len = line != NULL ? line->len : 0;
    while (len > QUOTED_BYTES || (len > 0 && len < line->len && (line->at[len] & 0xC0) == 0x80))
        len--; /* to the start of a UTF-8 character */
    return table_refuse(
        file, 0,
        "put the names of the parameters above their columns, in the same letter case, or write "
        "{\"file\": ..., \"columns\": [...]} with a name for each column",
        "the file has no header that names a parameter of the job; it begins with \"%.*s\"",
        (int)len, line != NULL ? line->at : "");
}

/* Of equally good lines the last one wins, unless it holds the units of the best. The search ends
 * at the first row of the best header. */
static int search_header(struct named_header *h, struct table_reader *file)
{
    const struct sample *s = &file->sample;
    size_t best = 0, best_index = 0, best_end = 0;
    enum separator best_separator = SEPARATOR_TAB;
    for (size_t i = 0; i < s->count && i < HEADER_LINES_MAX; i++) {
        if (best >= SCORE_ABOVE_NUMBERS && i >= best_end && named_header_has_content(&s->lines[i]))
            break;
        for (enum separator each = SEPARATOR_TAB; each <= SEPARATOR_BLANK; each++) {
            take_header(h, s, i, each);
            const size_t score = score_header(h, s);
            if (score > best || (score == best && i >= best_end)) {
                best = score;
                best_index = i;
                best_end = h->last_line;
                best_separator = each;
            }
        }
    }
    if (best == 0 && h->request->only_column != NULL)
        return table_refuse(file, 0,
                            "write the name as it is in the header, in the same letter case",
                            "the file has no column named \"%.100s\"", h->request->only_column);
    if (best == 0)
        return refuse_names(file);
    take_header(h, s, best_index, best_separator);
    if (check_far_columns(h, file, &s->lines[best_index]) != 0)
        return -1;
    return check_words(h, file, &s->lines[best_index]);
}

/* ---- files without a header ---- */

/* Chooses the first separator that gives the first row a cell for each name, and the most numbers.
 * A single column must have no separator at all, since 1,5 could be two columns. */
static int choose_separator(struct named_header *h, struct table_reader *file)
{
    const struct line *line = find_row(&file->sample, 0);
    size_t best = 0, widest = 0;
    bool has_number = false;
    struct cells row;
    if (line == NULL || h->out->column_count == 0)
        return 0;
    for (enum separator each = SEPARATOR_TAB; each <= SEPARATOR_BLANK; each++) {
        cells_cut(line, each, &row);
        const size_t width = cells_count_used(&row), numbers = named_header_count_numbers(h, &row);
        widest = width > widest ? width : widest;
        has_number |= numbers > 0;
        if (width <= h->width && h->width <= row.count && numbers > best) {
            best = numbers;
            h->separator = each;
        }
    }
    if (!has_number)
        return table_refuse(
            file, line->number,
            "if the file has a header, remove \"columns\", or begin the line with #",
            "this line is not a row of numbers, but \"columns\" is for a file "
            "without a header");
    if (best == 0 || (h->width == 1 && widest > 1))
        return table_refuse(file, line->number, "list a name for each column, also for unused ones",
                            "this row has %zu columns, but the job names %zu", widest, h->width);
    return 0;
}

int named_header_find(struct named_header *h, struct table_reader *file)
{
    if (h->request->name_count == 0)
        return search_header(h, file);
    if (h->request->name_count > CELLS_MAX)
        return refuse_width(file, 0);
    named_header_take_names(h);
    return choose_separator(h, file);
}
