#ifndef BROKER_RESULTS_INTERNAL_H
#define BROKER_RESULTS_INTERNAL_H

#include "common/base/npy.h"
#include "broker/results/folder.h"
#include <limits.h>

/* Between folder.c, create.c and remove.c: slots, their sizes and paths, and the bytes that follow
 * from the job alone. */

/* Slots are numbered below this, with gaps for absent errors. */
unsigned folder_slot_count(const struct job *job);
bool folder_has_slot(const struct job *job, unsigned slot);
uint64_t folder_slot_bytes(const struct job *job, unsigned slot);

unsigned folder_constants(const struct job *job); /* job.json and the axes */
static inline bool folder_is_table(const struct job *job, unsigned which)
{
    return job->points != NULL && which == 1;
}
/* Appends the contents of the file, or only the head of a table of points. The job is a real one
 * (summary.h). */
void folder_format_constant(const struct job *job, unsigned which, struct buf *out);
/* Writes the head of a slot's file. Returns its length, 0 for the records. */
size_t folder_format_head(const struct job *job, unsigned slot, char head[NPY_HEAD_BYTES]);

/* A path that is too long becomes "", which no system call accepts. */
void folder_path(const struct result_folder *f, const char *name, char path[PATH_MAX]);

#endif
