#ifndef CLIENT_RESULTS_FOLDER_PATH_H
#define CLIENT_RESULTS_FOLDER_PATH_H

#include "common/base/buf.h"
#include <limits.h>
#include <stdbool.h>
#include <sys/stat.h>

/* Files in a folder of results, addressed by folder and name. */

#define DATA_NAME        ".hillsweep"   /* subfolder with hillsweep's own state */
#define LOCK_NAME        "run.lock"     /* in DATA_NAME: held while a run is at work */
#define MANIFEST_NAME    "manifest"     /* in DATA_NAME: see manifest.h */
#define SWEEP_NAME       ".sweep"       /* subfolder with the keys and logs of deploy/slurm/sweep */
#define BROKER_LOCK_NAME "lock"         /* in DATA_NAME: held by the broker */
#define DATABASE_NAME    "hillsweep.db" /* in DATA_NAME */

/* Writes "folder/name" and returns it. A path that is too long becomes "", which no system call
 * accepts. */
const char *folder_path_join(const char *folder, const char *name, char path[PATH_MAX]);

/* The same in a buffer that lives as long as the enclosing block. */
#define FOLDER_PATH(folder, name) folder_path_join(folder, name, (char[PATH_MAX]){0})

/* Whether the name exists, also as a dangling link. */
bool folder_path_exists(const char *folder, const char *name);

/* Whether the name is a regular file; links are not followed. */
bool folder_path_is_file(const char *folder, const char *name, struct stat *st);

/* Whether the file consists of `offset` arbitrary bytes followed by the expected ones. */
bool folder_path_holds(const char *folder, const char *name, size_t offset,
                       const struct buf *expected);

/* Replaces the contents of `out` with the first `limit` bytes of a regular file. Returns whether
 * they could be read. */
bool folder_path_read(const char *folder, const char *name, size_t limit, struct buf *out);

#endif
