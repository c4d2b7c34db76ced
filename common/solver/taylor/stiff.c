/* Equations whose explicit steps are short because something decays fast, and not because anything
 * happens: points on their way between two stops or records are then carried there by implicit
 * steps, Radau's collocation of order 17 (E. Hairer, G. Wanner, Solving Ordinary Differential
 * Equations II, 1996, IV.5), which damps what decays however long a step is. z is eliminated, and
 * Newton's method solves for z' at the nodes. The lanes of the tape are the nodes of one point
 * here.
 *
 * Each step is solved with fewer nodes, too. The difference, far more than what the better solution
 * is off by, is the stated error of the method; the linearised step carries errors on.
 *
 * That sees what happens at 16 places of a step. Equations with switches or marks, which could be
 * passed between these, are left to explicit steps, and so are reductions, which want a series. */
#include "common/simd/elementary.h"
#include "common/base/arena.h"
#include "common/numeric/root.h"
#include "common/solver/taylor/internal.h"

#include "common/base/buf.h"
#include "common/solver/drive/gauss.h"
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define FINE        9
#define ROUGH       7
#define DECAY_LEAST 4.0 /* in an explicit step: it is as short as that wants */
#define FAR         100 /* explicit steps to the next stop or record */
#define AT_A_TIME   100 /* steps, then the other lanes go on */
#define WORTH       100 /* explicit steps take as long as an implicit one */
#define NEWTON_MOST 12
#define SETTLED     1e-13 /* change of z' in Newton's method */
#define ROUNDED     1e-9  /* below, it may be rounding that no longer falls */
#define OWN_SHARE   1e-2  /* of what a point may be off by, for a step */
#define LONGER_MOST 3.0   /* the last step's series is a guess no further than that */

/* Radau's nodes, and integrals of their Lagrange polynomials up to each of them. */
struct rule {
    int n;
    double x[FINE], a[FINE][FINE];
};

/* A step's collocation by one of the rules. */
struct collocation {
    const struct rule *rule;
    size_t lane; /* of its first node */
    double z[FINE], dz[FINE];
    double change, rest; /* the last one of z', over the largest and as it is */
    double inverse[GAUSS_MAX][GAUSS_MAX];
};

struct stiff {
    struct rule fine, rough;
    tape_row t, a, q, z, dz; /* of the lanes, meanwhile */
    struct tape_drive drive;
    struct tape_phase *phases;
};

/* ---- rules ---- */

/* P_n(y) - P_(n-1)(y), whose zeros are the nodes. */
static double radau_at(int n, double y)
{
    double coef[GAUSS_MAX] = {0};
    coef[n] = 1;
    coef[n - 1] = -1;
    return legendre_eval(coef, n + 1, y);
}

static double lagrange_at(const struct rule *r, int j, double x)
{
    double product = 1;
    for (int i = 0; i < r->n; i++)
        product *= i == j ? 1 : (x - r->x[i]) / (r->x[j] - r->x[i]);
    return product;
}

static double negate_radau(const void *stages, double x)
{
    return -radau_at(*(const int *)stages, x);
}

static void fill_rule(struct rule *r, int n, const struct gauss *g)
{
    enum { CELLS = 1000 };
    int found = 0;
    for (int i = 0; i < CELLS && found + 1 < n; i++) {
        double from = 2.0 * i / CELLS - 1, to = 2.0 * (i + 1) / CELLS - 1;
        int rises = radau_at(n, from) < 0;
        if ((radau_at(n, to) < 0) == rises)
            continue;
        const struct root_bracket cell = {from, to, !rises};
        r->x[found++] = 0.5 + 0.5 * root_middle(root_bisect(negate_radau, &n, cell, 0));
    }
    r->x[found] = 1;
    r->n = n;
    for (int i = 0; i < n; i++)
        for (int j = 0; j < n; j++) {
            double sum = 0;
            for (int m = 0; m < g->n; m++)
                sum += g->b[m] * lagrange_at(r, j, r->x[i] * g->x[m]);
            r->a[i][j] = r->x[i] * sum;
        }
}

static struct stiff *create_stiff(size_t phase_count)
{
    struct gauss gauss;
    struct stiff *s = (void *)lanes_array(sizeof *s / sizeof(double) + 1);
    gauss_init(&gauss, GAUSS_MAX);
    fill_rule(&s->fine, FINE, &gauss);
    fill_rule(&s->rough, ROUGH, &gauss);
    s->phases = mem_alloc(phase_count + 1, sizeof *s->phases);
    return s;
}

/* ---- a step ---- */

/* integral of f, given at the nodes, up to node i. */
static double sum_to(const struct rule *r, int i, const double *f)
{
    double sum = 0;
    for (int j = 0; j < r->n; j++)
        sum += r->a[i][j] * f[j];
    return sum;
}

