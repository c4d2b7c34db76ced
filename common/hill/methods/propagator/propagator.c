/* Where the parts end. What a part looks like inside is in fill.c. */
#include "common/hill/methods/propagator/propagator.h"

#include "common/hill/methods/propagator/internal.h"
#include <float.h>
#include <math.h>
#include <string.h>

#define CELLS 64 /* resolution at which lengths of parts follow w */

/* Of the tolerance, for the targets of all parts together. Errors are a few times their sum. */
#define SHARE_OF_ALL 0.1

/* A step with samples has at most this phase, since a longer one raises the degrees of them all. */
static constexpr double SAMPLED_REACH = 1;

/* The rounding errors of a step grow with the number of its samples. */
static constexpr size_t SAMPLES_MAX = 128;

struct curve_bounds bounds_over(const struct drive *d, double t0, double t1)
{
    struct curve_bounds b;
    drive_bounds(&d->w, t0, t1, 0, &b.w, &b.w_error);
    drive_bounds(&d->u, t0, t1, 0, &b.u, &b.u_error);
    drive_bounds(&d->v, t0, t1, 1, &b.v, &b.v_error);
    drive_bounds(&d->damping, t0, t1, 0, &b.d, &b.d_error);
    b.w_error += d->q_error * b.w;
    b.v_error += d->a_error * b.v;
    return b;
}

static double largest(double a, double b)
{
    return fmax(fabs(a), fabs(b));
}

double bound_rate(const struct drive *d, const struct grid *g, double t0, double t1)
{
    double a = largest(g->a_min, g->a_max), q = largest(g->q_min, g->q_max);
    struct curve_bounds b = bounds_over(d, t0, t1);
    return sqrt(b.u + a * b.v + q * b.w) + b.d;
}

static bool has_joint(const struct drive *d, double t0, double t1)
{
    const struct curve *const curves[] = {&d->w, &d->u, &d->v, &d->damping};
    for (size_t i = 0; i < sizeof curves / sizeof(struct curve *); i++)
        if (curves[i]->count > 0 && curves[i]->segments[curve_find(curves[i], t0, 0)].t1 <= t1)
            return true;
    return false;
}

/* Integral of sqrt(max |K|) over each cell of [t0, t1]; returns the sum. */
static double measure(const struct drive *d, const struct grid *g, double t0, double t1,
                      double cell[CELLS])
{
    const bool varies = has_joint(d, t0, t1);
    const double rate = varies ? 0 : bound_rate(d, g, t0, t1);
    double sum = 0;
    for (int i = 0; i < CELLS; i++) {
        double from = t0 + (t1 - t0) / CELLS * i, to = t0 + (t1 - t0) / CELLS * (i + 1);
        cell[i] = (to - from) * (varies ? bound_rate(d, g, from, to) : rate);
        sum += cell[i];
    }
    return sum;
}

static double parts_needed(double sum, double reach)
{
    double n = ceil(sum / reach);
    return n < 1 ? 1 : n;
}

static void add_part(struct parts *p, size_t *cap, double t0, double t1)
{
    MEM_RESERVE(p->part, *cap, p->count + 1);
    p->part[p->count++] = (struct part){.t0 = t0, .t1 = t1};
}

/* Cuts [t0, t1] where the integral passes equal shares. */
static int cut_interval(struct parts *p, size_t *cap, const struct drive *d, const struct grid *g,
                        double t0, double t1, size_t count_max)
{
    double cell[CELLS], sum = measure(d, g, t0, t1, cell), passed = 0, t = t0;
    double n = parts_needed(sum, p->reach), k = 1;
    if (!(n + (double)p->count <= (double)count_max))
        return -1;
    for (int i = 0; i < CELLS && k < n; i++) {
        for (; k < n && passed + cell[i] > sum / n * k; k++) {
            double end = t0 + (t1 - t0) / CELLS * (i + (sum / n * k - passed) / cell[i]);
            if (end > t && end < t1) {
                add_part(p, cap, t, end);
                t = end;
            }
        }
        passed += cell[i];
    }
    add_part(p, cap, t, t1);
    return 0;
}

