/* 32 points from node to node. */
#include "common/hill/methods/extrema/internal.h"

#include <string.h>

#define NUDGE 1e-100 /* what starts at rest has the sign of z' that it gets */

/* A larger solution counts as an overflow. The squares of the errors are still finite there. */
#define OVERFLOW_SIZE 1e151

struct turns_work *turns_work_create(const struct turns *t, enum isa isa)
{
    struct turns_work *w = (void *)lanes_array(sizeof *w / sizeof(double) + 1);
    size_t count = t->parts->count;
    w->turns = t;
    w->kernel = kernel_for(isa);
    w->loops = turns_kernel_for(isa);
    workspace_init(&w->space, t->parts, count);
    w->square = lanes_array((count + 1) * LANES);
    w->x = lanes_array(LANES);
    w->weight = lanes_array(PARTS_WEIGHTS * LANES);
    w->search = (void *)lanes_array(sizeof *w->search / sizeof(double));
    w->turn = mem_alloc(count * LANES, sizeof *w->turn);
    w->found = mem_alloc(count, sizeof *w->found);
    w->tops = (void *)lanes_array(t->count * sizeof *w->tops / sizeof(double));
    for (size_t i = 0; i < t->count; i++) {
        w->tops[i].square = i == 0 ? lanes_array(count * LANES) : w->tops[0].square;
        w->tops[i].bound = i == 0 ? lanes_array(count) : w->tops[0].bound;
    }
    w->search->order = t->order;
    w->search->terms = t->terms;
    w->search->lack = t->w_lack;
    w->way = (struct turns_way){.parts = t->parts,
                                .length = t->length,
                                .w = {t->w[0], t->w[1]},
                                .series = t->series,
                                .node = w->space.node,
                                .turning = t->turning,
                                .damping = t->damping,
                                .margin = t->margin,
                                .a = w->a,
                                .q = w->q,
                                .state = w->space.state,
                                .square = w->square};
    return w;
}

void turns_work_destroy(struct turns_work *w)
{
    if (w == NULL)
        return;
    workspace_fini(&w->space);
    mem_free(w->square);
    mem_free(w->x);
    mem_free(w->weight);
    mem_free(w->search);
    mem_free(w->place);
    mem_free(w->list);
    mem_free(w->turn);
    mem_free(w->found);
    if (w->tops != NULL) {
        mem_free(w->tops[0].square);
        mem_free(w->tops[0].bound);
    }
    mem_free(w->tops);
    mem_free(w);
}

void turns_make_rows(struct turns_work *w, const double *q, size_t n)
{
    workspace_make_rows(&w->space, w->kernel, q, n);
}

/* ---- from node to node ---- */

/* z'' of lane k where it starts, or soon after. */
static double bend_after(const struct turns_work *w, size_t k, double z)
{
    double bend = (w->a[k] + w->q[k] * w->turns->w[0][0]) * z;
    return -(bend != 0 ? bend : (w->a[k] + w->q[k] * w->turns->w[1][0]) * z);
}

static void gather_nodes(struct turns_work *w, const struct strip *strip, const double *q,
                         const uint16_t *at, size_t n)
{
    const struct parts *p = w->turns->parts;
    double *z = w->space.state, *s = z + LANES, inverse = 1 / p->omega; /* a power of two */
    double square = inverse * inverse, own = strip->q * square;
    for (size_t k = 0; k < LANES; k++) {
        size_t i = at[k < n ? k : n - 1];
        w->x[k] = (strip->a[i] - p->a0) * p->a_inverse;
        w->a[k] = strip->a[i] * square;
        w->q[k] = q != NULL ? q[i] * square : own;
        z[k] = strip->start[0][i];
        s[k] = strip->start[1][i] * inverse;
        if (s[k] == 0)
            s[k] = NUDGE * bend_after(w, k, z[k]);
    }
}

