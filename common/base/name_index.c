/* See name_index.h. The table uses linear probing, and is at most half full. */
#include "common/base/name_index.h"

#include <string.h>

enum { CAPACITY_MIN = 16 };

/* The 64-bit hash FNV-1a, folded because its low bits mix poorly. */
static size_t hash_name(const char *name, size_t length)
{
    uint64_t hash = 0xcbf29ce484222325;
    for (size_t i = 0; i < length; i++)
        hash = (hash ^ (unsigned char)name[i]) * 0x100000001b3;
    return (size_t)(hash ^ hash >> 32);
}

static size_t measure_name(const struct name_index *index, size_t number)
{
    const size_t *offset = (const void *)index->offset.data;
    return (number + 1 < index->count ? offset[number + 1] : index->text.len) - offset[number] - 1;
}

/* Returns the slot of the name, or else the free one in which it belongs. */
static size_t *find_slot(const struct name_index *index, const char *name, size_t length)
{
    for (size_t i = hash_name(name, length);; i++) {
        size_t *slot = &index->slot[i & (index->capacity - 1)];
        if (*slot == 0 || (measure_name(index, *slot - 1) == length &&
                           memcmp(name_index_get(index, *slot - 1), name, length) == 0))
            return slot;
    }
}

static void grow_table(struct name_index *index)
{
    const size_t capacity = index->capacity > 0 ? 2 * index->capacity : CAPACITY_MIN;
    size_t *slot = mem_alloc(capacity, sizeof *slot);
    mem_free(index->slot);
    index->slot = slot;
    index->capacity = capacity;
    for (size_t k = 0; k < index->count; k++)
        *find_slot(index, name_index_get(index, k), measure_name(index, k)) = k + 1;
}

void name_index_fini(struct name_index *index)
{
    buf_fini(&index->text);
    buf_fini(&index->offset);
    mem_free(index->slot);
    *index = (struct name_index){0};
}

size_t name_index_add(struct name_index *index, const char *name, size_t length)
{
    if (2 * index->count >= index->capacity)
        grow_table(index);
    size_t *slot = find_slot(index, name, length);
    if (*slot == 0) {
        buf_add(&index->offset, &index->text.len, sizeof index->text.len);
        buf_add(&index->text, name, length);
        buf_add(&index->text, "", 1);
        *slot = ++index->count;
    }
    return *slot - 1;
}

size_t name_index_find(const struct name_index *index, const char *name, size_t length)
{
    const size_t slot = index->count > 0 ? *find_slot(index, name, length) : 0;
    return slot > 0 ? slot - 1 : NAME_INDEX_NONE;
}

const char *name_index_get(const struct name_index *index, size_t number)
{
    const size_t *offset = (const void *)index->offset.data;
    return (const char *)index->text.data + offset[number];
}
