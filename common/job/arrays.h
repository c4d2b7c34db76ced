#ifndef COMMON_JOB_ARRAYS_H
#define COMMON_JOB_ARRAYS_H

#include "common/job/system.h"

/* The key "index", names with subscripts, and arrays of numbers. The builder of the model checks
 * what they mean. */

/* ---- arrays.c ---- */

int job_read_indices(struct job_reader *r, const struct json *v);

/* Returns the length of "x" in "x[j,k]". For any other form of name, returns its whole length. */
size_t job_measure_base_name(const char *name);
/* As job_check_name_text, but a job with "equations" may add subscripts. */
int job_check_indexed_name(struct job_reader *r, const struct json *v, const char *name);

/* Whether a member of "let" defines an array, or some of its elements. */
bool job_is_array_definition(const struct json *member);
/* Returns a new, empty text at the end of a list that only this function has filled. */
struct model_text *job_append_text(struct model_texts *texts);
/* Appends a member of "let" or "start" to the texts. Its value may be an array. */
int job_append_entry(struct job_reader *r, const struct json *member, struct model_texts *texts);

/* Whether the job has indices or arrays of numbers. */
bool job_has_arrays(const struct job *job);
/* As model_format, but shows the job's texts as they are written. */
void job_format_as_written(const struct job *job, struct buf *out);
/* Refuses a job with indexed outputs, which the named feature cannot handle. */
int job_refuse_indexed_outputs(const struct job *job, const char *feature, struct err *err);

/* ---- number_array.c ---- */

/* Reads a list, a list of rows, a file, or an object with "values". */
int number_array_read(struct job_reader *r, const struct json *v, struct number_array *out);
void number_array_destroy(struct number_array *array);

#endif
