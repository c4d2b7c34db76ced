/* See solver.h. A batch goes through the method of each time chunk in turn, and a point gets the
 * worst status of all chunks. */
#include "common/solver/plan/solver.h"

#include "common/solver/plan/internal.h"
#include <stdio.h>

/* A workspace takes about a megabyte. Those of later chunks exist only while they are used. */
enum { WORKSPACES_KEPT = 4 };

struct solver *solver_create(const struct slice_plan *plan, enum isa isa)
{
    struct solver *s = mem_alloc(1, sizeof *s);
    s->plan = plan;
    s->isa = isa;
    s->chunks = mem_alloc(plan->chunk_count, sizeof *s->chunks);
    return s;
}

static void open_workspace(struct solver *s, size_t chunk)
{
    const struct time_chunk *c = &s->plan->chunks[chunk];
    if (s->chunks[chunk].method == NULL)
        s->chunks[chunk] = (struct chunk_workspace){
            .method = c->method->workspace_create(c->shared, s->isa),
            .fields = fields_create(&c->ivp.outputs, s->isa),
            .reducers = {.chain = &c->reducers, .isa = s->isa},
        };
}

static void close_workspace(struct solver *s, size_t chunk)
{
    struct chunk_workspace *w = &s->chunks[chunk];
    if (w->method == NULL)
        return;
    s->plan->chunks[chunk].method->workspace_destroy(w->method);
    fields_destroy(w->fields);
    reducers_fini(&w->reducers);
    w->method = NULL;
}

void solver_destroy(struct solver *s)
{
    if (s == NULL)
        return;
    for (size_t i = 0; i < s->plan->chunk_count; i++)
        close_workspace(s, i);
    mem_free(s->chunks);
    mem_free(s->chunk_status);
    mem_free(s);
}

static int solve_chunk(struct solver *s, size_t chunk, const struct batch *batch,
                       struct results results, struct progress progress)
{
    struct chunk_workspace *w = &s->chunks[chunk];
    open_workspace(s, chunk);
    results.fields = w->fields;
    results.reducers = w->reducers.chain->count > 0 ? &w->reducers : NULL;
    fields_begin(w->fields);
    int rc = s->plan->chunks[chunk].method->solve(w->method, batch, &results, &progress);
    if (s->reason[0] == '\0' && fields_reason(w->fields)[0] != '\0')
        snprintf(s->reason, sizeof s->reason, "%s", fields_reason(w->fields));
    if (chunk >= WORKSPACES_KEPT)
        close_workspace(s, chunk);
    return rc;
}

/* Reports the mean progress of all chunks. */
struct chunk_progress {
    struct progress caller;
    size_t points, chunk, chunk_count;
};

static int report_mean(void *arg, size_t points_done)
{
    const struct chunk_progress *p = arg;
    return p->caller.yield(p->caller.arg, (p->chunk * p->points + points_done) / p->chunk_count);
}

static void merge_statuses(uint8_t *status, const uint8_t *other, size_t count)
{
    static const uint8_t severity[] = {[POINT_OPEN] = 0,
                                       [POINT_DONE] = 1,
                                       [POINT_LIMITED] = 2,
                                       [POINT_OVERFLOW] = 3,
                                       [POINT_FAILED] = 4};
    for (size_t i = 0; i < count; i++)
        if (severity[other[i]] > severity[status[i]])
            status[i] = other[i];
}

static int solve_batch(struct solver *s, const struct batch *batch, struct results results,
                       struct progress caller)
{
    struct chunk_progress mean = {caller, batch->count, 0, s->plan->chunk_count};
    const struct progress progress = {caller.yield != NULL ? report_mean : NULL, &mean, 0};
    uint8_t *status = results.target.status;
    s->reason[0] = '\0';
    if (mean.chunk_count == 1)
        return solve_chunk(s, 0, batch, results, caller);
    if (batch->count > s->status_capacity) {
        s->chunk_status = mem_resize(s->chunk_status, batch->count, 1);
        s->status_capacity = batch->count;
    }
    results.leaves = NULL;
    for (; mean.chunk < mean.chunk_count; mean.chunk++) {
        results.target.status = mean.chunk == 0 ? status : s->chunk_status;
        if (solve_chunk(s, mean.chunk, batch, results, progress) != 0)
            return -1;
        if (mean.chunk > 0)
            merge_statuses(status, s->chunk_status, batch->count);
    }
    return 0;
}

int solver_block(struct solver *s, const struct block *b, double *const *fields,
                 float *const *errors, uint8_t *status, solver_yield_fn *yield, void *arg)
{
    return solver_tile(s, b, fields, errors, status, NULL, yield, arg);
}

int solver_tile(struct solver *s, const struct block *b, double *const *fields,
                float *const *errors, uint8_t *status, struct leaf_encoder *leaves,
                solver_yield_fn *yield, void *arg)
{
    const struct batch batch = {.count = (b->q1 - b->q0) * (b->a1 - b->a0), .block = b};
    if (leaves != NULL) {
        leaves->len = 0;
        leaves->alone = false;
    }
    return solve_batch(s, &batch,
                       (struct results){.target = {fields, errors, status, 0}, .leaves = leaves},
                       (struct progress){yield, arg, 0});
}

int solver_points(struct solver *s, size_t count, const double *q, const double *a,
                  double *const *fields, float *const *errors, uint8_t *status,
                  solver_yield_fn *yield, void *arg)
{
    const struct batch batch = {.count = count, .q = q, .a = a};
    return solve_batch(s, &batch, (struct results){.target = {fields, errors, status, 0}},
                       (struct progress){yield, arg, 0});
}

const char *solver_reason(const struct solver *s)
{
    return s->reason;
}
