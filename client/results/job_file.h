#ifndef CLIENT_RESULTS_JOB_FILE_H
#define CLIENT_RESULTS_JOB_FILE_H

#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/job/job.h"

/* A user's job file, read and checked. */
struct job_file {
    struct job *job;
    struct buf text;      /* as the user wrote it, or translated from format 1 */
    struct buf canonical; /* job_format */
};

/* "-" is standard input. Relative data files are looked up beside the file. A user's file in the
 * old notation (migration.h) is refused. */
[[nodiscard]] int job_file_load(const char *path, struct job_file *out, struct err *err);
/* The same for the job.json of a folder of results. Its table of points is not loaded, and may be
 * missing or incomplete. If it is the text of `known`, which may be NULL, that job is shared. */
[[nodiscard]] int job_file_load_stored(const char *path, const struct job_file *known,
                                       struct job_file *out, struct err *err);
/* The two halves of job_file_load, between which f->text may be edited. */
[[nodiscard]] int job_file_read_text(const char *path, struct job_file *out, struct err *err);
[[nodiscard]] int job_file_parse(struct job_file *f, const char *path, struct err *err);
void job_file_fini(struct job_file *f);

/* Adds a job file to the job's inputs, as job_file_parse does. The job.json of a folder of results
 * also brings the inputs that are recorded there. */
void job_file_add_inputs(struct job *job, const char *path);

/* Whether a stored text is exactly the file's job, so that its model need not be built again. */
bool job_file_has_text(const struct job_file *f, const struct buf *text);

/* Whether a job that was stored is that of the file. Where the file names no tiles, it takes those
 * of the stored job, which another version may have cut otherwise. A range also matches the list
 * that reuse has made of it. If the stored job has format 1, the file's job also takes its stored
 * text (stored.h) and its method (old_methods.h). */
bool job_file_matches(struct job_file *f, const struct job *stored);

/* Writes a checksum that changes with anything in the job except its tiles. Returns out. */
enum { JOB_CHECKSUM_ROOM = 9 };
const char *job_file_checksum(const struct job *job, char out[JOB_CHECKSUM_ROOM]);

#endif
