/* One column of a table, as a vector. named_columns.h finds the header and reads the numbers. The
 * labels of the rows are in the first other column, or in the first column of text if there is
 * one. */
#include "common/table/array_formats.h"

#include "common/table/named_columns.h"
#include <string.h>

struct single_column {
    struct array_reader *reader;
    struct named_columns found;
    size_t label_position;
};

static bool is_wanted(void *context, const char *name)
{
    const struct single_column *c = context;
    return strcmp(name, c->reader->request->column) == 0;
}

static bool accept_column(void *context, const char *name)
{
    struct single_column *c = context;
    if (c->found.column_count > 1)
        table_refuse(&c->reader->table, 0, "rename one of them, or select it with its unit",
                     "the table has two columns named \"%s\"", name);
    return c->found.column_count == 1;
}

static size_t find_labels(const struct single_column *c, const struct cells *row)
{
    for (size_t k = 0; k < row->count; k++)
        if (cell_kind(&row->all[k]) == CELL_TEXT)
            return k;
    return c->found.position[0] > 0 ? 0 : COLUMN_NONE;
}

static void take_label(void *context, const struct cells *row)
{
    struct single_column *c = context;
    if (c->found.row_count == 1)
        c->label_position = find_labels(c, row);
    if (c->label_position < row->count)
        array_file_add_label(c->reader, 0, &row->all[c->label_position]);
}

int single_column_read(struct array_reader *r)
{
    struct single_column *c = mem_alloc(1, sizeof *c);
    const struct named_columns_request request = {.file_name = r->request->name,
                                                  .only_column = r->request->column,
                                                  .is_wanted = is_wanted,
                                                  .accept = accept_column,
                                                  .visit_row = take_label,
                                                  .context = c,
                                                  .rows_max = r->request->numbers_max,
                                                  .numbers_max = r->request->numbers_max};
    c->reader = r;
    const int status = named_columns_read(r->table.source, &request, &c->found, r->table.err);
    r->out->row_count = c->found.row_count;
    r->out->column_count = 1;
    r->out->is_vector = true;
    r->out->values = c->found.values;
    r->table.out->warning = c->found.warning;
    buf_fini(&c->found.ignored);
    buf_fini(&c->found.texts);
    mem_free(c);
    return status;
}
