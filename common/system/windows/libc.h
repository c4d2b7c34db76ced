#ifndef COMMON_SYSTEM_WINDOWS_LIBC_H
#define COMMON_SYSTEM_WINDOWS_LIBC_H

/* The calls of Linux that libhillsweep and the worker use and MinGW-w64 lacks, or has with another
 * meaning. Included before every source file. The other headers of this folder replace or extend
 * those of the system. */

#include "common/system/relative_wait.h"
#include <locale.h>
#include <malloc.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#ifndef _UCRT
#error "hillsweep needs a MinGW-w64 toolchain for the Universal C Runtime"
#endif

/* ---- memory: free() cannot release aligned blocks, so all blocks are aligned ---- */

enum { WINDOWS_ALIGNMENT = 64 };

void *windows_calloc(size_t count, size_t size);
void *windows_aligned_alloc(size_t alignment, size_t size);
void *memmem(const void *text, size_t length, const void *word, size_t word_length);
void explicit_bzero(void *memory, size_t size);

#define malloc(size)         _aligned_malloc(size, WINDOWS_ALIGNMENT)
#define realloc(block, size) _aligned_realloc(block, size, WINDOWS_ALIGNMENT)
#define calloc               windows_calloc
#define aligned_alloc        windows_aligned_alloc
#define free                 _aligned_free

/* ---- files and the environment: names are UTF-8, and contents are not translated ---- */

FILE *windows_fopen(const char *path, const char *mode);
char *windows_getenv(const char *name); /* HOME defaults to USERPROFILE */

#define fopen(path, mode) windows_fopen(path, mode)
#define getenv(name)      windows_getenv(name)

/* ---- locales, clocks, signals ---- */

typedef _locale_t locale_t;
#define newlocale(mask, name, base) _create_locale(LC_ALL, name)
#define strtod_l                    _strtod_l

#define CLOCK_MONOTONIC_COARSE CLOCK_MONOTONIC

/* Without a frame, longjmp restores the registers and does not unwind the stack. */
#undef _setjmp
#define _setjmp(target) _setjmp(target, NULL)
#define _longjmp        longjmp

#define localtime_r(time, out) (localtime_s(out, time) == 0 ? (out) : NULL)
#define strsignal(number)      ((number) == SIGINT ? "Interrupt" : "Hangup")

/* Threads receive no signals. */
#undef pthread_sigmask
#define sigset_t                          int
#define sigfillset(set)                   ((void)(set))
#define pthread_sigmask(how, set, before) ((void)(set), (void)(before))

#endif
