/* The Matrix Market exchange format (Boisvert, Pozo and Remington, NISTIR 5935, 1996): a banner,
 * comments, a line of sizes, and one entry per line. The format "coordinate" lists the row, the
 * column and the value of each entry, and "array" lists all values, column by column. A symmetric
 * matrix lists only one triangle. */
#include "common/table/array_formats.h"

#include <math.h>
#include <string.h>

struct market {
    struct array_reader *reader;
    bool is_pattern; /* the entries have no values, and stand for 1 */
    int sign;        /* of the mirror image of an entry; 0 for a general matrix */
    struct lines lines;
    size_t line;        /* the number of the current one */
    struct cells cells; /* of that line */
};

/* Returns the number of the first line that is not empty, or 0. */
static size_t cut_banner(const struct sample *s, struct cells *out)
{
    for (size_t i = 0; i < s->count; i++)
        if (memchr(s->lines[i].at, '%', s->lines[i].len) != NULL) {
            cells_cut_head(&s->lines[i], SEPARATOR_BLANK, out);
            return i + 1;
        } else if (strspn(s->lines[i].at, " \t") < s->lines[i].len) {
            break;
        }
    return out->count = 0;
}

/* Some collections begin the banner with a single percent sign. */
bool matrix_market_has_banner(const struct sample *s)
{
    struct cells banner = {0};
    cut_banner(s, &banner);
    const bool has_banner = banner.count > 1 && cell_is(&banner.all[0], "MatrixMarket");
    cells_fini(&banner);
    return has_banner;
}

static int read_banner(struct market *m)
{
    struct table_reader *table = &m->reader->table;
    m->line = cut_banner(&table->sample, &m->cells);
    const struct cell *word = m->cells.all;
    const char *const hint = "begin with %%MatrixMarket matrix coordinate real general";
    if (m->cells.count < 5 || !cell_is(&word[1], "matrix") ||
        !cell_is_among(&word[2], "coordinate,array,"))
        return table_refuse(table, m->line, hint, "this is not the banner of a matrix");
    const struct cell *format = &word[2], *field = &word[3], *symmetry = &word[4];
    if (cell_is(field, "complex"))
        return table_refuse(table, m->line,
                            "read it in Python with scipy.io.mmread, and pass the array in let",
                            "the matrix is complex, but a file can hold only real numbers");
    m->reader->out->is_sparse = cell_is(format, "coordinate");
    m->is_pattern = cell_is(field, "pattern") && m->reader->out->is_sparse;
    if (!m->is_pattern && !cell_is_among(field, "real,double,integer,unsigned-integer,"))
        return table_refuse(table, m->line, hint, "the values cannot be of the type \"%.*s\"",
                            CELL_SHOW(field));
    m->sign = cell_is(symmetry, "symmetric") || cell_is(symmetry, "hermitian") ? 1
              : cell_is(symmetry, "skew-symmetric")                            ? -1
                                                                               : 0;
    if (m->sign == 0 && !cell_is(symmetry, "general"))
        return table_refuse(table, m->line, "write general, symmetric or skew-symmetric",
                            "unknown symmetry \"%.*s\"", CELL_SHOW(symmetry));
    return 0;
}

/* ---- lines of numbers ---- */

/* Moves to the next line that is neither empty nor a comment. Returns false at the end. */
static bool advance(struct market *m)
{
    struct line line;
    for (m->cells.count = 0; m->cells.count == 0 && lines_next(&m->lines, &line);
         m->line = line.number)
        cells_cut(&line, SEPARATOR_BLANK, &m->cells);
    return m->cells.count > 0;
}

static int expect_line(struct market *m, size_t count, const char *content)
{
    struct table_reader *table = &m->reader->table;
    if (!advance(m))
        return table_refuse(table, 0, "obtain the complete file, or correct its line of sizes",
                            "the file ends where a line with %s should follow", content);
    if (m->cells.count != count)
        return table_refuse(table, m->line, "correct this line, or the banner",
                            "this line has %zu cells, but must have %s", m->cells.count, content);
    return 0;
}

