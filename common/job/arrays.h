#ifndef COMMON_JOB_ARRAYS_H
#define COMMON_JOB_ARRAYS_H

#include "common/job/system.h"

/* The key "index", names with subscripts, and arrays of numbers. The builder of the model checks
 * what they mean. */

/* ---- arrays.c ---- */

int job_read_indices(struct job_reader *r, const struct json *v);

/* Returns the length of "x" in "x[j,k]". For any other form of name, returns its whole length. */
size_t job_measure_base_name(const char *name);
/* As job_check_name_text, but the name may have subscripts. */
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

/* ---- number_array.c ---- */

/* Reads a list, a list of rows, a file, or an object with "values". v is a member of "let" or
 * "start". */
int number_array_read(struct job_reader *r, const struct json *v, struct number_array *out);
void number_array_destroy(struct number_array *array);

/* ---- array_source.c ---- */

/* Whether v is a member of "let" or "start" that names a file. */
bool job_names_array_file(const struct json *v);
/* Reads the file of such a member. Its numbers are not yet counted as listed. */
int array_source_read(struct job_reader *r, const struct json *v, struct number_array *out);

/* ---- array_forms.c: these functions take a sparse matrix ---- */

/* Adds the mirror image of each entry, times the sign. An image that is listed already must have
 * that value. `labels` name the rows in a refusal (array_labels.h), and may be empty. */
int array_forms_mirror(struct job_reader *r, const struct json *v, int sign,
                       const struct buf *labels, struct number_array *a);
/* Keeps only one value if all entries have the same. */
void array_forms_share_value(struct number_array *a);
void array_forms_make_dense(struct number_array *a);

#endif
