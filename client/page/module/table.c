/* Stands in for common/table: a page reads no files, and explore has put the numbers of data files
 * into the job. */
#include "common/table/table.h"

#include "common/job/inputs.h"
#include "common/table/array_file.h"
#include "common/table/named_columns.h"

int table_read(const struct table_source *source, const struct table_request *request,
               struct table *out, struct err *err)
{
    (void)source, (void)out;
    err_set(err, ERR_JOB_REFUSED, "the web page cannot read the data file %s", request->name);
    return err_hint(err, "copy the file's numbers into the job, under the key \"table\"");
}

int array_file_read(const struct table_source *source, const struct array_request *request,
                    struct array_file *out, struct err *err)
{
    (void)source, (void)out;
    err_set(err, ERR_JOB_REFUSED, "the web page cannot read the file %s", request->name);
    return err_hint(err, "list the file's numbers in the job");
}

int named_columns_read(const struct table_source *source,
                       const struct named_columns_request *request, struct named_columns *out,
                       struct err *err)
{
    (void)out;
    return array_file_read(source, &(struct array_request){.name = request->file_name}, NULL, err);
}

void named_columns_note(struct buf *list, const char *name)
{
    buf_printf(list, "%s\"%s\"", list->len > 0 ? ", " : "", name);
}

void inputs_add_file(struct buf *record, FILE *file)
{
    (void)record, (void)file;
}

void table_fini(struct table *table)
{
    (void)table;
}

void table_describe(const struct table *table, struct buf *out)
{
    (void)table, (void)out;
}
