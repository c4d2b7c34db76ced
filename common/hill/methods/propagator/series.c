/* See series.h. Compiled once per instruction set. Everything here is done once per job: tens of
 * thousands of multiplications a step instead of a few per point. */
#include "common/hill/methods/propagator/series.h"

#include <string.h>

#define INLINE static inline __attribute__((always_inline))

/* Four points of a rule, or the entries of a matrix. */
typedef double quad __attribute__((vector_size(4 * sizeof(double)), aligned(8)));
typedef double pair __attribute__((vector_size(2 * sizeof(double)), aligned(8)));

#define QUAD(p) (*(quad *)(void *)(p))
#define READ_QUAD(p) (*(const quad *)(const void *)(p))
#define READ_PAIR(p) (*(const pair *)(const void *)(p))

/* ---- one step ---- */

/* GCC keeps a vector in memory if it is wider than a register. */
#define PART_POINTS (VECTOR_BYTES < 32 ? 2 : 4)
typedef double part __attribute__((vector_size(PART_POINTS * sizeof(double)), aligned(8)));

/* The step's answer to the load r[0..points): z at the points. Returns z(1) and z'(1). */
INLINE pair apply_step(const struct step *s, int points, const double *r, double *z)
{
    part sum[GAUSS_MAX / PART_POINTS];
    pair end = {0};
    for (int k = 0; k < points / PART_POINTS; k++)
        sum[k] = (part){0};
    for (int l = 0; l < points; l++) {
        for (int k = 0; k < points / PART_POINTS; k++)
            sum[k] += *(const part *)(const void *)&s->m[l + 2][PART_POINTS * k] * r[l];
        end += READ_PAIR(&s->m[l + 2][points]) * r[l];
    }
    for (int k = 0; k < points / PART_POINTS; k++)
        *(part *)(void *)&z[PART_POINTS * k] = sum[k];
    return end;
}

/* h^2 times a function at the points. Returns whether it is anywhere other than 0. */
static bool scale_points(double out[GAUSS_MAX], const struct series_step *s, const double *in)
{
    bool is_any = false;
    for (int l = 0; l < s->rule->n; l++) {
        out[l] = s->h * s->h * in[l];
        is_any |= out[l] != 0;
    }
    return is_any;
}

/* What x and y multiply in a step of unit length. */
struct perturbation {
    double by_x[GAUSS_MAX], by_y[GAUSS_MAX];
    bool has_x, has_y;
};

/* Stores z(1), z'(1) of the solutions that start as z = 1 and as z' = 1, in units of (z, p). */
INLINE void store_term(double term[4], pair first, pair second, double unit)
{
    QUAD(term) = (quad){first[0], second[0] * unit, first[1] / unit, second[1]};
}

INLINE void solve_term(struct series *out, struct series_work *w, int points, int i, int j,
                       double unit, const struct perturbation *p)
{
    pair end[2];
    for (int column = 0; column < 2; column++) {
        double r[GAUSS_MAX];
        for (int l = 0; l < points; l += 4) {
            quad load = {0};
            if (i > 0)
                load = READ_QUAD(&p->by_x[l]) * QUAD(&w->z[j][i - 1][column][l]);
            if (j > 0)
                load += READ_QUAD(&p->by_y[l]) * QUAD(&w->z[j - 1][i][column][l]);
            QUAD(&r[l]) = load;
        }
        end[column] = apply_step(&w->step, points, r, w->z[j][i][column]);
    }
    store_term(out->c[j][i], end[0], end[1], unit);
}

/* The terms of one total degree are independent, so they are solved one after the other. */
INLINE void solve_terms(struct series *out, struct series_work *w, int points, double unit,
                        const struct perturbation *p)
{
    const struct step *step = &w->step;
    for (int column = 0; column < 2; column++)
        memcpy(w->z[0][0][column], step->m[column], (size_t)points * sizeof(double));
    store_term(out->c[0][0], (pair){step->change[0], step->m[0][points + 1]},
               (pair){step->m[1][points], step->change[1]}, unit);
    for (int degree = 1; degree <= out->n; degree++)
        for (int j = 0; j <= degree && j <= out->q; j++) {
            if (j == degree || p->has_x)
                solve_term(out, w, points, degree - j, j, unit, p);
            else
                QUAD(out->c[j][degree - j]) = (quad){0};
        }
}

static int take_step(struct series *out, struct series_work *work, const struct series_step *s,
                     int n)
{
    double base[GAUSS_MAX] = {0}, drag[GAUSS_MAX] = {0};
    struct perturbation p;
    scale_points(base, s, s->k0);
    p.has_x = scale_points(p.by_x, s, s->ka);
    p.has_y = scale_points(p.by_y, s, s->kq);
    for (int l = 0; s->d != NULL && l < s->rule->n; l++)
        drag[l] = s->h * s->d[l];
    if (step_init(&work->step, s->rule, base, s->d != NULL ? drag : NULL) != 0)
        return -1;
    out->n = n;
    out->q = p.has_y ? n : 0;
    if (s->rule->n == 4)
        solve_terms(out, work, 4, s->h * s->omega, &p);
    else if (s->rule->n == 8)
        solve_terms(out, work, 8, s->h * s->omega, &p);
    else
        solve_terms(out, work, GAUSS_MAX, s->h * s->omega, &p);
    return 0;
}

/* ---- products ---- */

/* Adds the term (i, j) of the left factor times the right one. */
INLINE void multiply_term(struct series *out, const double term[4], int i, int j,
                          const struct series *early)
{
    const quad left = {term[0], term[0], term[2], term[2]};
    const quad right = {term[1], term[1], term[3], term[3]};
    const int room = out->n - i - j, degree = early->n < room ? early->n : room;
    const int rows = early->q < degree ? early->q : degree;
    for (int row = 0; row <= rows; row++)
        for (int k = 0; k <= degree - row; k++) {
            const quad x = READ_QUAD(early->c[row][k]);
            QUAD(out->c[j + row][i + k]) += left * __builtin_shufflevector(x, x, 0, 1, 0, 1) +
                                            right * __builtin_shufflevector(x, x, 2, 3, 2, 3);
        }
}

static void carry(struct series *out, int n, const struct series *late, const struct series *early)
{
    out->n = n;
    out->q = late->q + early->q < n ? late->q + early->q : n;
    for (int j = 0; j <= out->q; j++)
        for (int i = 0; i <= n - j; i++) {
            quad sum = {0};
            if (j <= early->q && i + j <= early->n)
                sum += READ_QUAD(early->c[j][i]);
            if (j <= late->q && i + j <= late->n)
                sum += READ_QUAD(late->c[j][i]);
            QUAD(out->c[j][i]) = sum;
        }
    for (int j = 0; j <= late->q; j++)
        for (int i = 0; i <= late->n - j; i++)
            multiply_term(out, late->c[j][i], i, j, early);
}

ISA_DEFINE(series_kernel) = {take_step, carry};
