#ifndef CLIENT_CONNECTION_CHANGE_H
#define CLIENT_CONNECTION_CHANGE_H

#include "client/connection/connection.h"

/* As connection_call, for requests that may change a job. The answer to one that was carried out
 * may be lost, with the connection or the broker. Its repetition is then refused: the job is
 * cancelled already, or gone. That is what was asked for, so it is answered by the job's status:
 * the present one, or the last one of a job that was deleted. */
[[nodiscard]] int change_request(struct connection *connection, const char *op, const char *json,
                                 struct buf *answer, struct err *err);

#endif