/* Too many parts: a long or fast job, or a drive that all but blows up somewhere. */
static int refuse_cut(const struct drive *d, struct err *err)
{
    const struct segment *worst = d->w.segments;
    for (size_t k = 1; k < d->w.count; k++)
        if (d->w.segments[k].bound > worst->bound)
            worst = &d->w.segments[k];
    err_set(err, ERR_JOB_REFUSED,
            "the solution oscillates or grows too fast: it would need more than %d time steps, and "
            "the drive reaches %.3g near t = %.6g",
            PARTS_MAX, worst->bound, worst->t0);
    return err_hint(err, "reduce the ranges of the parameters, or shorten the time span");
}

/* Returns the length of the longest step that may have samples. */
static double limit_sampled_step(const struct drive *d, const struct grid *g, double from,
                                 const double *record, size_t record_count)
{
    return record_count > 0 ? SAMPLED_REACH / bound_rate(d, g, from, record[record_count - 1]) : 0;
}

static int cut(struct parts *p, const struct drive *d, const struct grid *g, double from,
               const double *record, size_t record_count, struct err *err)
{
    const double longest =
        p->sample_target > 0 ? limit_sampled_step(d, g, from, record, record_count) : 0;
    size_t cap = 0, in_step = 0; /* the parts of the last step, if it may have samples */
    double t = from;
    for (size_t k = 0; k < record_count; k++) {
        if (in_step > 0 && in_step < SAMPLES_MAX &&
            record[k] - p->part[p->count - 1].t0 <= longest) {
            p->part[p->count - 1].is_sample = true;
            add_part(p, &cap, p->part[p->count - 1].t0, record[k]);
            in_step++;
        } else if (record[k] > t) {
            in_step = record[k] - t <= longest;
            if (in_step > 0)
                add_part(p, &cap, t, record[k]);
            else if (cut_interval(p, &cap, d, g, t, record[k], PARTS_MAX + k) != 0)
                return refuse_cut(d, err);
        }
        t = record[k];
        p->record[k] = p->count;
    }
    return 0;
}

/* The smallest power of two that is at least x; x = 0 gives 1. */
static double power_of_two(double x)
{
    int exponent;
    double fraction = frexp(x, &exponent);
    return x == 0 ? 1 : ldexp(1, fraction == 0.5 ? exponent - 1 : exponent);
}

static void centre(struct parts *p, const struct grid *g, struct frame *f)
{
    p->a0 = 0.5 * g->a_min + 0.5 * g->a_max;
    p->q0 = 0.5 * g->q_min + 0.5 * g->q_max;
    f->a_radius = fmax(g->a_max - p->a0, p->a0 - g->a_min);
    f->q_radius = fmax(g->q_max - p->q0, p->q0 - g->q_min);
    f->a_scale = power_of_two(f->a_radius);
    f->q_scale = power_of_two(f->q_radius);
    p->a_inverse = 1 / f->a_scale;
    p->q_inverse = 1 / f->q_scale;
    f->a_most = largest(g->a_min, g->a_max);
}

/* Sets the frame, and the units of a plan that has its reach and its target. */
static void choose_units(struct parts *p, const struct drive *d, const struct grid *g, double from,
                         double last, struct frame *f)
{
    *f = (struct frame){.drive = d};
    centre(p, g, f);
    double slowest = last > from ? 1 / (last - from) : 1;
    p->omega = power_of_two(fmax(
        slowest, sqrt(drive_stiffness(d, f->a_most, largest(g->q_min, g->q_max), from, last))));
    p->rate = fmin(p->omega, power_of_two(fmax(1, slowest)));
    /* A part multiplies by less than e^reach times a few; states are kept between 2^-300 and 2^300.
     */
    p->every = (size_t)(200 / (p->reach + 3));
}

