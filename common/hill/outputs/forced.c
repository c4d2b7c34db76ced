/* See forced.h. Only + - * / sqrt: the bits are the same on every machine. */
#include "common/hill/outputs/forced.h"

#include <float.h>
#include <math.h>

#define UNIT   (0.5 * DBL_EPSILON)
#define POWERS 8.0 /* roundings for each period that still matters, in 2^-53 */
#define SUMS   16.0
#define LOST   0.5 /* radians: a phase that is off by more is lost */
#define LARGE  0x1p+200

/* x + sqrt(D), times 2^exponent. */
struct root {
    double x, d, exponent;
};

/* (x + sqrt(D))^k = c + s sqrt(D), and the sum of all lower powers, g + h sqrt(D); times
 * 2^exponent. The largest |g| and |h| on the way are what roundings are measured by. */
struct sum {
    double c, s, g, h, exponent;
    double g_most, h_most;
};

static void normalise(struct sum *p)
{
    int exponent;
    double size = fabs(p->c) + fabs(p->s) + fabs(p->g) + fabs(p->h);
    if (!(size > LARGE) || !isfinite(size))
        return;
    frexp(size, &exponent);
    double *const all[] = {&p->c, &p->s, &p->g, &p->h, &p->g_most, &p->h_most};
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        *all[i] = ldexp(*all[i], -exponent);
    p->exponent += exponent;
}

/* From k to 2 k, or 2 k + 1. */
static void take_step(struct sum *p, const struct root *r, int odd)
{
    double one = times_power(1, -p->exponent), c = p->c, s = p->s, g = p->g, h = p->h;
    double before = p->exponent;
    p->g = g * (one + c) + r->d * (h * s);
    p->h = h * (one + c) + g * s;
    p->c = c * c + r->d * (s * s);
    p->s = 2 * c * s;
    p->exponent *= 2;
    if (odd) {
        c = p->c, s = p->s, g = p->g, h = p->h;
        p->exponent += r->exponent;
        p->c = c * r->x + r->d * s;
        p->s = c + r->x * s;
        p->g = r->x * g + r->d * h + times_power(1, -p->exponent);
        p->h = g + r->x * h;
    }
    double down = before - p->exponent;
    p->g_most = fmax(times_power(p->g_most, down), fabs(p->g));
    p->h_most = fmax(times_power(p->h_most, down), fabs(p->h));
    normalise(p);
}

static struct sum sum_powers(const struct root *r, uint64_t n)
{
    struct sum p = {.c = 1};
    int top = 63;
    while (top > 0 && (n >> top & 1) == 0)
        top--;
    for (int i = top; i >= 0; i--)
        take_step(&p, r, (n >> i & 1) != 0);
    return p;
}

/* How far the sum's value is from `value` where the root is another one. */
static double measure_change(const struct root *r, uint64_t n, const double by[2],
                             const struct sum *from, double value)
{
    struct sum p = sum_powers(r, n);
    double other = times_power(p.g * by[0] + p.h * by[1], p.exponent - from->exponent);
    return fabs(other - value);
}

/* What x and D may be off by makes of it: together without damping, else each by itself. */
static double doubt_roots(const struct root *r, double slack, double x_error, double d_error,
                          uint64_t n, const double by[2], const struct sum *from, double value)
{
    double worst[2] = {0};
    for (int sign = -1; sign <= 1; sign += 2) {
        double dx = sign * (slack >= 0 ? slack : x_error),
               dd = slack >= 0 ? (2 * r->x + dx) * dx : 0;
        struct root moved = {r->x + dx, r->d + dd, r->exponent};
        worst[0] = fmax(worst[0], measure_change(&moved, n, by, from, value));
        moved = (struct root){r->x, r->d + sign * d_error, r->exponent};
        if (slack < 0)
            worst[1] = fmax(worst[1], measure_change(&moved, n, by, from, value));
    }
    return worst[0] + worst[1];
}

