/* The propagator of one part: the series is carried through the part by collocation steps, each
 * within one segment of every curve, then economised. */
#include "common/hill/methods/propagator/internal.h"

#include "common/base/arena.h"
#include "common/numeric/chebyshev.h"
#include "common/hill/methods/propagator/majorant.h"
#include "common/hill/methods/propagator/series.h"
#include <float.h>
#include <math.h>
#include <string.h>

#define STEP_REACH   3.0  /* sqrt(max |K|) * length that 16 points resolve to rounding */
#define STEP_REACH_8 0.6  /* the same for 8 points, where w is a cubic ... */
#define STEP_REACH_4 0.06 /* and for 4 ... */
/* ... that is nearly straight: n points integrate degrees below 2n, and a product of four cubics,
 * or of two, has more. What is left is 2e-10 bend^3, or 5e-4 bend^2. */
#define STEP_BEND_8 0.02
#define STEP_BEND_4 1e-7
#define ROUNDING    2.3  /* of one part, in units of 2^-53 and of the sum of its terms */
#define OF_TERMS    0.4  /* of a step's largest terms, which cancel, also where a and q are given */
#define SAFETY_W    2.0  /* |row| |state| between nodes against the mean of its neighbours */
#define UNIT        (0.5 * DBL_EPSILON)
#define STACK       32    /* 2^30 steps */
#define NEGLIGIBLE  1e-18 /* what a single step may drop */
#define UNEVEN      250.0 /* h^2 max |K| beyond which SERIES_DEGREE_MAX terms are not enough */

/* Curves of a higher degree allow 4 or 8 points if they stay bounded up to so many half steps from
 * the step, in the complex plane. They may grow by SMOOTH_GROWTH there. */
static constexpr double SMOOTH_RADIUS_4 = 80;
static constexpr double SMOOTH_RADIUS_8 = 10;
static constexpr double SMOOTH_GROWTH = 4;

/* Polynomials on their way to a part: of an entry, [j][i], T_i(x) y^j. */
typedef double entry_terms[SERIES_SIDE][SERIES_SIDE];

struct filler {
    struct parts *parts;
    const struct frame *frame;
    const struct series_kernel *kernel;
    struct gauss gauss4, gauss8, gauss16;
    struct series_work *work; /* not cleared: it is large, and mostly unused */
    /* The steps of a part so far, multiplied together in pairs as a binary counter is incremented:
     * the many short steps of an interpolated w meet as series of low degree. One more is scratch.
     */
    struct {
        struct series *series;
        struct series *product; /* with all entries before it, for samples */
        double t0, t1;
        int level; /* 2^level steps */
    } stack[STACK];
    int depth;
    int folded; /* the number of entries whose products are valid */
    double terms;                /* 1, and the other terms of all steps of the part at hand */
    entry_terms chebyshev[4];
};

/* Series are allocated on demand, since few jobs need many. */
static struct series *reserve_series(struct series **at)
{
    if (*at == NULL)
        *at = mem_resize(NULL, 1, sizeof **at); /* not cleared: it is large, and mostly unused */
    return *at;
}

/* The entry that is to come next. */
static struct series *scratch(struct filler *s)
{
    return reserve_series(&s->stack[s->depth].series);
}

/* A majorant by the integral of |K|, where a narrow peak of w makes the largest value say nothing:
 * the n-th term of the perturbation series is at most (h integral)^n / (n^n n!), for the gaps
 * between n moments have a product of (h / n)^n at most. That is less than (2 h integral)^n / (2n -
 * 1)!. */
static void bound_by_means(const struct parts *p, const struct frame *f, double drag, double t0,
                           double t1, struct majorant *m)
{
    const struct drive *d = f->drive;
    double square = (t1 - t0) * (t1 - t0), w = drive_mean(&d->w, t0, t1, 0);
    double u = drive_mean(&d->u, t0, t1, 0), v = drive_mean(&d->v, t0, t1, 1);
    double base = 2 * (u + fabs(p->a0) * v + fabs(p->q0) * w) + drag * drag;
    m->base = fmin(m->base, square * base);
    m->reach = fmin(m->reach, square * 2 * (f->a_radius * v + f->q_radius * w));
}