static int build_parts(const struct drive *d, const struct grid *g, double from, const double *record,
                 size_t record_count, struct parts_accuracy accuracy, struct parts **out,
                 struct err *err)
{
    struct frame f;
    struct parts *p = mem_alloc(1, sizeof *p);
    *p = (struct parts){
        .reach = accuracy.reach, .target = accuracy.target, .sample_target = accuracy.sample_target};
    p->record = mem_alloc(record_count + 1, sizeof *p->record);
    choose_units(p, d, g, from, record_count > 0 ? record[record_count - 1] : from, &f);
    if (cut(p, d, g, from, record, record_count, err) != 0 || parts_fill(p, &f, err) != 0) {
        parts_destroy(p);
        return -1;
    }
    *out = p;
    return 0;
}

int parts_create(const struct drive *d, const struct grid *g, double from, const double *record,
                 size_t record_count, double reach, double target, struct parts **out,
                 struct err *err)
{
    const struct parts_accuracy accuracy = {.reach = reach, .target = target};
    return build_parts(d, g, from, record, record_count, accuracy, out, err);
}

int parts_create_for(const struct ivp *ivp, struct parts_accuracy accuracy, struct parts **out,
                     struct err *err)
{
    const struct outputs *o = &ivp->outputs;
    return build_parts(ivp->drive, &ivp->grid, ivp->from, o->record, o->record_count, accuracy, out,
                       err);
}

void parts_destroy(struct parts *p)
{
    if (p == NULL)
        return;
    mem_free(p->part);
    mem_free(p->coef_block);
    mem_free(p->record);
    mem_free(p->cross);
    mem_free(p->node);
    mem_free(p->node_q);
    mem_free(p);
}

/* The first `done` parts need so many coefficients. Doubling would waste much memory on a long
 * span, so its total is extrapolated. */
static size_t choose_capacity(const struct parts *p, size_t done, size_t needed)
{
    enum { SAMPLE_MIN = 1024 };
    if (done < SAMPLE_MIN || done > p->count)
        return 2 * needed;
    return needed + (p->count - done) * (needed / done + needed / done / 8 + 1);
}

/* The block is resized in place where possible, so that its coefficients are never held twice. */
static void reserve_coefficients(struct parts *p, size_t capacity)
{
    enum { ALIGNMENT = 64 };
    const size_t before = p->coef != NULL ? (size_t)((char *)p->coef - (char *)p->coef_block) : 0;
    char *block = mem_resize(p->coef_block, capacity + ALIGNMENT / sizeof(double), sizeof(double));
    const size_t offset = -(uintptr_t)block % ALIGNMENT;
    if (offset != before)
        memmove(block + offset, block + before, p->coef_count * sizeof(double));
    p->coef_block = block;
    p->coef = (double *)(void *)(block + offset);
    p->coef_cap = capacity;
}

double *parts_room(struct parts *p, struct part *part)
{
    size_t count = 0;
    for (int block = 0; block <= part->na / 2; block++)
        count += part_block_size(part, block);
    part->width = PART_BLOCK * (uint32_t)(part->na / 2 + 1);
    part->size = (uint32_t)count;
    if (p->coef_count + count > p->coef_cap)
        reserve_coefficients(
            p, choose_capacity(p, (size_t)(part - p->part) + 1, p->coef_count + count));
    part->coef = p->coef_count;
    part->row = p->row_count;
    p->coef_count += count;
    p->row_count += part->width;
    return memset(p->coef + part->coef, 0, count * sizeof(double));
}

void parts_weights(const struct parts *p, double q, double *weight)
{
    double y = (q - p->q0) * p->q_inverse;
    weight[0] = 1;
    for (int j = 1; j < PARTS_WEIGHTS; j++)
        weight[j] = weight[j - 1] * y;
}

