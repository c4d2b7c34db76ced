/* See node_store.h. */
#include "common/solver/interpolation/node_store.h"

#include "common/base/arena.h"
#include "common/base/extremes.h"
#include <stdatomic.h>
#include <string.h>

enum { GROUP_NODES = 64, STORE_BYTES_MAX = 16 << 20 };

/* The blocks of one cell. */
struct entry {
    struct entry *older;
    struct cell cell;
    size_t count;
    atomic_size_t next; /* the first block that no thread has begun */
    _Atomic(struct node_block *) block[];
};

struct node_store {
    _Atomic(struct entry *) newest;
    atomic_size_t bytes;
};

struct node_store *node_store_create(void)
{
    return mem_alloc(1, sizeof(struct node_store));
}

void node_store_destroy(struct node_store *s)
{
    for (struct entry *e = s != NULL ? atomic_load(&s->newest) : NULL, *older; e != NULL;
         e = older) {
        for (size_t k = 0; k < e->count; k++)
            mem_free(atomic_load(&e->block[k]));
        older = e->older, mem_free(e);
    }
    mem_free(s);
}

struct allocation {
    size_t bytes;
    void *block;
};

static int allocate(void *arg, struct err *)
{
    struct allocation *a = arg;
    a->block = mem_alloc_aligned(64, a->bytes);
    return 0;
}

/* Returns memory that lives as long as the store, or NULL if the store is full. */
static void *allocate_shared(struct node_store *s, size_t bytes, size_t bytes_max)
{
    struct allocation a = {bytes, NULL};
    if (atomic_fetch_add(&s->bytes, bytes) + bytes > bytes_max)
        atomic_fetch_sub(&s->bytes, bytes);
    else /* a failed allocation does not return here, but unwinds */
        (void)arena_run_for(s, allocate, &a, NULL);
    return a.block;
}

static void free_shared(struct node_store *s, void *block, size_t bytes)
{
    atomic_fetch_sub(&s->bytes, bytes);
    mem_free(block);
}

/* Returns the entry of a cell, which is added if it is new. Returns NULL if the store is full. */
static struct entry *find_entry(struct node_store *s, const struct block_task *task)
{
    const size_t bytes = sizeof(struct entry) + task->count * sizeof(struct node_block *);
    for (struct entry *newest = atomic_load(&s->newest), *e;; free_shared(s, e, bytes)) {
        for (e = newest; e != NULL; e = e->older)
            if (e->cell.origin == task->cell->origin &&
                memcmp(e->cell.first, task->cell->first, sizeof e->cell.first) == 0 &&
                memcmp(e->cell.count, task->cell->count, sizeof e->cell.count) == 0)
                return e;
        e = allocate_shared(s, bytes, task->bytes_max);
        if (e == NULL)
            return NULL;
        e->older = newest, e->cell = *task->cell, e->count = task->count;
        if (atomic_compare_exchange_strong(&s->newest, &newest, e))
            return e;
    }
}

/* Returns block k, which is built unless another thread has finished it. Returns NULL if the
 * progress callback stopped it. The entry may be NULL. */
static struct node_block *find_block(struct node_store *s, struct entry *e,
                                     const struct block_task *task, size_t k, struct buf *room,
                                     const struct progress *progress)
{
    struct node_block *other = e != NULL ? atomic_load(&e->block[k]) : NULL;
    if (other != NULL || task->build(task->arg, k, room, progress) != 0)
        return other;
    const size_t bytes = sizeof *other + room->len;
    struct node_block *shared = e != NULL ? allocate_shared(s, bytes, task->bytes_max) : NULL;
    struct node_block *b = shared != NULL ? shared : mem_alloc_aligned(64, bytes);
    *b = (struct node_block){room->len, shared != NULL};
    if (room->len > 0)
        memcpy(b->data, room->data, room->len);
    if (shared == NULL || atomic_compare_exchange_strong(&e->block[k], &other, b))
        return b;
    free_shared(s, b, bytes);
    return other;
}

int node_store_share(struct node_store *s, const struct block_task *task, struct node_block **out,
                     const struct progress *progress)
{
    struct entry *e = find_entry(s, task);
    struct buf room AUTO_FINI = {};
    for (size_t k; e != NULL && (k = atomic_fetch_add(&e->next, 1)) < task->count;) {
        out[k] = find_block(s, e, task, k, &room, progress);
        if (out[k] == NULL)
            return -1;
    }
    for (size_t k = 0; k < task->count; k++) {
        out[k] = out[k] != NULL ? out[k] : find_block(s, e, task, k, &room, progress);
        if (out[k] == NULL)
            return -1;
    }
    return 0;
}

void node_block_release(struct node_block *b)
{
    if (b != NULL && !b->is_shared)
        mem_free(b);
}

static int solve_group(void *task, size_t k, struct buf *out, const struct progress *progress)
{
    const struct node_task *t = task;
    const size_t first = k * GROUP_NODES, count = find_min(t->count - first, GROUP_NODES);
    const size_t bytes = count * t->length * sizeof(double);
    buf_clear(out);
    return t->solve(t->arg, first, count, memset(buf_grow(out, bytes), 0, bytes), progress);
}

int node_store_solve(struct node_store *s, const struct node_task *task, double *out,
                     const struct progress *progress)
{
    const struct block_task groups = {task->cell, divide_up(task->count, GROUP_NODES),
                                      STORE_BYTES_MAX, solve_group, (void *)task};
    struct node_block **block AUTO_FREE =
        (struct node_block **)mem_alloc(groups.count, sizeof *block);
    const int status = node_store_share(s, &groups, block, progress);
    for (size_t k = 0; k < groups.count; k++) {
        if (status == 0)
            memcpy(out + k * GROUP_NODES * task->length, block[k]->data, block[k]->bytes);
        node_block_release(block[k]);
    }
    return status;
}
