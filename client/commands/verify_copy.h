#ifndef CLIENT_COMMANDS_VERIFY_COPY_H
#define CLIENT_COMMANDS_VERIFY_COPY_H

#include "client/connection/session.h"

/* `verify` for a copy of a finished job's files, such as a download. It can be checked, but it has
 * no database and so cannot be repaired. */

/* Whether the user's word names such a folder. */
bool verify_copy_applies(const char *word);

/* Prints the report. ERR_STORAGE if the copy is damaged. */
[[nodiscard]] int verify_copy_run(struct session *session, const char *folder, struct err *err);

#endif
