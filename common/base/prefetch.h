#ifndef COMMON_BASE_PREFETCH_H
#define COMMON_BASE_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

/* Asks for the cache line that lies `bytes` after p, which may be beyond the end of its array. */
static inline __attribute__((always_inline)) void prefetch_ahead(const void *p, size_t bytes)
{
    __builtin_prefetch((const void *)((uintptr_t)p + bytes)); // NOLINT(performance-no-int-to-ptr)
}

#endif
