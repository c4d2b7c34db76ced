#ifndef BROKER_QUEUE_REFUSAL_H
#define BROKER_QUEUE_REFUSAL_H

#include "broker/queue/host.h"

/* Workers that were refused for their version. Such a worker exits, so the refusal is remembered
 * with its host: for a day, or until a new worker of that host joins. */

/* Returns 0 if the version has the broker's revisions (common/protocol/revision.h). Otherwise notes
 * the refusal, and returns -1 with ERR_VERSION. */
[[nodiscard]] int refusal_check(struct queue *q, const char *host, const char *version,
                                struct err *err);
void refusal_clear(struct queue *q, uint32_t host);
bool refusal_is_shown(const struct queue *q, const struct host *h);
/* Writes the reason and the remedy for a refused version. */
void refusal_explain(const char *version, char *out, size_t size);

#endif
