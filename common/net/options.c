/* See internal.h. */
#include "common/net/internal.h"

#include "common/protocol/wire.h"
#include "common/system/system.h"
#include <string.h>
#include <zmq.h>

enum {
    CURVE_ENVELOPE = 33,
    CONNECT_MS = 2000, /* the kernel would try for two minutes, at longer and longer intervals */
    UNACKNOWLEDGED_MS = 3900, /* the queue gives a silent worker up then, too */
    BACKLOG = 4096,           /* or net.core.somaxconn, where that is less */
};

/* Without it a socket with a domain and no handler lets everybody in. zmq.h of 4.3.4 hides its name
 * among the drafts; the library has it. */
#ifndef ZMQ_ZAP_ENFORCE_DOMAIN
#define ZMQ_ZAP_ENFORCE_DOMAIN 93
#endif

bool options_keep(void *socket, int option, int value)
{
    int now = ~value;
    size_t len = sizeof now;
    return zmq_getsockopt(socket, option, &now, &len) == 0 && now == value;
}

static bool set_int(void *socket, int option, int value)
{
    return zmq_setsockopt(socket, option, &value, sizeof value) == 0 &&
           options_keep(socket, option, value);
}

/* Other systems run no broker, and their heartbeats detect a lost one. libzmq drops every
 * connection on a system that refuses this option, as Wine does. */
static bool limit_retransmission(void *s)
{
    return !SYSTEM_IS_LINUX || set_int(s, ZMQ_TCP_MAXRT, UNACKNOWLEDGED_MS);
}

bool options_set_limits(void *s, const char *endpoint)
{
    int64_t max = WIRE_FRAME_MAX + CURVE_ENVELOPE, kept = 0;
    size_t len = sizeof kept;
    return zmq_setsockopt(s, ZMQ_MAXMSGSIZE, &max, sizeof max) == 0 &&
           zmq_getsockopt(s, ZMQ_MAXMSGSIZE, &kept, &len) == 0 && kept == max &&
           set_int(s, ZMQ_HANDSHAKE_IVL, OPTIONS_HANDSHAKE_MS) && set_int(s, ZMQ_LINGER, 0) &&
           set_int(s, ZMQ_RECONNECT_IVL, strncmp(endpoint, "ipc:", 4) == 0 ? 10 : 50) &&
           set_int(s, ZMQ_RECONNECT_IVL_MAX, 1000) && set_int(s, ZMQ_IMMEDIATE, 1) &&
           set_int(s, ZMQ_CONNECT_TIMEOUT, CONNECT_MS) && limit_retransmission(s) &&
           options_set_ipv6(s, strpbrk(endpoint, "[*") != NULL);
}

/* With it "*" is all addresses of both kinds, and a name is asked for an IPv6 address, then for an
 * IPv4 one; without it everything is IPv4. */
bool options_set_ipv6(void *s, bool on)
{
    return set_int(s, ZMQ_IPV6, on);
}

/* The broker does not ping: libzmq cancels a timer by looking at all of them, which for 5,000 peers
 * takes a processor. The kernel finds out whose machine is gone: by these probes while nothing is
 * on its way there, else by UNACKNOWLEDGED_MS, which ends the probing, too. */
bool options_set_keepalive(void *s)
{
    return set_int(s, ZMQ_TCP_KEEPALIVE, 1) && set_int(s, ZMQ_TCP_KEEPALIVE_IDLE, 3) &&
           set_int(s, ZMQ_TCP_KEEPALIVE_INTVL, 1);
}

/* All workers of a building may come at once, when the power is back or the broker has been
 * restarted. Whom the kernel finds no place for is left to its timers, for half a minute and more.
 */
bool options_set_backlog(void *s)
{
    return set_int(s, ZMQ_BACKLOG, BACKLOG);
}

/* A peer does, and asks for no timer at the other end. Each ping costs the broker as much as a
 * heartbeat, so they are as rare as rule 1.6 of the protocol allows. */
bool options_set_peer_timers(void *s)
{
    return set_int(s, ZMQ_HEARTBEAT_IVL, 4000) && set_int(s, ZMQ_HEARTBEAT_TIMEOUT, 3000) &&
           set_int(s, ZMQ_HEARTBEAT_TTL, 0) && set_int(s, ZMQ_HANDSHAKE_IVL, OPTIONS_QUEUE_MS);
}

static bool set_pair(void *s, const struct key *key)
{
    return zmq_setsockopt(s, ZMQ_CURVE_PUBLICKEY, key->public, KEY_CHARS + 1) == 0 &&
           zmq_setsockopt(s, ZMQ_CURVE_SECRETKEY, key->secret, KEY_CHARS + 1) == 0;
}

bool options_require_zap(void *s)
{
    char domain[64] = "";
    size_t len = sizeof domain;
    return zmq_setsockopt(s, ZMQ_ZAP_DOMAIN, ENDPOINT_ZAP_DOMAIN, strlen(ENDPOINT_ZAP_DOMAIN)) ==
               0 &&
           zmq_getsockopt(s, ZMQ_ZAP_DOMAIN, domain, &len) == 0 &&
           strcmp(domain, ENDPOINT_ZAP_DOMAIN) == 0 && set_int(s, ZMQ_ZAP_ENFORCE_DOMAIN, 1);
}

bool options_set_broker_key(void *s, const struct key *key)
{
    return set_int(s, ZMQ_CURVE_SERVER, 1) && set_pair(s, key) && options_require_zap(s) &&
           options_keep(s, ZMQ_MECHANISM, ZMQ_CURVE);
}

bool options_set_peer_key(void *s, const struct key *key, size_t pin)
{
    return set_pair(s, key) &&
           zmq_setsockopt(s, ZMQ_CURVE_SERVERKEY, key->pins[pin], KEY_CHARS + 1) == 0 &&
           options_keep(s, ZMQ_MECHANISM, ZMQ_CURVE) && options_keep(s, ZMQ_CURVE_SERVER, 0);
}

/* Closes what could not be made as it should be. */
int options_refuse(void *s, struct err *err)
{
    if (s)
        zmq_close(s);
    err_set(
        err, ERR_OTHER,
        s ? "the installed ZeroMQ library (libzmq) does not support the required security options"
          : "cannot create a network socket");
    return err_hint(err, "install libzmq 4.3.3 or later, built with CURVE encryption");
}
