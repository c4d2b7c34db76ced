#ifndef COMMON_JOB_PARAMETER_TABLE_H
#define COMMON_JOB_PARAMETER_TABLE_H

#include "common/base/name_index.h"
#include "common/job/job.h"

/* The key "points" of a job: a table with one set of parameters in each row.
 *
 * For storage, scheduling and exports, such a job is an ordinary grid. Its first axis is named
 * "point", and the values of that axis are the row numbers (which job_decode does not write
 * out). Only the solver needs the parameters. It is given the *base* job, in
 * which each column is an axis with a single value, and solves scattered points of that job
 * (common/sweep/job_block.h). A base job may thus have far more than JOB_AXES_MAX axes.
 *
 * The canonical text and the document describe the table but do not contain it. A folder of results
 * has it in PARAMETER_TABLE_FILE, as an array of shape (rows, columns). */

#define PARAMETER_TABLE_AXIS        "point"
#define PARAMETER_TABLE_FILE        PARAMETER_TABLE_AXIS ".npy"
#define PARAMETER_TABLE_ROWS_MAX    10000000
#define PARAMETER_TABLE_COLUMNS_MAX 16384
#define PARAMETER_TABLE_SIZE_MAX    320000000 /* numbers */

struct parameter_table {
    size_t row_count, column_count;
    char (*name)[JOB_FIELD_MAX + 1]; /* an element of an array is named like "A[0,1]" */
    struct name_index index;         /* of these names */
    double *first_row;               /* the values of the base job's axes */
    uint32_t crc;                    /* CRC-32C of the values */
    double *values;                  /* [row][column]; NULL if they have not been loaded */
    struct buf labels;               /* the text of point_labels.h; empty if none are loaded */
    struct job *base;                /* the job borrows all its other members from this one */
};

/* Returns the job to plan: the base of a job with points, and otherwise the job itself. */
static inline const struct job *parameter_table_base(const struct job *job)
{
    return job->points != NULL ? job->points->base : job;
}

/* Returns the number of columns, or 0 for a job without points. */
static inline size_t parameter_table_columns(const struct job *job)
{
    return job->points != NULL ? job->points->column_count : 0;
}

/* The name must be new. */
void parameter_table_add_column(struct parameter_table *table, const char *name,
                                double first_value);

/* Returns the column with this name, or -1. The table may be NULL. */
int parameter_table_find(const struct parameter_table *table, const char *name);

/* Returns the parameters of the base job at one point of a job, owned. `at` has a value for each
 * axis of the job; with a table, which must be loaded, the first is the number of the row. */
double *parameter_table_expand_point(const struct job *job, const double *at);
/* The same for the point that has this index in the result files. */
double *parameter_table_expand_index(const struct job *job, uint64_t point);
/* Writes the argument `at` for the point that has this index in the result files. */
void parameter_table_find_coordinates(const struct job *job, uint64_t point, double *at);

/* Returns the values of a column of a loaded table, owned. */
double *parameter_table_copy_column(const struct parameter_table *table, size_t column);

/* Returns the size of the values, or 0 for a job without points. */
uint64_t parameter_table_bytes(const struct job *job);

/* Returns the size of the rows that a tile needs, and their offset in the values. Both are 0 for a
 * job without points. */
size_t parameter_table_locate(const struct job *job, uint32_t tile, uint64_t *offset);

/* Refuses a job that has a table whose values have not been loaded. */
[[nodiscard]] int parameter_table_check_loaded(const struct job *job, struct err *err);

/* Refuses a job with points, which the named feature cannot handle. */
[[nodiscard]] int parameter_table_refuse(const struct job *job, const char *feature,
                                         struct err *err);

/* Returns the job with points, owned and without tiles. Takes both arguments. */
struct job *parameter_table_create_job(struct parameter_table *table, struct job *base);
void parameter_table_destroy(struct parameter_table *table);

/* Fills the object that describes the table in the canonical text. */
struct json_out;
void parameter_table_format(const struct parameter_table *table, struct json_out *out);

#endif
