/* See node_store.h. */
#include "common/solver/interpolation/node_store.h"

#include "common/base/arena.h"
#include "common/base/extremes.h"
#include <stdatomic.h>
#include <string.h>

enum { GROUP_NODES = 64, STORE_BYTES_MAX = 16 << 20 };

/* The nodes of one cell, in groups. */
struct entry {
    struct entry *older;
    size_t total_bytes; /* with all older entries */
    struct cell cell;
    atomic_size_t next_group; /* that no thread has begun */
    atomic_bool *is_solved;   /* [groups], in the same block */
    double value[];
};

struct node_store {
    _Atomic(struct entry *) newest;
};

struct node_store *node_store_create(void)
{
    return mem_alloc(1, sizeof(struct node_store));
}

void node_store_destroy(struct node_store *s)
{
    for (struct entry *e = s != NULL ? atomic_load(&s->newest) : NULL, *older; e != NULL; e = older)
        older = e->older, mem_free(e);
    mem_free(s);
}

struct allocation {
    size_t bytes;
    struct entry *entry;
};

static int allocate(void *arg, struct err *err)
{
    struct allocation *a = arg;
    (void)err;
    a->entry = mem_alloc(1, a->bytes);
    return 0;
}

/* Returns the entry of a cell, which is added if it is new. Returns NULL if the store is full. */
static struct entry *find_entry(struct node_store *s, const struct node_task *task)
{
    const size_t numbers = task->count * task->length;
    struct allocation a = {.bytes = sizeof *a.entry + numbers * sizeof(double) +
                                    divide_up(task->count, GROUP_NODES) * sizeof(atomic_bool)};
    for (struct entry *newest = atomic_load(&s->newest);; mem_free(a.entry)) {
        for (struct entry *e = newest; e != NULL; e = e->older)
            if (e->cell.origin == task->cell->origin &&
                memcmp(e->cell.first, task->cell->first, sizeof e->cell.first) == 0 &&
                memcmp(e->cell.count, task->cell->count, sizeof e->cell.count) == 0)
                return e;
        const size_t total = a.bytes + (newest != NULL ? newest->total_bytes : 0);
        if (total > STORE_BYTES_MAX)
            return NULL;
        /* A failed allocation does not return here, but unwinds. */
        (void)arena_run_for(s, allocate, &a, NULL);
        *a.entry = (struct entry){newest, total, *task->cell,
                                  .is_solved = (void *)(a.entry->value + numbers)};
        if (atomic_compare_exchange_strong(&s->newest, &newest, a.entry))
            return a.entry;
    }
}

int node_store_solve(struct node_store *s, const struct node_task *task, double *out,
                     const struct progress *progress)
{
    struct entry *e = find_entry(s, task);
    for (size_t k;
         e != NULL && (k = atomic_fetch_add(&e->next_group, 1)) * GROUP_NODES < task->count;) {
        const size_t first = k * GROUP_NODES, count = find_min(task->count - first, GROUP_NODES);
        if (task->solve(task->arg, first, count, e->value + first * task->length, progress) != 0)
            return -1;
        atomic_store(&e->is_solved[k], true);
    }
    for (size_t first = 0; first < task->count; first += GROUP_NODES) {
        const size_t at = first * task->length, count = find_min(task->count - first, GROUP_NODES);
        if (e != NULL && atomic_load(&e->is_solved[first / GROUP_NODES]))
            memcpy(out + at, e->value + at, count * task->length * sizeof *out);
        else if (task->solve(task->arg, first, count, out + at, progress) != 0)
            return -1;
    }
    return 0;
}
