/* See system.h: Linux and macOS. */
#include "common/system/system.h"

#include "common/base/number.h"
#include <errno.h>
#include <iconv.h>
#include <stdint.h>
#include <string.h>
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

size_t system_decode_utf16(char *units, size_t *len, bool is_big_endian, char *out)
{
    static const char replacement[3] = {'\xEF', '\xBF', '\xBD'};
    iconv_t converter = iconv_open("UTF-8", is_big_endian ? "UTF-16BE" : "UTF-16LE");
    size_t left = *len, room = 2 * *len;
    char *end = out;
    if ((intptr_t)converter == -1)
        return *len = 0;
    while (iconv(converter, &units, &left, &end, &room) == (size_t)-1 && errno == EILSEQ) {
        end = (char *)memcpy(end, replacement, sizeof replacement) + sizeof replacement;
        room -= sizeof replacement;
        units += 2;
        left -= 2;
    }
    iconv_close(converter);
    *len -= left;
    return (size_t)(end - out);
}
