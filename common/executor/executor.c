/* The executor's guard and cache. */
#include "common/executor/internal.h"

#include "common/results/reason.h"
#include "common/simd/bits.h"
#include <stdio.h>
#include <string.h>

void executor_init(struct executor *e, const struct plan *plan)
{
    *e = (struct executor){.plan = plan};
}

void executor_fini(struct executor *e)
{
    arena_fini(&e->arena);
}

struct guarded_call {
    struct executor *executor;
    arena_work *work;
    void *arg;
    int rc;
};

static int run_guarded(void *arg, struct err *err)
{
    struct guarded_call *call = arg;
    struct executor *e = call->executor;
    if (e->cache == NULL)
        e->cache = mem_alloc(1, sizeof *e->cache);
    e->cache->has_refused_slice = false;
    call->rc = call->work(call->arg, err);
    return 0;
}

int executor_run(struct executor *e, arena_work *work, void *arg, struct err *err)
{
    struct guarded_call call = {e, work, arg, 0};
    e->reason[0] = '\0';
    if (arena_run(&e->arena, run_guarded, &call, err) == 0)
        return call.rc;
    e->cache = e->other_cache = NULL; /* the arena has freed them */
    return -1;
}

static void exchange_caches(struct executor *e)
{
    struct executor_cache *cache = e->cache;
    e->cache = e->other_cache;
    e->other_cache = cache;
}

int executor_run_on_grid(struct executor *e, arena_work *work, void *arg, struct err *err)
{
    const struct plan *plan = e->plan;
    if (plan->reduced == NULL)
        return executor_run(e, work, arg, err);
    e->plan = plan->reduced;
    exchange_caches(e);
    const int rc = executor_run(e, work, arg, err);
    exchange_caches(e);
    e->plan = plan;
    return rc;
}

static void destroy_workspaces(struct cached_slice *c)
{
    for (struct range_solver *r = c->solvers, *next; r != NULL; r = next) {
        next = r->next;
        solver_destroy(r->solver);
        mem_free(r);
    }
    c->solvers = NULL;
}

static void destroy_cached(const struct executor *e, struct cached_slice *c)
{
    destroy_workspaces(c);
    if (c->slice != e->plan->shared)
        slice_destroy(c->slice);
    mem_free(c);
}

/* Compares bits, since 0.0 and -0.0 can give different results. */
static bool has_outer_values(const struct slices *slices, const double *at, const double *point)
{
    for (size_t i = 0; i < slices->job->axis_count; i++)
        if (slices->outer[i] && bits_of(at[i]) != bits_of(point[i]))
            return false;
    return true;
}

static struct cached_slice *create_cached(const struct plan *plan, const double *point)
{
    struct cached_slice *c = mem_alloc(1, sizeof *c);
    memcpy(c->at, point, plan->job->axis_count * sizeof *point);
    if (plan->shared != NULL && has_outer_values(&plan->slices, plan->shared->numbers.at, point))
        c->slice = plan->shared;
    else
        c->slice = slice_create(plan->job, plan->form, c->at, plan->reference, &c->refusal);
    return c;
}

/* Every tile visits interleaved slices in the same order. So a full cache keeps the first of them,
 * and replaces the most recent one. */
static void make_room(struct executor *e, size_t capacity)
{
    struct executor_cache *c = e->cache;
    if (!e->plan->slices.are_interleaved) {
        while (c->slice_count >= capacity)
            destroy_cached(e, c->slices[--c->slice_count]);
    } else if (c->slice_count == CACHED_SLICES_MAX ||
               (c->slice_count >= capacity && e->arena.bytes > CACHED_BYTES)) {
        destroy_cached(e, c->slices[0]);
        c->slices[0] = c->slices[--c->slice_count];
    }
}

/* A workspace is several times as large as its slice, and much sooner made again. */
static bool keeps_workspaces(const struct executor *e)
{
    const struct slices *s = &e->plan->slices;
    return !s->are_interleaved || s->count <= CACHED_WORKSPACE_SLICES;
}

