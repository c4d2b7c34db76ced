#ifndef BROKER_RESULTS_WRITER_H
#define BROKER_RESULTS_WRITER_H

#include "common/base/disk.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Threads that write long stretches of files while their owner makes the next ones. Stretches are
 * made in *lots*, a few MiB of memory each that belong to the writer: the owner takes one, fills it
 * and puts it. Whole pages go past the page cache (O_DIRECT), which
 * costs a fifth of the processor time and no memory; parts of a first or last page go through the
 * cache, as all pages do where the file system has no O_DIRECT.
 *
 * Stretches may not overlap; they are written in any order. They are durable after a sync that was
 * put after them. After a failure all stretches that were put, before and after it, are in doubt,
 * and nothing more is written until the owner has heard of it (writer_wait).
 *
 * One thread owns a writer; descriptors must stay open until writer_wait. */

struct writer;

enum {
    WRITER_PAGE = 4096,
    WRITER_LOTS = 3,
    WRITER_LOT_BYTES = 2 << 20,
};

/* A stretch of a file. */
struct writer_stretch {
    int fd, direct;            /* direct: the same file with O_DIRECT, or -1 */
    uint64_t at;               /* in the file */
    const unsigned char *data; /* in the lot; data and at differ by a multiple of WRITER_PAGE */
    size_t len;
};

struct writer_failure {
    enum { WRITER_WRITE, WRITER_SYNC, WRITER_THEN } of;
    int fd, error; /* errno; nothing of WRITER_THEN */
};

/* `done` is called from a thread of the writer after each sync and each failure; it may be NULL.
 * Returns owned, or NULL with err. */
struct writer *writer_create(const struct disk *disk, void (*done)(void *arg), void *arg,
                             struct err *err);
void writer_destroy(struct writer *w); /* writes what was put; NULL is fine */

/* Returns an empty lot on a page's boundary; NULL: none is free. */
unsigned char *writer_lot(struct writer *w);
/* Waits until there is one, or a sync has ended, or a failure. */
void writer_rest(struct writer *w);

/* Has the stretches written, and takes the lot back (NULL: none). `taken` is other memory that they
 * are in, freed afterwards. */
void writer_put(struct writer *w, unsigned char *lot, void *taken,
                const struct writer_stretch *stretches, size_t count);

/* Has these files synced after all that was put, and settled before (disk.h). Then a thread of the
 * writer calls `then` (NULL: nothing), which returns 0 for success. One sync at a time: the last
 * one must have been heard of. */
typedef int writer_then(void *arg);
void writer_sync(struct writer *w, const int *fds, size_t count, writer_then *then, void *arg);

enum writer_state {
    WRITER_IDLE,    /* no news */
    WRITER_SYNCING, /* writer_sync is under way; not when the owner wants to wait */
    WRITER_SYNCED,  /* returned once */
    WRITER_FAILED,  /* until writer_wait */
};
enum writer_state writer_hear(struct writer *w, bool wait);

/* Waits until all that was put has been written and synced. -1: some was not; *failure has the
 * first cause, and the writer may be used again. */
int writer_wait(struct writer *w, struct writer_failure *failure);

#endif
