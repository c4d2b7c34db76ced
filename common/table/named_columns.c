/* A text file is read in three passes: for its header and separator, for its decimal mark, and for
 * its rows. The first two usually end after a few lines. */
#include "common/table/named_columns.h"

#include "common/base/arena.h"
#include "common/base/npy.h"
#include "common/table/internal.h"
#include <math.h>
#include <string.h>

enum { HEADER_LINES_MAX = 1000, ARRAY_BATCH = 4096 };

struct reader {
    struct table_reader table; /* the source, its first lines and the error */
    const struct named_columns_request *request;
    struct named_columns *out;
    enum separator separator;
    size_t header_line, header_cells;
    char decimal;
    size_t doubtful_line; /* the first one with a number like 1,234; 0: none */
    struct cells cells;
};

void named_columns_note(struct buf *list, const char *name)
{
    buf_printf(list, "%s\"%s\"", list->len > 0 ? ", " : "", name);
}

static void add_column(struct reader *r, const char *name, size_t position)
{
    struct named_columns *out = r->out;
    if (out->column_count < NAMED_COLUMNS_MAX && r->request->is_wanted(r->request->arg, name)) {
        snprintf(out->name[out->column_count], TABLE_NAME, "%s", name);
        out->position[out->column_count++] = position;
    } else if (name[0] != '\0') {
        named_columns_note(&out->ignored, name);
    }
}

static int refuse_length(struct reader *r, size_t line)
{
    return table_refuse(&r->table, line, "split the table among several jobs",
                        "the table has too many rows; the limit is %zu", r->request->rows_max);
}

/* ---- lines ---- */

/* Whether a line is neither empty nor a comment. Spreadsheets save an empty row as separators. */
static bool has_content(const struct line *line)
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
static void cut_row(struct reader *r, const struct line *line)
{
    cells_cut(line, r->separator, &r->cells);
    if (r->cells.count < r->header_cells && r->separator != SEPARATOR_BLANK)
        cut_text(line, r->separator, &r->cells);
}

static struct cell get_cell(const struct reader *r, size_t column)
{
    const size_t position = r->out->position[column];
    return position < r->cells.count ? r->cells.all[position] : (struct cell){"", 0};
}

/* ---- the header ---- */

/* Copies a column's name without a unit in brackets, as in "k (N/m)". */
static void copy_name(const struct cell *cell, char name[TABLE_NAME])
{
    size_t len = cell->len < TABLE_NAME ? cell->len : TABLE_NAME - 1;
    while (len > 0 && len < cell->len && (cell->at[len] & 0xC0) == 0x80)
        len--; /* to the start of a UTF-8 character */
    snprintf(name, TABLE_NAME, "%.*s", (int)len, cell->at);
    if (len > 0 && strcspn(name, ")]") == len - 1)
        len = strcspn(name, "([");
    while (len > 0 && name[len - 1] == ' ')
        len--;
    name[len] = '\0';
}

static void take_header(struct reader *r, const struct line *line, enum separator separator)
{
    cut_text(line, separator, &r->cells);
    r->separator = separator;
    r->header_line = line->number;
    r->header_cells = r->cells.count;
    r->out->column_count = 0;
    buf_clear(&r->out->ignored);
    for (size_t i = 0; i < r->cells.count; i++) {
        char name[TABLE_NAME];
        copy_name(&r->cells.all[i], name);
        add_column(r, name, i);
    }
}

enum { SCORE_NO_COMMENT = 2 * NAMED_COLUMNS_MAX, SCORE_ABOVE_NUMBERS = 2 * SCORE_NO_COMMENT };

/* Rates a line of the sample as the header. A title may name parameters too, so it matters most
 * that the next row has a number below a wanted name. */
static size_t score_header(struct reader *r, size_t index, enum separator separator)
{
    const struct sample *s = &r->table.sample;
    take_header(r, &s->lines[index], separator);
    if (r->out->column_count == 0)
        return 0;
    const size_t score =
        r->out->column_count + (has_content(&s->lines[index]) ? SCORE_NO_COMMENT : 0);
    size_t next = index + 1;
    while (next < s->count && !has_content(&s->lines[next]))
        next++;
    if (next == s->count)
        return score;
    cut_row(r, &s->lines[next]);
    for (size_t i = 0; i < r->out->column_count; i++) {
        const struct cell cell = get_cell(r, i);
        if (cell_kind(&cell) == CELL_NUMBER)
            return score + SCORE_ABOVE_NUMBERS;
    }
    return score;
}

