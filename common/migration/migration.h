#ifndef COMMON_MIGRATION_MIGRATION_H
#define COMMON_MIGRATION_MIGRATION_H

#include "common/job/job.h"

/* Reads a job of any format; every front end reads its jobs here. An earlier
 * format is translated to today's notation with its old meaning (README.md). */

struct migration_input {
    const void *bytes; /* a text or a document (job.h) */
    size_t len;
    const char *folder; /* of the data files of a text; NULL refuses them */
    bool is_stored;     /* it comes from stored results, so without "format" it has format 1 */
    bool is_plan;       /* the limits are those of job_parse_plan */
    bool is_lean;       /* as for job_decode_lean */
};

/* As job_parse and job_decode. A user's job with the keys y, w and z is refused. */
[[nodiscard]] int migration_parse(struct migration_input text, struct job **out, struct err *err);
[[nodiscard]] int migration_decode(struct migration_input document, struct job **out,
                                   struct err *err);

/* The same for either a text or a document. */
[[nodiscard]] int migration_read(struct migration_input input, struct job **out, struct err *err);

/* Appends the translation of a text of an earlier format, and nothing for any other text. A caller
 * that edits a job, or hands it on as a user's, takes this text instead. A read-only job is
 * refused, unless it is stored: then it keeps its format and its notation. Unless `outline` is
 * NULL, it receives a text in today's notation whose results have the same shapes, in either case.
 */
[[nodiscard]] int migration_translate(struct migration_input text, struct buf *out,
                                      struct buf *outline, struct err *err);

/* Whether a file is the job.json inside a folder of results. */
bool migration_is_stored_file(const char *folder, const char *name);

#endif
