/* See slice_plan.h. The drive table of a plan with several time chunks is the sequence of their
 * tables, each preceded by its length as a u32. */
#include "common/solver/plan/internal.h"

#include "common/solver/drive/period_find.h"
#include <assert.h>
#include <math.h>
#include <string.h>

static_assert(PLANNER_METHODS <= PLAN_ALTERNATIVES_MAX, "room for every method");

/* Hands out the table of one chunk after the other. */
struct table_reader {
    struct drive_table rest; /* bytes is NULL if there is no table */
    bool is_repeated;        /* every chunk gets all of it */
};

static int read_table(struct table_reader *r, size_t chunk_count, struct drive_table *out,
                      struct err *err)
{
    uint32_t length = 0;
    *out = r->rest;
    if (r->is_repeated || chunk_count == 1)
        return 0;
    if (r->rest.length >= sizeof length)
        memcpy(&length, r->rest.bytes, sizeof length);
    if (r->rest.length < sizeof length || length > r->rest.length - sizeof length)
        return err_set(err, ERR_OTHER, "the table of w(t) is truncated");
    *out = (struct drive_table){r->rest.bytes + sizeof length, length};
    r->rest.bytes += sizeof length + length;
    r->rest.length -= sizeof length + length;
    return 0;
}

static int set_up_method(struct time_chunk *c, const struct sweep_spec *spec,
                         const struct drive_table *adopted, struct err *err)
{
    c->choice = planner_choose(&c->ivp, spec->reference);
    const struct estimate *estimate = &c->choice.estimate[c->choice.chosen];
    const struct reducer_problem problem = {.ivp = &c->ivp, .spec = spec, .adopted = adopted};
    c->method = estimate->method;
    if (c->ivp.outputs.reduction_count > 0 && !c->method->computes_reductions &&
        planner_add_reducers(&problem, &c->reducers, err) != 0)
        return -1;
    return c->method->setup(&c->ivp, spec, estimate, &c->shared, err);
}

/* Only the compiled outputs of the first chunk tell whether there are series, and thus whether
 * the other chunks are needed. */
static int add_chunks(struct slice_plan *plan, const struct sweep_spec *whole,
                      struct table_reader reader, struct err *err)
{
    struct sweep_spec spec = *whole;
    size_t count = planner_time_chunks(whole);
    plan->chunks = mem_alloc(count, sizeof *plan->chunks);
    for (size_t i = 0; i < count; i++) {
        struct time_chunk *c = &plan->chunks[plan->chunk_count++];
        struct drive_table table = {0};
        int changed = 0;
        spec.lot_from = whole->time_count * i / count;
        spec.lot_to = whole->time_count * (i + 1) / count;
        if (ivp_init(&c->ivp, &spec, err) != 0)
            return -1;
        if (!ivp_has_series(&c->ivp))
            count = 1;
        if (reader.rest.bytes != NULL)
            changed = read_table(&reader, count, &table, err) != 0
                          ? -1
                          : ivp_adopt_drive(&c->ivp, &table, err);
        if (changed < 0 || set_up_method(c, &spec, changed ? &table : NULL, err) != 0)
            return -1;
    }
    return 0;
}

/* If no formulation can be set up, the error is that of the caller's own. */
static int create_plan(const struct sweep_spec *wanted, struct table_reader reader,
                       struct slice_plan **out, struct err *err)
{
    struct sweep_spec spec = *wanted, formulations[PLANNER_FORMULATIONS];
    *out = NULL;
    if (period_settle(&spec, err) != 0)
        return -1;
    size_t count = planner_formulations(&spec, formulations);
    for (size_t i = 0; i < count; i++) {
        struct slice_plan *plan = mem_alloc(1, sizeof *plan);
        bool is_own = formulations[i].ddz == spec.ddz && !formulations[i].period_is_unstated;
        plan->w_from = spec.w_from;
        plan->w_to = spec.w_to;
        if (add_chunks(plan, &formulations[i], reader, is_own ? err : NULL) == 0) {
            *out = plan;
            return 0;
        }
        slice_plan_destroy(plan);
    }
    return -1;
}

int slice_plan_create(const struct sweep_spec *spec, const struct drive_table *table,
                      struct slice_plan **out, struct err *err)
{
    const struct table_reader reader = {table != NULL ? *table : (struct drive_table){0}, false};
    return create_plan(spec, reader, out, err);
}

