#ifndef CLIENT_PAGE_UNPACK_UNPACK_H
#define CLIENT_PAGE_UNPACK_UNPACK_H

#include <stddef.h>
#include <stdint.h>

/* The unpacker restores the solver when the page opens. It is a small WebAssembly module of its
 * own, because JavaScript would take twice as long. script/unpack.js calls it. Its input comes from
 * `join`, and is not validated. */

/* Marks a function that does the work in many short calls. Browsers switch to optimised code only
 * at the start of a call, so one long call would run unoptimised to its end. */
#define UNPACK_HOT __attribute__((noinline, flatten))

/* Decompresses an LZMA stream to `size` bytes. */
void lzma_decode(const uint8_t *input, uint8_t *out, size_t size);

/* Restores a module of `size` bytes from the output of `split`. `out` must have room for 4 more
 * bytes. */
void streams_merge(const uint8_t *input, uint8_t *out, size_t size);

#endif
