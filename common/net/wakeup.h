#ifndef COMMON_NET_WAKEUP_H
#define COMMON_NET_WAKEUP_H

#include "common/base/err.h"
#include <uv.h>

/* Wakes a libuv loop from another thread, by an eventfd. uv_async_send would do the same, but its
 * loop waits, spinning, while a sender is within it (libuv 1.44): the loop that the sender has just
 * woken and that has taken its core, for some microseconds; a sender that runs when nobody else
 * wants to and was preempted there, for 40 ms. */

typedef void wakeup_fn(void *arg); /* in the loop, once for all calls of wakeup_send until then */

struct wakeup {
#ifdef _WIN32
    uv_async_t async;
#else
    uv_poll_t poll;
    int fd; /* -1: not open */
#endif
    wakeup_fn *fn;
    void *arg;
};

/* The poll handle is the loop's: to be closed like all the others. ERR_OTHER without an eventfd. */
[[nodiscard]] int wakeup_open(struct wakeup *w, uv_loop_t *loop, wakeup_fn *fn, void *arg,
                              struct err *err);

/* From any thread and without a lock. wake: a struct wakeup. */
void wakeup_send(void *wake);

/* After the handle has been closed and all senders have ended. */
void wakeup_fini(struct wakeup *w);

#endif
