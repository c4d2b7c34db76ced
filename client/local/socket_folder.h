#ifndef CLIENT_LOCAL_SOCKET_FOLDER_H
#define CLIENT_LOCAL_SOCKET_FOLDER_H

#include "common/base/err.h"
#include <stdbool.h>

enum { SOCKET_FOLDER_ENDPOINT_MAX = 100 };

/* The private folder (0700) that holds the socket of a `run`: under $XDG_RUNTIME_DIR, else /tmp,
 * never deeper than a socket's address can be. Its owner holds a lock in it for as long as it
 * lives; folders whose lock is free belong to the dead and are swept by the next run. */
struct socket_folder {
    char path[80];
    char endpoint[SOCKET_FOLDER_ENDPOINT_MAX];        /* "ipc://PATH/broker" */
    char worker_endpoint[SOCKET_FOLDER_ENDPOINT_MAX]; /* for the workers of other machines */
    int lock_fd;
    int watch_fd; /* readable when something is removed from the folder */
};

[[nodiscard]] int socket_folder_create(struct socket_folder *dir, struct err *err);
void socket_folder_remove(
    struct socket_folder *dir); /* harmless when it was not created (lock_fd -1) */

/* Whether somebody has removed the folder, as a logout or a cleaner of /tmp does; reads watch_fd
 * empty. Nobody can connect from then on. */
bool socket_folder_is_lost(const struct socket_folder *dir);

/* Removes the folders of dead runs under base. socket_folder_create does this by itself. */
void socket_folder_sweep(const char *base);

#endif
