#ifndef COMMON_NET_DEFAULT_BROKER_H
#define COMMON_NET_DEFAULT_BROKER_H

#include "common/net/key.h"

/* The address of the broker if none is given.
 *
 * A user's *own* broker listens on a socket in the private folder /tmp/hillsweep-UID, as tmux does.
 * That address does not depend on the environment, so a login, cron and a batch job agree on it,
 * and a logout does not remove it. Only Linux has it. With keys, or where they are explicitly
 * waived, the default is the *shared* address. */

#define DEFAULT_BROKER_SHARED "tcp://127.0.0.1:7117"

struct default_broker {
    char address[KEY_ADDRESS_ROOM];
    char key_folder[KEY_FOLDER_ROOM]; /* the default folder whose key has that address, or "" */
};

/* For a broker. Creates the private folder if the address is in it. */
[[nodiscard]] int default_broker_prepare(bool is_shared, struct default_broker *out,
                                         struct err *err);

/* For a client or a worker. `keys` is the place that the user has named, as for key_for. A key's
 * address precedes both defaults. ERR_USAGE if a key was merely found in a default folder, and the
 * user's own broker is running too. */
[[nodiscard]] int default_broker_find(const char *keys, unsigned roles, struct default_broker *out,
                                      struct err *err);

/* Returns 1 if a connection to the endpoint is safe, which is always so unless it is the user's own
 * address. Returns 0 while the folder of that address is missing, since anybody could still create
 * it, and -1 if that folder is not private. */
[[nodiscard]] int default_broker_check(const char *endpoint, struct err *err);

/* If the endpoint is one of the two defaults, appends to the text of an error which brokers listen
 * at the other one. */
void default_broker_name_other(const char *endpoint, struct err *err);

#endif
