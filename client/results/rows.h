#ifndef CLIENT_RESULTS_ROWS_H
#define CLIENT_RESULTS_ROWS_H

#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/base/number.h"
#include "common/job/job.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Results as text. A line has the values of the axes, then the fields: "q a F ...", and the last
 * axis is the inner loop. Every number is the shortest decimal that reads back as the same double;
 * a point that failed is "nan". Pure. */

/* DAT is TXT with an empty line after each run of the last axis, as gnuplot's splot wants it; with
 * series that is t. JSON, for the option --json, has a list for each row, and null for a number that
 * is not finite. */
enum format { FORMAT_NPY, FORMAT_CSV, FORMAT_TXT, FORMAT_NC, FORMAT_DAT, FORMAT_JSON };

/* "npy", "csv", "txt", "nc" or "dat". ERR_USAGE with a hint otherwise. */
[[nodiscard]] int format_parse(const char *name, enum format *out, struct err *err);

/* By the file's ending. */
[[nodiscard]] int format_of_file(const char *file, enum format *out, struct err *err);

struct row_text {
    char text[NUMBER_TEXT];
    size_t len;
};

/* A column of labels (labels.h), which is written before the field at `position`, or after all. */
struct row_label {
    const struct label_column *column;
    size_t position;
};

/* Writes rows. The texts of the last axis are made once. */
struct row_writer {
    enum format format; /* FORMAT_CSV, FORMAT_TXT, FORMAT_DAT or FORMAT_JSON */
    const struct job *job;
    size_t field_count;
    struct row_text *columns;
    const bool *is_series; /* [field_count]; NULL if no field is a series */
    size_t lines;    /* of a point, or of each of its elements */
    struct array_shape indices; /* the caller may set these two after initialisation */
    const bool *is_indexed;     /* [field_count], borrowed */
    bool are_sections; /* then the lines are numbered from 0, in place of the times */
    uint64_t inner_stride, inner_length; /* of the axis after whose end DAT has an empty line */
    struct row_text *times;
    double *table; /* instead, where they depend on axes (job_times_write) */
    /* The caller may set these too: */
    const struct row_label *labels; /* borrowed */
    size_t label_count;
    uint64_t first_point; /* of the export */
};

/* Of the job only the axes are looked at, and the times if there are series; it is borrowed.
 * So is is_series, which may be NULL. With series, a point has a line for each time. */
void row_writer_init(struct row_writer *w, enum format format, const struct job *job,
                     size_t field_count, const bool *is_series);
/* The same where the long fields are sections of one length. */
void row_writer_init_sections(struct row_writer *w, enum format format, const struct job *job,
                              size_t field_count, const bool *is_section, size_t length);
void row_writer_fini(struct row_writer *w);

/* "q,a,F\n" for csv; nothing for txt. JSON opens an object, and in it the list "rows". */
void row_writer_head(const struct row_writer *w, const char *const *fields, struct buf *out);

/* Points [first, first + count) of the grid (job.h): fields[k] and status begin with the first one,
 * and a series has all of a point's values before the next point's. What is not known, for a status
 * of 0 (not done), is written as nan. */
void row_writer_points(const struct row_writer *w, uint64_t first, size_t count,
                       const double *const *fields, const uint8_t *status, struct buf *out);

/* Returns the name for a column or a coordinate, with as many _ appended as make it differ from
 * the job's axes, its outputs and their indices. */
const char *rows_find_free_name(const struct job *job, const char *name,
                                char room[JOB_FIELD_MAX + 2]);

#endif
