/* See phase.h: the stretches of a job, and what a point costs with them. */
#include "common/hill/methods/phase/internal.h"

#include "common/base/arena.h"
#include "common/base/search.h"
#include <float.h>
#include <math.h>
#include <stdatomic.h>
#include <string.h>

/* ---- atoms: between the joints of all curves, and output times ---- */

static size_t add_joints(const struct curve *c, double from, double last, double *at)
{
    size_t n = 0;
    for (size_t k = 0; k < c->count; k++)
        if (c->segments[k].t0 > from && c->segments[k].t0 < last)
            at[n++] = c->segments[k].t0;
    return n;
}

static void make_atoms(struct phase *p)
{
    const struct drive *d = p->drive;
    const struct outputs *o = &p->ivp->outputs;
    double from = p->ivp->from, last = p->ivp->last;
    size_t n = 0, count = d->w.count + d->u.count + d->v.count + d->damping.count;
    p->atom = mem_alloc(count + o->record_count + 2, sizeof *p->atom);
    p->atom[n++] = from;
    n += add_joints(&d->w, from, last, p->atom + n);
    n += add_joints(&d->u, from, last, p->atom + n);
    n += add_joints(&d->v, from, last, p->atom + n);
    n += add_joints(&d->damping, from, last, p->atom + n);
    for (size_t k = 0; k < o->record_count; k++)
        p->atom[n++] = o->record[k];
    qsort(p->atom, n, sizeof *p->atom, compare_doubles);
    size_t distinct = 1;
    for (size_t k = 1; k < n; k++)
        if (p->atom[k] > p->atom[distinct - 1])
            p->atom[distinct++] = p->atom[k];
}

#define SHORT_ATOM_ERROR 5e-12 /* at most, from differentiating its values (kernel.c) */

/* Whether output times cut the segments into so many atoms that those errors would add up to the
 * tolerance. All points would then be solved again, by Taylor series. */
static bool has_short_atoms(const struct ivp *ivp)
{
    enum { TIMES_PER_SEGMENT = 2 };
    const size_t times = ivp->outputs.record_count;
    const struct drive *d = ivp->drive;
    const size_t segments = d->w.count + d->u.count + d->v.count + d->damping.count;
    return ivp_has_many_times(ivp) && times > TIMES_PER_SEGMENT * segments &&
           (double)times * SHORT_ATOM_ERROR > ivp->tolerance;
}

/* ---- the tree ---- */

/* Atoms that shrink geometrically towards t = 0 would make the tree a thousand levels deep. */
enum { BY_TIME_LEVELS = 64 };

/* The joint that halves a span best: nearest to its middle in time, at deep levels by number. */
static size_t middle_of(const struct phase *p, size_t first, size_t last, int level)
{
    if (level >= BY_TIME_LEVELS)
        return first + (last - first) / 2;
    double middle = p->atom[first] + (p->atom[last] - p->atom[first]) / 2;
    size_t at = SEARCH_FIRST(first + 1, last - 1, i, p->atom[i] < middle);
    return at > first + 1 && middle - p->atom[at - 1] < p->atom[at] - middle ? at - 1 : at;
}

size_t phase_add_span(struct phase *p, const struct phase_span *span)
{
    MEM_RESERVE(p->span, p->span_cap, p->span_count + 1);
    size_t at = p->span_count++;
    struct phase_span *s = &p->span[at];
    *s = *span;
    s->child[0] = s->child[1] = PHASE_NONE;
    if (s->last - s->first == 1 && at < PHASE_PIECES) {
        s->coefficients = mem_alloc(1, sizeof *s->coefficients);
        phase_coefficients_read(p, s->t0, s->t1, s->coefficients);
    }
    return at;
}

struct fit_request {
    const struct phase *phase;
    const struct phase_span *span;
    struct phase_coefficients *result; /* owned; NULL where no polynomial fits */
};

static int fit_atoms(void *arg, struct err *err)
{
    struct fit_request *r = arg;
    struct phase_coefficients fit;
    (void)err;
    if (phase_coefficients_fit(r->phase, r->span->first, r->span->last, &fit))
        r->result = memcpy(mem_alloc(1, sizeof fit), &fit, sizeof fit);
    return 0;
}

const struct phase_coefficients *phase_fit_span(const struct phase *p, size_t span)
{
    struct phase_span *s = &p->span[span];
    struct phase_coefficients *known = atomic_load(&s->coefficients);
    if (known != NULL || atomic_load(&s->is_rough))
        return known;
    struct fit_request mine = {p, s, NULL};
    (void)arena_run_for(p, fit_atoms, &mine, NULL); /* fit_atoms cannot fail */
    atomic_store(&s->is_rough, mine.result == NULL);
    if (atomic_compare_exchange_strong(&s->coefficients, &known, mine.result))
        return mine.result;
    mem_free(mine.result); /* another thread was faster */
    return known;
}

