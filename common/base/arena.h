#ifndef COMMON_BASE_ARENA_H
#define COMMON_BASE_ARENA_H

#include "common/base/err.h"
#include <stdbool.h>
#include <stddef.h>

/* Computations that can be abandoned halfway, because memory runs out or because they are
 * cancelled. arena_run is the one guard: while it runs, every block from buf.h is registered with
 * its arena. A failed allocation or a cancel_poll that is told to stop unwinds to the guard by
 * longjmp, and the guard frees the blocks.
 *
 * Code under a guard must hold no lock, must publish its results only after success, and must
 * register other resources with arena_cleanup_push. Outside a guard, running out of memory aborts
 * and cancel_poll does nothing. */

/* A set of blocks, used by one thread at a time. An arena of zeros is empty and valid. */
struct arena {
    struct arena_block *blocks; /* hash table, by address */
    size_t capacity, count;
    size_t bytes, peak_bytes; /* of its blocks: now, and the most so far */
};

typedef int arena_work(void *arg, struct err *err);

/* Runs work, whose remaining blocks then belong to the arena; the arena may run more work. Returns
 * -1 if work failed or was unwound (ERR_NO_MEMORY, ERR_CANCELLED). All blocks of the arena are then
 * freed, including those of earlier runs. */
[[nodiscard]] int arena_run(struct arena *arena, arena_work *work, void *arg, struct err *err);

/* Runs work that builds data on demand for the block `parent`, which other threads may share. The
 * new blocks join the enclosing arena that has parent, or else no arena. Unwinding frees them and
 * continues to the enclosing guard. */
[[nodiscard]] int arena_run_for(const void *parent, arena_work *work, void *arg, struct err *err);

/* Frees all blocks. */
void arena_fini(struct arena *arena);

/* Forgets all blocks: they live on until mem_free. Required before any of them is freed outside
 * arena_run. */
void arena_release(struct arena *arena);

/* Sets the error for a failed allocation; returns -1. */
int arena_no_memory(struct err *err);

/* Calls close(resource) if the thread unwinds between push and pop. */
struct arena_cleanup {
    void (*close)(void *resource);
    void *resource;
    struct arena_cleanup *outer;
};

void arena_cleanup_push(struct arena_cleanup *cleanup, void (*close)(void *), void *resource);
void arena_cleanup_pop(struct arena_cleanup *cleanup);

/* ---- cancellation ---- */

/* Between cancel_begin and cancel_end, cancel_poll on this thread calls requested(arg), which must
 * be cheap. A scope hides the thread's enclosing guards, so a callback can start unrelated work. */
struct cancel_scope {
    bool (*requested)(void *arg); /* NULL: never */
    void *arg;
    struct cancel_scope *outer;
    struct arena_guard *outer_guard;
    /* Optional, set after cancel_begin: false refuses a block as if memory had run out. held_bytes
     * is the size of the arenas of all enclosing guards. */
    bool (*may_allocate)(void *arg, size_t held_bytes, size_t more_bytes);
};

void cancel_begin(struct cancel_scope *scope, bool (*requested)(void *arg), void *arg);
void cancel_end(struct cancel_scope *scope);

/* Unwinds with ERR_CANCELLED if cancellation is requested. Every loop whose length depends on the
 * job calls it, at intervals between some microseconds and some milliseconds. */
void cancel_poll(void);

/* Unwinds with ERR_CANCELLED from a signal handler, for a loop that fails to poll. The interrupted
 * code must not be in the C library. Does nothing outside a guard or inside this module. */
void cancel_interrupt(void);

/* ---- for buf.c ---- */

/* Registers a new block with the innermost guard and returns it. NULL unwinds, or aborts. */
void *arena_add(void *block, size_t bytes);

/* Like realloc; the block stays in the arena that has it, if any. */
void *arena_resize(void *block, size_t bytes);

/* Like free. */
void arena_free(void *block);

#endif