/* Of equally good lines the last one wins. The search ends at the first row of the best header. */
static int find_header(struct reader *r)
{
    const struct sample *s = &r->table.sample;
    size_t best = 0, best_line = 0;
    enum separator best_separator = SEPARATOR_TAB;
    sample_take(&r->table.sample, r->table.source, SAMPLE_BYTES);
    for (size_t i = 0; i < s->count && i < HEADER_LINES_MAX; i++) {
        if (best >= SCORE_ABOVE_NUMBERS && has_content(&s->lines[i]))
            break;
        for (enum separator each = SEPARATOR_TAB; each <= SEPARATOR_BLANK; each++) {
            const size_t score = score_header(r, i, each);
            if (score > best || (score == best && i > best_line)) {
                best = score;
                best_line = i;
                best_separator = each;
            }
        }
    }
    if (best == 0)
        return table_refuse(&r->table, 0, "put the names of the parameters above their columns",
                            "the file has no header that names a parameter of the job");
    take_header(r, &s->lines[best_line], best_separator);
    return 0;
}

/* ---- the rows ---- */

/* Whether a comment could also be a complete row with a label such as #3. */
static bool may_be_labelled(struct reader *r, const struct line *line)
{
    if (line->len < 2 || line->at[0] != '#' || line->at[1] == ' ' || r->out->position[0] == 0)
        return false;
    cut_text(line, r->separator, &r->cells);
    const struct cell first = get_cell(r, 0);
    return r->cells.count == r->header_cells && cell_kind(&first) == CELL_NUMBER;
}

/* Visits the rows, whose cells are in r->cells, until a visit returns a value other than 0. */
static int visit_rows(struct reader *r, int (*visit)(struct reader *r, size_t line))
{
    struct lines lines;
    struct line line;
    int rc = 0;
    lines_open(&lines, r->table.source);
    while (rc == 0 && lines_next(&lines, &line)) {
        cancel_poll();
        if (line.number <= r->header_line)
            continue;
        if (has_content(&line)) {
            cut_row(r, &line);
            rc = visit(r, line.number);
        } else if (may_be_labelled(r, &line)) {
            rc = table_refuse(&r->table, line.number,
                              "remove the # from a label, or put a space after it for a comment",
                              "this line could be a comment, or a row whose label begins with #");
        }
    }
    lines_close(&lines);
    return rc;
}

/* Stops at the first number that can be read with only one of the two marks. */
static int seek_decimal_mark(struct reader *r, size_t line)
{
    for (size_t i = 0; i < r->out->column_count; i++) {
        const struct cell cell = get_cell(r, i);
        double value;
        const bool fits_point = numeral_read(&cell, '.', &value);
        if (fits_point != numeral_read(&cell, ',', &value)) {
            r->decimal = fits_point ? '.' : ',';
            return 1;
        }
        const bool has_mark =
            memchr(cell.at, ',', cell.len) != NULL ||
            (r->separator == SEPARATOR_SEMICOLON && memchr(cell.at, '.', cell.len) != NULL);
        if (fits_point && r->doubtful_line == 0 && has_mark)
            r->doubtful_line = line;
    }
    return 0;
}

static int read_cell(struct reader *r, size_t line, size_t column, double *value)
{
    const struct cell cell = get_cell(r, column);
    const char *name = r->out->name[column];
    const bool is_number = numeral_read(&cell, r->decimal, value);
    if (is_number && isfinite(*value) && *value != NUMERAL_SCPI_NAN)
        return 0;
    const enum cell_kind kind = cell_kind(&cell);
    if (kind == CELL_EMPTY || kind == CELL_MISSING)
        return table_refuse(&r->table, line, "fill in the value, or remove the row",
                            "the value of \"%s\" is missing", name);
    if (kind == CELL_NUMBER && !is_number)
        return table_refuse(&r->table, line, "use the same decimal mark in all rows",
                            "the value of \"%s\" is %.*s, but the file's decimal mark is \"%c\"",
                            name, CELL_SHOW(&cell), r->decimal);
    return table_refuse(&r->table, line, "correct the value, or remove the row",
                        "the value of \"%s\" is \"%.*s\", which is not a finite number", name,
                        CELL_SHOW(&cell));
}

/* With spaces as separators, a missing cell would shift the following ones. */
static int read_row(struct reader *r, size_t line)
{
    size_t count = r->cells.count;
    while (count > 0 && r->cells.all[count - 1].len == 0)
        count--;
    if (count > r->header_cells || (count < r->header_cells && r->separator == SEPARATOR_BLANK))
        return table_refuse(
            &r->table, line,
            r->separator == SEPARATOR_COMMA
                ? "if the numbers have decimal commas, separate the columns by \";\""
                : "give each column one name, and one value in every row",
            "this row has %zu columns, but the header in line %zu has %zu", count, r->header_line,
            r->header_cells);
    if (r->out->row_count++ == r->request->rows_max)
        return refuse_length(r, line);
    double *row = buf_grow(&r->out->values, r->out->column_count * sizeof *row);
    for (size_t i = 0; i < r->out->column_count; i++)
        if (read_cell(r, line, i, &row[i]) != 0)
            return -1;
    return 0;
}