static struct majorant majorant(const struct parts *p, const struct frame *f,
                                const struct curve_bounds *b, double t0, double h)
{
    struct majorant m;
    double unit = h * p->omega, drag = 1 - h * b->d / 64;
    /* Damping: z = exp(-D/2) zeta, and zeta has no damping but the potential of d^2 / 4 (and d' /
     * 2). */
    m.base = h * h * (b->u + fabs(p->a0) * b->v + fabs(p->q0) * b->w + b->d * b->d);
    m.reach = h * h * (f->a_radius * b->v + f->q_radius * b->w);
    if (m.base + m.reach > UNEVEN)
        bound_by_means(p, f, b->d, t0, t0 + h, &m);
    m.factor = unit > 1 ? unit : 1 / unit;
    /* e^(h d) <= (1 - h d / 64)^-64 */
    drag = drag > 0.1 ? drag : 0.1;
    for (int i = 0; i < 6; i++)
        drag *= drag;
    m.factor /= drag;
    return m;
}

/* The curves at the points of one step. */
static int take_step(struct filler *s, const struct gauss *g, int n, double t0, double t1)
{
    const struct parts *p = s->parts;
    const struct drive *d = s->frame->drive;
    double w[GAUSS_MAX], u[GAUSS_MAX], v[GAUSS_MAX], drag[GAUSS_MAX];
    double k0[GAUSS_MAX], ka[GAUSS_MAX], kq[GAUSS_MAX];
    curve_at_points(&d->w, curve_find(&d->w, t0, 0), g, t0, t1, w);
    for (int l = 0; l < g->n; l++) {
        u[l] = 0;
        v[l] = 1;
    }
    if (d->u.count != 0)
        curve_at_points(&d->u, curve_find(&d->u, t0, 0), g, t0, t1, u);
    if (d->v.count != 0)
        curve_at_points(&d->v, curve_find(&d->v, t0, 0), g, t0, t1, v);
    if (d->damping.count != 0)
        curve_at_points(&d->damping, curve_find(&d->damping, t0, 0), g, t0, t1, drag);
    for (int l = 0; l < g->n; l++) {
        k0[l] = u[l] + p->a0 * v[l] + p->q0 * w[l];
        ka[l] = s->frame->a_radius > 0 ? s->frame->a_scale * v[l] : 0;
        kq[l] = s->frame->q_radius > 0 ? s->frame->q_scale * w[l] : 0;
    }
    const struct series_step step = {g, t1 - t0, p->omega, k0, ka, kq, d->damping.count != 0 ? drag : NULL};
    return s->kernel->step(scratch(s), s->work, &step, n);
}

/* Multiplies the last two entries of the stack; n is the part's degree. */
static void merge(struct filler *s, int n)
{
    int top = s->depth - 1;
    struct series *early = s->stack[top - 1].series, *late = s->stack[top].series;
    struct series *product = scratch(s);
    double t0 = s->stack[top - 1].t0, t1 = s->stack[top].t1;
    int own = early->n > late->n ? early->n : late->n;
    if (own < n) {
        struct curve_bounds b = bounds_over(s->frame->drive, t0, t1);
        struct majorant m = majorant(s->parts, s->frame, &b, t0, t1 - t0);
        int needed = majorant_find_degree(&m, NEGLIGIBLE, n, NULL);
        own = needed > own ? needed : own;
    }
    s->kernel->carry(product, own, late, early);
    s->stack[s->depth].series = late;
    s->stack[top].series = early;
    s->stack[top - 1].series = product;
    s->stack[top - 1].t1 = t1;
    s->stack[top - 1].level++;
    s->depth--;
    s->folded = s->folded < top - 1 ? s->folded : top - 1;
}

/* The step just taken, into stack[depth], becomes an entry. */
static void push(struct filler *s, double t0, double t1, int n)
{
    s->stack[s->depth].t0 = t0;
    s->stack[s->depth].t1 = t1;
    s->stack[s->depth].level = 0;
    s->depth++;
    while (s->depth > 1 && s->stack[s->depth - 1].level == s->stack[s->depth - 2].level)
        merge(s, n);
}

/* The end of the segment of c that holds the moments after t, if before `end`. */
static double joint(const struct curve *c, double t, double end, uint32_t *terms)
{
    if (c->count == 0)
        return end;
    const struct segment *s = &c->segments[curve_find(c, t, 0)];
    if (s->n > *terms)
        *terms = s->n;
    return s->t1 > t && s->t1 < end ? s->t1 : end;
}