void parts_weights_each(const struct parts *p, const double *q, double *weight)
{
    double y[LANES];
    int degree = 1;
    for (size_t n = 0; n < p->count; n++)
        degree = p->part[n].nq > degree ? p->part[n].nq : degree;
    for (size_t k = 0; k < LANES; k++) {
        weight[k] = 1;
        weight[LANES + k] = y[k] = (q[k] - p->q0) * p->q_inverse;
    }
    for (int j = 2; j <= degree; j++) {
        const double *last = weight + (j - 1) * LANES;
        double *next = weight + j * LANES;
        for (size_t k = 0; k < LANES; k++)
            next[k] = last[k] * y[k];
    }
}

double parts_operations(const struct parts *p)
{
    double sum = 0;
    for (size_t n = 0; n < p->count; n++)
        sum += 4 * p->part[n].na + 20;
    return sum;
}

/* cosh without libm: enough terms for what is asked here. */
static double growth(double x)
{
    double term = 1, sum = 1;
    for (int k = 1; k < 60; k++) {
        term *= x * x / ((2.0 * k) * (2.0 * k - 1));
        sum += term;
    }
    return sum;
}

/* Degree of a Chebyshev series of cosh(sqrt(X)), X over an interval of length 2 r. */
static int degree(double r, double target)
{
    double term = 2;
    int n = 0;
    while (term > target && n < 60) {
        n++;
        term *= r / 2 / ((2.0 * n) * (2.0 * n - 1));
    }
    return n;
}

/* Adds, for each of n reaches, the number of parts, and finds the longest of them by that measure.
 * Returns the number of intervals between output times that are short enough for samples. */
static double count_parts(const struct drive *d, const struct grid *g, double from,
                          const double *record, size_t record_count, size_t n, const double *reach,
                          double *parts, double *longest)
{
    const double sampled = limit_sampled_step(d, g, from, record, record_count);
    double cell[CELLS], t = from, samples = 0;
    for (size_t k = 0; k < record_count; k++) {
        if (!(record[k] > t))
            continue;
        const bool is_short = record[k] - t <= sampled;
        const double sum = is_short ? SAMPLED_REACH * (record[k] - t) / sampled
                                    : measure(d, g, t, record[k], cell);
        samples += is_short;
        for (size_t i = 0; i < n; i++) {
            double needed = parts_needed(sum, reach[i]);
            parts[i] += needed;
            longest[i] = fmax(longest[i], sum / needed);
        }
        t = record[k];
    }
    return samples;
}

double parts_estimate(const struct drive *d, const struct grid *g, double from,
                      const double *record, size_t record_count, double reach)
{
    double parts = 0, longest = 0;
    count_parts(d, g, from, record, record_count, 1, &reach, &parts, &longest);
    return parts;
}

double parts_target(double tolerance, double share, double count)
{
    return fmax(tolerance * fmin(share, SHARE_OF_ALL / count), PARTS_FINEST);
}

struct subdivision parts_subdivide(const struct drive *d, const struct grid *g, double from,
                                   const double *record, size_t record_count, double tolerance)
{
    enum { CHOICES = 8 };
    static const double reach[CHOICES] = {2, 2.5, 3, 4, 5, 6, 8, 10};
    double parts[CHOICES] = {0}, longest[CHOICES] = {0}, best_cost = INFINITY;
    const double samples =
        count_parts(d, g, from, record, record_count, CHOICES, reach, parts, longest);
    struct subdivision best = {reach[0], parts[0], samples, 0};
    for (size_t c = 0; c < CHOICES; c++) {
        /* Rounding grows with the terms of the series; it may have a part of the tolerance. */
        if (c > 0 && 32 * DBL_EPSILON * growth(reach[c]) > 0.1 * tolerance)
            break;
        double n = degree(longest[c] * longest[c], parts_target(tolerance, 1e-3, parts[c]));
        double terms = g->a_min < g->a_max && g->q_min < g->q_max ? n * n / 2 : n;
        double setup = (longest[c] / 3 + 1) * terms * (800 + terms);
        double cost = parts[c] * ((4 * n + 20) * g->points + setup);
        if (cost < best_cost) {
            best_cost = cost;
            best = (struct subdivision){reach[c], parts[c], samples, parts[c] * (4 * n + 20)};
        }
    }
    return best;
}
