#ifndef COMMON_BASE_DISK_H
#define COMMON_BASE_DISK_H

#include "common/base/err.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* The system calls with which a disk can let us down, as a table, so that a test can fail the n-th
 * of them; and the few idioms on top that make files durable. Errors are ERR_STORAGE with the
 * reason in words. */

struct disk {
    ssize_t (*pread)(int fd, void *out, size_t len, off_t at);
    ssize_t (*pwrite)(int fd, const void *data, size_t len, off_t at);
    int (*fdatasync)(int fd);
    int (*fsync)(int fd);
    int (*rename)(const char *from, const char *to);
    int (*fallocate)(int fd, int mode, off_t at, off_t len);
    int (*sync_file_range)(int fd, off_t at, off_t len, unsigned flags);
};

extern const struct disk disk_system; /* the real ones */

/* Writes all of it, whatever the system call does in one go. 0, or -1 with errno. */
int disk_put(const struct disk *disk, int fd, const void *data, size_t len, uint64_t at);

/* Sets the disk to work on what was written there, and does not wait: a sync that follows has less
 * left to do. Promises nothing; what goes wrong is told by that sync. */
void disk_start(const struct disk *disk, int fd, uint64_t at, size_t len);

/* Waits until all that was written to the file is on its way through the disk; -1 with errno when
 * some of it was not taken. Not durable before a sync: but syncs of several files whose data are
 * there have one commit of the file system's journal in common, not one each. */
int disk_settle(const struct disk *disk, int fd);

/* Reads up to len bytes; fewer at the file's end. The number, or -1 with errno. */
ssize_t disk_get(const struct disk *disk, int fd, void *out, size_t len, uint64_t at);

/* Gives what was written to fd, under the name `beside`, the name `path`: the file is synced,
 * closed and renamed, or with `fresh` linked, which fails with EEXIST when there is one of that
 * name. On failure it is removed, and errno set. The folder is not synced. */
[[nodiscard]] int disk_publish(const struct disk *disk, int fd, const char *beside,
                               const char *path, bool fresh, struct err *err);

/* A new file with these bytes under `path`, durably, or the old one untouched. PRIVATE: of mode
 * 0600, also when several processes write it; NEW: ERR_OTHER when there is one of that name. */
enum disk_file { DISK_SHARED, DISK_PRIVATE, DISK_PRIVATE_NEW };
[[nodiscard]] int disk_write_file(const struct disk *disk, const char *path, const void *data,
                                  size_t len, enum disk_file kind, struct err *err);

/* Renames the file `from` to the first free one of PATH.bak, PATH.bak2, ..., which is written to
 * backup[PATH_MAX]. 0, or -1 with errno. */
int disk_back_up(const char *from, const char *path, char backup[]);

/* Makes the names in a folder durable. */
[[nodiscard]] int disk_sync_folder(const struct disk *disk, const char *path, struct err *err);

/* mkdir -p, mode 0700, durably; *made (may be NULL) tells whether the last one is new. */
[[nodiscard]] int disk_make_folder(const struct disk *disk, const char *path, bool *made,
                                   struct err *err);

/* The folder that holds path ("." for a bare name), in folder[PATH_MAX], which is returned. */
const char *disk_folder_of(const char *path, char folder[]);

/* "cannot write PATH: the disk is full" from errno; returns -1. */
int disk_fail(struct err *err, const char *verb, const char *path);

/* "the disk is full" for ENOSPC, and so on; strerror's text for what has no better one. */
const char *disk_words(int errnum);

/* Closes a descriptor unless it is -1, and makes it -1. */
void disk_close(int *fd);

#endif
