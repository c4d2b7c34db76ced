/* See log.h. One write(2) a line, so that lines of several threads and processes do not mix. */
#include "common/base/log.h"

#include <errno.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static const char *log_program = "hillsweep";
static enum log_level log_level = LOG_INFO;
static atomic_bool log_has_times; /* threads log while a program still starts */

void log_open(const char *program, enum log_level level)
{
    log_program = program;
    log_level = level;
}

void log_times(void)
{
    struct stat st;
    log_has_times =
        fstat(STDERR_FILENO, &st) == 0 && (S_ISREG(st.st_mode) || isatty(STDERR_FILENO));
}

/* "2026-12-23T17:03:11+0100 " */
static int put_time(char *text, size_t size)
{
    time_t now = time(NULL);
    struct tm tm;
    return log_has_times && localtime_r(&now, &tm) ? (int)strftime(text, size, "%FT%T%z ", &tm) : 0;
}

static void line(enum log_level level, int error, const char *fmt, va_list ap)
{
    if (level > log_level)
        return;
    int saved = errno;
    char text[1024];
    int n = put_time(text, sizeof text), room = (int)sizeof text - 2;
    n += snprintf(text + n, (size_t)(room - n), "%s: ", log_program);
    n += vsnprintf(text + n, (size_t)(room - n), fmt, ap);
    if (n > room)
        n = room;
    if (error && n < room)
        n += snprintf(text + n, (size_t)(room - n), ": %s", strerror(error));
    if (n > room)
        n = room;
    text[n++] = '\n';
    ssize_t written = write(STDERR_FILENO, text, (unsigned)n);
    (void)written; /* there is nowhere left to complain to */
    errno = saved;
}

#define LINE(level, error)                                                                         \
    va_list ap;                                                                                    \
    va_start(ap, fmt);                                                                             \
    line(level, error, fmt, ap);                                                                   \
    va_end(ap)

void log_warn(const char *fmt, ...)
{
    LINE(LOG_WARN, errno);
}

void log_warnx(const char *fmt, ...)
{
    LINE(LOG_WARN, 0);
}

void log_info(const char *fmt, ...)
{
    LINE(LOG_INFO, 0);
}

void log_debug(const char *fmt, ...)
{
    LINE(LOG_DEBUG, 0);
}
