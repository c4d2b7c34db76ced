#ifndef CLIENT_COMMANDS_WHY_H
#define CLIENT_COMMANDS_WHY_H

#include "client/connection/status.h"
#include "common/protocol/message/message.h"

/* Why a job does not run, or not faster: sentences from the facts that a broker knows (PROTOCOL,
 * section 5, `why`). Pure. */

#define WHY_MAX 16

struct why_finding {
    const char *kind; /* a stable word for programs: "no_workers", "solver", ... */
    char text[400];   /* a sentence without a full stop */
    char advice[200]; /* what to type, or to do; or "" */
};

struct why {
    struct job_status view;
    struct why_finding findings[WHY_MAX];
    size_t count; /* at least 1 */
};

/* facts: the broker's answer; endpoint: where a worker would find that broker, and by which
 * options. What weighs most comes first. ERR_OTHER when the answer is none. */
[[nodiscard]] int why_judge(const cJSON *facts, const char *endpoint, struct why *out,
                            struct err *err);

#endif
