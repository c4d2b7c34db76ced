#include "client/library/executors.h"

static void destroy_executor(struct executor *e)
{
    if (e != NULL)
        executor_fini(e);
    mem_free(e);
}

void executors_fini(struct executors *pool)
{
    for (size_t i = 0; i < EXECUTORS_KEPT; i++)
        destroy_executor(atomic_load(&pool->idle[i]));
}

struct executor *executors_take(struct executors *pool, const struct plan *plan, struct err *err)
{
    struct executor *e = NULL;
    for (size_t i = 0; i < EXECUTORS_KEPT && e == NULL; i++)
        if (atomic_load_explicit(&pool->idle[i], memory_order_relaxed) != NULL)
            e = atomic_exchange(&pool->idle[i], NULL);
    if (e != NULL)
        return e;
    e = calloc(1, sizeof *e);
    if (e == NULL)
        arena_no_memory(err);
    else
        executor_init(e, plan);
    return e;
}

void executors_put(struct executors *pool, struct executor *e)
{
    e->causes = CAUSE_NONE;
    e->early_results = NULL; /* a call that was abandoned has left them set */
    for (size_t i = 0; i < EXECUTORS_KEPT; i++) {
        struct executor *none = NULL;
        if (atomic_compare_exchange_strong(&pool->idle[i], &none, e))
            return;
    }
    destroy_executor(e);
}
