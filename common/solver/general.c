/* See general.h. */
#include "common/solver/internal.h"

#include "common/base/buf.h"
#include "common/solver/course/course.h"
#include "common/solver/ode/ode.h"
#include <math.h>
#include <stdlib.h>
#include <string.h>

struct general {
    struct ode *ode;
    const struct drive *drive;
    const struct outputs *outputs;
    double from, period; /* of the drive; 0: none */
    double point_ns;     /* where points were tried, else 0 */
};

/* How often w comes again before the end of what reductions look at. */
static size_t count_periods(const struct general *g)
{
    double rest = course_end(g->outputs) - g->drive->t1;
    return g->period > 0 && rest > 0 ? (size_t)ceil(rest / g->period) : 0;
}

/* The segments of w, and those of its first period as often as they are needed. */
void general_refresh(struct general *g)
{
    const struct curve *w = &g->drive->w;
    size_t periods = count_periods(g), count = 0;
    struct ode_segment *segments = mem_alloc((periods + 1) * w->count + 1, sizeof *segments);
    for (size_t n = 0; n <= periods; n++)
        for (size_t k = 0; k < w->count; k++) {
            const struct segment *s = &w->segments[k];
            double later = (double)n * g->period, t1 = s->t1 + later;
            if (n > 0 && !(t1 > segments[count - 1].t1))
                continue;
            while (n > 0 && segments[count - 1].t0 >= s->t0 + later) /* it is in this one */
                count--;
            segments[count++] =
                (struct ode_segment){s->t0 + later, t1, s->error, w->coef + s->at, (int)s->n};
        }
    ode_take_drive(g->ode, segments, count);
    g->point_ns = 0;
    mem_free(segments);
}

int general_create(const struct sweep_spec *spec, const struct drive *drive,
                   const struct outputs *outputs, struct general **out, struct err *err)
{
    int is_coupled = spec->interpolation == SWEEP_COUPLED;
    int may_use_y = spec->u != NULL || spec->v != NULL || spec->damping != NULL;
    for (int i = 0; i < FORCES; i++)
        may_use_y |= spec->force[i] != NULL;
    const struct ode_spec equation = {.names = spec->names,
                                      .ddz = spec->ddz,
                                      .f = is_coupled || may_use_y ? spec->f : NULL,
                                      .w = is_coupled ? spec->w : NULL,
                                      .u = spec->u,
                                      .v = spec->v,
                                      .damping = spec->damping,
                                      .force = {spec->force[0], spec->force[1], spec->force[2]},
                                      .y_from = spec->y_from,
                                      .y_start = {spec->y_start[0], spec->y_start[1]},
                                      .from = spec->times[0],
                                      .tolerance = spec->tolerance,
                                      .breaks = spec->breaks,
                                      .break_count = spec->break_count};
    struct general *g = mem_alloc(1, sizeof *g);
    g->drive = drive;
    g->outputs = outputs;
    g->from = spec->times[0];
    g->period = spec->period;
    if (ode_create(&equation, outputs, &g->ode, err) != 0) {
        mem_free(g);
        return -1;
    }
    general_refresh(g);
    *out = g;
    return 0;
}

void general_destroy(struct general *g)
{
    if (g == NULL)
        return;
    ode_destroy(g->ode);
    mem_free(g);
}

/* ---- a block ---- */

struct general_work {
    const struct sweep *sweep;
    struct ode_work *ode;
    struct ode_batch *batch;
    double q[ODE_BATCH], a[ODE_BATCH]; /* of its points, as starts and outputs see them */
};

struct general_work *general_work_create(const struct general *g, const struct sweep *s,
                                         enum isa isa)
{
    struct general_work *w = mem_alloc(1, sizeof *w);
    w->sweep = s;
    w->ode = ode_work_create(g->ode, isa);
    w->batch = ode_batch_create(g->outputs);
    w->batch->seen[0] = w->a;
    w->batch->seen[1] = w->q;
    return w;
}

void general_work_destroy(struct general_work *w)
{
    if (w == NULL)
        return;
    ode_work_destroy(w->ode);
    ode_batch_destroy(w->batch);
    mem_free(w);
}

/* `count` points of the block, in its C order, from the one with number `first` on. */
static void load_points(struct general_work *w, const struct block *b, size_t first, size_t count)
{
    struct ode_batch *p = w->batch;
    size_t width = b->a1 - b->a0;
    p->count = count;
    for (size_t i = 0; i < count; i++) {
        w->q[i] = w->sweep->q.axis[b->q0 + (first + i) / width];
        w->a[i] = w->sweep->a.axis[b->a0 + (first + i) % width];
    }
}

static void deliver_points(const struct general_work *w, size_t first, struct fields *out,
                           const struct target *to, size_t offset)
{
    const struct ode_batch *p = w->batch;
    size_t at = ode_batch_at(p, 0, first), left = p->count - first;
    struct points points = {.count = left < STRIP ? left : STRIP,
                            .q = w->q + first,
                            .a = w->a + first,
                            .start = {p->start[0] + first, p->start[1] + first},
                            .value = p->value + at,
                            .error = p->error + at,
                            .limited = p->limited + first,
                            .fault = p->fault + first};
    fields_put(out, &points, to, offset);
}

