/* See heap.h. An item that moves is put down once, after those on its way have moved. */
#include "broker/queue/heap.h"

#include "common/base/buf.h"
#include <assert.h>
#include <stdlib.h>

void heap_init(struct heap *h, bool (*before)(const void *a, const void *b), size_t place_at)
{
    *h = (struct heap){.before = before, .place_at = place_at};
}

void heap_fini(struct heap *h)
{
    free(h->items);
    *h = (struct heap){0};
}

static size_t *find_place(const struct heap *h, void *item)
{
    return (size_t *)((char *)item + h->place_at);
}

static void set_item(struct heap *h, size_t at, void *item)
{
    h->items[at - 1] = item;
    *find_place(h, item) = at;
}

void heap_moved(struct heap *h, void *item)
{
    size_t at = *find_place(h, item);
    if (!at)
        return;
    for (; at > 1 && h->before(item, h->items[at / 2 - 1]); at /= 2)
        set_item(h, at, h->items[at / 2 - 1]);
    for (size_t child; (child = 2 * at) <= h->count; at = child) {
        if (child < h->count && h->before(h->items[child], h->items[child - 1]))
            child++;
        if (!h->before(h->items[child - 1], item))
            break;
        set_item(h, at, h->items[child - 1]);
    }
    set_item(h, at, item);
}

void heap_put(struct heap *h, void *item)
{
    if (*find_place(h, item))
        return;
    MEM_RESERVE(h->items, h->cap, h->count + 1);
    set_item(h, ++h->count, item);
    heap_moved(h, item);
}

void heap_remove(struct heap *h, void *item)
{
    size_t at = *find_place(h, item);
    if (!at)
        return;
    void *last = h->items[--h->count];
    *find_place(h, item) = 0;
    if (last == item)
        return;
    set_item(h, at, last);
    heap_moved(h, last);
}

void *heap_first(const struct heap *h)
{
    return h->count > 0 ? h->items[0] : NULL;
}

void heap_check(const struct heap *h)
{
    for (size_t at = 1; at <= h->count; at++) {
        void *item = h->items[at - 1];
        assert(*find_place(h, item) == at);
        assert(at == 1 || !h->before(item, h->items[at / 2 - 1]));
    }
}
