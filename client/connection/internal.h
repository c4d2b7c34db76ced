#ifndef CLIENT_CONNECTION_INTERNAL_H
#define CLIENT_CONNECTION_INTERNAL_H

#include "client/connection/connection.h"
#include "common/protocol/wire.h"
#include "common/net/connector.h"
#include <zmq.h>

/* What the files of the connection share. */

enum { CONNECTION_REPEAT_MS = 1000 /* between two pings while an answer is missing */ };

struct connection {
    void *context, *socket; /* the socket is the connector's */
    struct connector *connector;
    char *endpoint, *from;
    uint64_t sender, next_tag;
    uint64_t boot; /* of the broker that was last heard */
    unsigned boot_count;
    int64_t connect_ms;
    int64_t until_ms;   /* how long a broker that is away is waited for; 0: not for long */
    int64_t strange_ms; /* since when the broker looks like another one; 0: it does not */
    bool is_patient;     /* see connection_allow_queueing */
    int64_t accepted_ms; /* since when the address has accepted the connection; 0: it has not */
    int64_t busy_ms;     /* when that had last lasted long enough to indicate a busy broker; or 0 */
    int64_t queued_ms;   /* since when a deadline has been extended for it; or 0 */
    bool met;           /* the broker has answered something */
    bool is_library;    /* see connection_mark_library */
    bool answered;      /* the last request */
    unsigned sent;      /* how often that was sent */
    int64_t asked_ms;   /* since when the request has had no answer; 0: there is none */
    bool silent;        /* somebody was told that there is none */
    bool is_fast;       /* the last page of a file arrived soon enough for larger pages */
    connection_silence_fn *silence;
    void *silence_arg;
    int watch_fd;
    connection_wake_fn *wake;
    void *wake_arg;
    connection_wake_fn *check;
    void *check_arg;
    zmq_msg_t message; /* the frame that the last received message borrows from */
    struct buf frame;
    struct buf notice; /* the newest one that nobody has asked for; empty: none */
};

int64_t connection_later(int64_t now_ms, int64_t ms);
int64_t
connection_deadline(const struct connection *connection); /* of a request that is made now */
[[nodiscard]] int connection_unreachable(struct connection *connection, struct err *err);

/* Sends, waiting for room until the deadline. */
[[nodiscard]] int connection_transmit(struct connection *connection, const struct wire_msg *msg,
                                      int64_t deadline, struct err *err);

/* The wait for the answers to some requests. */
struct connection_wait {
    int64_t ping_ms, deadline;
};
struct connection_wait connection_begin_wait(const struct connection *connection);
/* Receives the next message, and sends a ping whenever that is due. */
[[nodiscard]] int connection_await(struct connection *connection, struct connection_wait *wait,
                                   struct wire_msg *msg, struct err *err);
/* Whether the message answers a ping that was sent after next_tag was `mark`. Messages keep their
 * order, so the answer to a request from before that ping is then not on its way. */
bool connection_is_overtaken(const struct connection *connection, const struct wire_msg *msg,
                             uint64_t mark);

#endif
