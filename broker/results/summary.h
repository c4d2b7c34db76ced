#ifndef BROKER_RESULTS_SUMMARY_H
#define BROKER_RESULTS_SUMMARY_H

#include "common/base/disk.h"
#include "common/job/job.h"

/* Reading a job builds its model, which can take many seconds. The broker needs
 * the model only to learn the layout of the results and the cost of a point. It stores these facts
 * as the job's summary, from which a restart makes a *summarised job* at once.
 *
 * A summarised job has the name, the shapes, the tiles and the cost of the real one, and its
 * document, which stays on disk if it is large. It has no equations, and values only for the axes
 * of a job with "carry". It is shared and destroyed like any job, but must not be passed to
 * job_encode, job_format or loader_text. The functions below accept both kinds of job. */

/* The size and the checksum of a file whose contents follow from the job alone. */
struct summary_file {
    uint64_t bytes;
    uint32_t crc;
};

enum {
    SUMMARY_FILES_MAX = 16,
    SUMMARY_LARGE_BYTES = 64 << 10, /* of a document that is not kept in memory */
};

/* The backup copy of a job (broker/database/backup.h), from which a large document is read. */
struct summary_source {
    const struct disk *disk; /* borrowed for as long as the document may be read, */
    const char *data;        /* and so is the path of the data folder */
    uint32_t job;
};

/* Appends the summary of a real job, which was read from this document. */
void summary_encode(const struct job *job, const struct buf *document,
                    const struct summary_file *files, size_t file_count, struct buf *out);

/* Returns the summarised job, owned. Returns NULL if the summary is invalid, belongs to another
 * document, or comes from a later solver revision, whose jobs this one may be unable to read. */
struct job *summary_decode(const struct buf *summary, const void *document, size_t bytes,
                           struct summary_source source);

/* Appends the job's document. Fails with ERR_STORAGE if the copy of a large one is damaged. */
[[nodiscard]] int summary_write_document(const struct job *job, struct buf *out, struct err *err);
/* Returns the size and the checksum of the job's document, without reading the disk. */
struct summary_file summary_describe_document(const struct job *job);
/* Whether these bytes have that size and checksum. */
bool summary_has_document(const struct job *job, const void *document, size_t bytes);

/* Returns file number `index` of those given to summary_encode. Returns NULL for a real job. */
const struct summary_file *summary_get_file(const struct job *job, size_t index);

/* Whether the summary comes from an earlier solver revision, whose jobs may now be read-only. */
bool summary_is_outdated(const struct job *job);

/* Returns the real job, owned, as job_decode_lean does; or NULL with err. */
struct job *summary_expand(const struct job *job, struct err *err);

#endif