/* For how many periods a change still matters: all, unless it dies away. */
static double count_alive(const struct root *r, double n)
{
    double most =
        times_power(r->d > 0 ? fabs(r->x) + sqrt(r->d) : sqrt(r->x * r->x - r->d), r->exponent);
    return most < 1 ? fmin(n, 1 / (1 - most)) : n;
}

/* The entries of X, or what they are off by: [[x11, m12], [m21, -x11]]. */
struct entries {
    double x11, m12, m21;
};

/* Bound of row . (g + h X) . state. */
static double bound_product(const double row[2], double g, double h, const struct entries *x,
                            double z, double dz)
{
    double first = g * fabs(z) + h * (fabs(x->x11 * z) + fabs(x->m12 * dz));
    double second = g * fabs(dz) + h * (fabs(x->m21 * z) + fabs(x->x11 * dz));
    return fabs(row[0]) * first + fabs(row[1]) * second;
}

/* Radians by which a phase that still matters is off; of growth its share. */
static double count_phase(const struct root *r, double slack, double x_error, double d_error,
                          double alive)
{
    double size = sqrt(fmax(r->x * r->x, fabs(r->d)));
    double turned = slack >= 0
                        ? slack / sqrt(fmax(fabs(r->d), slack) + DBL_MIN)
                        : x_error + d_error / (2 * sqrt(fmax(fabs(r->d), d_error) + DBL_MIN));
    return alive * turned / size;
}

struct forced_number forced_carry(const struct forced *f, const struct monodromy *m,
                                  const struct roots *roots, const struct monodromy_doubt *doubt,
                                  size_t k)
{
    const struct root root = {roots->x[k], roots->d[k], m->exponent[k]};
    const struct entries x = {m->x11[k], m->m12[k], m->m21[k]},
                         off = {m->x11_error[k], m->m12_error[k], m->m21_error[k]};
    const double *d = f->change, *row = f->row, *start = f->start, slack = roots->slack[k];
    double x0 = x.x11 * d[0] + x.m12 * d[1], x1 = x.m21 * d[0] - x.x11 * d[1];
    const double by[2] = {row[0] * d[0] + row[1] * d[1], row[0] * x0 + row[1] * x1};
    struct sum sum = sum_powers(&root, f->periods);
    double value = sum.g * by[0] + sum.h * by[1], g = fabs(sum.g), h = fabs(sum.h);
    double alive = count_alive(&root, (double)f->periods), tau = doubt->period_error;
    double stiff = monodromy_stiffness(doubt, k);
    /* s1 - s0, also by what the period is off by */
    double e0 = f->end_error[0] + DBL_EPSILON * fabs(start[0]) + tau * fabs(start[1] + d[1]);
    double e1 = f->end_error[1] + DBL_EPSILON * fabs(start[1]) +
                tau * (stiff * fabs(start[0] + d[0]) + f->force);
    /* the state after all periods, less s0, and how fast it moves */
    double z = fabs(sum.g * d[0] + sum.h * x0), dz = fabs(sum.g * d[1] + sum.h * x1);
    double one = times_power(1, -sum.exponent);
    double speed = fabs(row[0]) * (dz + one * fabs(start[1])) +
                   fabs(row[1]) * (stiff * (z + one * fabs(start[0])) + one * f->force);
    double error =
        1.3 * doubt_roots(&root, slack, m->x_error[k], m->d_error[k], f->periods, by, &sum, value) +
        bound_product(row, 0, h, &off, d[0], d[1]) + bound_product(row, g, h, &x, e0, e1) +
        f->row_error[0] * z + f->row_error[1] * dz + f->time_error * speed +
        (POWERS * alive + SUMS) * UNIT * bound_product(row, sum.g_most, sum.h_most, &x, d[0], d[1]);
    int is_lost = !(count_phase(&root, slack, m->x_error[k], m->d_error[k], alive) < LOST);
    return (struct forced_number){value, is_lost ? (double)INFINITY : error, sum.exponent};
}
