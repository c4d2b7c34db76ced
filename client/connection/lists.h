#ifndef CLIENT_CONNECTION_LISTS_H
#define CLIENT_CONNECTION_LISTS_H

#include "client/connection/connection.h"
#include "common/protocol/message/message.h"

/* All jobs and all workers of a broker: they are asked for in pages, since thousands do not fit one
 * answer, and nobody is to wait for a long one meanwhile. */

/* Returns {"jobs": [...], "left_off": 0} in ascending order, owned; NULL after an error. */
[[nodiscard]] int lists_fetch_jobs(struct connection *connection, cJSON **out, struct err *err);

/* Returns {"workers": [...], "lost": [...]}, owned; NULL after an error. */
[[nodiscard]] int lists_fetch_workers(struct connection *connection, cJSON **out, struct err *err);

#endif