/* What the equation takes of the points, and where they start. */
static void start_points(struct general_work *w)
{
    struct ode_batch *p = w->batch;
    const double *in[] = {w->a, w->q};
    memmove(p->q, parameter_take(&w->sweep->q, w->q, p->count, p->q), p->count * sizeof *p->q);
    memmove(p->a, parameter_take(&w->sweep->a, w->a, p->count, p->a), p->count * sizeof *p->a);
    for (int c = 0; c < 2; c++)
        expr_eval_batch(w->sweep->ivp.start[c], p->count, in, p->start[c]);
}

/* The points that are loaded, which come after `at` others. */
static int solve_batch(struct general_work *w, struct fields *out, const struct target *to,
                       size_t at, solver_yield_fn *yield, void *arg)
{
    struct ode_batch *p = w->batch;
    start_points(w);
    if (ode_work_solve(w->ode, p, yield, arg, at) != 0)
        return -1;
    for (size_t i = 0; i < p->count; i += STRIP)
        deliver_points(w, i, out, to, at + i);
    return 0;
}

int general_block(struct general_work *w, const struct block *b, struct fields *out,
                  const struct target *to, solver_yield_fn *yield, void *arg)
{
    size_t total = (b->q1 - b->q0) * (b->a1 - b->a0);
    for (size_t at = 0; at < total; at += ODE_BATCH) {
        load_points(w, b, at, total - at < ODE_BATCH ? total - at : ODE_BATCH);
        if (solve_batch(w, out, to, at, yield, arg) != 0)
            return -1;
    }
    return 0;
}

int general_points(struct general_work *w, size_t count, const double *q, const double *a,
                   struct fields *out, const struct target *to, solver_yield_fn *yield, void *arg)
{
    struct ode_batch *p = w->batch;
    for (size_t at = 0; at < count; at += p->count) {
        p->count = count - at < ODE_BATCH ? count - at : ODE_BATCH;
        memcpy(w->q, q + at, p->count * sizeof *q);
        memcpy(w->a, a + at, p->count * sizeof *a);
        if (solve_batch(w, out, to, at, yield, arg) != 0)
            return -1;
    }
    return 0;
}

int general_reduce(struct general_work *w, struct strip *strip, const double *q, const double *a,
                   const uint16_t *at, size_t count, const struct outputs *of,
                   char (*fault)[FAULT_BYTES], solver_yield_fn *yield, void *arg, size_t done)
{
    struct ode_batch *p = w->batch;
    p->count = count;
    for (size_t i = 0; i < count; i++) {
        w->q[i] = q[at[i]];
        w->a[i] = a[at[i]];
    }
    start_points(w);
    if (ode_work_solve(w->ode, p, yield, arg, done) != 0)
        return -1;
    for (size_t r = 0; r < of->reduction_count; r++) {
        size_t to = of->reduction[r].quantity * STRIP, from = ode_batch_at(p, r, 0);
        for (size_t i = 0; i < count; i++) {
            strip->value[to + at[i]] = p->value[from + i];
            strip->error[to + at[i]] = p->error[from + i];
        }
    }
    for (size_t i = 0; i < count; i++) {
        strip->limited[at[i]] |= p->limited[i];
        memcpy(fault[at[i]], p->fault[i], FAULT_BYTES);
    }
    return 0;
}

/* ---- points that are tried ---- */

#define TRIED  64   /* points, spread over the grid */
#define SLICES 64   /* of work at most */
#define MANY   1000 /* points: for fewer it is not worth while to choose steps */

static int stop_late(void *arg, size_t done)
{
    int *calls = arg;
    (void)done;
    return ++*calls > SLICES;
}

static struct general_work *try_points(const struct general *g, const struct sweep *s)
{
    struct general_work *w = general_work_create(g, s, isa_default());
    struct ode_batch *p = w->batch;
    size_t points = s->ivp.q_count * s->ivp.a_count;
    int calls = 0;
    p->count = points < TRIED ? points : TRIED;
    for (size_t i = 0; i < p->count; i++) {
        size_t at = (size_t)((double)points * ((double)i + 0.5) / (double)p->count);
        w->q[i] = s->q.axis[at / s->ivp.a_count];
        w->a[i] = s->a.axis[at % s->ivp.a_count];
    }
    start_points(w);
    ode_work_solve(w->ode, p, stop_late, &calls, 0);
    return w;
}

void general_tune(struct general *g, const struct sweep *s)
{
    if (s->ivp.q_count * s->ivp.a_count < MANY)
        return;
    for (int i = 0; i < 2; i++) {
        struct general_work *w = try_points(g, s);
        ode_tune(g->ode, w->ode);
        g->point_ns = ode_work_cost_ns(w->ode);
        general_work_destroy(w);
    }
}

double general_point_cost_ns(const struct general *g, const struct sweep *s)
{
    if (g->point_ns > 0)
        return g->point_ns;
    struct general_work *w = try_points(g, s);
    double ns = ode_work_cost_ns(w->ode);
    general_work_destroy(w);
    return ns;
}
