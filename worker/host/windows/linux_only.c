/* The facilities of Linux that Windows lacks. Each function answers as it does on a Linux machine
 * without that facility. */
#include "common/cli/hangup.h"
#include "common/system/load.h"
#include "common/net/systemd.h"
#include "worker/host/process.h"
#include "worker/host/sandbox.h"
#include "worker/host/watchdog.h"

enum sandbox sandbox_enter(struct err *why)
{
    err_set(why, ERR_OTHER, "it is available only on Linux");
    return SANDBOX_OFF;
}

int watchdog_start(watchdog_tick_fn *on_tick, struct err *err)
{
    (void)on_tick;
    return err_set(err, ERR_OTHER, "a stuck solver thread can be detected only on Linux");
}

void watchdog_stop(void)
{
}

int load_open(int *cores)
{
    (void)cores;
    return -1;
}

int load_runnable(int fd)
{
    (void)fd;
    return -1;
}

void systemd_notify(const char *fmt, ...)
{
    (void)fmt;
}

void systemd_watchdog(uv_loop_t *loop, uv_timer_t *timer)
{
    uv_timer_init(loop, timer);
}

bool hangup_is_ignored(void)
{
    return false;
}

bool process_follow_parent(void)
{
    return true;
}
