/* See legs.h. */
#include "common/solver/plan/legs.h"

#include "common/base/buf.h"
#include "common/solver/course/course.h"
#include "common/solver/drive/powers.h"
#include "common/solver/plan/solver.h"
#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define REACH     2.0 /* radians of a leg, at most */
#define ORDER     28  /* of z */
#define LEGS_MOST 4096
#define LACK      1e-3 /* of the tolerance: what a coefficient's series may lack */

/* The coefficients of the equation. */
enum coefficient { OF_U, OF_V, OF_W, OF_DAMPING, OF_FORCE, COEFFICIENTS = OF_FORCE + FORCES };

struct leg {
    double length;
    int terms[COEFFICIENTS];                  /* 0: the curve is 0 */
    double power[COEFFICIENTS][POWERS_TERMS]; /* of the share of the way */
    double w_error;
};

struct legs {
    struct slice_plan *nodes; /* z and z' at them */
    const struct outputs *outputs;
    double tolerance;
    double *time; /* [count + 1] */
    struct leg *leg;
    size_t count;
};

/* ---- where legs end ---- */

static const struct curve *curve_of(const struct drive *d, enum coefficient which)
{
    switch (which) {
    case OF_U:
        return &d->u;
    case OF_V:
        return &d->v;
    case OF_W:
        return &d->w;
    case OF_DAMPING:
        return &d->damping;
    default:
        return &d->force[which - OF_FORCE];
    }
}

/* The first joint of any curve after t, or `to`. */
static double next_joint(const struct drive *d, double t, double to)
{
    for (int i = 0; i < COEFFICIENTS; i++) {
        const struct curve *c = curve_of(d, (enum coefficient)i);
        if (c->count > 0)
            to = fmin(to, c->segments[curve_find(c, t, 0)].t1);
    }
    return to;
}

static double largest(const double *x, size_t count)
{
    double most = 0;
    for (size_t i = 0; i < count; i++)
        most = fmax(most, fabs(x[i]));
    return most;
}

/* Returns owned, *count + 1 of them; NULL: too many. */
static double *find_nodes(const struct sweep_spec *spec, const struct drive *d, double to,
                          size_t *count)
{
    double a = largest(spec->a, spec->a_count), q = largest(spec->q, spec->q_count);
    double *time = mem_alloc(LEGS_MOST + 1, sizeof *time), t = spec->times[0], most, unused;
    *count = 0;
    time[0] = t;
    while (t < to) {
        double joint = next_joint(d, t, to), from = t;
        drive_bounds(&d->damping, t, joint, 0, &most, &unused);
        double turns = (joint - t) * (sqrt(drive_stiffness(d, a, q, t, joint)) + most) / REACH;
        double legs = fmax(1, ceil(turns));
        if (!(joint > t) || !(legs + (double)*count <= LEGS_MOST)) {
            mem_free(time);
            return NULL;
        }
        for (double i = 1; i <= legs; i++)
            time[++*count] = i < legs ? from + (joint - from) * i / legs : joint;
        t = joint;
    }
    return time;
}

static void expand_leg(const struct legs *l, const struct drive *d, const struct chebyshev *at,
                       size_t n)
{
    struct leg *leg = &l->leg[n];
    double from = l->time[n], to = l->time[n + 1], most, error;
    leg->length = to - from;
    for (int i = 0; i < COEFFICIENTS; i++) {
        const struct curve *c = curve_of(d, (enum coefficient)i);
        drive_bounds(c, from, to, 0, &most, &error);
        leg->w_error = i == OF_W ? error : leg->w_error;
        leg->terms[i] = c->count == 0 ? 0
                                      : powers_make(c, at, from, to, to - from,
                                                    fmax(LACK * l->tolerance, DBL_EPSILON) * most,
                                                    leg->power[i]);
    }
    if (d->v.count == 0) { /* it is 1 */
        leg->terms[OF_V] = 1;
        leg->power[OF_V][0] = 1;
    }
}

static void expand_legs(struct legs *l, const struct drive *d)
{
    struct chebyshev at;
    chebyshev_init(&at, POWERS_TERMS);
    for (size_t n = 0; n < l->count; n++)
        expand_leg(l, d, &at, n);
}

/* ---- life ---- */

static int create_nodes(const struct reducer_problem *problem, struct legs *l, struct err *err)
{
    struct formula *z = formula_of_solution(SOLUTION_z, EXPR_EACH_TIME);
    struct formula *dz = formula_of_solution(SOLUTION_dz, EXPR_EACH_TIME);
    const struct output_formula outputs[] = {{"z", z}, {"dz", dz}};
    struct sweep_spec nodes = *problem->spec;
    nodes.times = l->time;
    nodes.time_count = l->count + 1;
    nodes.outputs = outputs;
    nodes.output_count = 2;
    nodes.method = SWEEP_POINT;
    int rc = slice_plan_create(&nodes, &l->nodes, err);
    formula_destroy(z);
    formula_destroy(dz);
    return rc;
}

