#ifndef COMMON_NET_INTERNAL_H
#define COMMON_NET_INTERNAL_H

#include "common/net/connector.h"
#include "common/net/endpoint.h"
#include <stddef.h>

/* Options of sockets (options.c), set before the first bind or connect and read back. False: libzmq
 * does not keep the option. */
enum { OPTIONS_HANDSHAKE_MS = 3000 }; /* that the broker allows, from when it has accepted a peer */
/* A peer's handshake includes its wait in the broker's queue of connections. If it gave up early, a
 * busy broker would spend its time on connections that are already abandoned. */
constexpr int OPTIONS_QUEUE_MS = 40000;
bool options_keep(void *socket, int option, int value);
bool options_set_limits(void *socket, const char *endpoint); /* of sizes and times */
bool options_set_ipv6(void *socket, bool on);                /* for the next bind or connect */
bool options_set_keepalive(void *socket);                    /* of the broker */
bool options_set_backlog(void *socket);                      /* of the broker */
bool options_set_peer_timers(void *socket);                  /* after options_set_limits */
bool options_require_zap(void *socket);                      /* for the next bind */
bool options_set_broker_key(void *socket, const struct key *key);
bool options_set_peer_key(void *socket, const struct key *key, size_t pin);

/* Closes a socket that could not be made as it should be; -1. */
[[nodiscard]] int options_refuse(void *socket, struct err *err);

/* What a peer with that key (NULL: none) gets to see. Waits for two attempts at most. */
enum connector_view connector_try(void *zmq_ctx, const char *endpoint, const struct key *key);

#endif
