/* See turns.h: what all points share. */
#include "common/solver/hill/extrema/internal.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/solver/drive/powers.h"
#include <stdlib.h>
#include <string.h>

#define REACH        3.0  /* radians between two nodes at most: z and z' have one zero each there */
#define PART_SHARE   1e-4 /* of the tolerance, for a part */
#define FINEST       0x1p-57
#define POINTS_MOST  64 /* so few are left to others: nodes take a while to make */
#define NODES_MOST   4096
#define LOOKS        64   /* at a segment of w, for its turns */
#define REST_SHARE   1e-3 /* of the tolerance, for the rest of w, */
#define SERIES_SHARE 0.1  /* of the tolerance, for the last two terms of a series of z */
#define NONE         SIZE_MAX

/* ---- which reductions ---- */

static int is_z(const struct expr_part *p)
{
    return p->kind == EXPR_PART_INPUT && p->index == FUNCTION_Z;
}

/* Whether the steps of `e` from *i on make |z| or -z of z; else they are left. */
static void read_size(const struct expr *e, size_t *i, struct wish *w)
{
    struct expr_step s =
        *i < expr_step_count(e) ? expr_step(e, *i) : (struct expr_step){.name = ""};
    w->sign = 1;
    if (s.arguments != 1 || !is_z(&s.a))
        return;
    w->is_size = strcmp(s.name, "abs") == 0;
    w->sign = strcmp(s.name, "neg") == 0 ? -1 : 1;
    *i += (size_t)(w->is_size || w->sign < 0);
}

/* Whether p is what steps [0, i) made of z. */
static int is_made(const struct expr_part *p, size_t i)
{
    return i == 0 ? is_z(p) : p->kind == EXPR_PART_RESULT;
}

static int read_wish(const struct reduction *r, struct wish *w)
{
    const struct expr *e = r->what->of;
    struct expr_part result = expr_result(e);
    size_t i = 0;
    *w = (struct wish){.kind = r->what->kind, .is_passage = r->what->is_passage};
    read_size(e, &i, w);
    if (w->kind <= EXPR_MIN)
        return i == expr_step_count(e) && is_made(&result, i);
    if (w->kind == EXPR_MEAN || w->sign < 0 || i + 1 != expr_step_count(e))
        return 0;
    struct expr_step s = expr_step(e, i);
    int above = is_made(&s.a, i) && s.b.kind == EXPR_PART_CONSTANT;
    int below = is_made(&s.b, i) && s.a.kind == EXPR_PART_CONSTANT;
    const struct expr_part *level = above ? &s.b : &s.a;
    w->sign = above ? 1 : -1;
    w->level = level->value;
    return strcmp(s.name, "sub") == 0 && above != below && level->rounding == 0 &&
           (!w->is_size || w->level > 0);
}

/* ---- nodes ---- */

static int by_size(const void *x, const void *y)
{
    double a = *(const double *)x, b = *(const double *)y;
    return (a > b) - (a < b);
}

/* Where w turns between two times, by golden sections; a little aside does not matter. */
static double find_turn(const struct curve *w, size_t segment, double from, double to, int is_top)
{
    const double golden = 0.6180339887498949;
    for (int i = 0; i < 40; i++) {
        double x = to - golden * (to - from), y = from + golden * (to - from);
        if ((curve_eval(w, segment, x) > curve_eval(w, segment, y)) == is_top)
            to = y;
        else
            from = x;
    }
    return 0.5 * (from + to);
}

/* In order, each once, those from `from` to `to`. */
static size_t sort_times(double *time, size_t count, double from, double to)
{
    size_t kept = 0;
    qsort(time, count, sizeof *time, by_size);
    for (size_t i = 0; i < count; i++)
        if (time[i] >= from && time[i] <= to && (kept == 0 || time[i] > time[kept - 1]))
            time[kept++] = time[i];
    return kept;
}

/* Turns of w between the first time and the last, and these; returns owned, with room for all
 * joints. */
