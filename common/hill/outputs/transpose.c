/* See transpose.h. */
#include "common/hill/outputs/transpose.h"

#include "common/base/prefetch.h"
#include <stdbool.h>
#include <string.h>

enum {
    BLOCK = 8,             /* doubles fill a cache line */
    COLUMNS_TOGETHER = 16, /* rows of the results that the processor can prefetch at once */
    AHEAD = 2 * COLUMNS_TOGETHER,
};

#define INLINE static inline __attribute__((always_inline))

INLINE void copy_points(const struct transposition m, char *restrict to, const char *restrict from,
                        size_t bytes)
{
    for (size_t row = 0; row < m.rows; row++)
        for (size_t column = 0; column < m.width; column++)
            memcpy(to + (row * m.to_down + column * m.to_right) * bytes,
                   from + (row * m.from_down + column) * bytes, bytes);
}

/* Each column of BLOCK rows becomes adjacent points, which are written at once. Neither matrix is
 * in the cache, so the same rows of the next columns are prefetched. */
INLINE void copy_block(const struct transposition m, char *restrict to, const char *restrict from,
                       size_t bytes)
{
    char line[BLOCK * sizeof(double)];
    for (size_t i = 0; i < BLOCK; i++)
        for (size_t k = 0; k < COLUMNS_TOGETHER * bytes; k += sizeof line)
            prefetch_ahead(from, (i * m.from_down + AHEAD) * bytes + k);
    for (size_t column = 0; column < m.width; column++, to += m.to_right * bytes, from += bytes) {
        prefetch_ahead(to, AHEAD * m.to_right * bytes);
#pragma GCC unroll 8
        for (size_t i = 0; i < BLOCK; i++)
            memcpy(line + i * bytes, from + i * m.from_down * bytes, bytes);
        memcpy(to, line, BLOCK * bytes);
    }
}

/* Few rows of the results are written at a time, each in order. The last block overlaps the one
 * before it. */
INLINE void transpose(const struct transposition m, char *to, const char *from, size_t bytes)
{
    const bool has_blocks = m.to_down == 1 && bytes <= sizeof(double) && m.rows >= BLOCK;
    struct transposition some = m;
    for (size_t column = 0; column < m.width; column += COLUMNS_TOGETHER) {
        char *const next = to + column * m.to_right * bytes;
        const char *const first = from + column * bytes;
        some.width = m.width - column < COLUMNS_TOGETHER ? m.width - column : COLUMNS_TOGETHER;
        if (!has_blocks)
            copy_points(some, next, first, bytes);
        for (size_t i = 0; has_blocks && i < m.rows; i += BLOCK) {
            const size_t row = i + BLOCK <= m.rows ? i : m.rows - BLOCK;
            copy_block(some, next + row * bytes, first + row * m.from_down * bytes, bytes);
        }
    }
}

/* The common sizes get loops without calls. */
void transpose_plane(const struct transposition m, void *results, const void *source, size_t bytes)
{
    char *to = (char *)results + m.to * bytes;
    const char *from = (const char *)source + m.from * bytes;
    if (m.to_right == 1)
        for (size_t i = 0; i < m.rows; i++)
            memcpy(to + i * m.to_down * bytes, from + i * m.from_down * bytes, m.width * bytes);
    else if (bytes == sizeof(double))
        transpose(m, to, from, sizeof(double));
    else if (bytes == sizeof(float))
        transpose(m, to, from, sizeof(float));
    else if (bytes == 1)
        transpose(m, to, from, 1);
    else
        transpose(m, to, from, bytes);
}