static int read_text(struct reader *r)
{
    if (format_check(&r->table) != 0)
        return err_hint(r->table.err, "save the table as CSV");
    if (r->request->array_columns > 0)
        return table_refuse(&r->table, 0, "remove the key \"columns\"",
                            "the columns of a text file are named by its header");
    if (find_header(r) != 0)
        return -1;
    r->decimal = '.';
    if (visit_rows(r, seek_decimal_mark) == 0 && r->doubtful_line > 0)
        return table_refuse(
            &r->table, r->doubtful_line,
            "save the file with decimal points, and with commas between the columns",
            "the mark in a number such as 1,234 or 1.234 could be a decimal mark or a "
            "thousands separator");
    return visit_rows(r, read_row);
}

/* ---- .npy ---- */

/* Distributes the numbers of the array from `first` on, in the order of the file. */
static int store_numbers(struct reader *r, const struct npy_head *head, const size_t *column_of,
                         size_t first, const double *numbers, size_t count)
{
    const size_t rows = r->out->row_count, width = r->request->array_columns;
    double *values = (double *)(void *)r->out->values.data;
    for (size_t i = 0, at = first; i < count; i++, at++) {
        const size_t row = head->columns_first ? at % rows : at / width;
        const size_t column = column_of[head->columns_first ? at / rows : at % width];
        if (column == COLUMN_NONE)
            continue;
        if (!isfinite(numbers[i]))
            return table_refuse(&r->table, 0, "correct the value, or remove the row",
                                "the value of \"%s\" in row %zu (from 0) is not a finite number",
                                r->out->name[column], row);
        values[row * r->out->column_count + column] = numbers[i];
    }
    return 0;
}

static int read_numbers(struct reader *r, const struct npy_head *head)
{
    const size_t total = r->out->row_count * r->request->array_columns;
    size_t column_of[NAMED_COLUMNS_MAX];
    double numbers[ARRAY_BATCH];
    for (size_t i = 0; i < NAMED_COLUMNS_MAX; i++)
        column_of[i] = COLUMN_NONE;
    for (size_t i = 0; i < r->out->column_count; i++)
        column_of[r->out->position[i]] = i;
    buf_grow(&r->out->values, r->out->row_count * r->out->column_count * sizeof(double));
    for (size_t first = 0; first < total; first += ARRAY_BATCH) {
        const size_t count = total - first < ARRAY_BATCH ? total - first : ARRAY_BATCH;
        cancel_poll();
        if (lines_read_bytes(r->table.source, head->data_offset + first * sizeof(double), numbers,
                             count * sizeof(double)) != count * sizeof(double))
            return table_refuse(&r->table, 0, "save the array again", "the file is truncated");
        if (store_numbers(r, head, column_of, first, numbers, count) != 0)
            return -1;
    }
    return 0;
}

static int read_array(struct reader *r)
{
    char start[NPY_HEAD_MAX];
    struct npy_head head;
    const size_t len = lines_read_bytes(r->table.source, 0, start, sizeof start);
    if (npy_parse_any_head(start, len, &head, NULL) != 0 || head.kind != 'f' || head.big_endian ||
        head.item_bytes != sizeof(double) || head.dimensions > 2)
        return table_refuse(&r->table, 0, "save it with numpy.save(file, rows.astype(float))",
                            "the array must have the type float64 and the shape (rows, columns)");
    if (head.shape[1] != r->request->array_columns)
        return table_refuse(&r->table, 0,
                            "write {\"file\": ..., \"columns\": [...]} with a name for each column",
                            "the array has %zu columns, but the job names %zu",
                            (size_t)head.shape[1], r->request->array_columns);
    if (head.shape[0] > r->request->rows_max)
        return refuse_length(r, 0);
    for (size_t i = 0; i < r->request->array_columns; i++)
        add_column(r, r->request->array_names[i], i);
    r->out->row_count = (size_t)head.shape[0];
    return r->out->row_count * r->out->column_count > 0 ? read_numbers(r, &head) : 0;
}

int named_columns_read(const struct table_source *source,
                       const struct named_columns_request *request, struct named_columns *out,
                       struct err *err)
{
    const struct table_request file = {.name = request->file_name};
    struct reader r = {
        .table = {.source = source, .request = &file, .err = err}, .request = request, .out = out};
    int rc = array_is(source) ? read_array(&r) : read_text(&r);
    if (rc == 0 && out->row_count == 0)
        rc = table_refuse(&r.table, 0, "add one row for each point", "the table has no rows");
    sample_fini(&r.table.sample);
    return rc;
}
