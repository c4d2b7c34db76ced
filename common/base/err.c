/* See err.h. */
#include "common/base/err.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static void clear(struct err *err, enum err_code code)
{
    err->code = code;
    err->line = err->column = 0;
    err->path[0] = err->text[0] = err->hint[0] = err->subject[0] = '\0';
    err->kind = ERR_KIND_OTHER;
    err->hint_kind = ERR_HINT_OTHER;
}

/* Whether a byte continues a UTF-8 character. */
static int is_continuation(char byte)
{
    return ((unsigned char)byte & 0xc0) == 0x80;
}

/* Text that is too long, for a path in it, keeps its beginning and its end, where the reason is. */
static void format_text(char *out, size_t size, const char *fmt, va_list ap)
{
    char whole[8192];
    vsnprintf(whole, sizeof whole, fmt, ap);
    size_t len = strlen(whole), half = (size - sizeof "...") / 2;
    if (len < size) {
        memcpy(out, whole, len + 1);
        return;
    }
    size_t head = half, tail = len - half;
    while (head > 0 && is_continuation(whole[head]))
        head--;
    while (is_continuation(whole[tail]))
        tail++;
    snprintf(out, size, "%.*s...%s", (int)head, whole, whole + tail);
}

void err_abridge(char *out, unsigned long size, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    format_text(out, size, fmt, ap);
    va_end(ap);
}

int err_set(struct err *err, enum err_code code, const char *fmt, ...)
{
    if (!err)
        return -1;
    clear(err, code);
    va_list ap;
    va_start(ap, fmt);
    format_text(err->text, sizeof err->text, fmt, ap);
    va_end(ap);
    return -1;
}

int err_hint(struct err *err, const char *fmt, ...)
{
    if (!err)
        return -1;
    va_list ap;
    va_start(ap, fmt);
    format_text(err->hint, sizeof err->hint, fmt, ap);
    va_end(ap);
    err->hint_kind = ERR_HINT_OTHER;
    return -1;
}

int err_hint_as(struct err *err, enum err_hint_kind kind, const char *fmt, ...)
{
    if (!err)
        return -1;
    va_list ap;
    va_start(ap, fmt);
    format_text(err->hint, sizeof err->hint, fmt, ap);
    va_end(ap);
    err->hint_kind = kind;
    return -1;
}

int err_classify(struct err *err, enum err_kind kind)
{
    if (err)
        err->kind = kind;
    return -1;
}

int err_classify_subject(struct err *err, enum err_kind kind, const char *fmt, ...)
{
    if (!err)
        return -1;
    va_list ap;
    va_start(ap, fmt);
    format_text(err->subject, sizeof err->subject, fmt, ap);
    va_end(ap);
    return err_classify(err, kind);
}

void err_rename(struct err *err, const char *name, const char *replacement)
{
    char quoted[sizeof err->subject + 2], old[sizeof err->text];
    if (strcmp(err->subject, name) == 0)
        err_abridge(err->subject, sizeof err->subject, "%s", replacement);
    snprintf(quoted, sizeof quoted, "\"%s\"", name);
    memcpy(old, err->text, sizeof old);
    const char *found = strstr(old, quoted);
    if (found)
        err_abridge(err->text, sizeof err->text, "%.*s\"%s\"%s", (int)(found - old), old,
                    replacement, found + strlen(quoted));
}

int err_errno(struct err *err, enum err_code code, const char *fmt, ...)
{
    int saved = errno;
    char what[sizeof err->text];
    va_list ap;
    va_start(ap, fmt);
    format_text(what, sizeof what, fmt, ap);
    va_end(ap);
    err_set(err, code, "%s: %s", what, strerror(saved));
    errno = saved;
    return -1;
}

const char *err_start_words(int errnum)
{
    return errnum == EAGAIN ? "the system's limit on processes and threads is reached; raise it "
                              "(ulimit -u, a service's TasksMax, or a container's pids limit)"
                            : strerror(errnum);
}

int err_prefix(struct err *err, const char *fmt, ...)
{
    if (!err)
        return -1;
    char old[sizeof err->text], prefix[sizeof err->text];
    memcpy(old, err->text, sizeof old);
    va_list ap;
    va_start(ap, fmt);
    format_text(prefix, sizeof prefix, fmt, ap);
    va_end(ap);
    err_abridge(err->text, sizeof err->text, "%s: %s", prefix, old);
    return -1;
}

char *err_format(const struct err *err, char *out, unsigned long size)
{
    char place[48] = "";
    if (err->line > 0)
        snprintf(place, sizeof place, "%d:%d: ", err->line, err->column);
    snprintf(out, size, "%s%s%s%s%s%s", place, err->path, err->path[0] ? ": " : "", err->text,
             err->hint[0] ? "; " : "", err->hint);
    return out;
}

const char *err_code_name(enum err_code code)
{
    switch (code) {
    case ERR_NONE:
        return "ok";
    case ERR_OTHER:
        return "error";
    case ERR_USAGE:
        return "usage";
    case ERR_POINTS_FAILED:
        return "points_failed";
    case ERR_NOT_AUTHORISED:
        return "not_authorised";
    case ERR_NO_SUCH_JOB:
        return "no_such_job";
    case ERR_TIMED_OUT:
        return "timed_out";
    case ERR_UNREACHABLE:
        return "unreachable";
    case ERR_JOB_REFUSED:
        return "job_refused";
    case ERR_VERSION:
        return "version";
    case ERR_CANCELLED:
        return "cancelled";
    case ERR_STORAGE:
        return "storage";
    case ERR_NO_MEMORY:
        return "no_memory";
    case ERR_INTERRUPTED:
        return "interrupted";
    }
    return "error";
}

const char *err_kind_name(enum err_kind kind)
{
    static const char *const names[] = {
        [ERR_KIND_OTHER] = "",
        [ERR_KIND_UNKNOWN_NAME] = "unknown_name",
        [ERR_KIND_COLUMN_DEFINED] = "column_defined",
        [ERR_KIND_MISSING] = "missing",
        [ERR_KIND_NO_TIMES] = "no_times",
        [ERR_KIND_NOT_FINITE] = "not_finite",
        [ERR_KIND_COMPLEX_OUTPUT] = "complex_output",
        [ERR_KIND_NOT_A_PARAMETER] = "not_a_parameter",
    };
    return (size_t)kind < sizeof names / sizeof *names ? names[kind] : "";
}