static double *find_times(const struct turns *t, const struct outputs *o, size_t *count)
{
    const struct curve *w = &t->ivp->drive->w;
    double from = t->ivp->from, to = from, rise = 0;
    double *time = mem_alloc(w->count * (LOOKS + 2) + 2 * o->reduction_count + 1, sizeof *time);
    time[(*count)++] = from;
    for (size_t i = 0; i < o->reduction_count; i++) {
        time[(*count)++] = o->reduction[i].from;
        time[(*count)++] = o->reduction[i].to;
        to = fmax(to, o->reduction[i].to);
    }
    for (size_t k = 0; k < w->count; k++) {
        const struct segment *s = &w->segments[k];
        double step = (s->t1 - s->t0) / LOOKS, before = curve_eval(w, k, s->t0);
        cancel_poll();
        for (int i = 1; i <= LOOKS; i++) {
            double at = s->t0 + step * i, now = curve_eval(w, k, at), next = now - before;
            if (next * rise < 0)
                time[(*count)++] = find_turn(w, k, at - 2 * step, at, rise > 0);
            rise = fabs(next) > ROUNDING * s->bound ? next : rise;
            before = now;
        }
    }
    *count = sort_times(time, *count, from, to);
    return time;
}

/* Adds the joints that have to be nodes: where w is smooth, a part goes on. */
static size_t add_joints(const struct turns *t, const struct chebyshev *c, double *time,
                         size_t count)
{
    const struct curve *w = &t->ivp->drive->w;
    double series[TURNS_TERMS];
    size_t all = count;
    for (size_t n = 0, k = 0; n < t->parts->count; n++) {
        const struct part *p = &t->parts->part[n];
        k = curve_find(w, p->t0, k);
        if (w->segments[k].t1 >= p->t1 ||
            powers_fit(w, c, p->t0, p->t1, t->w_lack, series) < TURNS_TERMS - 1)
            continue;
        for (; k < w->count && w->segments[k].t1 < p->t1; k++)
            time[all++] = w->segments[k].t1;
    }
    return all > count ? sort_times(time, all, time[0], time[count - 1]) : count;
}

/* Parts that end at these times, and wherever else w is not smooth. */
static int make_parts(struct turns *t, const struct chebyshev *c, double *time, size_t *count)
{
    const struct ivp *ivp = t->ivp;
    double target = fmax(PART_SHARE * ivp->promised, FINEST);
    for (size_t before = 0; *count > before;) {
        parts_destroy(t->parts);
        t->parts = NULL;
        if (!(parts_estimate(ivp->drive, &ivp->grid, ivp->from, time, *count, REACH) <
              NODES_MOST) ||
            parts_create(ivp->drive, &ivp->grid, ivp->from, time, *count, REACH, target, &t->parts,
                         NULL) != 0)
            return -1;
        before = *count;
        *count = add_joints(t, c, time, before);
    }
    return 0;
}

static void fill_intervals(struct turns *t, const struct chebyshev *c)
{
    const struct parts *p = t->parts;
    t->series = mem_alloc((p->count + 1) * 2 * TURNS_TERMS, sizeof *t->series);
    t->turning = mem_alloc(p->count + 1, sizeof *t->turning);
    t->length = mem_alloc(p->count + 1, sizeof *t->length);
    for (int i = 0; i < 2; i++)
        t->w[i] = mem_alloc(p->count + 1, sizeof *t->w[i]);
    for (size_t n = 0; n < p->count; n++) {
        double at[] = {p->part[n].t0, p->part[n].t1};
        for (size_t i = 0; i < 2; i++) {
            double *power = t->series + (n * 2 + i) * TURNS_TERMS;
            double near = at[i] + TURNS_NEAR * (at[1 - i] - at[i]);
            int terms =
                powers_make(&t->ivp->drive->w, c, at[i], near, at[1 - i] - at[i], t->w_lack, power);
            t->terms = terms > t->terms ? terms : t->terms;
            t->w[i][n] = power[0];
        }
        if (n > 0 && fabs(t->w[0][n] - t->w[1][n - 1]) <= 1e-9 * t->w_most)
            t->w[0][n] = t->w[1][n - 1]; /* the same, but for roundings */
        t->length[n] = p->omega * (p->part[n].t1 - p->part[n].t0);
        t->turning[n + 1] = t->length[n] * t->length[n];
        t->turning[n] = fmax(t->turning[n], t->turning[n + 1]);
    }
}

/* Coefficient n of a series that no z from the size of 1 on exceeds, the ones before it being
 * there: k: |K| by powers of time. */