int slice_plan_create_nested(const struct sweep_spec *spec, const struct drive_table *table,
                             struct slice_plan **out, struct err *err)
{
    const struct table_reader reader = {table != NULL ? *table : (struct drive_table){0}, true};
    return create_plan(spec, reader, out, err);
}

void slice_plan_destroy(struct slice_plan *plan)
{
    if (plan == NULL)
        return;
    for (size_t i = 0; i < plan->chunk_count; i++) {
        struct time_chunk *c = &plan->chunks[i];
        if (c->shared != NULL)
            c->method->destroy(c->shared);
        reducer_chain_fini(&c->reducers);
        ivp_fini(&c->ivp);
    }
    mem_free(plan->chunks);
    mem_free(plan);
}

void slice_plan_encode_drive(const struct slice_plan *plan, struct buf *out)
{
    for (size_t i = 0; i < plan->chunk_count; i++) {
        size_t length;
        unsigned char *table = drive_encode(plan->chunks[i].ivp.drive, &length);
        if (plan->chunk_count > 1)
            buf_add(out, &(uint32_t){(uint32_t)length}, sizeof(uint32_t));
        buf_add(out, table, length);
        mem_free(table);
    }
}

size_t slice_plan_drive_samples(const struct slice_plan *plan, size_t max, double *t, double *w)
{
    return drive_samples(plan->chunks[0].ivp.drive, plan->w_from, plan->w_to, max, t, w);
}

size_t slice_plan_sample_drive(const struct sweep_spec *spec, size_t max, double *t, double *w)
{
    struct sweep_spec own = *spec;
    struct drive *drive;
    own.period_check = PERIOD_CHECK_NONE;
    if (period_settle(&own, NULL) != 0 || drive_create(&own, &drive, NULL) != 0)
        return 0;
    size_t count = drive_samples(drive, own.w_from, own.w_to, max, t, w);
    drive_destroy(drive);
    return count;
}

void slice_plan_coefficients(const struct slice_plan *plan, size_t count,
                             const double *const value[2], double *room,
                             const double *coefficient[2])
{
    const struct ivp *ivp = &plan->chunks[0].ivp;
    coefficient[0] = parameter_take(&ivp->q_parameter, value[0], count, room);
    coefficient[1] = parameter_take(&ivp->a_parameter, value[1], count, room + count);
}

void slice_plan_range(const struct slice_plan *plan, double low[2], double high[2])
{
    const struct grid *g = &plan->chunks[0].ivp.grid;
    bool is_unbounded = plan->chunks[0].method->is_unbounded;
    low[0] = is_unbounded ? -(double)INFINITY : g->q_min;
    low[1] = is_unbounded ? -(double)INFINITY : g->a_min;
    high[0] = is_unbounded ? (double)INFINITY : g->q_max;
    high[1] = is_unbounded ? (double)INFINITY : g->a_max;
}

double slice_plan_period(const struct slice_plan *plan)
{
    const struct ivp *ivp = &plan->chunks[0].ivp;
    return ivp->period_is_unstated ? 0 : ivp->cycle.period;
}

double slice_plan_point_cost_ns(const struct slice_plan *plan)
{
    double ns = 0;
    for (size_t i = 0; i < plan->chunk_count; i++) {
        const struct time_chunk *c = &plan->chunks[i];
        ns += c->method->point_cost_ns(c->shared);
        if (c->reducers.count > 0) /* few points reach the others */
            ns += c->reducers.reducer[0]->point_cost_ns(c->reducers.shared[0]);
    }
    return ns;
}

/* Methods that come before the chosen one in the planner's table are slower, and are not listed. */
struct plan_summary slice_plan_summary(const struct slice_plan *plan)
{
    const struct time_chunk *c = &plan->chunks[0];
    struct plan_summary summary = {.method = c->method->name,
                                   .reducer =
                                       c->reducers.count > 0 ? c->reducers.reducer[0]->name : NULL};
    for (size_t i = c->choice.chosen + 1; i < c->choice.count; i++) {
        const struct estimate *e = &c->choice.estimate[i];
        summary.rejected[summary.rejected_count].method = e->method->name;
        summary.rejected[summary.rejected_count++].reason =
            e->declined != NULL ? e->declined : "it would not save time on this grid";
    }
    return summary;
}
