/* Solves a long series piece by piece (problem/ivp.h). The method is set up for one piece at a
 * time. It solves a few points into a buffer, from which they are copied to their places. */
#include "common/hill/methods/internal.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

struct piece {
    struct ivp ivp;
    struct hill *hill;
    struct hill_workspace *workspace;
    struct fields *fields;
    double **value; /* [output]: the buffer, for LANES points */
    float **error;
    uint8_t status[LANES];
};

static void piece_init(struct piece *p, const struct solver *s, size_t number)
{
    const struct outputs *o = &p->ivp.outputs;
    p->ivp = ivp_cut(&s->plan->ivp, number);
    p->hill = hill_create(&p->ivp, &s->plan->choice, NULL);
    assert(p->hill != NULL); /* it has the span of the first piece, which the plan has set up */
    p->workspace = hill_workspace_create(p->hill, s->isa);
    p->fields = fields_create(o, s->isa);
    p->value = mem_alloc(o->count, sizeof *p->value);
    p->error = mem_alloc(o->count, sizeof *p->error);
    for (size_t k = 0; k < o->count; k++) {
        p->value[k] = mem_alloc(LANES * o->output[k].values, sizeof(double));
        p->error[k] = mem_alloc(LANES * o->output[k].values, sizeof(float));
    }
}

static void piece_fini(struct piece *p)
{
    for (size_t k = 0; k < p->ivp.outputs.count; k++) {
        mem_free(p->value[k]);
        mem_free(p->error[k]);
    }
    mem_free(p->value);
    mem_free(p->error);
    fields_destroy(p->fields);
    hill_workspace_destroy(p->workspace);
    hill_destroy(p->hill);
    outputs_fini(&p->ivp.outputs);
}

/* Returns up to LANES points of a batch from `first` on. Those of a block lie in one row. */
static struct batch take_points(const struct batch *all, size_t first, struct block *row)
{
    const struct block *b = all->block;
    size_t count = all->count - first < LANES ? all->count - first : LANES;
    if (b == NULL)
        return (struct batch){.count = count, .q = all->q + first, .a = all->a + first};
    const size_t q = b->q0 + first / (b->a1 - b->a0), a = b->a0 + first % (b->a1 - b->a0);
    count = b->a1 - a < count ? b->a1 - a : count;
    *row = (struct block){q, q + 1, a, a + count};
    return (struct batch){.count = count, .block = row};
}

static uint8_t choose_worse(uint8_t x, uint8_t y)
{
    static const int rank[] = {[POINT_LIMITED] = 1, [POINT_OVERFLOW] = 2, [POINT_FAILED] = 3};
    return rank[x] > rank[y] ? x : y;
}

/* Copies point i of the buffer to a place of the target. */
static void copy_point(const struct piece *p, size_t i, const struct target *to, size_t place)
{
    const struct outputs *o = &p->ivp.outputs;
    for (size_t k = 0; k < o->count; k++) {
        const size_t n = o->output[k].values, all = p->ivp.pieces.whole.output[k].values;
        const size_t at = place * all + (all > 1 ? o->first_time : 0);
        memcpy(to->fields[k] + at, p->value[k] + i * n, n * sizeof(double));
        if (to->errors != NULL)
            memcpy(to->errors[k] + at, p->error[k] + i * n, n * sizeof(float));
    }
    to->status[place] =
        o->first_time == 0 ? p->status[i] : choose_worse(to->status[place], p->status[i]);
}

/* A solver_yield_fn that reports the progress of the whole batch. */
static int yield_for_batch(void *arg, size_t points_done)
{
    const struct progress *whole = arg;
    (void)points_done;
    return whole->yield != NULL ? whole->yield(whole->arg, whole->done) : 0;
}

/* All points of one piece count as their share of the batch. */
static int solve_piece(struct piece *p, size_t number, const struct batch *batch,
                       const struct target *to, struct progress *progress)
{
    const struct results results = {.fields = p->fields,
                                    .target = {.fields = p->value,
                                               .errors = to->errors != NULL ? p->error : NULL,
                                               .status = p->status}};
    for (size_t first = 0; first < batch->count;) {
        struct block row;
        const struct batch some = take_points(batch, first, &row);
        struct progress own = {.yield = yield_for_batch, .arg = progress};
        progress->done = (number * batch->count + first) / p->ivp.pieces.count;
        if (hill_solve(p->workspace, &some, &results, &own) != 0)
            return -1;
        for (size_t i = 0; i < some.count; i++)
            copy_point(p, i, to, layout_place(&to->layout, first++));
    }
    return 0;
}

int pieces_solve(struct solver *s, const struct batch *batch, const struct target *to,
                 struct progress progress)
{
    int rc = 0;
    s->reason[0] = '\0';
    for (size_t k = 0; rc == 0 && k < s->plan->ivp.pieces.count; k++) {
        struct piece p;
        piece_init(&p, s, k);
        rc = solve_piece(&p, k, batch, to, &progress);
        if (s->reason[0] == '\0')
            snprintf(s->reason, sizeof s->reason, "%s", fields_reason(p.fields));
        piece_fini(&p);
    }
    return rc;
}
