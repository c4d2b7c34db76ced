/* Guards, arenas and cancellation. Leaks and double frees are for the sanitizers to find. */
#include "common/base/arena.h"
#include "common/base/buf.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

enum { BLOCKS = 3000 };

static bool always(void *arg)
{
    (void)arg;
    return true;
}

/* Keeps every third block, at twice its first size. */
static int churn(void *arg, struct err *err)
{
    void **block = (void **)arg;
    (void)err;
    for (size_t i = 0; i < BLOCKS; i++)
        block[i] = mem_alloc(1, 8);
    for (size_t i = 0; i < BLOCKS; i++) {
        size_t k = i * 7 % BLOCKS;
        if (k % 3 == 0)
            block[k] = mem_resize(block[k], 2, 8);
        else
            mem_free(block[k]);
    }
    return 0;
}

static int exhaust(void *arg, struct err *err)
{
    (void)arg, (void)err;
    mem_resize(mem_alloc(1, 8), SIZE_MAX, 8);
    fail();
    return 0;
}

static void an_arena_counts_its_blocks(void **state)
{
    static void *block[BLOCKS];
    struct arena arena = {0};
    (void)state;
    assert_int_equal(arena_run(&arena, churn, (void *)block, NULL), 0);
    assert_int_equal(arena.count, BLOCKS / 3);
    assert_int_equal(arena.bytes, BLOCKS / 3 * 16);
    assert_true(arena.peak_bytes >= (size_t)BLOCKS * 8);
    arena_release(&arena);
    for (size_t i = 0; i < BLOCKS; i += 3)
        mem_free(block[i]);
}

static void running_out_of_memory_empties_the_arena(void **state)
{
    static void *block[BLOCKS];
    struct arena arena = {0};
    struct err err;
    (void)state;
    assert_int_equal(arena_run(&arena, churn, (void *)block, NULL), 0);
    assert_int_equal(arena_run(&arena, exhaust, NULL, &err), -1);
    assert_int_equal(err.code, ERR_NO_MEMORY);
    assert_int_equal(arena.count, 0);
}

static void count_closing(void *closed)
{
    ++*(int *)closed;
}

static int poll_with_resource(void *closed, struct err *err)
{
    struct arena_cleanup cleanup;
    (void)err;
    arena_cleanup_push(&cleanup, count_closing, closed);
    void *block = mem_alloc(1, 8);
    cancel_poll();
    mem_free(block);
    arena_cleanup_pop(&cleanup);
    return 0;
}

static int poll_on_demand(void *closed, struct err *err)
{
    struct arena_cleanup cleanup;
    arena_cleanup_push(&cleanup, count_closing, closed);
    int rc = arena_run_for(NULL, poll_with_resource, closed, err);
    arena_cleanup_pop(&cleanup);
    return rc;
}

static void cancelling_unwinds_to_the_guard_and_closes_resources(void **state)
{
    struct cancel_scope scope;
    struct arena arena = {0};
    struct err err;
    int closed = 0;
    (void)state;
    cancel_begin(&scope, always, NULL);
    cancel_poll(); /* there is no guard */
    assert_int_equal(arena_run(&arena, poll_on_demand, &closed, &err), -1);
    cancel_end(&scope);
    assert_int_equal(err.code, ERR_CANCELLED);
    assert_int_equal(closed, 2);
    assert_int_equal(arena_run(&arena, poll_on_demand, &closed, &err), 0);
    assert_int_equal(closed, 2);
}

static int allocate(void *block, struct err *err)
{
    (void)err;
    *(void **)block = mem_alloc(1, 8);
    return 0;
}

static int extend_own_and_shared(void *shared_child, struct err *err)
{
    void *own_child = NULL, *own = mem_alloc(1, 8);
    (void)arena_run_for(own, allocate, (void *)&own_child, err);
    return arena_run_for(shared_child, allocate, shared_child, err);
}

static void data_built_on_demand_joins_the_arena_of_its_parent(void **state)
{
    struct arena arena = {0};
    void *shared_child = NULL;
    (void)state;
    assert_int_equal(arena_run(&arena, extend_own_and_shared, (void *)&shared_child, NULL), 0);
    assert_int_equal(arena.count, 2);
    arena_fini(&arena);
    mem_free(shared_child);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_arena_counts_its_blocks),
        cmocka_unit_test(running_out_of_memory_empties_the_arena),
        cmocka_unit_test(cancelling_unwinds_to_the_guard_and_closes_resources),
        cmocka_unit_test(data_built_on_demand_joins_the_arena_of_its_parent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
