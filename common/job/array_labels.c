/* See array_labels.h. */
#include "common/job/array_labels.h"

#include "common/base/name_index.h"
#include <string.h>

struct list {
    const struct json *array;
    struct name_index labels;
};

void array_labels_fini(struct array_labels *seen)
{
    struct list *list = (void *)seen->lists.data;
    for (size_t i = 0; i < seen->lists.len / sizeof *list; i++)
        name_index_fini(&list[i].labels);
    buf_fini(&seen->lists);
}

/* Returns the first position at which two orders of the same labels differ. Returns
 * NAME_INDEX_NONE if the orders agree, or the labels are not the same. */
static size_t find_difference(const struct name_index *a, const struct name_index *b)
{
    size_t first = NAME_INDEX_NONE;
    for (size_t k = a->count == b->count ? a->count : 0; k-- > 0;) {
        const char *label = name_index_get(b, k);
        const size_t position = name_index_find(a, label, strlen(label));
        if (position == NAME_INDEX_NONE)
            return NAME_INDEX_NONE;
        first = position != k ? k : first;
    }
    return first;
}

static void describe_difference(const struct list *a, const struct list *b, size_t position,
                                struct buf *out)
{
    char first[128], second[128];
    buf_printf(out,
               "%s and %s have the same labels in different orders: \"%.40s\" in the first stands "
               "where \"%.40s\" does in the second",
               json_path(a->array, JSON_SELF, first, sizeof first),
               json_path(b->array, JSON_SELF, second, sizeof second),
               name_index_get(&a->labels, position), name_index_get(&b->labels, position));
}

void array_labels_compare(struct array_labels *seen, const struct json *v, const struct buf *labels,
                          struct buf *fault)
{
    struct list own = {.array = v};
    const char *text = (const char *)labels->data;
    for (size_t at = 0; at < labels->len; at += strlen(text + at) + 1)
        name_index_add(&own.labels, text + at, strlen(text + at));
    const struct list *list = (const void *)seen->lists.data;
    for (size_t i = 0; fault->len == 0 && i < seen->lists.len / sizeof *list; i++) {
        const size_t position = find_difference(&list[i].labels, &own.labels);
        if (position != NAME_INDEX_NONE && list[i].array != v)
            describe_difference(&list[i], &own, position, fault);
    }
    buf_add(&seen->lists, &own, sizeof own);
}

const char *array_labels_get(const struct buf *labels, size_t position)
{
    size_t at = 0;
    for (; position > 0 && at < labels->len; position--)
        at += strlen((const char *)labels->data + at) + 1;
    return at < labels->len ? (const char *)labels->data + at : NULL;
}
