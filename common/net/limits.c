/* See limits.h. */
#include "common/net/limits.h"

#include <arpa/inet.h>
#include <linux/filter.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zmq.h>

enum { DESCRIPTORS = 65536 }; /* as the systemd service has */

static rlim_t get_limit(void)
{
    struct rlimit limit;
    return getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < DESCRIPTORS ? limit.rlim_cur
                                                                                 : DESCRIPTORS;
}

unsigned limits_raise(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < DESCRIPTORS) {
        limit.rlim_cur = limit.rlim_max < DESCRIPTORS ? limit.rlim_max : DESCRIPTORS;
        setrlimit(RLIMIT_NOFILE, &limit);
    }
    return (unsigned)(get_limit() * 5 / 8);
}

/* The kernel gives out the lowest free number, so at least that many descriptors are in use. */
bool limits_is_full(void)
{
    const int fd = eventfd(0, EFD_CLOEXEC);
    if (fd < 0)
        return true;
    close(fd);
    return (rlim_t)fd >= get_limit() * 3 / 4;
}

/* The threshold lies below that of limits_is_full, and above the share of the workers. */
bool limits_has_room(void)
{
    enum { BLOCK = 256 };
    const rlim_t limit = get_limit();
    struct pollfd block[BLOCK];
    rlim_t used = 0;
    for (rlim_t first = 0; first < limit; first += BLOCK) {
        const nfds_t count = limit - first < BLOCK ? limit - first : BLOCK;
        for (nfds_t i = 0; i < count; i++)
            block[i] = (struct pollfd){.fd = (int)(first + i)};
        poll(block, count, 0);
        for (nfds_t i = 0; i < count; i++)
            used += !(block[i].revents & POLLNVAL);
    }
    return used < limit * 47 / 64;
}

static bool listens_on(int fd, unsigned port)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } a;
    int listening = 0;
    socklen_t len = sizeof listening, size = sizeof a;
    if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listening, &len) || !listening ||
        getsockname(fd, &a.any, &size))
        return false;
    return (a.any.sa_family == AF_INET && ntohs(a.v4.sin_port) == port) ||
           (a.any.sa_family == AF_INET6 && ntohs(a.v6.sin6_port) == port);
}

/* Libzmq does not tell its listening descriptor; a filter on it drops whatever would become a new
 * connection, and connections that are up have descriptors of their own. */
void limits_hold_back(void *socket, bool hold)
{
    char endpoint[256];
    size_t len = sizeof endpoint;
    if (zmq_getsockopt(socket, ZMQ_LAST_ENDPOINT, endpoint, &len) ||
        strncmp(endpoint, "tcp:", 4) != 0)
        return;
    unsigned port = (unsigned)strtoul(strrchr(endpoint, ':') + 1, NULL, 10);
    struct sock_filter nothing = {.code = BPF_RET | BPF_K};
    struct sock_fprog filter = {1, &nothing};
    for (int fd = 0, end = (int)get_limit(); fd < end; fd++)
        if (listens_on(fd, port)) {
            setsockopt(fd, SOL_SOCKET, hold ? SO_ATTACH_FILTER : SO_DETACH_FILTER, &filter,
                       sizeof filter);
            return;
        }
}
