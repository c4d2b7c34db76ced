/* w, u, v and the damping for lanes that are each on a stretch of its own within one atom: what
 * phase_coefficients_read and phase_coefficients_combine do for one stretch, sum by sum in the same
 * order, so that a lane's bits do not tell in which way it came. Compiled once per instruction set.
 */
#include "common/hill/methods/phase/kernel.h"

#include "common/simd/double_double.h"
#include "common/simd/elementary.h"

/* One vector of stretches. */
struct stretches {
    vector t0, t1, h;
    vector value[PHASE_CURVES][PHASE_POINTS], first[PHASE_CURVES][PHASE_POINTS];
    vector second[PHASE_CURVES][PHASE_POINTS], taylor[PHASE_CURVES][GAUSS_MAX];
    vector bound[PHASE_CURVES], d[2], d_mean;
};

/* The recurrences of several points are interleaved, because each step waits for the last. */
static void read_piece(const struct phase_atom *p, const struct phase_piece *s, int order,
                       const struct stretches *e, vector *value)
{
    const double *coef = order == 0 ? s->coef : s->derivative[order - 1];
    enum { INTERLEAVED = PHASE_POINTS / 3 };
    for (int first = 0; first < PHASE_POINTS; first += INTERLEAVED) {
        vector x[INTERLEAVED], b1[INTERLEAVED], b2[INTERLEAVED];
#pragma GCC unroll 6
        for (int j = 0; j < INTERLEAVED; j++) {
            const int i = first + j;
            vector t = i < 17 ? e->t0 : e->t1;
            vector delay = i < PHASE_NODES ? p->gauss->x[i] * e->h : all(0);
            x[j] = ((t - s->t0) - (s->t1 - t) + 2 * delay) / (s->t1 - s->t0);
            b1[j] = b2[j] = all(0);
        }
        for (int k = s->n - 1 - order; k >= 0; k--)
#pragma GCC unroll 6
            for (int j = 0; j < INTERLEAVED; j++) {
                vector b0 = coef[k] + p->rise[k] * x[j] * b1[j] - p->fall[k] * b2[j];
                b2[j] = b1[j];
                b1[j] = b0;
            }
#pragma GCC unroll 6
        for (int j = 0; j < INTERLEAVED; j++)
            value[first + j] = b1[j];
    }
}

static void series_of(const struct phase_atom *p, const vector *value, vector *series)
{
    for (int k = 0; k < GAUSS_MAX; k++) {
        vector sum = all(0);
        for (int i = 0; i < GAUSS_MAX; i++)
            sum += p->gauss->series[k][i] * value[i];
        series[k] = sum;
    }
}

static void expand(const struct phase_atom *p, const vector *series, int order, vector scale,
                   vector *out)
{
    for (int i = 0; i < PHASE_POINTS; i++) {
        vector sum = all(0);
        for (int k = 0; k < GAUSS_MAX; k++)
            sum += p->legendre[order][k][i] * series[k];
        out[i] = sum * scale;
    }
}

static void add_damping(const struct phase_atom *p, struct stretches *e)
{
    vector d[4][PHASE_POINTS], series[GAUSS_MAX];
    for (int order = 0; order < (p->support > 0 ? 4 : 1); order++)
        read_piece(p, &p->damping, order, e, d[order]);
    series_of(p, d[0], series);
    if (p->support == 0)
        expand(p, series, 1, 2 / e->h, d[1]);
    for (int i = 0; i < PHASE_POINTS; i++)
        e->value[PHASE_U][i] -= 0.25 * d[0][i] * d[0][i] + 0.5 * d[1][i];
    for (int i = 0; p->support > 0 && i < PHASE_POINTS; i++) {
        e->first[PHASE_U][i] -= 0.5 * (d[0][i] * d[1][i] + d[2][i]);
        e->second[PHASE_U][i] -= 0.5 * (d[1][i] * d[1][i] + d[0][i] * d[2][i] + d[3][i]);
    }
    e->d[0] = d[0][16];
    e->d[1] = d[0][17];
    e->d_mean = series[0];
}

static void sample_curve(const struct phase_atom *p, int c, struct stretches *e)
{
    vector series[GAUSS_MAX];
    vector *const value[] = {e->value[c], e->first[c], e->second[c]};
    for (int order = 0; order < (p->support > 0 ? 3 : 1) && order < p->curve[c].n; order++)
        read_piece(p, &p->curve[c], order, e, value[order]);
    if (c == PHASE_U && p->has_damping)
        add_damping(p, e);
    for (int i = 0; i < PHASE_POINTS; i++)
        e->bound[c] = larger(e->bound[c], absolute(e->value[c][i]));
    series_of(p, e->value[c], series);
    if (p->support == 0) {
        expand(p, series, 1, 2 / e->h, e->first[c]);
        expand(p, series, 2, 4 / (e->h * e->h), e->second[c]);
    }
    for (int i = 0; i < GAUSS_MAX; i++) {
        vector sum = all(0);
        for (int k = 0; k < GAUSS_MAX; k++)
            sum += p->powers[k][i] * series[k];
        e->taylor[c][i] = sum;
    }
}

