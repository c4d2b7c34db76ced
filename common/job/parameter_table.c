#include "common/job/parameter_table.h"

#include "common/json/json.h"
#include <stdio.h>
#include <string.h>

void parameter_table_add_column(struct parameter_table *table, const char *name, double first_value)
{
    const size_t column = table->column_count++;
    if ((column & (column - 1)) == 0) { /* the arrays double in size */
        table->name = mem_resize(table->name, 2 * column + 1, sizeof *table->name);
        table->first_row = mem_resize(table->first_row, 2 * column + 1, sizeof *table->first_row);
    }
    name_index_add(&table->index, name, strlen(name));
    snprintf(table->name[column], sizeof *table->name, "%s", name);
    table->first_row[column] = first_value;
}

int parameter_table_find(const struct parameter_table *table, const char *name)
{
    const size_t column =
        table != NULL ? name_index_find(&table->index, name, strlen(name)) : NAME_INDEX_NONE;
    return column != NAME_INDEX_NONE ? (int)column : -1;
}

double *parameter_table_expand_point(const struct job *job, const double *at)
{
    const struct parameter_table *table = job->points;
    const struct job *base = parameter_table_base(job);
    double *point = mem_alloc(base->axis_count, sizeof *point);
    for (size_t i = 0; i < base->axis_count; i++) {
        const int column = parameter_table_find(table, base->axis[i].name);
        point[i] = table != NULL && column >= 0
                       ? table->values[(size_t)at[0] * table->column_count + (size_t)column]
                       : at[job_find_axis(job, base->axis[i].name)];
    }
    return point;
}

void parameter_table_find_coordinates(const struct job *job, uint64_t point, double *at)
{
    for (size_t i = job->axis_count; i-- > 0; point /= job->axis[i].values.count) {
        const size_t place = (size_t)(point % job->axis[i].values.count);
        at[i] = i == 0 && job->points != NULL ? (double)place : job->axis[i].values.values[place];
    }
}

double *parameter_table_expand_index(const struct job *job, uint64_t point)
{
    double at[JOB_AXES_MAX] = {0};
    parameter_table_find_coordinates(job, point, at);
    return parameter_table_expand_point(job, at);
}

double *parameter_table_copy_column(const struct parameter_table *table, size_t column)
{
    double *values = mem_alloc(table->row_count, sizeof *values);
    for (size_t i = 0; i < table->row_count; i++)
        values[i] = table->values[i * table->column_count + column];
    return values;
}

uint64_t parameter_table_bytes(const struct job *job)
{
    const struct parameter_table *table = job->points;
    return table != NULL ? (uint64_t)table->row_count * table->column_count * sizeof(double) : 0;
}

size_t parameter_table_locate(const struct job *job, uint32_t tile, uint64_t *offset)
{
    *offset = 0;
    if (job->points == NULL)
        return 0;
    const struct job_tile t = job_tile(job, tile);
    const uint64_t width = job_columns(job), per_row = job_points(job) / job->points->row_count;
    const uint64_t first = (t.row0 * width + t.column0) / per_row;
    const uint64_t last = ((t.row1 - 1) * width + t.column1 - 1) / per_row;
    const size_t row_bytes = job->points->column_count * sizeof(double);
    *offset = first * row_bytes;
    return (size_t)(last + 1 - first) * row_bytes;
}

int parameter_table_check_loaded(const struct job *job, struct err *err)
{
    if (job->points == NULL || job->points->values != NULL)
        return 0;
    return err_set(err, ERR_JOB_REFUSED, "the job needs its file " PARAMETER_TABLE_FILE);
}

int parameter_table_refuse(const struct job *job, const char *feature, struct err *err)
{
    if (job->points == NULL)
        return 0;
    err_set(err, ERR_JOB_REFUSED, "%s is not available for a job with \"points\"", feature);
    return err_hint(err, "define the parameters in \"grid\" instead");
}

struct job *parameter_table_create_job(struct parameter_table *table, struct job *base)
{
    struct job *job = mem_alloc(1, sizeof *job);
    *job = *base;
    table->base = base;
    job->points = table;
    job->row_blocks = job->column_blocks = 0;
    job->time_axes = 0;
    job->axis = mem_alloc(JOB_GRID_AXES_MAX, sizeof *job->axis);
    job->axis[0] = (struct job_axis){
        PARAMETER_TABLE_AXIS, {.count = table->row_count, .to = (double)table->row_count - 1}};
    job->axis_count = 1;
    for (size_t i = 0; i < base->axis_count; i++) {
        if (parameter_table_find(table, base->axis[i].name) >= 0)
            continue;
        job->time_axes |= (uint64_t)job_times_use_axis(base, i) << job->axis_count;
        job->axis[job->axis_count++] = base->axis[i];
    }
    return job;
}

void parameter_table_destroy(struct parameter_table *table)
{
    if (table == NULL)
        return;
    job_destroy(table->base);
    mem_free(table->values);
    buf_fini(&table->labels);
    mem_free(table->name);
    name_index_fini(&table->index);
    mem_free(table->first_row);
    mem_free(table);
}

void parameter_table_format(const struct parameter_table *table, struct json_out *out)
{
    json_put_string(out, "file", PARAMETER_TABLE_FILE);
    struct json_out *names = json_put_array(out, "columns");
    for (size_t i = 0; i < table->column_count; i++)
        json_add_string(names, table->name[i]);
    json_put_integer(out, "rows", (int64_t)table->row_count);
    json_put_numbers(out, "first_row", table->first_row, table->column_count);
    json_put_integer(out, "crc32c", table->crc);
}