static void follow_lanes(struct turns_work *w, const struct strip *strip, const double *q,
                         const uint16_t *at, size_t n)
{
    const struct parts *p = w->turns->parts;
    struct workspace *s = &w->space;
    double each[LANES];
    w->way.lanes = n;
    gather_nodes(w, strip, q, at, n);
    if (q == NULL) {
        workspace_turn(s, w->turns->ivp, w->kernel, strip->q);
        w->loops->follow(&w->way, s->row, w->x, NULL);
        return;
    }
    for (size_t k = 0; k < LANES; k++)
        each[k] = q[at[k < n ? k : n - 1]];
    workspace_turn_each(s, w->turns->ivp);
    parts_weights_each(p, each, w->weight);
    w->kernel->propagate_each(p, w->weight, w->x, LANES, s->matrix);
    w->loops->follow(&w->way, NULL, w->x, s->matrix);
}

/* ---- strips ---- */

static void solve_lanes(struct turns_work *w, struct strip *strip, const uint16_t *at, size_t n)
{
    const struct turns *t = w->turns;
    for (size_t i = 0; i < t->count; i++)
        if (t->wish[i].kind <= OBSERVE_MIN)
            extremes_find(w, i);
        else if (t->wish[i].level != 0)
            conditions_find(w, i);
    places_want(w, n);
    places_search(w, TURNS_TURN, 0, 1);
    places_search(w, TURNS_BEND, 0, 0);
    places_split(w);
    size_t crossings = w->places;
    for (size_t i = 0; i < t->count; i++)
        if (t->wish[i].kind <= OBSERVE_MIN)
            extremes_put(w, i, strip, at, n);
        else
            conditions_put(w, i, strip, at, n);
    places_search(w, TURNS_LEVEL, crossings, 1);
    for (size_t i = crossings; i < w->places; i++) {
        const struct place *p = &w->place[i];
        put_answer(strip, &t->wish[p->wish], at[p->lane], p->time, p->error);
    }
}

/* Whether z certainly passes OVERFLOW_SIZE. */
static bool has_overflowed(const struct turns_work *w, size_t k)
{
    size_t n = 1;
    while (n < w->turns->parts->count && fabs(z_at(w, n, k)) <= OVERFLOW_SIZE)
        n++;
    const double size = fabs(z_at(w, n, k));
    return size > OVERFLOW_SIZE && error_at(w, n - 1, k) < 0.5 * size;
}

/* Gives an overflowing point infinite maxima of |z|. Returns false if the point still needs the
 * general solver. */
static bool settle_overflow(const struct turns_work *w, struct strip *strip, size_t point, size_t k)
{
    const struct turns *t = w->turns;
    for (size_t i = 0; i < t->count; i++)
        if (t->wish[i].kind != OBSERVE_MAX || !t->wish[i].is_size || t->wish[i].factor < 0)
            return false;
    if (!has_overflowed(w, k))
        return false;
    for (size_t i = 0; i < t->count; i++)
        put_answer(strip, &t->wish[i], point, INFINITY, INFINITY);
    return true;
}

size_t turns_solve(struct turns_work *w, struct strip *strip, const double *q, const uint16_t *at,
                   size_t n, uint16_t *again)
{
    size_t left = 0;
    follow_lanes(w, strip, q, at, n);
    for (size_t i = 0; i < w->places; i++)
        w->turn[w->place[i].node * LANES + w->place[i].lane] = 0;
    w->places = 0;
    for (size_t k = 0; k < n; k++) {
        double size = fabs(z_at(w, 0, k)) + fabs(rise_at(w, 0, k));
        w->is_left[k] = !isfinite(z_at(w, w->turns->parts->count, k)) || !(size < KERNEL_LARGE) ||
                        size < KERNEL_SMALL;
    }
    for (size_t k = 0; k < LANES; k++)
        w->error[k] = error_at(w, w->turns->parts->count - 1, k);
    memset(w->rest, 0, sizeof w->rest);
    solve_lanes(w, strip, at, n);
    for (size_t k = 0; k < n; k++)
        if (w->is_left[k] && !settle_overflow(w, strip, at[k], k))
            again[left++] = at[k];
    return left;
}
