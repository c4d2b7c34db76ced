/* See dense.h. The parts are taken in windows, so that their matrices stay in the cache. As a rule
 * the kernel writes straight into the strip. Logarithms, rescaled solutions and selections of
 * points go through buffers. With Taylor parts, a series target spares the strip: the buffers are
 * copied to it. */
#include "common/hill/methods/propagator/dense.h"

#include "common/base/arena.h"
#include "common/hill/methods/propagator/dense_kernel.h"
#include "common/hill/methods/propagator/taylor_kernel.h"
#include <float.h>
#include <math.h>
#include <string.h>

#define ROW_NORM     M_SQRT2 /* the weights of the parts are for 1-norms of the adjoint row */
#define DENSE_GROWTH 3.0     /* of the state within a part that has dense output */
#define NEGLIGIBLE   1e-6    /* of the tolerance, in one step; the method's own target (levels.c) */

/* One of the solutions z, z1 and z2. */
struct solution {
    struct dense_state state;
    int exponent[LANES];
    bool has_exponents;
    bool is_plain;      /* each probe is one quantity, without a logarithm */
    uint32_t (*row)[2]; /* [node]: the quantities of z and z', or the spare row */
};

struct dense {
    _Alignas(64) double matrix[DENSE_WINDOW][4][LANES];
    double column[DENSE_WINDOW][2][LANES];
    double value[DENSE_WINDOW][2][LANES], error[DENSE_WINDOW][2][LANES];
    struct dense_lanes lanes;
    struct solution solution[VECTOR_COUNT];
    uint32_t buffer_row[DENSE_WINDOW][2];
    const struct ivp *ivp;
    const struct parts *parts;
    const struct kernel *kernel;
    struct dense_step *step; /* [node]: of the part before it; the first rounds the initial state */
    struct taylor_lanes *taylor; /* NULL if the parts have polynomials */
};

/* ---- setup ---- */

/* Returns the smallest weight of a step's own error. */
static double weigh_steps(struct dense *d)
{
    const struct parts *p = d->parts;
    const struct force_parts *force = p->force;
    double least = INFINITY;
    for (size_t n = 0, start = 0, steps = 0; n <= p->count; n++) {
        struct dense_step *s = &d->step[n];
        s->is_dense = n > 0 && p->part[n - 1].is_dense;
        double growth = s->is_dense ? ROW_NORM * DENSE_GROWTH : ROW_NORM;
        s->own = ROW_NORM * fmax(n > 0 ? p->cross[n - 1] : 0, p->target / 4);
        s->drive = growth * p->node[n];
        s->drive_q = growth * p->node_q[n];
        s->drive_factor = parts_drive_factor(steps);
        s->least_size = force != NULL ? fmin(1, fmax(d->ivp->start_size, force->size[n])) : 1;
        if (force != NULL && n > 0) {
            s->force_own = ROW_NORM * force->own[n - 1];
            s->force_drive = growth * force->drive[n - 1];
            d->step[start].force_drive += s->is_dense ? 0 : s->force_drive;
        }
        if (s->is_dense)
            continue;
        least = n > 0 ? fmin(least, s->own) : least;
        start = n;
        steps++;
    }
    return least;
}

/* Whether the errors of the drive are so far below the tolerance that no verdict depends on them.
 */