/* z from z' */
static void follow_speed(struct collocation *c, double z, double h)
{
    for (int i = 0; i < c->rule->n; i++)
        c->z[i] = z + h * sum_to(c->rule, i, c->dz);
}

static void load_nodes(struct ode_work *w, const struct collocation *c, double t, double h)
{
    const struct taylor_rows *r = &w->equation.component[0];
    for (int i = 0; i < c->rule->n; i++) {
        w->equation.t[c->lane + i] = t + h * c->rule->x[i];
        r->z[c->lane + i] = c->z[i];
        r->dz[c->lane + i] = c->dz[i];
    }
}

/* A derivative of f at the nodes. */
static void read_slope(const double *row, const struct collocation *c, double *slope)
{
    for (int i = 0; i < c->rule->n; i++)
        slope[i] = row != NULL ? row[c->lane + i] : 0;
}

/* What multiplies a change of z' at the nodes, inverted. */
static int invert_slopes(const struct ode_work *w, struct collocation *c, double h)
{
    const struct taylor_rows *rows = &w->equation.component[0];
    const struct rule *r = c->rule;
    double by_z[FINE], by_dz[FINE];
    read_slope(rows->by_z, c, by_z);
    read_slope(rows->by_dz, c, by_dz);
    for (int i = 0; i < r->n; i++)
        for (int j = 0; j < r->n; j++) {
            double twice = 0;
            for (int l = 0; l < r->n; l++)
                twice += r->a[i][l] * by_z[l] * r->a[l][j];
            c->inverse[i][j] = (i == j) - h * (r->a[i][j] * by_dz[j] + h * twice);
        }
    return gauss_invert(c->inverse, r->n);
}

/* The change of z' at the nodes that comes of `off`, which their equations are off by. */
static void answer_to(const struct collocation *c, const double *off, double *change)
{
    for (int i = 0; i < c->rule->n; i++) {
        change[i] = 0;
        for (int j = 0; j < c->rule->n; j++)
            change[i] += c->inverse[i][j] * off[j];
    }
}

/* One step of Newton's method; returns whether it goes on, 0 when it is there, or -1. */
static int improve(const struct ode_work *w, struct collocation *c, const double *start, double h)
{
    const double *f = w->equation.component[0].dz + LANES + c->lane;
    double off[FINE], change[FINE], most = 0, size = 0, before = c->change;
    if (invert_slopes(w, c, h) != 0)
        return -1;
    for (int i = 0; i < c->rule->n; i++)
        off[i] = start[1] + h * sum_to(c->rule, i, f) - c->dz[i];
    answer_to(c, off, change);
    for (int i = 0; i < c->rule->n; i++) {
        c->dz[i] += change[i];
        most = fmax(most, fabs(change[i]));
        size = fmax(size, fabs(c->dz[i]));
        if (!isfinite(c->dz[i]))
            return -1;
    }
    follow_speed(c, start[0], h);
    c->rest = most;
    c->change = most / (size + 0x1p-1000);
    return c->change > SETTLED && !(c->change < ROUNDED && c->change > 0.3 * before);
}

static int solve_collocation(struct ode_work *w, struct collocation *c, const double *start,
                             double t, double h)
{
    int goes_on = 1;
    c->change = INFINITY;
    for (int i = 0; i < NEWTON_MOST && goes_on > 0; i++) {
        load_nodes(w, c, t, h);
        tape_run_start(w->equation.tape);
        goes_on = improve(w, c, start, h);
    }
    return goes_on == 0 ? 0 : -1;
}

/* ---- errors ---- */

/* What comes at the end of the step of a change of z and z' at its start, and of one of f. */
static void answer_at_end(const struct collocation *c, const double *f, double z, double dz,
                          double h, double *end)
{
    double off[FINE], change[FINE];
    for (int i = 0; i < c->rule->n; i++)
        off[i] = dz + h * sum_to(c->rule, i, f);
    answer_to(c, off, change);
    end[0] = z + h * sum_to(c->rule, c->rule->n - 1, change);
    end[1] = change[c->rule->n - 1];
}

static void carry(double (*m)[LANES], size_t k, const double *by_z, const double *by_dz)
{
    double zz = m[0][k], zd = m[1][k], dd = m[2][k];
    for (int i = 0; i < 3; i++) {
        int x = i == 2, y = i > 0;
        m[i][k] = by_z[x] * by_z[y] * zz + (by_z[x] * by_dz[y] + by_dz[x] * by_z[y]) * zd +
                  by_dz[x] * by_dz[y] * dd;
    }
}

