#ifndef COMMON_NET_CONNECTOR_H
#define COMMON_NET_CONNECTOR_H

#include "common/base/err.h"
#include "common/net/key.h"
#include <stdint.h>

/* The socket of a worker or client: it connects to the broker, and knows from its monitor why it
 * does not get in. */

/* A DEALER that connects to endpoint, now or when it appears; with a key it speaks CURVE to the
 * broker that the key pins, and to no other. A host name may have addresses of either kind: IPv4 is
 * tried first, then each in turn until one has let it in. */
struct connector;
[[nodiscard]] int connector_open(void *zmq_ctx, const char *endpoint, const struct key *key,
                                 struct connector **out, struct err *err);
void *connector_socket(const struct connector *d); /* borrowed until connector_close */
void connector_close(struct connector *d, int linger_ms);

/* Gives up the connection for as long as `is_suspended` holds, and connects again afterwards. */
void connector_suspend(struct connector *d, bool is_suspended);

/* From now on, a handshake that times out is followed by a random pause of 15 to 45 s. Workers thus
 * leave the queue of an overloaded broker to its clients. */
void connector_give_way(struct connector *d);

/* What stands between this program and the broker, from the socket's monitor. Libzmq gives a
 * connection up for good when the other side speaks another mechanism or refuses the key (this
 * tries again every second), and when it cannot read what comes, or has no memory for it (this
 * tries again when libzmq has not for 3 s). Call it now and then; not more often than the caller
 * wakes anyhow. */
enum connector_view {
    CONNECTOR_WAITING,  /* nothing is known: nobody is there yet */
    CONNECTOR_IN,       /* the last handshake succeeded */
    CONNECTOR_REFUSED,  /* the broker does not know the key, or it is revoked */
    CONNECTOR_KEYLESS,  /* one side has keys and the other has none */
    CONNECTOR_STRANGER, /* keys on both sides, but the broker is not the one that the key pins */
    CONNECTOR_NOWHERE   /* the host's name has no address; it is asked for again and again */
};
enum connector_view connector_look(struct connector *d, int64_t now_ms);
/* Whether the address had accepted the connection when connector_look last looked. If no answer
 * comes nevertheless, the broker is busy or suspended, rather than absent. */
bool connector_is_accepted(const struct connector *d);
/* Fills err with a sentence and advice for a view that is neither WAITING nor IN; returns -1. */
int connector_explain(const struct connector *d, enum connector_view view, struct err *err);

#endif
