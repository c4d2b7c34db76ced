/* See solver.h. A batch goes through the method of each time chunk in turn, and a point gets the
 * worst status of all chunks. */
#include "common/solver/plan/solver.h"

#include "common/solver/plan/internal.h"

struct solver *solver_create(const struct slice_plan *plan, enum isa isa)
{
    struct solver *s = mem_alloc(1, sizeof *s);
    s->plan = plan;
    s->chunks = mem_alloc(plan->chunk_count, sizeof *s->chunks);
    for (size_t i = 0; i < plan->chunk_count; i++) {
        const struct time_chunk *c = &plan->chunks[i];
        s->chunks[i] = (struct chunk_workspace){
            .method = c->method->workspace_create(c->shared, isa),
            .fields = fields_create(&c->ivp.outputs, isa),
            .reducers = {.chain = &c->reducers, .isa = isa},
        };
    }
    return s;
}

void solver_destroy(struct solver *s)
{
    if (s == NULL)
        return;
    for (size_t i = 0; i < s->plan->chunk_count; i++) {
        s->plan->chunks[i].method->workspace_destroy(s->chunks[i].method);
        fields_destroy(s->chunks[i].fields);
        reducers_fini(&s->chunks[i].reducers);
    }
    mem_free(s->chunks);
    mem_free(s->chunk_status);
    mem_free(s);
}

static int solve_chunk(struct solver *s, size_t chunk, const struct batch *batch,
                       struct results results, struct progress progress)
{
    struct chunk_workspace *w = &s->chunks[chunk];
    results.fields = w->fields;
    results.reducers = w->reducers.chain->count > 0 ? &w->reducers : NULL;
    fields_begin(w->fields);
    return s->plan->chunks[chunk].method->solve(w->method, batch, &results, &progress);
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
    const char *reason = "";
    for (size_t i = 0; i < s->plan->chunk_count && reason[0] == '\0'; i++)
        reason = fields_reason(s->chunks[i].fields);
    return reason;
}
