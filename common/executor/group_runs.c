/* Runs a divided plan. The executor takes the plan and the cache of each group in turn, and solves
 * the same points into that group's arrays. A point gets the worse of its two statuses. */
#include "common/executor/internal.h"

#include <string.h>

int executor_run_group(struct executor *e, enum output_group_kind kind, arena_work *work, void *arg,
                       struct err *err)
{
    const struct plan *plan = e->plan;
    struct executor_cache *cache = e->cache;
    struct early_results *early_results = e->early_results;
    if (cache->group[kind] == NULL)
        cache->group[kind] = mem_alloc(1, sizeof *cache);
    e->plan = plan->group_plan[kind];
    e->cache = cache->group[kind];
    e->early_results = NULL; /* they would lack the other group's outputs */
    const int rc = work(arg, err);
    e->plan = plan;
    e->cache = cache;
    e->early_results = early_results;
    return rc;
}

static void select_arrays(const struct output_group *g, const struct arrays *all,
                          struct arrays *own)
{
    own->status = all->status;
    for (size_t k = 0; k < g->job.output_count; k++) {
        own->value[k] = all->value[g->place[k]];
        own->error[k] = all->error[g->place[k]];
    }
}

static uint8_t *locate_status(const struct solved_points *s, size_t i)
{
    return &s->out->status[s->points != NULL ? point_set_index(s->points, i) : i];
}

static uint8_t choose_worse(uint8_t x, uint8_t y)
{
    static constexpr uint8_t rank[] = {
        [POINT_LIMITED] = 1, [POINT_OVERFLOW] = 2, [POINT_FAILED] = 3};
    return rank[x] > rank[y] ? x : y;
}

/* A call of executor_solve_groups, for one group. */
struct group_call {
    group_work *work;
    void *arg;
    struct arrays out;
    struct progress *progress;
};

static int run_call(void *arg, struct err *err)
{
    const struct group_call *call = arg;
    return call->work(call->arg, &call->out, call->progress, err);
}

int executor_solve_groups(struct executor *e, struct solved_points all, group_work *work, void *arg,
                          struct progress *progress, struct err *err)
{
    struct progress waiting = progress_waiting(progress);
    struct group_call call = {work, arg, .progress = &waiting};
    select_arrays(&e->plan->groups[GROUP_TRAJECTORY], all.out, &call.out);
    if (executor_run_group(e, GROUP_TRAJECTORY, run_call, &call, err) != 0)
        return -1;

    uint8_t *status AUTO_FREE = mem_alloc(all.count, sizeof *status);
    char reason[sizeof e->reason];
    for (size_t i = 0; i < all.count; i++)
        status[i] = *locate_status(&all, i);
    memcpy(reason, e->reason, sizeof reason);
    e->reason[0] = '\0';

    call.progress = progress;
    select_arrays(&e->plan->groups[GROUP_FLOQUET], all.out, &call.out);
    if (executor_run_group(e, GROUP_FLOQUET, run_call, &call, err) != 0)
        return -1;
    for (size_t i = 0; i < all.count; i++)
        *locate_status(&all, i) = choose_worse(*locate_status(&all, i), status[i]);
    if (reason[0] != '\0')
        memcpy(e->reason, reason, sizeof reason);
    return 0;
}
