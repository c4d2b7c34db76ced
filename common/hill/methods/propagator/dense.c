/* See dense.h. The parts are taken in windows, so that their matrices stay in the cache. As a rule,
 * the kernel writes straight into the strip. Logarithms, rescaled solutions and selections of
 * points go through buffers. */
#include "common/hill/methods/propagator/dense.h"

#include "common/base/arena.h"
#include "common/hill/methods/propagator/dense_kernel.h"
#include <float.h>
#include <math.h>
#include <string.h>

/* The weights of the parts are meant for the 1-norm of an adjoint row, which exceeds its length by
 * at most this factor. */
static constexpr double ROW_NORM = M_SQRT2;

/* The state grows by at most this factor from the beginning of a step to one of its samples. */
static constexpr double SAMPLE_GROWTH = 3;

/* An error of this share of the tolerance in one step is no larger than the method's own. */
static constexpr double NEGLIGIBLE = 1e-6;

/* One of the solutions z, z1 and z2. */
struct solution {
    struct dense_state state;
    int exponent[LANES];
    bool has_exponents;
    bool is_plain;      /* each probe is one quantity, without a logarithm */
    uint32_t (*row)[2]; /* [node] the quantities of z and z', or the strip's spare row */
};

struct dense {
    alignas(64) double matrix[DENSE_WINDOW][4][LANES];
    double value[DENSE_WINDOW][2][LANES], error[DENSE_WINDOW][2][LANES];
    struct dense_lanes lanes;
    struct solution solution[VECTOR_COUNT];
    uint32_t buffer_row[DENSE_WINDOW][2];
    const struct ivp *ivp;
    const struct parts *parts;
    const struct kernel *kernel;
    struct dense_part
        *part; /* [node] the one that ends there; the first rounds the initial state */
};

/* ---- setup ---- */

/* Returns the smallest weight of a step's own error. */
static double weigh_parts(struct dense *d)
{
    const struct parts *p = d->parts;
    double least = INFINITY;
    for (size_t n = 0, start = 0, steps = 0; n <= p->count; n++) {
        const bool is_sample = n > 0 && p->part[n - 1].is_sample;
        const double growth = is_sample ? ROW_NORM * SAMPLE_GROWTH : ROW_NORM;
        const double own = ROW_NORM * fmax(n > 0 ? p->cross[n - 1] : 0, p->target / 4);
        d->part[n] = (struct dense_part){.own = own,
                                         .drive = growth * p->node[n],
                                         .drive_q = growth * p->node_q[n],
                                         .drive_factor = parts_drive_factor(steps),
                                         .is_sample = is_sample,
                                         .is_read = n == 0};
        if (is_sample) {
            d->part[start].next_samples = fmax(d->part[start].next_samples, own);
            d->part[start].is_read = true;
            continue;
        }
        least = n > 0 ? fmin(least, own) : least;
        start = n;
        steps++;
    }
    return least;
}

/* Whether the errors of the drive are so far below the tolerance that they decide no verdict. */
static bool is_drive_negligible(const struct dense *d)
{
    const double q = fmax(fabs(d->ivp->grid.q_min), fabs(d->ivp->grid.q_max));
    for (const struct dense_part *p = d->part; p <= d->part + d->parts->count; p++)
        if (!p->is_sample && !(p->drive + q * p->drive_q <= NEGLIGIBLE * d->ivp->tolerance))
            return false;
    return true;
}

static void assign_rows(struct dense *d, enum vector_kind vector)
{
    const struct outputs *o = &d->ivp->outputs;
    struct solution *s = &d->solution[vector];
    s->row = mem_alloc(d->parts->count + 1, sizeof *s->row);
    s->is_plain = true;
    for (size_t n = 0; n <= d->parts->count; n++)
        s->row[n][0] = s->row[n][1] = (uint32_t)o->quantity_count;
    for (const struct probe *probe = o->probe; probe < o->probe + o->probe_count; probe++) {
        if (probe->vector != vector)
            continue;
        const struct quantity *first = &o->quantity[probe->first];
        s->row[d->parts->record[probe->record]][probe->row] = (uint32_t)probe->first;
        s->is_plain &= first->kind == QUANTITY_VALUE && first->next == NO_QUANTITY;
        d->lanes.judges_derivative |= probe->row == 1;
    }
}

