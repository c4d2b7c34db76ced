#ifndef CLIENT_CONNECTION_CALL_H
#define CLIENT_CONNECTION_CALL_H

#include "client/connection/connection.h"
#include "common/protocol/message/message.h"

/* The commands' requests and the broker's replies as cJSON trees (PROTOCOL.md, section 5). */

/* Return the arguments {"job": ...}, owned. A word of digits is sent as a number. */
cJSON *call_args_for_job(uint32_t job);
cJSON *call_args_for_word(const char *word);

/* As connection_call. Takes the arguments; NULL stands for none. */
[[nodiscard]] int call_send(struct connection *connection, const char *op, cJSON *args,
                            struct buf *answer, struct err *err);

/* The same with a parsed reply. *reply is returned owned, and is NULL after an error. */
[[nodiscard]] int call_broker(struct connection *connection, const char *op, cJSON *args,
                              cJSON **reply, struct err *err);

/* Asks the broker for the name under which it knows this client. */
[[nodiscard]] int call_ask_user(struct connection *connection, char *name, size_t size,
                                struct err *err);

/* Parses the text of a reply. *reply is returned owned. ERR_OTHER if the text is not JSON. */
[[nodiscard]] int call_parse_reply(const struct buf *text, cJSON **reply, struct err *err);

#endif
