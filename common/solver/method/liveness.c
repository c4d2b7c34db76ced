/* See liveness.h. */
#include "common/solver/method/liveness.h"

#include "common/base/arena.h"

static _Thread_local struct {
    liveness_fn *observer;
    void *arg;
} thread;

void liveness_observe(liveness_fn *observer, void *arg)
{
    thread.observer = observer;
    thread.arg = arg;
}

void liveness_report(void)
{
    if (thread.observer != NULL)
        thread.observer(thread.arg);
    cancel_poll();
}