/* What a cubic has beside a straight line around t. */
static double measure_bend(const struct curve *c, double t)
{
    double sum = 0;
    if (c->count == 0)
        return 0;
    const struct segment *at = &c->segments[curve_find(c, t, 0)];
    for (uint32_t k = 2; k < at->n; k++)
        sum += fabs(c->coef[at->at + k]);
    return sum;
}

/* The same of h^2 K, where all curves are cubics. */
static double bend(const struct filler *s, double t, double h)
{
    const struct frame *f = s->frame;
    const struct drive *d = f->drive;
    return h * h * (fabs(s->parts->q0) + f->q_radius) * measure_bend(&d->w, t) +
           h * h * (f->a_most * measure_bend(&d->v, t) + measure_bend(&d->u, t));
}

/* Whether the curves grow little in the complex plane, up to `radius` half steps from the step
 * [t, end]. The error of n Gauss points then falls as (2 radius)^(-2n) (Trefethen, Approximation
 * Theory and Approximation Practice, chapter 19). */
static bool is_smooth(const struct drive *d, double t, double end, double radius)
{
    const struct curve *const curves[] = {&d->w, &d->u, &d->v, &d->damping};
    for (size_t i = 0; i < sizeof curves / sizeof(struct curve *); i++) {
        if (curves[i]->count == 0)
            continue;
        const struct segment *at = &curves[i]->segments[curve_find(curves[i], t, 0)];
        const double beyond = 1 + radius * (end - t) / (at->t1 - at->t0);
        double size[GAUSS_MAX], sum = 0;
        for (uint32_t k = 0; k < at->n; k++)
            sum += size[k] = fabs(curves[i]->coef[at->at + k]);
        if (!(legendre_eval(size, (int)at->n, beyond) <= SMOOTH_GROWTH * sum))
            return false;
    }
    return true;
}

/* The cheapest rule that is exact to rounding over [t, end]. */
static const struct gauss *rule_for(const struct filler *s, uint32_t terms, double reach, double t,
                                    double end)
{
    if (terms > 4 && s->parts->sample_target > 0) { /* samples cut segments into slivers */
        if (reach <= STEP_REACH_4 && is_smooth(s->frame->drive, t, end, SMOOTH_RADIUS_4))
            return &s->gauss4;
        if (reach <= STEP_REACH_8 && is_smooth(s->frame->drive, t, end, SMOOTH_RADIUS_8))
            return &s->gauss8;
    }
    double bent = terms <= 4 ? bend(s, t + (end - t) / 2, end - t) : 0;
    if (terms <= 4 && reach <= STEP_REACH_4 && bent <= STEP_BEND_4)
        return &s->gauss4;
    return terms <= 4 && reach <= STEP_REACH_8 && bent <= STEP_BEND_8 ? &s->gauss8 : &s->gauss16;
}

/* Pushes the steps from t0 to t1; n is the part's degree. */
static int push_steps(struct filler *s, double t0, double t1, int n)
{
    const struct drive *d = s->frame->drive;
    double t = t0;
    while (t < t1) {
        uint32_t terms = 0;
        double end = joint(&d->w, t, t1, &terms);
        end = joint(&d->u, t, end, &terms);
        end = joint(&d->v, t, end, &terms);
        end = joint(&d->damping, t, end, &terms);
        struct curve_bounds b = bounds_over(d, t, end);
        struct majorant m = majorant(s->parts, s->frame, &b, t, end - t);
        double reach = sqrt(m.base + m.reach), steps = ceil(reach / STEP_REACH);
        if (!isfinite(steps))
            return -1; /* the bounds of the coefficients have overflowed */
        steps = steps < 1 ? 1 : steps;
        if (steps > 1)
            m = majorant(s->parts, s->frame, &b, t, (end - t) / steps);
        s->terms += steps * m.base / 2 * (1 + m.base / 12 * (1 + m.base / 30));
        int own = majorant_find_degree(&m, NEGLIGIBLE, n, NULL);
        const struct gauss *g = rule_for(s, terms, reach, t, end);
        double from = t;
        for (double k = 1; k <= steps; k++) {
            cancel_poll();
            double to = k < steps ? t + (end - t) / steps * k : end;
            if (take_step(s, g, own, from, to) != 0)
                return -1;
            push(s, from, to, n);
            from = to;
        }
        t = end;
    }
    return 0;
}

static const struct series *get_product(const struct filler *s, int entry)
{
    return entry == 0 ? s->stack[0].series : s->stack[entry].product;
}