static void count_errors(struct ode_work *w, size_t k, const struct collocation *c, double h,
                         const double *off)
{
    const struct taylor_rows *r = &w->equation.component[0];
    struct taylor_errors *e = &w->errors[0];
    const double none[FINE] = {0};
    double slope[FINE], damping[FINE], noise[FINE], source[FINE], by_z[2], by_dz[2], rounded[2],
        driven[2];
    int last = c->rule->n - 1;
    read_slope(r->by_z, c, slope);
    read_slope(r->by_dz, c, damping);
    read_slope(r->noise, c, noise);
    read_slope(w->equation.by_w[0], c, source);
    for (int i = 0; i <= last; i++) {
        /* f's own roundings, and what comes of those of z and z'. */
        double state = fabs(slope[i] * c->z[i]) + fabs(damping[i] * c->dz[i]);
        noise[i] = UNIT * (noise[i] + 4 * fabs(r->dz[LANES + c->lane + i]) + 8 * state);
        source[i] *= w->w_error[k];
    }
    answer_at_end(c, slope, 1, 0, h, by_z);
    answer_at_end(c, none, 0, 1, h, by_dz);
    answer_at_end(c, noise, 0, 0, h, rounded);
    answer_at_end(c, source, 0, 0, h, driven);
    carry(e->method, k, by_z, by_dz);
    carry(e->rounding, k, by_z, by_dz);
    carry(e->drive, k, by_z, by_dz);
    ode_work_add_error(e, k, off[0], off[1]);
    double z = fabs(c->z[last]), dz = fabs(c->dz[last]);
    rounded[0] = fabs(rounded[0]) + 8 * UNIT * (z + h * dz);
    rounded[1] = fabs(rounded[1]) + 8 * UNIT * dz;
    for (int i = 0; i < 2; i++) {
        e->rounding[2 * i][k] += rounded[i] * rounded[i];
        e->drive[2 * i][k] += driven[i] * driven[i];
    }
    e->largest[k] = fmax(e->largest[k], e->method[0][k]);
    e->size[k] = fmax(e->size[k], z);
    e->speed[k] = fmax(e->speed[k], dz);
}

/* ---- a point ---- */

struct way {
    double t, h, start[2];
    struct collocation fine, rough, last; /* the last step's, and when it was */
    double last_t, last_h;                /* 0: there is none */
};

/* z' at the nodes by the last step's polynomial, or as it is. */
static void guess_speed(const struct way *way, struct collocation *c)
{
    for (int i = 0; i < c->rule->n; i++) {
        double x = (way->t + way->h * c->rule->x[i] - way->last_t) / way->last_h;
        double sum = 0;
        for (int j = 0; way->last_h > 0 && j < FINE; j++)
            sum += way->last.dz[j] * lagrange_at(way->last.rule, j, x);
        c->dz[i] = way->last_h > 0 ? sum : way->start[1];
    }
    follow_speed(c, way->start[0], way->h);
}

static int solve_step(struct ode_work *w, struct way *way)
{
    guess_speed(way, &way->fine);
    guess_speed(way, &way->rough);
    return solve_collocation(w, &way->fine, way->start, way->t, way->h) ||
           solve_collocation(w, &way->rough, way->start, way->t, way->h);
}

/* By how much longer a step may be whose error is so many times what is allowed. */
static double next_length(double error)
{
    double x = error + 1e-12;
    elementary_log(1, &x, &x);
    x *= -1.0 / (2 * ROUGH);
    elementary_exp(1, &x, &x);
    return 0.8 * x;
}

/* Tries a step, and returns whether it was one. */
static int try_step(struct ode_work *w, size_t k, struct way *way, double stop)
{
    double size = fmax(w->errors[0].size[k], fabs(way->start[0])), off[2];
    double allowed = w->o->tolerance * OWN_SHARE * fmin(w->lane[k].share, 1) * size;
    int ends = way->h >= stop - way->t;
    way->h = ends ? stop - way->t : (way->t + way->h) - way->t;
    if (solve_step(w, way) != 0) {
        way->h *= 0.25;
        way->last_h = 0;
        return 0;
    }
    double rest = way->fine.rest; /* of Newton's method, or its roundings */
    off[0] = fabs(way->fine.z[FINE - 1] - way->rough.z[ROUGH - 1]) + way->h * rest;
    off[1] = fabs(way->fine.dz[FINE - 1] - way->rough.dz[ROUGH - 1]) + rest;
    double longer = next_length(fmax(off[0], way->h * off[1]) / allowed);
    if (longer < 0.8) {
        way->h *= fmax(longer, 0.2);
        return 0;
    }
    count_errors(w, k, &way->fine, way->h, off);
    way->last = way->fine;
    way->last_t = way->t;
    way->last_h = way->h;
    way->t = ends ? stop : way->t + way->h;
    way->start[0] = way->fine.z[FINE - 1];
    way->start[1] = way->fine.dz[FINE - 1];
    way->h *= fmin(longer, LONGER_MOST - 1);
    w->steps[k] += 1;
    return 1;
}

