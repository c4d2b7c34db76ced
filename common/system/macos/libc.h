#ifndef COMMON_SYSTEM_MACOS_LIBC_H
#define COMMON_SYSTEM_MACOS_LIBC_H

/* The calls of Linux that libhillsweep uses and macOS lacks. Included before every source file. */

#include "common/system/relative_wait.h"
#include <stdlib.h>
#include <string.h>
#include <xlocale.h>

#define CLOCK_MONOTONIC_COARSE CLOCK_MONOTONIC_RAW_APPROX
#define O_PATH                 O_RDONLY

#define getrandom(out, size, flags) (arc4random_buf(out, size), (ssize_t)(size))

static inline void explicit_bzero(void *memory, size_t size)
{
    memset(memory, 0, size);
    __asm__ volatile("" : : "r"(memory) : "memory");
}

#endif
