/* See system.h: Linux and macOS. */
#include "common/system/system.h"

#include "common/base/number.h"
#include <sys/ioctl.h>
#include <unistd.h>

#ifdef __linux__
#include "common/system/quota.h"
#include <sys/prctl.h>
#endif

void system_locale_enter(struct system_locale *saved)
{
    saved->previous = uselocale(number_locale());
}

void system_locale_leave(const struct system_locale *saved)
{
    uselocale(saved->previous);
}

unsigned system_count_cores(void)
{
#ifdef __linux__
    return quota_threads(true);
#else
    long cores = sysconf(_SC_NPROCESSORS_ONLN);
    return cores > 1 ? (unsigned)cores : 1;
#endif
}

unsigned system_terminal_columns(int fd)
{
    struct winsize size = {0};
    return isatty(fd) && ioctl(fd, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

void system_hide_memory(void)
{
#if defined __linux__ && !defined SANITIZED /* leak checkers trace their own process */
    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
#endif
}
