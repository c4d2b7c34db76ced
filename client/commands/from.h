#ifndef CLIENT_COMMANDS_FROM_H
#define CLIENT_COMMANDS_FROM_H

#include "client/connection/session.h"
#include "client/results/job_file.h"

/* The option --from of `run` and `submit`: calls reuse_collect for the job or folder that it names,
 * and says how many points are reused. Does nothing without the option. `destination` is the folder
 * of a run, which must not be the source, or NULL. */
[[nodiscard]] int from_collect(struct session *s, struct job_file *file, const char *destination,
                               struct buf *reused, struct err *err);

#endif
