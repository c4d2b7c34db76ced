/* See transpose.h. */
#include "common/outputs/transpose.h"

#include <string.h>

enum {
    BLOCK = 8,             /* doubles fill a cache line */
    COLUMNS_TOGETHER = 16, /* rows of the results that the processor can prefetch at once */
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

/* Each column of BLOCK rows becomes adjacent points, which are written at once. */
INLINE void copy_block(const struct transposition m, char *restrict to, const char *restrict from,
                       size_t bytes)
{
    char line[BLOCK * sizeof(double)];
    for (size_t column = 0; column < m.width; column++, to += m.to_right * bytes, from += bytes) {
#pragma GCC unroll 8
        for (size_t i = 0; i < BLOCK; i++)
            memcpy(line + i * bytes, from + i * m.from_down * bytes, bytes);
        memcpy(to, line, BLOCK * bytes);
    }
}

/* The results are not in the cache, so few of their rows are written at a time, each in order. */
INLINE void transpose(const struct transposition m, char *to, const char *from, size_t bytes)
{
    const size_t blocked = m.to_down == 1 && bytes <= sizeof(double) ? m.rows - m.rows % BLOCK : 0;
    struct transposition rest = m;
    rest.rows = m.rows - blocked;
    for (size_t column = 0; column < m.width; column += COLUMNS_TOGETHER) {
        char *const next = to + column * m.to_right * bytes;
        const char *const first = from + column * bytes;
        rest.width = m.width - column < COLUMNS_TOGETHER ? m.width - column : COLUMNS_TOGETHER;
        for (size_t row = 0; row < blocked; row += BLOCK)
            copy_block(rest, next + row * bytes, first + row * m.from_down * bytes, bytes);
        copy_points(rest, next + blocked * bytes, first + blocked * m.from_down * bytes, bytes);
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
