#ifndef COMMON_BASE_NPY_H
#define COMMON_BASE_NPY_H

#include "common/base/err.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Heads of NumPy's .npy files (numpy.lib.format) as result files have them: little-endian, C order,
 * up to nine dimensions. Ours are of version 1.0 and padded to a page, so that the data that
 * follow are aligned, and a mapping of them too; versions 1 to 3 of any length are read. Pure. */

#define NPY_HEAD_BYTES 4096 /* of a head that is written; scripts beside the results rely on it */
#define NPY_HEAD_MAX   8192 /* of one that is read */

#define NPY_DIMENSIONS_MAX 9

/* dtype as in numpy: "<f8", "<f4", "|u1". No dimensions: a single item. */
void npy_format_head(char out[NPY_HEAD_BYTES], const char *dtype, unsigned dimensions,
                     const uint64_t *shape);

struct npy_head {
    char kind; /* 'f', 'u', ... */
    size_t item_bytes;
    uint64_t shape[NPY_DIMENSIONS_MAX]; /* beyond the dimensions: 1 */
    unsigned dimensions;
    uint64_t data_offset, data_bytes;
    bool big_endian, columns_first; /* of other people's arrays */
};

/* Reads the head from the first len bytes of a file. ERR_STORAGE when it is none of ours. */
[[nodiscard]] int npy_parse_head(const void *head, size_t len, struct npy_head *out,
                                 struct err *err);
/* The same of any array of numbers, in whatever order. */
[[nodiscard]] int npy_parse_any_head(const void *head, size_t len, struct npy_head *out,
                                     struct err *err);

#endif
