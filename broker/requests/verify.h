#ifndef BROKER_REQUESTS_VERIFY_H
#define BROKER_REQUESTS_VERIFY_H

#include "common/protocol/message/message.h"
#include "broker/storage/storage.h"
#include <stdbool.h>
#include <stdint.h>

/* Findings of verifications, kept until long after their end: a client asks again and again under
 * its key. Clients that ask for a job that is being verified share the verification. */

struct verifications;

struct verifications *verifications_create(void);
void verifications_destroy(struct verifications *v);

/* Returns the verification of that key, borrowed until the next call. *fresh: it is new, and
 * storage is to be asked for it. With too many at once it begins at a later call. */
struct verification;
struct verification *verifications_get(struct verifications *v, int64_t now_ms, uint64_t key,
                                       uint32_t job, bool *fresh);

/* Takes any event of storage, and ignores those of no interest. */
void verifications_event(struct verifications *v, const struct storage_event *e);

/* Returns the report (PROTOCOL.md, section 5), owned. over: the job was ended, so that damaged
 * tiles stay as they are. */
cJSON *verification_report(struct verification *v, uint32_t tiles, bool over);

#endif