static double next_most(const double *most, int n, const double *k, int terms)
{
    double sum = 0;
    for (int j = 0; j < terms && j <= n - 2; j++)
        sum += k[j] * most[n - 2 - j];
    return sum / (n * (n - 1));
}

/* The order at which every series of z is complete half-way to the next node. */
static int find_order(const struct turns *t, double tolerance)
{
    const struct grid *g = &t->ivp->grid;
    double a = fmax(fabs(g->a_min), fabs(g->a_max)), q = fmax(fabs(g->q_min), fabs(g->q_max));
    int order = 2;
    for (size_t i = 0; i < 2 * t->parts->count; i++) {
        double most[TURNS_ORDER + 1] = {1, 1}, k[TURNS_TERMS], reach = 0.5;
        double time = t->length[i / 2] / t->parts->omega, square = time * time;
        for (int j = 0; j < t->terms; j++)
            k[j] = square * (q * fabs(t->series[i * TURNS_TERMS + (size_t)j]) + (j == 0 ? a : 0));
        for (int n = 2; n <= TURNS_ORDER; n++, reach *= 0.5) {
            most[n] = next_most(most, n, k, t->terms);
            if (n >= order && (most[n - 1] + 0.5 * most[n]) * reach > tolerance)
                order = n < TURNS_ORDER ? n + 1 : n;
        }
    }
    return order;
}

static size_t find_node(const double *time, size_t count, const size_t *record, double t)
{
    for (size_t i = 0; i < count; i++)
        if (time[i] == t)
            return record[i];
    return NONE;
}

/* ---- life ---- */

bool turns_takes(const struct expr_reduction *reduction)
{
    struct wish unused;
    return read_wish(&(struct reduction){.what = reduction}, &unused);
}

static int is_simple(const struct ivp *ivp, const struct outputs *o)
{
    const struct drive *d = ivp->drive;
    if (d->u.count > 0 || d->v.count > 0 || d->damping.count > 0 || drive_is_forced(d) ||
        ivp->has_start_error || ivp->grid.points < POINTS_MOST)
        return 0;
    for (size_t i = 0; i < o->reduction_count; i++)
        if (!(o->reduction[i].to <= d->t1) || !turns_takes(o->reduction[i].what))
            return 0;
    return o->reduction_count > 0;
}

struct turns *turns_create(const struct ivp *ivp, const struct outputs *o)
{
    if (!is_simple(ivp, o))
        return NULL;
    struct turns *t = mem_alloc(1, sizeof *t);
    struct chebyshev c;
    size_t count = 0;
    double unused;
    t->ivp = ivp;
    double *time = find_times(t, o, &count);
    chebyshev_init(&c, TURNS_TERMS);
    drive_bounds(&ivp->drive->w, ivp->from, time[count - 1], 0, &t->w_most, &unused);
    t->w_lack = fmax(REST_SHARE * ivp->promised, DBL_EPSILON) * t->w_most;
    if (make_parts(t, &c, time, &count) != 0) {
        mem_free(time);
        turns_destroy(t);
        return NULL;
    }
    fill_intervals(t, &c);
    t->order = find_order(t, SERIES_SHARE * ivp->promised);
    t->wish = mem_alloc(o->reduction_count, sizeof *t->wish);
    t->count = o->reduction_count;
    for (size_t i = 0; i < t->count; i++) {
        const struct reduction *r = &o->reduction[i];
        read_wish(r, &t->wish[i]);
        t->wish[i].quantity = r->quantity;
        t->wish[i].from = find_node(time, count, t->parts->record, r->from);
        t->wish[i].to = find_node(time, count, t->parts->record, r->to);
    }
    mem_free(time);
    return t;
}

void turns_destroy(struct turns *t)
{
    if (t == NULL)
        return;
    parts_destroy(t->parts);
    mem_free(t->series);
    mem_free(t->wish);
    mem_free(t->length);
    mem_free(t->turning);
    mem_free(t->w[0]);
    mem_free(t->w[1]);
    mem_free(t);
}

double turns_point_cost_ns(const struct turns *t)
{
    /* Measured on one core of a server of 2025, with AVX-512; others take twice as long or so. */
    const double operation = 0.04, node = 8;
    return operation * parts_operations(t->parts) +
           node * (double)(t->parts->count * (t->count + 1));
}
