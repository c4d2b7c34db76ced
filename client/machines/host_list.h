#ifndef CLIENT_MACHINES_HOST_LIST_H
#define CLIENT_MACHINES_HOST_LIST_H

#include "client/connection/session.h"

/* The machines that the options --on and --hosts name. No name can be mistaken for an option of
 * ssh, or for shell code in a ProxyCommand. "4/lab1" gives the machine lab1 four threads. As in
 * GNU parallel, ":" stands for this machine. */

enum { HOST_LIST_MAX = 200 }; /* each machine takes three processes and two file descriptors */

struct host {
    char *name;
    long threads; /* 0 if they are not given */
};

struct host_list {
    struct host items[HOST_LIST_MAX]; /* distinct, in the given order */
    size_t count;
    long local_threads; /* of ":", which is not among the items; 0 if they are not given */
};

/* Fails with ERR_USAGE. The caller calls host_list_fini in either case. */
[[nodiscard]] int host_list_read(const struct session *session, struct host_list *list,
                                 struct err *err);
void host_list_fini(struct host_list *list);

#endif
