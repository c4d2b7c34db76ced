#ifndef CLIENT_RESULTS_POINTS_H
#define CLIENT_RESULTS_POINTS_H

#include "common/cli/args.h"
#include "common/results/point_status.h"
#include "client/results/source.h"

/* The points of chosen fields of a source. They are numbered row by row (job.h), and read in
 * batches that hardly grow with the job: a single row may be larger than the memory. */

#define POINTS_BATCH (4u << 20) /* bytes to read at once; a long link takes 1 MB a round trip */

struct points {
    struct source *source; /* borrowed */
    size_t count;
    size_t fields[JOB_OUTPUTS_MAX]; /* indices of the job's outputs */
    size_t values[JOB_OUTPUTS_MAX]; /* to read of a point: 1, or the times of a series */
    bool is_error[JOB_OUTPUTS_MAX]; /* the field is "NAME.error", the errors of that output */
    bool is_status[JOB_OUTPUTS_MAX]; /* the field is "status", and its index means nothing */
    bool allows_status;
    size_t time;                    /* the one that is read of series where values is 1 */
    uint64_t offsets[JOB_OUTPUTS_MAX], error_offsets[JOB_OUTPUTS_MAX], status_offset;
};

/* The fields that --field names (repeatable), else the first `all` of the job (all of them:
 * SIZE_MAX). ERR_USAGE with a suggestion when there is none of that name. */
[[nodiscard]] int points_choose(struct points *p, struct source *source, const struct args *args,
                                size_t all, struct err *err);
/* The same, but "status" is a field too. It has no errors. */
[[nodiscard]] int points_choose_columns(struct points *p, struct source *source,
                                        const struct args *args, size_t all, struct err *err);

/* The output alone that a file is called after, "out/mu.npy", if --field names none. */
void points_choose_as_file(struct points *p, const struct args *args, const char *file);

const char *points_name(const struct points *p, size_t k); /* of the output */

/* Returns the field's name as --field gives it: "mu" or "mu.error". */
enum { POINTS_LABEL_MAX = JOB_FIELD_MAX + sizeof ".error" };
const char *points_label(const struct points *p, size_t k, char out[POINTS_LABEL_MAX]);
#define POINTS_LABEL(p, k) points_label(p, k, (char[POINTS_LABEL_MAX]){0})

bool points_has_error_field(const struct points *p);
bool points_has_status_field(const struct points *p);

/* Whether field k is a series or a section, and the number of such fields. */
bool points_is_series(const struct points *p, size_t k);
size_t points_count_series(const struct points *p);

/* The length of the sections among them; 0 if there is none. */
size_t points_section_length(const struct points *p);

/* What messages call such a field: "Poincaré section", or with noise "sample". */
const char *points_section_noun(const struct points *p);

/* The indices of field k, and of the first field that has any. Both have the rank 0 otherwise. */
const struct array_shape *points_indices(const struct points *p, size_t k);
const struct array_shape *points_first_indices(const struct points *p);
bool points_have_same_indices(const struct array_shape *a, const struct array_shape *b);

/* How many lines of text a point has: one for each element, and each time or crossing. */
size_t points_lines(const struct points *p);

/* Refuses (ERR_USAGE) fields that do not fit one table: series with sections, sections of
 * different lengths, or different indices. */
[[nodiscard]] int points_check_lines(const struct points *p, struct err *err);

/* From now on series have one value a point: that of the time. */
void points_choose_time(struct points *p, size_t time);

/* Reads the heads of the files. `head` (may be NULL) receives that of the last field. */
[[nodiscard]] int points_open(struct points *p, struct buf *head, struct err *err);

/* How many points make a batch. */
size_t points_batch(const struct points *p);

/* Counts the grid points that have a status. Returns -1 if the statuses cannot be read. */
int points_count_status(struct source *from, enum point_status wanted, uint64_t *found);

/* Statuses, then values of field k, of points [first, first + count); `out` is cleared first. Those
 * of a series follow one another for each point. The statuses are read first: what they call done
 * has its values already. Values of points that are open are NaN. */
[[nodiscard]] int points_status(const struct points *p, uint64_t first, size_t count,
                                struct buf *out, struct err *err);
[[nodiscard]] int points_values(const struct points *p, size_t k, uint64_t first, size_t count,
                                const uint8_t *status, struct buf *out, struct err *err);

/* The bounds of field k's errors (float), NaN as above. For a job that has them. */
[[nodiscard]] int points_errors(const struct points *p, size_t k, uint64_t first, size_t count,
                                const uint8_t *status, struct buf *out, struct err *err);

/* The same for a figure of any job. If it stores no errors, those of its limited points count as
 * infinite, so that these are marked, and the others as 0. */
[[nodiscard]] int points_errors_to_draw(const struct points *p, size_t k, uint64_t first,
                                        size_t count, const uint8_t *status, struct buf *out,
                                        struct err *err);

#endif
