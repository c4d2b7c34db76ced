#ifndef BROKER_SERVER_H
#define BROKER_SERVER_H

#include "broker/net/config.h"
#include "common/base/err.h"

/* The broker at work: one ROUTER on a libuv loop, between the peers, the queue (which decides) and
 * storage (which makes durable). It owns all of them, and decides nothing about work: messages
 * become events of the queue, the queue's actions become messages and orders to storage. */

/* Serves until SIGTERM, SIGINT or the end of the lifeline. 0, or -1 when it could not start. */
[[nodiscard]] int server_run(const struct server_config *config, struct err *err);

#endif