static void destroy_legs(void *shared)
{
    struct legs *l = shared;
    slice_plan_destroy(l->nodes);
    mem_free(l->time);
    mem_free(l->leg);
    mem_free(l);
}

static int set_up(const struct reducer_problem *problem, void **shared, struct err *err)
{
    const struct sweep_spec *spec = problem->spec;
    const struct drive *drive = problem->ivp->drive;
    const struct outputs *outputs = &problem->ivp->outputs;
    if (!spec_has_coefficients(spec) || spec->y_count == 0)
        return 0;
    struct legs *l = mem_alloc(1, sizeof *l);
    double to = course_end(outputs);
    l->outputs = outputs;
    l->tolerance = spec->tolerance;
    if (to <= drive->t1)
        l->time = find_nodes(spec, drive, to, &l->count);
    if (l->time == NULL) {
        err_set(err, ERR_JOB_REFUSED,
                "outputs such as max(z) cannot be computed for this job, because %s",
                to > drive->t1 ? "they need times beyond the time span of the drive, w.t"
                               : "z has too many oscillations");
        destroy_legs(l);
        return err_hint(err, to > drive->t1
                                 ? "extend w.t to cover z.t, and remove the period"
                                 : "shorten the time span z.t, or use smaller parameter values");
    }
    if (create_nodes(problem, l, err) != 0) {
        destroy_legs(l);
        return -1;
    }
    l->leg = mem_alloc(l->count, sizeof *l->leg);
    expand_legs(l, drive);
    *shared = l;
    return 0;
}

static double predict_cost_ns(const void *shared)
{
    const struct legs *l = shared;
    const double leg_ns = 500, reduction_ns = 1000; /* measured on one core of a server */
    return (double)l->count * (leg_ns + reduction_ns * (double)l->outputs->reduction_count);
}

/* ---- a thread's work ---- */

struct legs_work {
    const struct legs *legs;
    struct solver *nodes;
    struct course *course;
    double *value[2]; /* z and z' of 32 points: [32][count + 1] */
    float *error[2];
    uint8_t status[LANES];
    double q[LANES], a[LANES], room[2 * LANES];
};

static void *create_workspace(const void *shared, enum isa isa)
{
    const struct legs *l = shared;
    struct legs_work *w = mem_alloc(1, sizeof *w);
    w->legs = l;
    w->nodes = solver_create(l->nodes, isa);
    w->course = course_create(l->outputs, l->tolerance);
    for (int i = 0; i < 2; i++) {
        w->value[i] = mem_alloc(LANES * (l->count + 1), sizeof *w->value[i]);
        w->error[i] = mem_alloc(LANES * (l->count + 1), sizeof *w->error[i]);
    }
    return w;
}

static void destroy_workspace(void *workspace)
{
    struct legs_work *w = workspace;
    solver_destroy(w->nodes);
    course_destroy(w->course);
    for (int i = 0; i < 2; i++) {
        mem_free(w->value[i]);
        mem_free(w->error[i]);
    }
    mem_free(w);
}

/* The coefficient of z, the damping and the force of a point on a leg, its length being 1. */
struct terms {
    double k[POWERS_TERMS], damping[POWERS_TERMS], force[ORDER + 1];
    int count, damped;
};

static void add_terms(double *sum, const struct leg *leg, enum coefficient which, double factor)
{
    for (int j = 0; j < leg->terms[which]; j++)
        sum[j] += factor * leg->power[which][j];
}

static struct terms terms_of(const struct leg *leg, double q, double a)
{
    struct terms t = {.damped = leg->terms[OF_DAMPING]};
    double square = leg->length * leg->length;
    const double factor[] = {[FORCE_ALONE] = 1, [FORCE_BY_A] = a, [FORCE_BY_Q] = q};
    add_terms(t.k, leg, OF_U, square);
    add_terms(t.k, leg, OF_V, square * a);
    add_terms(t.k, leg, OF_W, square * q);
    add_terms(t.damping, leg, OF_DAMPING, leg->length);
    for (int i = 0; i < FORCES; i++)
        add_terms(t.force, leg, (enum coefficient)(OF_FORCE + i), square * factor[i]);
    for (int i = OF_U; i <= OF_W; i++)
        t.count = leg->terms[i] > t.count ? leg->terms[i] : t.count;
    return t;
}

/* z = sum c_k s^k from z'' = -damping z' - k z + force. */
static void expand_z(const struct terms *t, double *c)
{
    for (int k = 0; k + 2 <= ORDER; k++) {
        double sum = t->force[k];
        for (int j = 0; j <= k && j < t->count; j++)
            sum -= t->k[j] * c[k - j];
        for (int j = 0; j <= k && j < t->damped; j++)
            sum -= t->damping[j] * (k + 1 - j) * c[k + 1 - j];
        c[k + 2] = sum / ((k + 1) * (k + 2));
    }
}

