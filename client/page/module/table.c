/* Stands in for common/table: a page reads no files, and explore has put the numbers of data files
 * into the job. */
#include "common/table/table.h"

#include "common/job/inputs.h"
#include "common/table/array_file.h"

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
