/* See arena.h. Blocks are ordinary blocks of malloc, without a header, so that they can outlive
 * their arena. The arena lists them in a hash table with linear probing. */
#include "common/base/arena.h"
#include "common/base/out_of_memory.h"

#include <setjmp.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

enum { FIRST_CAPACITY = 64 }; /* a power of two */

struct arena_block {
    void *address; /* NULL: an empty slot */
    size_t bytes;
};

struct arena_guard {
    struct arena *arena;
    struct arena_guard *outer;
    struct arena_cleanup *cleanups;
    jmp_buf target;
};

static _Thread_local struct {
    struct arena_guard *guard; /* the innermost */
    struct cancel_scope *scope;
    enum err_code cause; /* of the unwinding in progress */
    volatile bool busy;  /* tables or guards are being changed: cancel_interrupt must wait */
} thread;

static void set_busy(bool busy)
{
    atomic_signal_fence(memory_order_seq_cst);
    thread.busy = busy;
    atomic_signal_fence(memory_order_seq_cst);
}

/* ---- the table ---- */

/* Fibonacci hashing (Knuth, The Art of Computer Programming, vol. 3, section 6.4). */
static size_t home_slot(const struct arena *a, const void *address)
{
    return (size_t)((uint64_t)(uintptr_t)address * 0x9e3779b97f4a7c15u >> 32) & (a->capacity - 1);
}

/* Returns the slot that has the address, or the empty slot where it belongs. */
static struct arena_block *find_slot(const struct arena *a, const void *address)
{
    size_t i = home_slot(a, address);
    while (a->blocks[i].address && a->blocks[i].address != address)
        i = (i + 1) & (a->capacity - 1);
    return &a->blocks[i];
}

static void insert_block(struct arena *a, struct arena_block block)
{
    *find_slot(a, block.address) = block;
    a->count++;
    a->bytes += block.bytes;
    if (a->bytes > a->peak_bytes)
        a->peak_bytes = a->bytes;
}

/* Moves later entries back into the gap, so that every probe sequence stays unbroken. */
static void remove_block(struct arena *a, struct arena_block *slot)
{
    size_t mask = a->capacity - 1, gap = (size_t)(slot - a->blocks);
    a->count--;
    a->bytes -= slot->bytes;
    for (size_t i = (gap + 1) & mask; a->blocks[i].address; i = (i + 1) & mask)
        if (((i - home_slot(a, a->blocks[i].address)) & mask) >= ((i - gap) & mask)) {
            a->blocks[gap] = a->blocks[i];
            gap = i;
        }
    a->blocks[gap] = (struct arena_block){0};
}

/* Keeps the table at most half full after one more insertion. False: out of memory. */
static bool reserve_slot(struct arena *a)
{
    if (2 * (a->count + 1) <= a->capacity)
        return true;
    struct arena larger = {.capacity = a->capacity ? 2 * a->capacity : FIRST_CAPACITY,
                           .peak_bytes = a->peak_bytes};
    larger.blocks = calloc(larger.capacity, sizeof *larger.blocks);
    if (!larger.blocks)
        return false;
    for (size_t i = 0; i < a->capacity; i++)
        if (a->blocks[i].address)
            insert_block(&larger, a->blocks[i]);
    free(a->blocks);
    *a = larger;
    return true;
}

/* Returns the arena of an enclosing guard that has the block, or NULL. */
static struct arena *find_owner(const void *block, struct arena_block **slot)
{
    for (const struct arena_guard *g = thread.guard; g && block; g = g->outer) {
        *slot = g->arena->count > 0 ? find_slot(g->arena, block) : NULL;
        if (*slot && (*slot)->address)
            return g->arena;
    }
    return NULL;
}

/* ---- guards ---- */

static void (*out_of_memory_handler)(void);

void out_of_memory_set_handler(void (*handler)(void))
{
    out_of_memory_handler = handler;
}

/* A program's durable state makes it safe to abort. write needs no memory. */
static _Noreturn void abort_without_memory(void)
{
    static const char message[] = "hillsweep: out of memory\n";
    if (out_of_memory_handler)
        out_of_memory_handler();
    ssize_t ignored = write(STDERR_FILENO, message, sizeof message - 1);
    (void)ignored;
    abort();
}

static _Noreturn void unwind(enum err_code cause)
{
    struct arena_guard *guard = thread.guard;
    if (!guard)
        abort_without_memory();
    set_busy(true);
    for (const struct arena_cleanup *c = guard->cleanups; c; c = c->outer)
        c->close(c->resource);
    thread.cause = cause;
    _longjmp(guard->target, 1);
}

/* Returns the cause of unwinding, or ERR_NONE with the result of work in *rc. */
static enum err_code run_guarded(struct arena_guard *guard, arena_work *work, void *arg,
                                 struct err *err, int *rc)
{
    if (_setjmp(guard->target) != 0)
        return thread.cause;
    set_busy(false);
    *rc = work(arg, err);
    set_busy(true);
    return ERR_NONE;
}

static int run_in_arena(struct arena *arena, arena_work *work, void *arg, struct err *err,
                        enum err_code *cause)
{
    struct arena_guard guard = {.arena = arena, .outer = thread.guard};
    int rc = -1;
    thread.guard = &guard;
    *cause = run_guarded(&guard, work, arg, err, &rc);
    thread.guard = guard.outer;
    if (rc != 0 || arena->count == 0)
        arena_fini(arena);
    return rc;
}

