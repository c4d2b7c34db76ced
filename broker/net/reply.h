#ifndef BROKER_NET_REPLY_H
#define BROKER_NET_REPLY_H

#include "broker/net/context.h"
#include "common/protocol/message/message.h"

/* Answers to requests. See PROTOCOL.md section 5. */

void reply_json(struct server *s, const struct route *to, uint64_t tag,
                cJSON *json); /* takes json */
void reply_error(struct server *s, const struct route *to, uint64_t tag, const struct err *err);
/* Sends REFUSED; retry_ms: when to try again, 0: never. */
void reply_refused(struct server *s, const struct route *to, uint64_t tag, const struct err *why,
                   uint32_t retry_ms);
/* Refuses a user whose key has been revoked. */
void reply_revoked(struct server *s, const struct route *to, uint64_t tag);

#endif