static int read_integer(struct market *m, size_t k, size_t least, size_t most, size_t *out)
{
    double x;
    if (!numeral_read(&m->cells.all[k], '.', &x) || x != floor(x) || x < (double)least ||
        x > (double)most)
        return table_refuse(&m->reader->table, m->line,
                            "rows and columns count from 1 up to the sizes below the banner",
                            "the cell \"%.*s\" must be an integer from %zu to %zu",
                            CELL_SHOW(&m->cells.all[k]), least, most);
    *out = (size_t)x;
    return 0;
}

/* The format has no thousands separators, so 1,234 must not become 1234. */
static int read_value(struct market *m, size_t k, double *out)
{
    const struct cell *c = &m->cells.all[k];
    if (memchr(c->at, ',', c->len) == NULL && numeral_read(c, '.', out) && isfinite(*out))
        return 0;
    return table_refuse(&m->reader->table, m->line, "write a number with a decimal point",
                        "the cell \"%.*s\" is not a finite number", CELL_SHOW(c));
}

static int read_sizes(struct market *m, size_t *entry_count)
{
    struct array_file *out = m->reader->out;
    const size_t most = m->reader->request->size_max;
    if (expect_line(m, out->is_sparse ? 3 : 2,
                    out->is_sparse ? "the numbers of rows, columns and entries"
                                   : "the numbers of rows and columns") != 0 ||
        read_integer(m, 0, 1, most, &out->row_count) != 0 ||
        read_integer(m, 1, 1, most, &out->column_count) != 0 ||
        (out->is_sparse && read_integer(m, 2, 0, UINT32_MAX, entry_count) != 0))
        return -1;
    if (m->sign != 0 && out->row_count != out->column_count)
        return table_refuse(&m->reader->table, m->line, "write general in the banner",
                            "a matrix with a symmetry must be square");
    return 0;
}

/* ---- entries ---- */

static int read_entry(struct market *m)
{
    const struct array_file *out = m->reader->out;
    size_t row = 0, column = 0;
    double value = 1;
    if (expect_line(m, m->is_pattern ? 2 : 3,
                    m->is_pattern ? "a row and a column" : "a row, a column and a value") != 0 ||
        read_integer(m, 0, 1, out->row_count, &row) != 0 ||
        read_integer(m, 1, 1, out->column_count, &column) != 0 ||
        (!m->is_pattern && read_value(m, 2, &value) != 0))
        return -1;
    if (m->sign < 0 && row == column && value != 0)
        return table_refuse(&m->reader->table, m->line, "correct this line, or the banner",
                            "the diagonal of a skew-symmetric matrix must be zero");
    return array_file_add_entry(m->reader, (size_t[]){row - 1, column - 1}, value);
}

static int read_dense(struct market *m)
{
    struct array_file *out = m->reader->out;
    const size_t rows = out->row_count, columns = out->column_count;
    if (rows > m->reader->request->numbers_max / columns)
        return array_file_refuse_size(m->reader);
    double *x = buf_grow(&out->values, rows * columns * sizeof *x);
    memset(x, 0, out->values.len);
    for (size_t k = 0; k < columns; k++)
        for (size_t j = m->sign == 0 ? 0 : k + (m->sign < 0); j < rows; j++) {
            if (expect_line(m, 1, "one value") != 0 || read_value(m, 0, &x[j * columns + k]) != 0)
                return -1;
            if (m->sign != 0)
                x[k * columns + j] = m->sign * x[j * columns + k];
        }
    return 0;
}

static int read_matrix(struct market *m)
{
    struct array_file *out = m->reader->out;
    size_t entry_count = 0;
    if (read_banner(m) != 0 || read_sizes(m, &entry_count) != 0 ||
        (!out->is_sparse && read_dense(m) != 0))
        return -1;
    for (size_t i = 0; i < entry_count; i++)
        if (read_entry(m) != 0)
            return -1;
    out->mirror_sign = out->is_sparse ? m->sign : 0;
    if (advance(m))
        return table_refuse(&m->reader->table, m->line, "correct the line of sizes, or the banner",
                            "the file has more entries than its sizes announce");
    return 0;
}

int matrix_market_read(struct array_reader *r)
{
    struct market m = {.reader = r};
    lines_open(&m.lines, r->table.source);
    const int status = read_matrix(&m);
    lines_close(&m.lines);
    cells_fini(&m.cells);
    return status;
}
