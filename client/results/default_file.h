#ifndef CLIENT_RESULTS_DEFAULT_FILE_H
#define CLIENT_RESULTS_DEFAULT_FILE_H

#include "client/connection/session.h"
#include "common/base/buf.h"
#include "common/base/err.h"

/* A file whose name the user did not choose, such as chart.png without -o. It has no folder of its
 * own for a manifest, so it carries its checksum: a PNG image in a text chunk, anything else in a
 * final comment. An existing file is overwritten only if its checksum is right. */

/* Adds the checksum to the contents of a file. */
void default_file_seal(struct buf *data);

/* Writes sealed contents. An existing file that hillsweep did not write,
 * or that has been changed, is first renamed to NAME.bak, and the session is told. */
[[nodiscard]] int default_file_save(const struct session *session, const char *path,
                                    const struct buf *data, struct err *err);

#endif