static size_t add_tree(struct phase *p, size_t first, size_t last, int level)
{
    struct phase_span span = {
        .t0 = p->atom[first], .t1 = p->atom[last], .first = first, .last = last};
    size_t at = phase_add_span(p, &span);
    if (last - first > 1) {
        size_t middle = middle_of(p, first, last, level);
        size_t early = add_tree(p, first, middle, level + 1);
        size_t late = add_tree(p, middle, last, level + 1);
        p->span[at].child[0] = early;
        p->span[at].child[1] = late;
    }
    return at;
}

static void make_spans(struct phase *p)
{
    const struct outputs *o = &p->ivp->outputs;
    size_t from = 0;
    p->root = mem_alloc(o->record_count + 1, sizeof *p->root);
    for (size_t r = 0; r < o->record_count; r++) {
        size_t to = from;
        while (p->atom[to] < o->record[r])
            to++;
        p->root[r] = to > from ? add_tree(p, from, to, 0) : PHASE_NONE;
        from = to;
    }
}

/* ---- the drive ---- */

#define END_SHARE     0.15 /* of a segment */
#define END_ROUNDINGS (8 * DBL_EPSILON)

static bool is_near_end(const struct segment *s, double t)
{
    const double distance = fmin(t - s->t0, s->t1 - t);
    return distance > 0 && distance < END_SHARE * (s->t1 - s->t0);
}

/* The roundings of a long series add up near the ends of its segment. They cancel over the whole
 * segment, but not in a phase that starts or is read there. Returns owned segments that say so. */
static struct segment *weigh_segments(const struct ivp *ivp, const struct curve *c)
{
    const struct outputs *o = &ivp->outputs;
    enum { CUBIC_TERMS = 4 };
    struct segment *own = mem_alloc(c->count, sizeof *own);
    for (size_t k = 0, r = 0; k < c->count; k++) {
        bool is_read = is_near_end(&c->segments[k], ivp->from);
        own[k] = c->segments[k];
        for (; r < o->record_count && o->record[r] < own[k].t1; r++)
            is_read |= is_near_end(&own[k], o->record[r]);
        if (is_read && own[k].n > CUBIC_TERMS)
            own[k].error += END_ROUNDINGS * own[k].bound;
    }
    return own;
}

static void take_drive(struct phase *p)
{
    const struct drive *d = p->ivp->drive;
    p->own_drive = *d;
    p->own_drive.w.segments = weigh_segments(p->ivp, &d->w);
    p->own_drive.u.segments = weigh_segments(p->ivp, &d->u);
    p->own_drive.v.segments = weigh_segments(p->ivp, &d->v);
    p->drive = &p->own_drive;
}

/* ---- life ---- */

static void init_tables(struct phase *p)
{
    gauss_init(&p->gauss, GAUSS_MAX);
    phase_tables_init(&p->tables, &p->gauss);
    for (int i = 0; i < PHASE_POINTS; i++) {
        double x = i < 16 ? 2 * p->gauss.x[i] - 1 : i == 16 ? -1 : 1;
        double value[3][GAUSS_MAX];
        phase_legendre(x, value[0], value[1], value[2]);
        for (int d = 0; d < 3; d++)
            for (int k = 0; k < GAUSS_MAX; k++)
                p->legendre[d][k][i] = value[d][k];
    }
    p->powers[0][0] = p->powers[1][1] = 1;
    for (int k = 1; k + 1 < GAUSS_MAX; k++) {
        for (int i = 0; i <= k; i++)
            p->powers[k + 1][i + 1] = (2 * k + 1) * p->powers[k][i] / (k + 1);
        for (int i = 0; i < k; i++)
            p->powers[k + 1][i] -= k * p->powers[k - 1][i] / (k + 1);
    }
}

struct phase *phase_create(const struct ivp *ivp)
{
    struct phase *p = mem_alloc(1, sizeof *p);
    p->ivp = ivp;
    take_drive(p);
    p->has[PHASE_W] = 1;
    p->has_damping = ivp->drive->damping.count != 0;
    p->has[PHASE_U] = ivp->drive->u.count != 0 || p->has_damping;
    p->has[PHASE_V] = ivp->drive->v.count != 0;
    p->a_most = fmax(fabs(ivp->grid.a_min), fabs(ivp->grid.a_max));
    p->q_most = fmax(fabs(ivp->grid.q_min), fabs(ivp->grid.q_max));
    p->has_short_atoms = has_short_atoms(ivp);
    init_tables(p);
    make_atoms(p);
    make_spans(p);
    p->point_ns = phase_subdivide_samples(p);
    return p;
}

void phase_destroy(struct phase *p)
{
    if (p == NULL)
        return;
    for (size_t k = 0; k < p->span_count; k++)
        mem_free(p->span[k].coefficients);
    mem_free(p->own_drive.w.segments);
    mem_free(p->own_drive.u.segments);
    mem_free(p->own_drive.v.segments);
    mem_free(p->span);
    mem_free(p->atom);
    mem_free(p->root);
    mem_free(p);
}

double phase_point_ns(const struct phase *p)
{
    return p->point_ns;
}

#define MANY 100 /* stretches of a point, times a strip: 2 MB */

size_t phase_together(const struct phase *p)
{
    size_t lanes = STRIP;
    while (lanes > LANES && (double)lanes * p->stretches > (double)STRIP * MANY)
        lanes /= 2;
    return lanes;
}
