#ifndef CLIENT_RESULTS_MANIFEST_H
#define CLIENT_RESULTS_MANIFEST_H

#include "common/base/buf.h"
#include <stdbool.h>

/* The record of the files that hillsweep has written into a folder: FOLDER/.hillsweep/manifest.
 * The Python package (_storage/manifest.py) reads and writes the same format:
 *
 *     hillsweep manifest 1
 *     SIZE MTIME CHECKSUM NAME
 *     ...
 *
 * SIZE is in bytes and MTIME in nanoseconds since 1970. CHECKSUM is zlib's CRC-32 as eight
 * hexadecimal digits, or "-" for a large file, which is identified by its size and time alone so
 * that it need not be read. A name may be listed twice while its file is being replaced. Malformed
 * lines are ignored, so a damaged manifest can only protect more files. */

/* What is known about a file, in order of increasing certainty that it may be deleted. */
enum file_origin {
    FILE_FOREIGN,  /* the user wrote or changed it: it is never touched */
    FILE_DOUBTFUL, /* it may have been changed: it is renamed instead of deleted */
    FILE_OURS,     /* hillsweep wrote it, and it is unchanged */
};

/* Compares each entry with the folder, and calls fn with the result; a missing file is
 * FILE_FOREIGN. Returns whether the folder has a manifest. */
typedef void manifest_fn(void *arg, const char *name, enum file_origin origin);
bool manifest_check(const char *folder, manifest_fn *fn, void *arg);

/* Appends the entry of a file, as it is now, to `entries`. */
void manifest_add(struct buf *entries, const char *folder, const char *name);

/* Replaces the manifest. It is not synced and a failure is not reported, because the folder of a
 * run can also be recognised without it (inventory.h). */
void manifest_write(const char *folder, const struct buf *entries);

/* Adds the entry of a file, as it is now, to the folder's manifest, if it has one. */
void manifest_extend(const char *folder, const char *name);

#endif
