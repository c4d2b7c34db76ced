#ifndef COMMON_BASE_NAME_INDEX_H
#define COMMON_BASE_NAME_INDEX_H

#include "common/base/buf.h"
#include <stdint.h>

/* A hash table that numbers distinct names from 0, in the order in which they are added. It keeps
 * copies of the names. An index of zeros is empty. */

#define NAME_INDEX_NONE SIZE_MAX

struct name_index {
    struct buf text;   /* the names, each followed by NUL */
    struct buf offset; /* of each name in `text`, as size_t */
    size_t *slot;      /* 1 + the number of a name; 0: free */
    size_t count, capacity;
};

void name_index_fini(struct name_index *index);

/* Returns the number of the name, which is added if it is new. */
size_t name_index_add(struct name_index *index, const char *name, size_t length);
/* Returns the number of the name, or NAME_INDEX_NONE. */
size_t name_index_find(const struct name_index *index, const char *name, size_t length);
/* Returns the name with this number, borrowed until the next one is added. */
const char *name_index_get(const struct name_index *index, size_t number);

#endif