int arena_run(struct arena *arena, arena_work *work, void *arg, struct err *err)
{
    enum err_code cause;
    set_busy(true);
    int rc = run_in_arena(arena, work, arg, err, &cause);
    set_busy(false);
    if (cause == ERR_CANCELLED)
        return err_set(err, ERR_CANCELLED, "cancelled");
    return cause == ERR_NO_MEMORY ? arena_no_memory(err) : rc;
}

/* False: out of memory, and `from` keeps the blocks that were not moved. */
static bool move_blocks(struct arena *from, struct arena *to)
{
    for (size_t i = 0; i < from->capacity; i++) {
        if (!from->blocks[i].address)
            continue;
        if (!reserve_slot(to))
            return false;
        insert_block(to, from->blocks[i]);
        from->blocks[i].address = NULL;
    }
    return true;
}

int arena_run_for(const void *parent, arena_work *work, void *arg, struct err *err)
{
    if (!thread.guard)
        return work(arg, err);
    struct arena_block *slot;
    struct arena own = {0}, *owner = find_owner(parent, &slot);
    enum err_code cause;
    set_busy(true);
    int rc = run_in_arena(&own, work, arg, err, &cause);
    if (owner && !move_blocks(&own, owner))
        cause = ERR_NO_MEMORY;
    if (cause != ERR_NONE) {
        arena_fini(&own);
        unwind(cause);
    }
    arena_release(&own);
    set_busy(false);
    return rc;
}

void arena_fini(struct arena *arena)
{
    for (size_t i = 0; i < arena->capacity; i++)
        free(arena->blocks[i].address);
    arena_release(arena);
}

void arena_release(struct arena *arena)
{
    free(arena->blocks);
    *arena = (struct arena){.peak_bytes = arena->peak_bytes};
}

int arena_no_memory(struct err *err)
{
    err_set(err, ERR_NO_MEMORY, "hillsweep has run out of memory");
    return err_hint(err, "use a smaller grid or fewer threads");
}

void arena_cleanup_push(struct arena_cleanup *cleanup, void (*close)(void *), void *resource)
{
    *cleanup = (struct arena_cleanup){close, resource, NULL};
    if (!thread.guard)
        return;
    cleanup->outer = thread.guard->cleanups;
    thread.guard->cleanups = cleanup;
}

void arena_cleanup_pop(struct arena_cleanup *cleanup)
{
    if (thread.guard)
        thread.guard->cleanups = cleanup->outer;
}

/* ---- cancellation ---- */

void cancel_begin(struct cancel_scope *scope, bool (*requested)(void *arg), void *arg)
{
    *scope = (struct cancel_scope){requested, arg, thread.scope, thread.guard, NULL};
    thread.scope = scope;
    thread.guard = NULL;
}

void cancel_end(struct cancel_scope *scope)
{
    thread.scope = scope->outer;
    thread.guard = scope->outer_guard;
}

void cancel_poll(void)
{
    const struct cancel_scope *scope = thread.scope;
    if (thread.guard && scope && scope->requested && scope->requested(scope->arg))
        unwind(ERR_CANCELLED);
}

void cancel_interrupt(void)
{
    if (!thread.busy && thread.guard)
        unwind(ERR_CANCELLED);
}

/* ---- blocks ---- */

static bool may_allocate(size_t more_bytes)
{
    const struct cancel_scope *scope = thread.scope;
    if (!thread.guard || !scope || !scope->may_allocate)
        return true;
    size_t held_bytes = 0;
    for (const struct arena_guard *g = thread.guard; g; g = g->outer)
        held_bytes += g->arena->bytes;
    return scope->may_allocate(scope->arg, held_bytes, more_bytes);
}

void *arena_add(void *block, size_t bytes)
{
    if (block && !thread.guard)
        return block;
    set_busy(true);
    if (!block || !may_allocate(bytes) || !reserve_slot(thread.guard->arena)) {
        free(block);
        unwind(ERR_NO_MEMORY);
    }
    insert_block(thread.guard->arena, (struct arena_block){block, bytes});
    set_busy(false);
    return block;
}

void *arena_resize(void *block, size_t bytes)
{
    if (!block)
        return arena_add(malloc(bytes), bytes);
    struct arena_block *slot = NULL;
    struct arena *owner = find_owner(block, &slot);
    size_t old_bytes = owner ? slot->bytes : 0;
    set_busy(true);
    void *resized = bytes <= old_bytes || may_allocate(bytes - old_bytes)
                        ? realloc(block, bytes ? bytes : 1)
                        : NULL;
    if (!resized)
        unwind(ERR_NO_MEMORY);
    if (owner) {
        remove_block(owner, slot);
        insert_block(owner, (struct arena_block){resized, bytes});
    }
    set_busy(false);
    return resized;
}

void arena_free(void *block)
{
    struct arena_block *slot = NULL;
    struct arena *owner = find_owner(block, &slot);
    set_busy(true);
    if (owner)
        remove_block(owner, slot);
    free(block);
    set_busy(false);
}