/* Returns the product of all entries of the stack, to degree n. */
static const struct series *fold_stack(struct filler *s, int n)
{
    for (int i = s->folded > 1 ? s->folded : 1; i < s->depth; i++)
        s->kernel->carry(reserve_series(&s->stack[i].product), n, s->stack[i].series,
                         get_product(s, i - 1));
    s->folded = s->depth;
    return get_product(s, s->depth - 1);
}

/* Four entries up to a degree in all, and `nq` in q. */
struct polynomials {
    entry_terms *terms;
    int n, nq;
};

/* An entry of a series, which has the degree n, over |x| <= 1. */
static void expand_entry(const struct series *whole, int row, int column, int n, double x,
                         entry_terms out)
{
    for (int j = 0; j <= whole->q && j <= n; j++) {
        double c[SERIES_SIDE], scale = 1;
        for (int i = 0; i <= n - j; i++, scale *= x)
            c[i] = i + j <= whole->n ? whole->c[j][i][2 * row + column] * scale : 0;
        chebyshev_from_powers(c, n - j, out[j]);
    }
}

/* The degree in a at which the dropped Chebyshev terms stay within `allowed`; *dropped is their
 * sum. */
static int economise(const struct polynomials *p, double y, double allowed, double *dropped)
{
    int n = p->n, na = n;
    double sum[4] = {0};
    *dropped = 0;
    for (; na > 0; na--) {
        double most = 0;
        for (int e = 0; e < 4; e++) {
            double scale = 1;
            for (int j = 0; j <= n - na && j <= p->nq; j++, scale *= y)
                sum[e] += fabs(p->terms[e][j][na]) * scale;
            most = fmax(most, sum[e]);
        }
        if (most > allowed)
            break;
        *dropped = most;
    }
    return na;
}

/* The degree in q beyond which terms sum up to no more than `allowed`, whatever the entry; they are
 * bounded by the sums of all their terms. */
static int cut_degree(const struct polynomials *p, double y, double allowed, double *truncated)
{
    double sum[SERIES_SIDE], scale = 1;
    int nq = p->nq;
    *truncated = 0;
    for (int j = 0; j <= nq; j++, scale *= y) {
        sum[j] = 0;
        for (int e = 0; e < 4; e++)
            for (int i = 0; i <= p->n - j; i++)
                sum[j] += fabs(p->terms[e][j][i]) * scale;
    }
    for (; nq > 0; nq--) {
        if (*truncated + sum[nq] > allowed)
            break;
        *truncated += sum[nq];
    }
    return nq;
}

/* Writes the kept terms in powers of (a - a0) * a_inverse. Returns the largest sum of the terms of
 * an entry. */
static double pack(struct parts *to, struct part *part, const struct polynomials *p, double x,
                   double y)
{
    int n = part->degree = p->n;
    double *coef = parts_room(to, part), most = 0;
    size_t offset[SERIES_SIDE];
    part_find_offsets(part, offset);
    for (int e = 0; e < 4; e++) {
        double sum = 0, scale = 1;
        for (int j = 0; j <= part->nq; j++, scale *= y) {
            double c[SERIES_SIDE], power = 1;
            int top = n - j < part->na ? n - j : part->na;
            chebyshev_to_powers(p->terms[e][j], top, c);
            for (int i = 0; i <= top; i++, power *= x) {
                coef[offset[i] + (size_t)j * PART_BLOCK + (size_t)e] = power > 0 ? c[i] / power : 0;
                sum += fabs(c[i]) * scale;
            }
        }
        most = fmax(most, sum);
    }
    return most;
}

/* Roundings of part k, in units of 2^-53. Those of different steps half cancel, but not where K is
 * much the same in them. With dense output, short steps are often exactly the same. */
static double count_roundings(const struct parts *p, size_t k)
{
    if (p->sample_target > 0)
        return 2 * ROUNDING;
    return ROUNDING * fmax(0.75, fmin(1, 3.5 / sqrt((double)k + 1)));
}

