#ifndef BROKER_RESULTS_INPUT_FILES_H
#define BROKER_RESULTS_INPUT_FILES_H

#include "broker/results/folder.h"

/* The files of a job that come from its client: the table of points
 * (common/job/parameter_table.h) and the reused results (common/results/reused.h). They are
 * never held in memory as a whole. Errors are ERR_STORAGE. */

/* Compares the table, if the job has one, with its checksum. Sets f->lost if they differ. */
[[nodiscard]] int input_files_check_table(struct result_folder *f, struct err *err);

/* Returns the number of reused points of the job with this uid. */
uint64_t input_files_count_reused(const struct result_folder *f, uint64_t uid);

/* Frees the space of the reused results of a finished job. Their number stays in the file. */
void input_files_discard_reused(const struct result_folder *f, uint64_t uid);

/* A part of a tile's input (PROTOCOL.md, section 7). */
struct input_part {
    const struct job *job;
    bool has_reused;
    uint32_t tile, offset;
    uint32_t total;  /* the size of the whole input */
    struct buf data; /* at most LINK_PART_BYTES bytes */
};

/* Fills in `total` and `data`, on any thread. Reused results that cannot be found are left out. */
[[nodiscard]] int input_files_read(const char *folder, struct input_part *part, struct err *err);

#endif
