#ifndef CLIENT_RESULTS_SOURCE_H
#define CLIENT_RESULTS_SOURCE_H

#include "client/connection/status.h"
#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/job/job.h"
#include "client/connection/connection.h"
#include "client/results/run_folder.h"
#include "common/results/revisions.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The results of one job, wherever they lie: in a broker's DATA, read in pages over the connection,
 * or in a folder on this machine. Both can be read while the job runs. */

struct source {
    struct job *job;        /* from its job.json */
    struct job_status view; /* of a folder: as far as its files tell; id 0 */
    unsigned boot_count;    /* of the connection, when the job was last identified */
    uint64_t rows_done;     /* leading rows (job.h) that are durable as a whole */
    bool final;             /* the fields are whole */
    char label[96];         /* "job 7" or the folder, for messages */

    /* Where only some axes are looked at, job is that part. Its point (row, column) is number first
     * + row * step[0] + column * step[1] of the whole; NULL: job is all there is. */
    struct job *whole;
    uint64_t first, step[2];
    /* After source_unfold, each element counts as a point. Otherwise these are 0. */
    size_t elements, index_axes;

    /* one of them */
    struct connection *connection;
    char *folder;
    int watch_fd;
    connection_wake_fn *wake;
    void *wake_arg;
};

/* connection is borrowed and may be NULL for a folder. */
[[nodiscard]] int source_open_job(struct connection *connection, const char *word,
                                  struct source *out, struct err *err);
[[nodiscard]] int source_open_folder(const char *folder, struct source *out, struct err *err);

/* What a user's word names: a folder of results, the file of a job that `run` has solved beside it,
 * or a job of the session's broker; *connection is
 * then returned owned (NULL otherwise), for connection_close after source_close. */
struct session;
[[nodiscard]] int source_open(struct session *session, const char *word, struct source *out,
                              struct connection **connection, struct err *err);

/* The job itself that a word names: of a job file, solved or not ("-": standard input), or of
 * results as above. *job is returned owned. */
[[nodiscard]] int source_find_job(struct session *session, const char *word, struct job **job,
                                  struct err *err);

/* Whether the path is a folder of results. */
bool source_is_folder(const char *path);

/* Whether the word is the file of a job that has results where `run` puts them: in that folder. */
bool source_has_results(const char *word, char folder[RUN_FOLDER_PATH_MAX]);

/* Adds to "no broker answers", "no such job" and the like that a word which was taken for a job is
 * no folder either, and which one may be meant. */
void source_explain(const char *word, struct err *err);

/* From now on the source is the part where axes have the value of this index; at most two of them
 * have SIZE_MAX: these stay. To be called once, and only to read points. */
[[nodiscard]] int source_narrow(struct source *s, const size_t index[JOB_AXES_MAX],
                                struct err *err);

/* After source_narrow: selects elements of the outputs with these indices; no others can be read.
 * An index with the subscript SIZE_MAX becomes a further axis. At most two axes may result. */
void source_unfold(struct source *s, const struct array_shape *indices, const size_t *subscript);

void source_close(struct source *s);

/* A copy of an open source borrows all from it, and can be narrowed by itself. This releases what
 * narrowing has added to such a copy. */
void source_close_copy(struct source *s);

/* Looks again: view, rows_done, final. */
[[nodiscard]] int source_refresh(struct source *s, struct err *err);

/* As connection_watch, for all that waits here. */
void source_watch(struct source *s, int fd, connection_wake_fn *wake, void *arg);

/* Whether there is a broker whose job goes on: from now on that may be away for any time. */
bool source_outlast_broker(struct source *s);

/* Waits until there may be news, for ms at most. */
[[nodiscard]] int source_wait(struct source *s, int64_t ms, struct err *err);

/* Appends bytes of a result file ("F.npy": also while it is F.partial.npy). ERR_STORAGE when there
 * are fewer. */
[[nodiscard]] int source_read(struct source *s, const char *file, uint64_t offset, size_t length,
                              struct buf *out, struct err *err);

/* The same, but the file may end sooner. */
[[nodiscard]] int source_read_some(struct source *s, const char *file, uint64_t offset,
                                   size_t length, struct buf *out, struct err *err);

/* As source_read, of `count` pieces, each so many bytes after the beginning of the one before.
 * What lies between is read, too, where that is faster. */
[[nodiscard]] int source_read_apart(struct source *s, const char *file, uint64_t offset,
                                    uint64_t apart, size_t length, size_t count, struct buf *out,
                                    struct err *err);

/* The same in one request to a broker, within the limits of "pick" (PROTOCOL, section 5). */
[[nodiscard]] int source_pick(struct source *s, const char *file, uint64_t offset, uint64_t apart,
                              size_t length, size_t count, struct buf *out, struct err *err);

/* Reads and checks the head of a grid file: the job's shape, that kind and size of items, and so
 * many of them for a point. Appends the head's bytes to head (may be NULL). *data_offset is where
 * the items begin. */
[[nodiscard]] int source_head(struct source *s, const char *file, char kind, size_t item_bytes,
                              size_t values, uint64_t *data_offset, struct buf *head,
                              struct err *err);

/* Loads the values of the job's table of points, if it has one, and checks them. */
[[nodiscard]] int source_load_table(struct source *s, struct err *err);

/* Loads the text of that table's labels if there is one, and then also the table. */
[[nodiscard]] int source_load_labels(struct source *s, struct err *err);

/* Has the broker compare a finished job with its checksums: ERR_STORAGE if it is damaged. Folders
 * are not checked. */
[[nodiscard]] int source_check(struct source *s, struct err *err);

/* The version of the broker that has the results; "" for a folder, or when it does not say. */
[[nodiscard]] int source_version(struct source *s, char out[32], struct err *err);

/* The solver revisions that computed the results; none if that is not recorded. */
[[nodiscard]] int source_revisions(struct source *s, struct revisions *out, struct err *err);

/* The drive: pairs t, w of w.npy, appended to out. Nothing is appended when it is not there yet. */
[[nodiscard]] int source_drive(struct source *s, struct buf *out, struct err *err);

#endif