/* Part k begins at the node `start`. */
static void weigh(struct filler *s, size_t start, size_t k, double error, double size)
{
    struct parts *p = s->parts;
    const struct curve_bounds b = bounds_over(s->frame->drive, p->part[k].t0, p->part[k].t1);
    const double h = p->part[k].t1 - p->part[k].t0;
    const double rest = h / p->omega * (b.u_error + s->frame->a_most * b.v_error) + h * b.d_error;
    const size_t ends[] = {k + 1, start};
    /* Each of four entries may be off by the error: the matrix is by twice as much. */
    p->cross[k] = 2 * error + count_roundings(p, k) * UNIT * fmax(size, OF_TERMS * s->terms);
    for (size_t i = 0; i < (p->part[k].is_sample ? 1 : 2); i++) {
        p->node[ends[i]] += SAFETY_W * 0.5 * rest;
        p->node_q[ends[i]] += SAFETY_W * 0.5 * h / p->omega * b.w_error;
    }
}

static double get_target(const struct parts *p, size_t k)
{
    return p->part[k].is_sample ? p->sample_target : p->target;
}

/* Sets and returns the degree of part k. Until the part is weighed, cross[k] holds its truncation
 * error. */
static int choose_degree(struct filler *s, size_t k)
{
    struct parts *p = s->parts;
    struct part *part = &p->part[k];
    const struct curve_bounds b = bounds_over(s->frame->drive, part->t0, part->t1);
    const struct majorant m = majorant(p, s->frame, &b, part->t0, part->t1 - part->t0);
    return part->degree =
               majorant_find_degree(&m, 0.25 * get_target(p, k), SERIES_DEGREE_MAX, &p->cross[k]);
}

static void fill_part(struct filler *s, size_t start, size_t k, const struct series *whole)
{
    struct parts *p = s->parts;
    const struct frame *f = s->frame;
    struct part *part = &p->part[k];
    const double x = f->a_radius / f->a_scale, y = f->q_radius / f->q_scale;
    const int n = part->degree;
    double dropped, truncated;
    struct polynomials matrix = {.terms = s->chebyshev, .n = n};
    for (int e = 0; e < 4; e++)
        expand_entry(whole, e / 2, e % 2, n, x, s->chebyshev[e]);
    s->chebyshev[0][0][0] += 1;
    s->chebyshev[3][0][0] += 1;
    matrix.nq = whole->q < n ? whole->q : n;
    part->na = economise(&matrix, y, 0.5 * get_target(p, k), &dropped);
    part->nq = cut_degree(&matrix, y, 0.125 * get_target(p, k), &truncated);
    weigh(s, start, k, p->cross[k] + dropped + truncated, pack(p, part, &matrix, x, y));
}

/* Fills the step that begins at the node *start, with its samples, and moves *start to its end. */
static int fill_step(struct filler *s, size_t *start, struct err *err)
{
    const struct part *part = s->parts->part;
    size_t last = *start;
    int n = choose_degree(s, last);
    while (part[last].is_sample) {
        const int next = choose_degree(s, ++last);
        n = next > n ? next : n;
    }
    s->depth = s->folded = 0;
    s->terms = 1;
    for (size_t k = *start; k <= last; k++) {
        if (push_steps(s, k > *start ? part[k - 1].t1 : part[k].t0, part[k].t1, n) != 0)
            return err_set(err, ERR_JOB_REFUSED,
                           "the coefficients of the equation are too large near t = %.9g",
                           part[k].t0);
        while (k == last && s->depth > 1)
            merge(s, n);
        fill_part(s, *start, k, fold_stack(s, n));
    }
    *start = last + 1;
    return 0;
}

static void allocate_weights(struct parts *p)
{
    const size_t count = p->count;
    p->cross = mem_alloc(count + 1, sizeof *p->cross);
    p->node = mem_alloc(count + 1, sizeof *p->node);
    p->node_q = mem_alloc(count + 1, sizeof *p->node_q);
    /* The initial conditions have round-off errors, too. */
    p->node[0] = 2 * DBL_EPSILON;
}

int parts_fill(struct parts *p, const struct frame *f, struct err *err)
{
    struct filler *s AUTO_FREE = mem_alloc(1, sizeof *s);
    int rc = 0;
    s->work = mem_resize(NULL, 1, sizeof *s->work);
    s->parts = p;
    s->frame = f;
    s->kernel = series_kernel_for(isa_default());
    gauss_init(&s->gauss4, 4);
    gauss_init(&s->gauss8, 8);
    gauss_init(&s->gauss16, 16);
    allocate_weights(p);
    for (size_t start = 0; rc == 0 && start < p->count;)
        rc = fill_step(s, &start, err);
    for (int i = 0; i < STACK; i++) {
        mem_free(s->stack[i].series);
        mem_free(s->stack[i].product);
    }
    mem_free(s->work);
    return rc;
}