/* Taylor coefficients that matter, of each lane; returns the largest number. */
static int put_taylor(const struct phase_atom *p, const struct stretches *e, double q, size_t g,
                      struct phase_block *b)
{
    bits trim = ~(bits)all(0);
    int terms = 1;
    for (int k = GAUSS_MAX - 1; k >= 0; k--) {
        const vector *w = e->taylor[PHASE_W], *u = e->taylor[PHASE_U], *v = e->taylor[PHASE_V];
        vector size = absolute(u[k]) + p->q_most * absolute(w[k]) + p->a_most * absolute(v[k]);
        if (k > 0)
            trim &= (e->h * size < PHASE_LEAST * p->slowest);
        else
            trim = (bits)all(0);
        if (any(~trim) && k + 1 > terms)
            terms = k + 1;
        store(b->taylor[k][0], g, choose(trim, all(0), -0.25 * e->h * e->h * (u[k] + q * w[k])));
        store(b->taylor[k][1], g, choose(trim, all(0), -0.25 * e->h * e->h * v[k]));
    }
    return terms;
}

static void put_points(const struct phase_atom *p, const struct stretches *e, double q, size_t g,
                       struct phase_block *b)
{
    for (int i = 0; i < PHASE_POINTS; i++) {
        vector w = e->value[PHASE_W][i], u = e->value[PHASE_U][i], product = q * w;
        struct two sum = two_sum(u, product);
        store(b->k[i], g, sum.high);
        store(b->k_low[i], g, sum.low + product_error(product, halves(all(q)), halves(w)));
        store(b->k1[i], g, e->first[PHASE_U][i] + q * e->first[PHASE_W][i]);
        store(b->k2[i], g, e->second[PHASE_U][i] + q * e->second[PHASE_W][i]);
        if (!p->has[PHASE_V])
            continue;
        store(b->v[i], g, e->value[PHASE_V][i]);
        store(b->v1[i], g, e->first[PHASE_V][i]);
        store(b->v2[i], g, e->second[PHASE_V][i]);
    }
}

static void put_drag(const struct phase_atom *p, const struct stretches *e, size_t g,
                     struct phase_block *b)
{
    vector zero = all(0);
    store(b->drag, g, zero);
    store(b->drag_exponent, g, zero);
    store(b->drag_noise, g, zero);
    store(b->d[0], g, zero);
    store(b->d[1], g, zero);
    store(b->damping_error, g, zero);
    if (!p->has_damping)
        return;
    vector x = -0.5 * e->h * e->d_mean;
    elementary_split_exp(WIDTH, (const double *)&x, (const double *)&zero, b->drag + g,
                         b->drag_exponent + g);
    store(b->drag_noise, g, 0.5 * e->h * absolute(e->d_mean));
    store(b->d[0], g, e->d[0]);
    store(b->d[1], g, e->d[1]);
    store(b->damping_error, g, e->h * (p->damping.error * e->h / e->h));
}

static void fill(const struct phase_atom *p, double q, const double *t0, const double *t1,
                 struct phase_block *b)
{
    double size = fabs(q);
    b->terms = 1;
    b->has_v = p->has[PHASE_V];
    b->has_damping = p->has_damping;
    b->whole = 1;
    b->slowest = p->slowest;
    b->support = p->support;
    for (size_t g = 0; g < PHASE_BLOCK; g += WIDTH) {
        struct stretches e = {.t0 = load(t0, g), .t1 = load(t1, g)};
        e.taylor[PHASE_V][0] = all(1);
        e.h = e.t1 - e.t0;
        for (int c = 0; c < PHASE_CURVES; c++)
            if (p->has[c])
                sample_curve(p, c, &e);
        int terms = put_taylor(p, &e, q, g, b);
        b->terms = terms > b->terms ? terms : b->terms;
        put_points(p, &e, q, g, b);
        put_drag(p, &e, g, b);
        vector error[PHASE_CURVES];
        for (int c = 0; c < PHASE_CURVES; c++)
            error[c] = p->curve[c].error * e.h / e.h;
        store(b->h, g, e.h);
        store(b->h_low, g, two_sum(e.t1, -e.t0).low);
        store(b->off[0], g, all(0));
        store(b->off[1], g, all(0));
        store(b->bend[0], g, all(0));
        store(b->bend[1], g, all(0));
        store(b->noise[0], g, e.bound[PHASE_U] + size * e.bound[PHASE_W]);
        store(b->noise[1], g, e.bound[PHASE_V]);
        store(b->drive[0], g, e.h * (error[PHASE_U] + size * error[PHASE_W]));
        store(b->drive[1], g, e.h * error[PHASE_V]);
    }
}

ISA_DEFINE(phase_coefficients_kernel) = {fill};
