#ifndef CLIENT_COMMANDS_CHECK_WORK_H
#define CLIENT_COMMANDS_CHECK_WORK_H

#include "common/base/buf.h"
#include "common/protocol/message/message.h"
#include "common/sweep/probe.h"

/* The part of the answer of `check` that says which methods have solved its trial points. */

/* Appends lines of text, or nothing if no trial point has ended. */
void check_work_format(const struct probe_report *probe, bool is_verbose, struct buf *out);

/* Adds the key "work". */
void check_work_put(const struct probe_report *probe, cJSON *out);

#endif
