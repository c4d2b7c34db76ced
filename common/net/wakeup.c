/* See wakeup.h. */
#include "common/net/wakeup.h"

#include <stdint.h>
#include <sys/eventfd.h>
#include <unistd.h>

static void on_poll(uv_poll_t *handle, int status, int events)
{
    const struct wakeup *w = handle->data;
    uint64_t count;
    ssize_t n = read(w->fd, &count, sizeof count);
    (void)n, (void)status, (void)events;
    w->fn(w->arg);
}

int wakeup_open(struct wakeup *w, uv_loop_t *loop, wakeup_fn *fn, void *arg, struct err *err)
{
    *w = (struct wakeup){.fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC), .fn = fn, .arg = arg};
    if (w->fd < 0)
        return err_errno(
            err, ERR_OTHER,
            "cannot create the file descriptor (eventfd) by which threads signal each other");
    w->poll.data = w;
    uv_poll_init(loop, &w->poll, w->fd);
    uv_poll_start(&w->poll, UV_READABLE, on_poll);
    return 0;
}

void wakeup_send(void *wake)
{
    const struct wakeup *w = wake;
    uint64_t one = 1;
    ssize_t n = write(w->fd, &one, sizeof one);
    (void)n; /* EAGAIN: it is awake */
}

void wakeup_fini(struct wakeup *w)
{
    if (w->fd >= 0)
        close(w->fd);
    w->fd = -1;
}