static bool is_drive_negligible(const struct dense *d)
{
    const double q = fmax(fabs(d->ivp->grid.q_min), fabs(d->ivp->grid.q_max));
    for (size_t n = 0; n <= d->parts->count; n++) {
        const struct dense_step *s = &d->step[n];
        if (!s->is_dense && !(s->drive + q * s->drive_q <= NEGLIGIBLE * d->ivp->tolerance))
            return false;
    }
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
    for (size_t i = 0; i < o->probe_count; i++) {
        const struct probe *probe = &o->probe[i];
        if (probe->vector != vector)
            continue;
        size_t node = d->parts->record[probe->record], quantity = outputs_only_quantity(o, i);
        s->row[node][probe->row] = (uint32_t)quantity;
        s->is_plain = s->is_plain && quantity < o->quantity_count;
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
    d->step = mem_alloc(parts->count + 1, sizeof *d->step);
    d->lanes.omega = parts->omega;
    d->lanes.rate = parts->rate;
    d->lanes.tolerance = ivp->tolerance;
    d->lanes.rounding_per_error = 8 * DBL_EPSILON * (parts->omega / parts->rate) / weigh_steps(d);
    d->lanes.has_one_ellipse = parts->force == NULL && is_drive_negligible(d);
    for (size_t r = 0; r < ivp->outputs.record_count; r++)
        d->step[parts->record[r]].is_output = true;
    d->step[0].is_output = true;
    for (size_t n = 1; n < parts->count; n++) /* dense output starts from the errors there */
        d->step[n].is_output |= d->step[n + 1].is_dense;
    if (parts->taylor_step != NULL)
        d->taylor = mem_alloc_aligned(64, sizeof *d->taylor);
    for (int v = 0; v < VECTOR_COUNT; v++)
        if (ivp->outputs.uses[v])
            assign_rows(d, (enum vector_kind)v);
    for (uint32_t i = 0; i < 2 * DENSE_WINDOW; i++)
        d->buffer_row[i / 2][i % 2] = i;
    return d;
}

void dense_destroy(struct dense *d)
{
    if (d == NULL)
        return;
    for (int v = 0; v < VECTOR_COUNT; v++)
        mem_free(d->solution[v].row);
    mem_free(d->taylor);
    mem_free(d->step);
    mem_free(d);
}

/* ---- one pass ---- */

/* The nodes [first, first + count) of a pass, or these entries of the list of steps. */
struct pass {
    struct dense *dense;
    const struct dense_points *points;
    const struct series_target *target; /* instead of the strip, or NULL */
    bool is_in_order;                   /* lane k is point k of the strip */
    size_t first, count;
    size_t record; /* the first one that is not before these nodes */
};

static void start_solution(const struct pass *pass, enum vector_kind vector)
{
    const struct dense_points *points = pass->points;
    struct solution *s = &pass->dense->solution[vector];
    double inverse = 1 / pass->dense->parts->omega;
    memset(&s->state, 0, sizeof s->state);
    memset(s->exponent, 0, sizeof s->exponent);
    s->has_exponents = false;
    for (size_t k = 0; k < points->count; k++) {
        bool is_given = vector == VECTOR_START;
        double z = is_given ? points->strip->start[0][points->at[k]] : vector == VECTOR_ONE;
        double dz = is_given ? points->strip->start[1][points->at[k]] : vector == VECTOR_TWO;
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

#define UNIT_MAX 0x1p900 /* a larger unit may be clamped, or overflow in a product */

/* `forced` is the size of the response to the forcing term. */
static void rescale_solution(struct solution *s, size_t lanes, double forced)
{
    for (size_t k = 0; k < lanes; k++) {
        const double own = fabs(s->state.z[k]) + fabs(s->state.p[k]), unit = s->state.unit[k];
        const double size = own + forced * unit;
        if (unit > UNIT_MAX && forced * unit > own) /* it sets in after a long decay */
            rescale_lane(s, k, ilogb(forced) + 1 - s->exponent[k]);
        else if ((size > DENSE_MODERATE || size < 1 / DENSE_MODERATE) && size > 0 &&
                 size <= DBL_MAX)
            rescale_lane(s, k, ilogb(size) + 1);
    }
}

/* Evaluates the polynomials of `count` parts from `first` on. */
static void evaluate_parts(const struct pass *pass, const struct parts *all, const double *row,
                           size_t first, size_t count, double *out)
{
    const struct dense_points *points = pass->points;
    const struct kernel *kernel = pass->dense->kernel;
    const struct parts some = {.part = all->part + first,
                               .count = count,
                               .coef = all->coef,
                               .coef_count = all->coef_count};
    if (points->weight != NULL)
        kernel->propagate_each(&some, points->weight, points->x, points->count, out);
    else
        kernel->propagate(&some, row, points->x, points->count, out);
}

/* The initial time is reached by the identity. */
static void set_identity(struct dense *d)
{
    memset(d->column[0], 0, sizeof d->column[0]);
    for (size_t k = 0; k < LANES; k++) {
        d->matrix[0][0][k] = d->matrix[0][3][k] = 1;
        d->matrix[0][1][k] = d->matrix[0][2][k] = 0;
    }
}

/* The first window is the initial time alone. */
static void evaluate_window(const struct pass *pass, const struct workspace *w)
{
    struct dense *d = pass->dense;
    if (pass->first == 0) {
        set_identity(d);
        return;
    }
    if (d->taylor != NULL) {
        taylor_parts_kernel_for(d->kernel->isa)
            ->evaluate(d->parts, pass->first - 1, pass->count, d->taylor, d->matrix[0][0],
                       d->column[0][0]);
        return;
    }
    evaluate_parts(pass, d->parts, w->row, pass->first - 1, pass->count, d->matrix[0][0]);
    if (d->parts->force != NULL)
        evaluate_parts(pass, &d->parts->force->pairs, w->force_row, (pass->first - 1) / 2,
                       (pass->count + 1) / 2, d->column[0][0]);
}

static void store_probe(const struct pass *pass, const struct probe *probe, size_t n)
{
    const struct dense *d = pass->dense;
    const struct dense_points *points = pass->points;
    const struct quantity *quantity = d->ivp->outputs.quantity;
    const struct solution *s = &d->solution[probe->vector];
    for (size_t j = probe->first; j != NO_QUANTITY; j = quantity[j].next) {
        const struct lane_values from = {.value = d->value[n][probe->row],
                                         .error = d->error[n][probe->row],
                                         .exponent = s->has_exponents ? s->exponent : NULL};
        workspace_store(points->strip, j, quantity[j].kind, points->at, points->count, &from);
    }
}

static void store_buffers(const struct pass *pass, enum vector_kind vector)
{
    struct dense *d = pass->dense;
    const struct outputs *o = &d->ivp->outputs;
    const size_t *node = d->parts->record;
    for (size_t r = pass->record; r < o->record_count && node[r] < pass->first + pass->count; r++) {
        for (size_t i = o->of_record[r]; i != NO_PROBE; i = o->probe[i].next)
            if (o->probe[i].vector == vector)
                store_probe(pass, &o->probe[i], node[r] - pass->first);
    }
}

/* Copies the buffers of the records [pass->record, end) to the target, which has one time for each
 * record. Returns whether all values are finite. */
static bool deliver_buffers(const struct pass *pass, size_t end)
{
    const struct dense *d = pass->dense;
    const struct solution *s = &d->solution[VECTOR_START];
    const struct series_target *to = pass->target;
    const size_t *node = d->parts->record + pass->record, count = end - pass->record;
    bool are_finite = true;
    for (size_t j = 0; j < to->count; j++)
        for (size_t k = 0; k < pass->points->count; k++) {
            const struct shifted_series *series = &to->series[j];
            const size_t at = to->place[k] * to->times + pass->record;
            double value[DENSE_WINDOW], error[DENSE_WINDOW];
            for (size_t i = 0; i < count; i++) {
                value[i] = d->value[node[i] - pass->first][series->row][k];
                error[i] = d->error[node[i] - pass->first][series->row][k];
            }
            for (size_t i = 0; s->has_exponents && i < count; i++) {
                value[i] = ldexp(value[i], s->exponent[k]);
                error[i] = ldexp(error[i], s->exponent[k]);
            }
            are_finite &= d->kernel->output->deliver(value, error, series->sign, series->constant,
                                                     count, series->field + at,
                                                     series->errors != NULL ? series->errors + at
                                                                            : NULL) != 0;
        }
    return are_finite;
}

/* The size of the response to the forcing term so far. Until it sets in, its errors count. */
static double measure_forcing(const struct pass *pass)
{
    const struct dense_step *step = pass->dense->step + pass->first;
    const double size = pass->dense->parts->force->size[pass->first + pass->count - 1];
    double error = 0;
    for (size_t n = 0; size == 0 && n < pass->count; n++)
        error = fmax(error, step[n].force_own + step[n].force_drive);
    return size + error;
}

static void advance_solution(const struct pass *pass, enum vector_kind vector)
{
    struct dense *d = pass->dense;
    struct solution *s = &d->solution[vector];
    const struct strip *strip = pass->points->strip;
    bool is_forced = parts_force(d->parts, vector);
    const struct dense_kernel *kernel = dense_kernel_for(d->kernel->isa);
    const double forced = is_forced ? measure_forcing(pass) : 0;
    if (!kernel->is_moderate(&s->state, d->lanes.count, forced))
        rescale_solution(s, d->lanes.count, forced);
    bool is_direct = pass->target == NULL && pass->is_in_order && s->is_plain && !s->has_exponents;
    const struct dense_window window = {
        .count = pass->count,
        .step = d->step + pass->first,
        .matrix = d->matrix[0][0],
        .column = is_forced ? d->column[0][0] : NULL,
        .row = (const uint32_t(*)[2])(is_direct ? s->row + pass->first : d->buffer_row),
        .value = is_direct ? strip->value : d->value[0][0],
        .error = is_direct ? strip->error : d->error[0][0],
        .stride = is_direct ? strip->stride : LANES,
        .p_unit = d->parts->omega};
    kernel->advance(&window, &s->state, &d->lanes);
    if (!is_direct && pass->target == NULL)
        store_buffers(pass, vector);
}

/* Stores the results in the target if there is one, and returns false if that fails. */
static bool run_pass(struct dense *d, const struct workspace *w, const struct dense_points *points,
                     const struct series_target *target)
{
    const struct outputs *o = &d->ivp->outputs;
    struct pass pass = {d, points, target, .is_in_order = points->count == points->strip->count,
                        .count = 1};
    for (size_t k = 0; k < points->count; k++)
        pass.is_in_order = pass.is_in_order && points->at[k] == k;
    for (int v = 0; v < VECTOR_COUNT; v++)
        if (o->uses[v])
            start_solution(&pass, (enum vector_kind)v);
    while (pass.count > 0) {
        cancel_poll();
        evaluate_window(&pass, w);
        for (int v = 0; v < VECTOR_COUNT; v++)
            if (o->uses[v])
                advance_solution(&pass, (enum vector_kind)v);
        size_t end = pass.record;
        while (end < o->record_count && d->parts->record[end] < pass.first + pass.count)
            end++;
        if (target != NULL && !deliver_buffers(&pass, end))
            return false;
        pass.record = end;
        pass.first += pass.count;
        size_t left = d->parts->count + 1 - pass.first;
        pass.count = left < DENSE_WINDOW ? left : DENSE_WINDOW;
    }
    return true;
}

/* ---- solving ---- */

static void load_taylor_lanes(struct taylor_lanes *to, const struct dense_points *points)
{
    to->count = points->count;
    to->step = NULL;
    memcpy(to->a, points->a, sizeof to->a);
    for (size_t k = 0; k < LANES; k++)
        to->q[k] = points->q[k < points->count ? k : 0];
}

static bool needs_kappa(const struct dense_lanes *lanes)
{
    bool is_needed = false;
    for (size_t k = 0; k < lanes->count; k++)
        is_needed |= lanes->may_be_limited[k] != 0;
    return is_needed;
}

/* Solves the points into the strip's target, and returns whether that was possible. Taylor parts
 * have no finer level, so they always get the whole strip. */
static bool solve_into_target(struct dense *d, const struct workspace *w,
                              const struct dense_points *points)
{
    const struct series_target *target = points->strip->target;
    return target != NULL && d->taylor != NULL && run_pass(d, w, points, target);
}

/* Kappa is computed at once if the last points needed it, and else in a second pass if it may
 * decide. The results are the same. */
void dense_solve(struct dense *d, const struct workspace *w, const struct dense_points *points,
                 unsigned char is_inaccurate[LANES])
{
    struct dense_lanes *lanes = &d->lanes;
    struct strip *strip = points->strip;
    lanes->count = points->count;
    for (size_t k = 0; k < points->count; k++) {
        lanes->q_size[k] = fabs(points->q[k]);
        lanes->slope[k] = lanes->omega / ivp_omega(d->ivp, points->a[k], points->q[k]);
        lanes->is_inaccurate[k] = lanes->may_be_limited[k] = lanes->is_limited[k] = 0;
    }
    if (d->taylor != NULL)
        load_taylor_lanes(d->taylor, points);
    strip->is_stored = solve_into_target(d, w, points);
    if (!strip->is_stored)
        run_pass(d, w, points, NULL);
    const bool lacks_kappa = needs_kappa(lanes) && !lanes->computes_kappa;
    lanes->computes_kappa = needs_kappa(lanes);
    if (lacks_kappa)
        run_pass(d, w, points, strip->is_stored ? strip->target : NULL);
    /* Where the forcing term cancels the solution, kappa does not show the loss. */
    bool is_final_if_forced = points->is_finest && d->parts->force != NULL;
    for (size_t k = 0; k < points->count; k++) {
        is_inaccurate[k] = lanes->is_inaccurate[k] != 0;
        strip->limited[points->at[k]] = (lanes->may_be_limited[k] && lanes->is_limited[k]) ||
                                        (is_final_if_forced && is_inaccurate[k]);
    }
}
