#ifndef CLIENT_CONNECTION_CONNECTION_H
#define CLIENT_CONNECTION_CONNECTION_H

#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/net/key.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The client's conversation with a broker: requests and replies over one DEALER (PROTOCOL, section
 * 5). If a request is not answered within a second, a ping follows it. Once that is answered, the
 * request is sent again with the same tag: it was lost, or the broker is busy with its disk. So
 * nothing is repeated while data are still on their way.
 *
 * A broker that has never answered is
 * given up after the connect time-out, one that has after ten seconds, or when the caller says. */

struct connection;

#define CONNECTION_CONNECT_MS 3000
#define CONNECTION_FOREVER    INT64_MAX

/* `from` says where the endpoint was configured, for messages; all are copied; key NULL: none. Does
 * not wait. A broker that refuses the key is ERR_NOT_AUTHORISED for the call that waits. */
[[nodiscard]] int connection_open(const char *endpoint, const char *from, const struct key *key,
                                  int64_t connect_ms, struct connection **out, struct err *err);
void connection_close(struct connection *connection); /* NULL is fine */

/* Marks a connection of the library, whose hints must not suggest `hillsweep run`. */
void connection_mark_library(struct connection *connection);

/* Goes on at the endpoint, if that is another; requests that wait are sent there. Also from a
 * connection_wake_fn. */
[[nodiscard]] int connection_move(struct connection *connection, const char *endpoint,
                                  struct err *err);

/* A broker that accepts the connection but has not answered yet gets 30 s more, because thousands
 * of workers may be ahead in its queue. connection_set_connect revokes this. */
void connection_allow_queueing(struct connection *connection);
void connection_set_connect(struct connection *connection, int64_t ms);
/* From now on a broker that is away is waited for until then (monotonic), or for ever: its machine
 * may be being started again. */
void connection_set_end(struct connection *connection, int64_t until_ms);

/* While the connection waits it also watches fd; when that is readable fn is called, and its -1
 * (with err) ends the call that waits. One watcher; fd -1 removes it. */
typedef int connection_wake_fn(void *arg, struct err *err);
void connection_watch(struct connection *connection, int fd, connection_wake_fn *fn, void *arg);

/* While the connection waits, it also calls fn several times a second, with the same effect. */
void connection_set_check(struct connection *connection, connection_wake_fn *fn, void *arg);

/* While a request has had no answer for CONNECTION_SILENCE_MS and more, fn is told now and then for
 * how long; and 0, once, when the broker is heard again. NULL: nobody is. */
#define CONNECTION_SILENCE_MS 2000
typedef void connection_silence_fn(void *arg, int64_t ms);
void connection_on_silence(struct connection *connection, connection_silence_fn *fn, void *arg);

/* One request. *answer (cleared first) receives the JSON object of the reply, or, where the
 * operation says so, the data of a page. -1: the broker's own
 * error, ERR_UNREACHABLE, ERR_VERSION, or the watcher's. */
[[nodiscard]] int connection_call(struct connection *connection, const char *op, const char *json,
                                  struct buf *answer, struct err *err);

/* Whether the last call has had an answer, if only that it was refused. */
bool connection_answered(const struct connection *connection);
/* Whether that answer may be one to a repetition: the call was sent more than once. */
bool connection_repeated(const struct connection *connection);
/* Whether the last call was sent but not answered, so that the broker may have carried it out. */
bool connection_is_in_doubt(const struct connection *connection);

/* Returns a number that grows whenever the broker is found to have been restarted. */
unsigned connection_count_boots(const struct connection *connection);

/* As connection_call for an operation that takes the bytes uploaded under key. */
[[nodiscard]] int connection_upload(struct connection *connection, const char *op, uint64_t key,
                                    const void *document, size_t len, const char *json,
                                    struct buf *answer, struct err *err);

struct connection_page {
    uint64_t file_bytes;
    bool final;
};

/* Appends up to `length` bytes of a result file from offset on to out (fewer at the file's end),
 * several pages in flight. */
[[nodiscard]] int connection_fetch(struct connection *connection, uint32_t job, const char *file,
                                   uint64_t offset, size_t length, struct buf *out,
                                   struct connection_page *page, struct err *err);

/* Waits ms, or until a NOTICE comes (or has come, during another call: then the newest one). 1:
 * *notice has its JSON; 0: time is over; -1: the watcher's err. */
[[nodiscard]] int connection_pause(struct connection *connection, int64_t ms, struct buf *notice,
                                   struct err *err);

#endif
