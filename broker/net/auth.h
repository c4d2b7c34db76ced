#ifndef BROKER_NET_AUTH_H
#define BROKER_NET_AUTH_H

#include "common/net/key.h"
#include <stdbool.h>
#include <stdint.h>
#include <zmq.h>

/* Users and their roles. With a folder of keys (key_folder.h) a thread answers ZAP (RFC 27), so
 * that a busy loop never holds up a handshake, and follows the folder: a change counts within
 * AUTH_LOOK_MS. libzmq asks ZAP once, at the handshake; so each message is judged anew by the user
 * number that libzmq puts on it ("User-Id"), which no peer can choose.
 *
 * A user number stands for one key as long as the process lives; a key that comes back after it was
 * revoked has its old one. Without a folder every peer is the user "local", with the roles given.
 */

#define AUTH_LOOK_MS 250
#define AUTH_LOCAL   "local"

struct auth;

/* Starts the thread, before the socket is bound. It calls `changed` when the roles of a user, or
 * the broker's key, have changed. */
typedef void auth_changed_fn(void *arg);
[[nodiscard]] int auth_open(void *zmq_ctx, const char *folder, auth_changed_fn *changed, void *arg,
                            struct auth **out, struct err *err);
struct auth *auth_open_local(unsigned roles);
/* After auth_open_local, starts the thread. It makes each peer of endpoint_bind_for_workers the
 * user "remote", whose only role is that of a worker. */
[[nodiscard]] int auth_add_worker_socket(struct auth *a, void *zmq_ctx, struct err *err);
/* Ends the thread; the functions below still work. */
void auth_stop(struct auth *a);
/* To be called before zmq_ctx_term. */
void auth_close(struct auth *a);

/* Returns the number of the user that sent this frame, even if its key has been revoked; 0: none.
 */
uint32_t auth_user(struct auth *a, zmq_msg_t *frame);

/* Returns the user's roles now; 0: revoked or unknown. An admin has those of a client, too. */
unsigned auth_roles(struct auth *a, uint32_t user);
void auth_name(struct auth *a, uint32_t user, char out[KEY_NAME_MAX + 1]);
/* Sets err to say that the user's key has been revoked. */
void auth_explain_revoked(struct auth *a, uint32_t user, struct err *err);

/* Reads the broker's own key. Returns a number that counts up when it changes. */
unsigned auth_key(struct auth *a, struct key *key);

/* While it is on, refusals are neither logged nor counted: the broker tries its own socket
 * (endpoint_self_test). */
void auth_set_trial(struct auth *a, bool on);

/* Returns how many handshakes with unknown keys were refused. */
uint64_t auth_refusals(struct auth *a);

#endif