struct dense *dense_create(const struct ivp *ivp, const struct parts *parts,
                           const struct kernel *kernel)
{
    struct dense *d = mem_alloc_aligned(64, sizeof *d);
    d->ivp = ivp;
    d->parts = parts;
    d->kernel = kernel;
    d->part = mem_alloc(parts->count + 1, sizeof *d->part);
    d->lanes.omega = parts->omega;
    d->lanes.rate = parts->rate;
    d->lanes.tolerance = ivp->tolerance;
    d->lanes.rounding_per_error = 8 * DBL_EPSILON * (parts->omega / parts->rate) / weigh_parts(d);
    d->lanes.has_one_ellipse = is_drive_negligible(d);
    for (size_t r = 0; r < ivp->outputs.record_count; r++)
        d->part[parts->record[r]].is_read = true;
    for (enum vector_kind v = 0; v < VECTOR_COUNT; v++)
        if (ivp->outputs.uses[v])
            assign_rows(d, v);
    for (uint32_t i = 0; i < 2 * DENSE_WINDOW; i++)
        d->buffer_row[i / 2][i % 2] = i;
    return d;
}

void dense_destroy(struct dense *d)
{
    if (d == NULL)
        return;
    for (enum vector_kind v = 0; v < VECTOR_COUNT; v++)
        mem_free(d->solution[v].row);
    mem_free(d->part);
    mem_free(d);
}

/* ---- one pass ---- */

/* A pass, whose window has the nodes [first, first + count). */
struct pass {
    struct dense *dense;
    const struct dense_points *points;
    bool is_in_order; /* the lanes hold the whole strip, in its order */
    size_t first, count;
    size_t record; /* the first one that is not before the window */
};

static void start_solution(const struct pass *pass, enum vector_kind vector)
{
    const struct dense_points *points = pass->points;
    struct solution *s = &pass->dense->solution[vector];
    const double inverse = 1 / pass->dense->parts->omega;
    const bool is_given = vector == VECTOR_START;
    memset(&s->state, 0, sizeof s->state);
    memset(s->exponent, 0, sizeof s->exponent);
    s->has_exponents = false;
    for (size_t k = 0; k < points->count; k++) {
        const double z = is_given ? points->strip->start[0][points->at[k]] : vector == VECTOR_ONE;
        const double dz = is_given ? points->strip->start[1][points->at[k]] : vector == VECTOR_TWO;
        s->state.z[k] = z;
        s->state.p[k] = dz * inverse;
        s->state.unit[k] = 1;
    }
}

static void rescale_lane(struct solution *s, size_t k, int shift)
{
    struct dense_state *x = &s->state;
    double *const linear[] = {x->z, x->p, x->error[0], x->error[1]};
    for (size_t i = 0; i < sizeof linear / sizeof *linear; i++)
        linear[i][k] = ldexp(linear[i][k], -shift);
    for (size_t i = 0; i < 3; i++) {
        x->own[i][k] = ldexp(x->own[i][k], -2 * shift);
        x->drive[i][k] = ldexp(x->drive[i][k], -2 * shift);
        x->kappa[i][k] = ldexp(x->kappa[i][k], -2 * shift);
    }
    s->exponent[k] += shift;
    x->unit[k] = fmin(ldexp(1, -s->exponent[k]), DBL_MAX);
    s->has_exponents = true;
}

static void rescale_solution(struct solution *s, size_t lanes)
{
    for (size_t k = 0; k < lanes; k++) {
        const double size = fabs(s->state.z[k]) + fabs(s->state.p[k]);
        if ((size > DENSE_MODERATE || size < 1 / DENSE_MODERATE) && size > 0 && size <= DBL_MAX)
            rescale_lane(s, k, ilogb(size) + 1);
    }
}

/* The first window is the initial time alone, which the identity reaches. */
static void evaluate_window(const struct pass *pass, const struct workspace *w)
{
    struct dense *d = pass->dense;
    const struct dense_points *points = pass->points;
    if (pass->first == 0) {
        for (size_t k = 0; k < LANES; k++) {
            d->matrix[0][0][k] = d->matrix[0][3][k] = 1;
            d->matrix[0][1][k] = d->matrix[0][2][k] = 0;
        }
        return;
    }
    const struct parts some = parts_select(d->parts, pass->first - 1, pass->count);
    if (points->weight != NULL)
        d->kernel->propagate_each(&some, points->weight, points->x, points->count, d->matrix[0][0]);
    else
        d->kernel->propagate(&some, w->row, points->x, points->count, d->matrix[0][0]);
}

