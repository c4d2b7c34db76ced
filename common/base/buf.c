/* See buf.h. */
#include "common/base/buf.h"

#include "common/base/arena.h"
#include <assert.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

void *mem_alloc(size_t n, size_t size)
{
    cancel_poll();
    return arena_add(calloc(n ? n : 1, size ? size : 1), n * size);
}

void *mem_alloc_aligned(size_t alignment, size_t size)
{
    size_t bytes = size ? (size + alignment - 1) / alignment * alignment : alignment;
    cancel_poll();
    return memset(arena_add(aligned_alloc(alignment, bytes), bytes), 0, bytes);
}

void *mem_resize(void *p, size_t n, size_t size)
{
    cancel_poll();
    if (size && n > PTRDIFF_MAX / size)
        return arena_add(NULL, 0); /* does not return */
    return arena_resize(p, n && size ? n * size : 1);
}

void mem_free(void *p)
{
    arena_free(p);
}

void *mem_copy(const void *p, size_t n, size_t size)
{
    return p != NULL ? memcpy(mem_resize(NULL, n, size), p, n * size) : NULL;
}

char *mem_strndup(const char *s, size_t n)
{
    char *copy = mem_alloc(n + 1, 1);
    memcpy(copy, s, n);
    return copy;
}

char *mem_strdup(const char *s)
{
    return mem_strndup(s, strlen(s));
}

void buf_fini(struct buf *b)
{
    mem_free(b->data);
    *b = (struct buf){0};
}

void buf_clear(struct buf *b)
{
    b->len = 0;
}

void *buf_grow(struct buf *b, size_t n)
{
    if (n > SIZE_MAX / 2 - b->len)
        mem_resize(b->data, PTRDIFF_MAX, 1); /* does not return */
    if (b->len + n > b->cap) {
        size_t cap = b->cap ? b->cap : 64;
        while (cap < b->len + n)
            cap *= 2;
        b->data = mem_resize(b->data, cap, 1);
        b->cap = cap;
    }
    void *at = b->data + b->len;
    b->len += n;
    return at;
}

void buf_add(struct buf *b, const void *data, size_t n)
{
    if (n > 0)
        memcpy(buf_grow(b, n), data, n);
}

void buf_str(struct buf *b, const char *s)
{
    buf_add(b, s, strlen(s));
}

void buf_printf(struct buf *b, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    va_list again;
    va_copy(again, ap);
    int n = vsnprintf(NULL, 0, fmt, ap);
    va_end(ap);
    assert(n >= 0);
    vsnprintf(buf_grow(b, (size_t)n + 1), (size_t)n + 1, fmt, again);
    va_end(again);
    b->len--;
}

const char *buf_text(struct buf *b)
{
    buf_add(b, "", 1);
    b->len--;
    return (const char *)b->data;
}

char *buf_take(struct buf *b)
{
    buf_text(b);
    char *text = (char *)b->data;
    *b = (struct buf){0};
    return text;
}
