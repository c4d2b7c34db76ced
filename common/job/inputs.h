#ifndef COMMON_JOB_INPUTS_H
#define COMMON_JOB_INPUTS_H

#include "common/base/buf.h"
#include <stdbool.h>
#include <stdio.h>

/* The record of a job's inputs: the files that were read to make the job. It lets commands spare
 * these files, and keep their output as private as the files are. The record is no part of the job,
 * whose identity does not depend on it. It recognises an input that has been moved by its contents,
 * and one that has been edited by its place. Each file has one line:
 *
 *     size, CRC-32C (hexadecimal), read permissions of group and others (octal), group id,
 *     CRC-32C of the real path (hexadecimal) */

#define INPUTS_FILE ".hillsweep-inputs" /* the record in a folder of results */

enum { INPUTS_BYTES_MAX = 40 << 10 }; /* of a stored record; a request to a broker has 64 KiB */

/* Adds an open file, which is read from its beginning. */
void inputs_add_file(struct buf *record, FILE *file);

/* Adds a regular file, if it can be read. */
void inputs_add_path(struct buf *record, const char *path);

/* Adds the lines of another record that are new, for as long as they fit into INPUTS_BYTES_MAX. */
void inputs_merge(struct buf *record, const struct buf *other);

/* Whether the file has the contents or the place of an input. */
bool inputs_contain(const struct buf *record, const char *path);

/* Returns the umask under which a new file of this group is no more readable than any input. */
unsigned inputs_choose_umask(const struct buf *record, unsigned long group);

#endif