static void store_probe(const struct pass *pass, const struct probe *probe, size_t n)
{
    const struct dense *d = pass->dense;
    const struct dense_points *points = pass->points;
    const struct quantity *quantity = d->ivp->outputs.quantity;
    const struct solution *s = &d->solution[probe->vector];
    const struct lane_values from = {.value = d->value[n][probe->row],
                                     .error = d->error[n][probe->row],
                                     .exponent = s->has_exponents ? s->exponent : NULL};
    for (size_t j = probe->first; j != NO_QUANTITY; j = quantity[j].next)
        workspace_store(points->strip, j, quantity[j].kind, points->at, points->count, &from);
}

static bool is_in_window(const struct pass *pass, size_t record)
{
    return record < pass->dense->ivp->outputs.record_count &&
           pass->dense->parts->record[record] < pass->first + pass->count;
}

static void store_buffers(const struct pass *pass, enum vector_kind vector)
{
    const struct outputs *o = &pass->dense->ivp->outputs;
    for (size_t r = pass->record; is_in_window(pass, r); r++)
        for (size_t i = o->of_record[r]; i != NO_PROBE; i = o->probe[i].next)
            if (o->probe[i].vector == vector)
                store_probe(pass, &o->probe[i], pass->dense->parts->record[r] - pass->first);
}

static void advance_solution(const struct pass *pass, enum vector_kind vector)
{
    struct dense *d = pass->dense;
    struct solution *s = &d->solution[vector];
    const struct strip *strip = pass->points->strip;
    const struct dense_kernel *kernel = dense_kernel_for(d->kernel->isa);
    if (!kernel->is_moderate(&s->state, d->lanes.count))
        rescale_solution(s, d->lanes.count);
    const bool is_direct = pass->is_in_order && s->is_plain && !s->has_exponents;
    const struct dense_window window = {.count = pass->count,
                                        .part = d->part + pass->first,
                                        .matrix = d->matrix[0][0],
                                        .row = is_direct ? s->row + pass->first : d->buffer_row,
                                        .value = is_direct ? strip->value : d->value[0][0],
                                        .error = is_direct ? strip->error : d->error[0][0],
                                        .stride = is_direct ? strip->stride : LANES};
    kernel->advance(&window, &s->state, &d->lanes);
    if (!is_direct)
        store_buffers(pass, vector);
}

static void run_pass(struct dense *d, const struct workspace *w, const struct dense_points *points)
{
    const struct outputs *o = &d->ivp->outputs;
    struct pass pass = {d, points, .is_in_order = points->count == points->strip->count,
                        .count = 1};
    for (size_t k = 0; k < points->count; k++)
        pass.is_in_order &= points->at[k] == k;
    for (enum vector_kind v = 0; v < VECTOR_COUNT; v++)
        if (o->uses[v])
            start_solution(&pass, v);
    while (pass.count > 0) {
        cancel_poll();
        evaluate_window(&pass, w);
        for (enum vector_kind v = 0; v < VECTOR_COUNT; v++)
            if (o->uses[v])
                advance_solution(&pass, v);
        while (is_in_window(&pass, pass.record))
            pass.record++;
        pass.first += pass.count;
        const size_t left = d->parts->count + 1 - pass.first;
        pass.count = left < DENSE_WINDOW ? left : DENSE_WINDOW;
    }
}

/* ---- solving ---- */

static bool needs_kappa(const struct dense_lanes *lanes)
{
    bool is_needed = false;
    for (size_t k = 0; k < lanes->count; k++)
        is_needed |= lanes->may_be_limited[k] != 0;
    return is_needed;
}

/* Kappa is computed at once if the last points needed it, and otherwise in a second pass if it may
 * decide. The results are the same. */
void dense_solve(struct dense *d, const struct workspace *w, const struct dense_points *points,
                 unsigned char is_inaccurate[LANES])
{
    struct dense_lanes *lanes = &d->lanes;
    lanes->count = points->count;
    for (size_t k = 0; k < points->count; k++) {
        lanes->q_size[k] = fabs(points->q[k]);
        lanes->slope[k] = lanes->omega / ivp_omega(d->ivp, points->a[k], points->q[k]);
        lanes->is_inaccurate[k] = lanes->may_be_limited[k] = lanes->is_limited[k] = 0;
    }
    run_pass(d, w, points);
    const bool had_kappa = lanes->computes_kappa;
    lanes->computes_kappa = needs_kappa(lanes);
    if (lanes->computes_kappa && !had_kappa)
        run_pass(d, w, points);
    for (size_t k = 0; k < points->count; k++) {
        is_inaccurate[k] = lanes->is_inaccurate[k] != 0;
        points->strip->limited[points->at[k]] = lanes->may_be_limited[k] && lanes->is_limited[k];
    }
}
