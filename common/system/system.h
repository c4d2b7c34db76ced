#ifndef COMMON_SYSTEM_SYSTEM_H
#define COMMON_SYSTEM_SYSTEM_H

/* What libhillsweep does differently on Linux, macOS (posix.c) and Windows (windows/system.c).
 *
 * All other code is written for the C library of Linux. On the other systems the build includes
 * macos/libc.h or windows/libc.h before every source file, and these supply the missing calls. */

#include <locale.h>
#include <stdbool.h>
#include <stddef.h>

#if defined _WIN32
#define SYSTEM_IS_LINUX       false
#define SYSTEM_ZMQ_LIBRARY    "libzmq.dll"
#define SYSTEM_HAS_FILE_MODES false /* access is controlled by lists, which we do not check */
#elif defined __APPLE__
#define SYSTEM_IS_LINUX       false
#define SYSTEM_ZMQ_LIBRARY    "libzmq.5.dylib"
#define SYSTEM_HAS_FILE_MODES true
#else
#define SYSTEM_IS_LINUX       true
#define SYSTEM_ZMQ_LIBRARY    "libzmq.so.5"
#define SYSTEM_HAS_FILE_MODES true
#endif

/* The locale that a thread had before system_locale_enter. */
struct system_locale {
#ifdef _WIN32
    int mode;      /* of _configthreadlocale */
    wchar_t *name; /* owned */
#else
    locale_t previous;
#endif
};

/* Switches the calling thread to the C locale, and back. */
void system_locale_enter(struct system_locale *saved);
void system_locale_leave(const struct system_locale *saved);

/* Returns the number of cores that the process may use, at least 1. */
unsigned system_count_cores(void);

/* Returns the width of a terminal, or 0 if the descriptor is not a terminal. */
unsigned system_terminal_columns(int fd);

/* On Linux, prevents core files of this process and tracing by anybody but root. */
void system_hide_memory(void);

/* Converts *len bytes of UTF-16 to UTF-8, and may overwrite them. `out` has room for twice as many.
 * An invalid unit becomes U+FFFD. Sets *len to the bytes consumed, which leave out an incomplete
 * last character, and returns the bytes written. */
size_t system_decode_utf16(char *units, size_t *len, bool is_big_endian, char *out);

/* Returns whether a path is not relative to the current folder. */
static inline bool system_is_absolute(const char *path)
{
#ifdef _WIN32
    if (path[0] == '\\' || (path[0] != '\0' && path[1] == ':'))
        return true;
#endif
    return path[0] == '/';
}

#endif
