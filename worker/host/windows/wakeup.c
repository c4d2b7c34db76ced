/* See common/net/wakeup.h. On Windows, the loop never waits for a caller of uv_async_send. */
#include "common/net/wakeup.h"

static void on_async(uv_async_t *handle)
{
    const struct wakeup *w = handle->data;
    w->fn(w->arg);
}

int wakeup_open(struct wakeup *w, uv_loop_t *loop, wakeup_fn *fn, void *arg, struct err *err)
{
    *w = (struct wakeup){.async.data = w, .fn = fn, .arg = arg};
    const int rc = uv_async_init(loop, &w->async, on_async);
    return rc ? err_set(err, ERR_OTHER, "cannot set up the event loop: %s", uv_strerror(rc)) : 0;
}

void wakeup_send(void *wake)
{
    struct wakeup *w = wake;
    uv_async_send(&w->async);
}

void wakeup_fini(struct wakeup *w)
{
    (void)w;
}