/* Powers of the share of a leg become powers of time, which is `length` for it. */
static void set_series(struct course_series *s, const double *c, int terms, double length,
                       double error)
{
    double scale = 1;
    for (int k = 0; k < terms; k++, scale /= length)
        s->c[k] = c[k] * scale;
    s->terms = terms;
    s->error = error;
}

/* A power of two: no bit changes, and powers of the time that a leg takes are doubles, however
 * short it is. */
static double unit_of(double length)
{
    int exponent;
    frexp(length, &exponent);
    return ldexp(1, exponent);
}

/* Leg n of point k: z and z' are off by no more on the way than at its ends together, by what one
 * makes of the other in that time. */
static void follow_leg(struct legs_work *w, size_t n, size_t k, double q, double a)
{
    const struct legs *l = w->legs;
    const struct leg *leg = &l->leg[n];
    const struct terms t = terms_of(leg, q, a);
    size_t at = k * (l->count + 1) + n;
    double c[ORDER + 1], d[ORDER], h = leg->length, off[2], size = 0;
    const double unit = unit_of(h), length = h / unit;
    struct stretch s = {.from = l->time[n] / unit, .length = length, .unit = unit};
    c[0] = w->value[0][at];
    c[1] = w->value[1][at] * h;
    expand_z(&t, c);
    for (int i = 0; i < ORDER; i++)
        d[i] = (i + 1) * c[i + 1] / h;
    for (int i = 0; i < 2; i++)
        off[i] = fmax((double)w->error[i][at], (double)w->error[i][at + 1]);
    for (int j = 0; j < t.count; j++)
        size += fabs(t.k[j]);
    double rest = fabs(c[ORDER]) + fabs(c[ORDER - 1]) +
                  LACK * l->tolerance * size * (fabs(c[0]) + fabs(c[1]));
    double z = off[0] + h * off[1] + rest;
    set_series(&s.z, c, ORDER + 1, length, z);
    set_series(&s.dz, d, ORDER, length, off[1] + (size * z + ORDER * rest) / h);
    set_series(&s.w, leg->power[OF_W], leg->terms[OF_W], length, leg->w_error);
    course_follow(w->course, k, &s);
}

/* What is known of reduction i of lane k goes to point `at` of the strip. */
static void put_reduction(const struct legs_work *w, struct strip *strip, size_t at, size_t k,
                          size_t i, int is_cut)
{
    size_t to = w->legs->outputs->reduction[i].quantity * strip->stride + at;
    if (is_cut)
        course_read_cut(w->course, k, i, &strip->value[to], &strip->error[to]);
    else
        course_read(w->course, k, i, &strip->value[to], &strip->error[to]);
    strip->limited[at] |= strip->error[to] == INFINITY && isfinite(strip->value[to]);
}

static void reduce_point(struct legs_work *w, struct strip *strip, size_t at, size_t k, double q,
                         double a)
{
    const struct legs *l = w->legs;
    size_t n = 0, first = k * (l->count + 1);
    course_start(w->course, k, w->a[k], w->q[k], l->time[0], w->value[0][first],
                 w->value[1][first]);
    for (; n < l->count && isfinite(w->value[0][first + n + 1]); n++)
        follow_leg(w, n, k, q, a);
    for (size_t i = 0; i < l->outputs->reduction_count; i++)
        put_reduction(w, strip, at, k, i, n < l->count);
}

static int reduce_points(void *workspace, struct reduction_batch *batch,
                         const struct progress *progress)
{
    struct legs_work *w = workspace;
    struct strip *strip = batch->strip;
    const uint16_t *at = batch->index;
    const size_t count = batch->count;
    const double *const label[] = {w->q, w->a}, *taken[2];
    for (size_t i = 0; i < count; i += LANES) {
        size_t n = count - i < LANES ? count - i : LANES;
        for (size_t k = 0; k < n; k++) {
            w->q[k] = batch->q[at[i + k]];
            w->a[k] = batch->a[at[i + k]];
        }
        solver_points(w->nodes, n, w->q, w->a, w->value, w->error, w->status, NULL, NULL);
        slice_plan_coefficients(w->legs->nodes, n, label, w->room, taken);
        for (size_t k = 0; k < n; k++) {
            reduce_point(w, strip, at[i + k], k, taken[0][k], taken[1][k]);
            strip->limited[at[i + k]] |= w->status[k] == POINT_LIMITED;
        }
        if (progress->yield != NULL && progress->yield(progress->arg, progress->done) != 0)
            return -1;
    }
    batch->count = 0;
    return 0;
}

const struct reducer legs_reducer = {
    .name = "power series between the states of the propagator",
    .is_complete = true,
    .setup = set_up,
    .destroy = destroy_legs,
    .point_cost_ns = predict_cost_ns,
    .workspace_create = create_workspace,
    .workspace_destroy = destroy_workspace,
    .reduce = reduce_points,
};
