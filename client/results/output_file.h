#ifndef CLIENT_RESULTS_OUTPUT_FILE_H
#define CLIENT_RESULTS_OUTPUT_FILE_H

#include "common/base/buf.h"
#include "common/base/err.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A file that appears whole or not at all: bytes go to a temporary name beside it; commit syncs and
 * renames it (file and directory). What is not a regular file (a pipe, /dev/stdout) and "-"
 * (standard output) are written directly. A file is no more public than the one that it replaces. */
struct output_file {
    int fd;
    bool direct;
    bool resumed;     /* by output_file_resume, and not in another process's hands */
    bool reader_gone; /* the other end of a pipe was closed: not an error of ours */
    char *path, *temporary;
    struct buf pending;
};

/* What follows the last dot of the file's name, which tells its format; NULL: there is none. */
const char *output_file_ending(const char *path);

[[nodiscard]] int output_file_open(struct output_file *s, const char *path, struct err *err);

/* As output_file_open, but the temporary is PATH.XXXXXXXX.part (the identity in hexadecimal) and
 * keeps what an earlier one of that identity has left. While another process writes it: as
 * output_file_open. */
[[nodiscard]] int output_file_resume(struct output_file *s, const char *path, uint32_t identity,
                                     struct err *err);

/* Buffered up to a megabyte. ERR_STORAGE on failure, ERR_INTERRUPTED when the reader of a pipe has
 * gone away (the caller then ends quietly). */
[[nodiscard]] int output_file_write(struct output_file *s, const void *data, size_t len,
                                    struct err *err);
[[nodiscard]] int output_file_flush(struct output_file *s, struct err *err);
/* Whether there is room for a file of so many bytes, which another library is to write under the
 * temporary name and whose own words would not say what is wrong. */
[[nodiscard]] int output_file_reserve(struct output_file *s, uint64_t bytes, struct err *err);

[[nodiscard]] int output_file_commit(struct output_file *s, struct err *err); /* flush, sync, rename, close */
void output_file_abort(struct output_file *s); /* removes the temporary; harmless after commit */
void output_file_keep(struct output_file *s);  /* leaves what was opened by output_file_resume */

/* A whole file, or "-". That the reader of a pipe has gone away is no error here. */
[[nodiscard]] int output_file_save(const char *path, const struct buf *data, struct err *err);

#endif
