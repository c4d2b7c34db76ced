#ifndef COMMON_BASE_BUF_H
#define COMMON_BASE_BUF_H

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

/* A growable run of bytes. Out of memory aborts. Transparent: data and len may be read freely;
 * a buf of zeros is empty and valid. */
struct buf {
    unsigned char *data;
    size_t len, cap;
};

void buf_fini(struct buf *b);  /* frees the bytes; the buf is empty and may be used again */
void buf_clear(struct buf *b); /* len = 0, keeps the memory */
void *buf_grow(struct buf *b,
               size_t n); /* n more bytes, not initialised; borrowed until the next call */
void buf_add(struct buf *b, const void *data, size_t n);
void buf_str(struct buf *b, const char *s); /* the characters of s, without its NUL */
void buf_printf(struct buf *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
const char *buf_text(struct buf *b); /* ends with a NUL that len does not count */
char *buf_take(struct buf *b);       /* the text, owned; the buf is empty then */

/* In a function like printf: snprintf with that function's own format and arguments. */
#define FORMAT_ARGUMENTS(out, size, format)                                                        \
    do {                                                                                           \
        va_list arguments;                                                                         \
        va_start(arguments, format);                                                               \
        vsnprintf(out, size, format, arguments);                                                   \
        va_end(arguments);                                                                         \
    } while (0)

/* The malloc family; n * size is checked. Running out of memory unwinds to the enclosing
 * arena_run (arena.h), or aborts if there is none. Allocating also polls for cancellation. */
void *mem_alloc(size_t n, size_t size);                 /* zeroed; returns owned */
void *mem_alloc_aligned(size_t alignment, size_t size); /* the same */
void *mem_resize(void *p, size_t n, size_t size);
void *mem_copy(const void *p, size_t n, size_t size); /* returns owned, or NULL for NULL */
char *mem_strdup(const char *s);
char *mem_strndup(const char *s, size_t n);
void mem_free(void *p); /* also takes blocks of malloc */

/* These follow the name of a local pointer or buf, and free it at the end of its scope:
 *     bool *is_used AUTO_FREE = node_reachable(g, roots, count); */
#define AUTO_FREE __attribute__((cleanup(mem_free_variable)))
#define AUTO_FINI __attribute__((cleanup(buf_fini)))

static inline void mem_free_variable(const void *variable)
{
    void *block;
    __builtin_memcpy((void *)&block, variable, sizeof block);
    mem_free(block);
}

/* Gives an array room for at least `count` elements. Its capacity, an integer, grows by doubling.
 */
#define MEM_RESERVE(array, capacity, count)                                                        \
    do {                                                                                           \
        if ((count) > (capacity)) {                                                                \
            (capacity) = 2 * (capacity) > (count) ? 2 * (capacity) : (count) + 15;                 \
            (array) = (__typeof__(array))mem_resize((void *)(array), capacity,                     \
                                                    sizeof(__typeof__(*(array))));                 \
        }                                                                                          \
    } while (0)

/* An arena must see every block go. tests/system/layers finds code that calls libc's free. */
#undef free
#define free(p) mem_free(p)

#endif