struct cached_slice *executor_find_slice(struct executor *e, const double *point, size_t capacity)
{
    struct executor_cache *c = e->cache;
    size_t place = 0;
    while (place < c->slice_count &&
           !has_outer_values(&e->plan->slices, c->slices[place]->at, point))
        place++;
    if (place > 0 && !keeps_workspaces(e))
        destroy_workspaces(c->slices[0]);
    if (place == c->slice_count) {
        make_room(e, capacity);
        c->slices[c->slice_count] = create_cached(e->plan, point);
        place = c->slice_count++;
    }
    struct cached_slice *found = c->slices[place];
    for (; place > 0; place--)
        c->slices[place] = c->slices[place - 1];
    c->slices[0] = found;
    c->has_refused_slice |= found->slice == NULL;
    return found;
}

struct solver *executor_find_solver(struct cached_slice *c, unsigned range, struct err *err)
{
    for (const struct range_solver *r = c->solvers; r != NULL; r = r->next)
        if (r->range == range)
            return r->solver;
    const struct slice_plan *plan = slice_find_plan(c->slice, range, err);
    if (plan == NULL)
        return NULL;
    struct range_solver *added = mem_alloc(1, sizeof *added);
    *added = (struct range_solver){c->solvers, range, solver_create(plan, isa_default())};
    c->solvers = added;
    return added->solver;
}

struct preparation {
    struct executor *executor;
    struct progress *progress;
};

static int prepare_slices(void *arg, struct err *err)
{
    const struct preparation *p = arg;
    struct executor *e = p->executor;
    for (size_t i = 0;
         i < e->plan->slices.count && i < CACHED_SLICES_MAX && e->arena.bytes <= CACHED_BYTES;
         i++) {
        double at[JOB_AXES_MAX];
        if (executor_yield(p->progress, 0) != 0)
            return executor_stopped(err);
        slices_values(&e->plan->slices, i, at);
        struct cached_slice *c = executor_find_slice(e, at, 1);
        if (c->slice != NULL)
            executor_find_solver(c, 0, NULL);
    }
    return 0;
}

int executor_prepare_slices(struct executor *e, struct progress *progress, struct err *err)
{
    const struct plan *plan = plan_of_grid(e->plan);
    if (plan->grid != PLAN_SLICES || !plan->slices.are_interleaved)
        return 0;
    return executor_run_on_grid(e, prepare_slices, &(struct preparation){e, progress}, err);
}

const struct model_plan *executor_find_model_plan(struct executor *e)
{
    if (e->plan->model_plan != NULL)
        return e->plan->model_plan;
    const struct job_model *m = e->plan->model;
    if (!model_defers_drive(m->model) && !e->cache->has_sought_model_plan)
        model_plan_create(m->model, m->axis, e->plan->reference, &e->cache->model_plan, NULL);
    e->cache->has_sought_model_plan = true;
    return e->cache->model_plan;
}

struct router *executor_find_router(struct executor *e)
{
    struct executor_cache *c = e->cache;
    const struct route *route = e->plan->route;
    if (c->router == NULL && route == NULL)
        route = c->route = route_create(e->plan->model->model, &e->plan->slicing);
    if (c->router == NULL && route != NULL)
        c->router = router_create(route);
    return c->router;
}

void executor_note_failure(struct executor *e, const struct cached_slice *c, const char *reason)
{
    const struct job *job = e->plan->job;
    const char *separator = c->slice == NULL ? " at" : ","; /* the solver names the inner axes */
    if (e->reason[0] != '\0' || reason[0] == '\0')
        return;
    snprintf(e->reason, sizeof e->reason, "%.250s", reason);
    for (size_t i = 0; i < job->axis_count; i++) {
        if (!e->plan->slices.outer[i])
            continue;
        reason_extend_fault(e->reason, sizeof e->reason, "%s %s = %.17g", separator,
                            job->axis[i].name, c->at[i]);
        separator = ",";
    }
}

int executor_yield(void *progress, size_t points_done)
{
    const struct progress *p = progress;
    return p->yield != NULL && p->yield(p->arg, p->done + points_done) != 0;
}

int executor_poll(void *arg, size_t points_done)
{
    (void)arg, (void)points_done;
    cancel_poll();
    return 0;
}

int executor_stopped(struct err *err)
{
    return err_set(err, ERR_CANCELLED, "cancelled");
}