static void fill_row(double *row, double value)
{
    for (size_t i = 0; i < LANES; i++)
        row[i] = value;
}

/* All lanes of the tape are lane k's point. */
static void take_tape(struct ode_work *w, size_t k)
{
    struct equation *e = &w->equation;
    struct stiff *s = w->stiff;
    struct tape_drive *d = tape_drive(e->tape);
    double *row[] = {e->t, e->a, e->q, e->component[0].z, e->component[0].dz};
    double *kept[] = {s->t, s->a, s->q, s->z, s->dz};
    s->drive = *d;
    for (int i = 0; i < 5; i++) {
        memcpy(kept[i], row[i], sizeof(tape_row));
        fill_row(row[i], kept[i][k]);
    }
    fill_row(d->from, s->drive.from[k]);
    fill_row(d->to, s->drive.to[k]);
    for (int i = 0; i < TAPE_W_TERMS; i++)
        fill_row(d->coef[i], s->drive.coef[i][k]);
    for (size_t i = 0; i < w->phase_count; i++) {
        s->phases[i] = w->phases[i];
        fill_row(w->phases[i].keep, 1);
        fill_row(w->phases[i].sine, 0);
        fill_row(w->phases[i].cosine, 0);
    }
}

static void give_tape_back(struct ode_work *w)
{
    struct equation *e = &w->equation;
    const struct stiff *s = w->stiff;
    double *row[] = {e->t, e->a, e->q, e->component[0].z, e->component[0].dz};
    const double *kept[] = {s->t, s->a, s->q, s->z, s->dz};
    for (int i = 0; i < 5; i++)
        memcpy(row[i], kept[i], sizeof(tape_row));
    *tape_drive(e->tape) = s->drive;
    memcpy(w->phases, s->phases, w->phase_count * sizeof *w->phases);
}

static void advance_point(struct ode_work *w, size_t k)
{
    const struct taylor_rows *r = &w->equation.component[0];
    struct stiff *s = w->stiff;
    struct way way = {.t = w->equation.t[k],
                      .h = FAR / 10 * w->h[k],
                      .start = {r->z[k], r->dz[k]},
                      .fine = {.rule = &s->fine},
                      .rough = {.rule = &s->rough, .lane = FINE}};
    double before = w->steps[k];
    points_add_remainders(w, k);
    take_tape(w, k);
    for (int n = 0; n < AT_A_TIME && way.t < w->next[k] && way.h >= w->least[k]; n++)
        try_step(w, k, &way, w->next[k]);
    give_tape_back(w);
    if (way.t - w->equation.t[k] <= WORTH * w->h[k] * (w->steps[k] - before))
        w->lane[k].explicit_until = w->steps[k] + WORTH * AT_A_TIME;
    w->equation.t[k] = way.t;
    r->z[k] = way.start[0];
    r->dz[k] = way.start[1];
    w->h[k] = 0;
    w->ending[k] = ENDING_STOP; /* the last polynomial says nothing of what follows */
}

/* Whether lane k's last step was short because something decays, and much is left of the way. */
static int is_held_up(const struct ode_work *w, size_t k)
{
    const struct taylor_rows *r = &w->equation.component[0];
    for (size_t i = 0; i < w->phase_count; i++)
        if (w->phases[i].keep[k] != 1)
            return 0;
    return w->lane[k].point != NONE && w->steps[k] >= fmax(STEPS_MANY, w->lane[k].explicit_until) &&
           w->ending[k] == ENDING_SMOOTH && -r->by_dz[k] * w->h[k] >= DECAY_LEAST &&
           w->next[k] - w->equation.t[k] >= FAR * w->h[k];
}

uint32_t stiff_find(const struct ode_work *w)
{
    const struct equation *e = &w->equation;
    uint32_t lanes = 0;
    if (e->switch_count > 0 || w->stretches != NULL || e->count != 1 || w->o->first != 0 ||
        e->component[0].by_dz == NULL)
        return 0;
    for (size_t k = 0; k < LANES; k++)
        lanes |= (uint32_t)is_held_up(w, k) << k;
    return lanes;
}

void stiff_advance(struct ode_work *w, uint32_t lanes)
{
    if (w->stiff == NULL)
        w->stiff = create_stiff(w->phase_count);
    tape_select_lanes(w->equation.tape, UINT32_MAX); /* the nodes of a step use idle lanes too */
    for (size_t k = 0; k < LANES; k++)
        if (lanes >> k & 1 && w->ending[k] == ENDING_SMOOTH) { /* phases.c may have changed it */
            cancel_poll();
            advance_point(w, k);
        }
    tape_select_lanes(w->equation.tape, w->live);
}

void stiff_destroy(struct stiff *s)
{
    if (s == NULL)
        return;
    mem_free(s->phases);
    mem_free(s);
}
