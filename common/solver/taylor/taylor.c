/* See taylor.h. Compiled once per instruction set. */
#include "common/solver/taylor/taylor.h"

#include "common/solver/taylor/lanes_vector.h"
#include "common/solver/taylor/step_size.h"

#define UNIT       0x1p-53
#define REST_LEAST 0.2 /* of what follows the terms that are put right, in the second of them */
#define REST_MOST  1.4
#define MIXED      0.015 /* of what is put right: terms of the second order */
#define UNUSUAL    16.0  /* times the last terms that a step may have */
#define FADING     0.5   /* what a damped error may lose while it is made */
#define STIFFEST   7.0   /* damping times step: where the polynomial still fades */
#define NOTHING    0x1p-1000
#define UNKNOWN    -1e9  /* logarithm of a step */
#define TOO_LARGE  1e150 /* the squares of errors are kept */
#define LINEAR_MAX 1e-5  /* of the range of z: a smaller error obeys the linearised equation */
#define FASTEST    5.0   /* radians in a step: where Magnus's series holds */

#define FIRST_TERMS_MAX 16.0 /* of df/dz h^2, and a quarter of that of df/dz' h */
#define LAST_TERMS_MAX  8.0 /* of both, times the cube root of the local tolerance */
#define LOOSEST         (-21.0) /* log2 of the largest local tolerance in that bound */
#define DRIFT_MIN       0.1 /* relative effect of the propagators' errors that is worth correcting */
#define AREA_MIN        0x1p-500 /* keeps products of determinants from becoming subnormal */
#define CORRECTION_MAX  10.0 /* times a propagator's error: a larger mismatch has another cause */

/* Loops over the vectors that have a live lane. */
#define FOR_LIVE(g, c)                                                                             \
    for (int g = 0; g < VECTORS; g++)                                                              \
        if (has_lanes((c)->live, g, 1))

/* ---- the step ---- */

/* Neither moves nor is pushed: then a later term tells how fast it gets. */
static inline bits find_resting(const struct taylor_rows *c, const struct taylor_errors *e, int g)
{
    return (get(e->speed, g) <= NOTHING) & (absolute(get(c->dz + LANES, g)) <= NOTHING);
}

/* Raw logarithms of the bounds on a series of the Jacobian. */
struct term_bounds {
    vector first, last; /* `last` is for the two highest orders, at a local tolerance of 1 */
};

/* Lowers `least`, the logarithm of h, until the terms |x_j| h^(j + power), j > 0, are in bounds. */
static inline __attribute__((always_inline)) void limit_by_terms(const double *x, int terms,
                                                                 int power, struct term_bounds b,
                                                                 const double *tolerance,
                                                                 vector *least)
{
    for (int g = 0; g < VECTORS; g++) {
        const vector last = b.last + smaller(get(tolerance, g), all(LOOSEST)) * (1.0 / 3);
        FOR_EACH (i, terms - 1) {
            const int j = i + 1;
            vector room = (j < TAPE_FEW - 1 ? b.first : last) - raw_log2(get(x + j * LANES, g));
            least[g] = smaller(least[g], room * reciprocal[j + power]);
        }
    }
}

static inline __attribute__((always_inline)) void limit_by_series(const double *x, int terms,
                                                                  int power, struct term_bounds b,
                                                                  const double *tolerance,
                                                                  vector *least)
{
    if (terms == TAPE_FEW + 1)
        limit_by_terms(x, TAPE_FEW + 1, power, b, tolerance, least);
    else if (terms > 1)
        limit_by_terms(x, terms, power, b, tolerance, least);
}

/* The logarithms of the longest steps that the propagator allows. A solution may be far smoother
 * than its Jacobian, so its own series does not limit them. */
static inline __attribute__((always_inline)) void
limit_by_jacobian(const struct taylor_rows *c, const double *tolerance, vector *least)
{
    const vector fastest = raw_log2(all(FASTEST * FASTEST)), stiffest = raw_log2(all(STIFFEST));
    for (int g = 0; g < VECTORS; g++)
        least[g] = c->by_z != NULL ? (fastest - raw_log2(get(c->by_z, g))) * 0.5 : all(1000);
    for (int g = 0; c->by_dz != NULL && g < VECTORS; g++)
        least[g] = smaller(least[g], stiffest - raw_log2(get(c->by_dz, g)));
    const vector factor = raw_log2(all(c->by_z_factor)) - raw_log2(all(1));
    const vector last = raw_log2(all(LAST_TERMS_MAX));
    const struct term_bounds by_z = {raw_log2(all(FIRST_TERMS_MAX)) - factor, last - factor};
    const struct term_bounds by_dz = {raw_log2(all(FIRST_TERMS_MAX / 4)), last};
    limit_by_series(c->turning, c->by_z_terms, 2, by_z, tolerance, least);
    limit_by_series(c->by_dz, c->by_dz_terms, 1, by_dz, tolerance, least);
}

static inline __attribute__((always_inline)) void choose_steps(const struct taylor_rows *c,
                                                               const struct taylor_errors *e,
                                                               int order, const double *tolerance,
                                                               double *h, int some_rest)
{
    const double *last = c->dz + order * LANES;
    vector longest[VECTORS];
    limit_by_jacobian(c, tolerance, longest);
    FOR_LIVE (g, c) {
        vector force = absolute(get(c->dz + LANES, g)), share = get(tolerance, g);
        vector speed = share + raw_log2(get(e->speed, g));
        vector f = share + raw_log2(force), least = all(1000); /* the speed may be that of f h */
        for (int i = 0; i < 3; i++) {
            vector x = get(last - i * LANES, g), size = absolute(x), term = raw_log2(x);
            vector own = larger((speed - term) * reciprocal[order - i],
                                (f - term) * reciprocal[order - i - 1]);
            vector slow = all(UNKNOWN);
            for (int j = 2; some_rest && j < order - 2; j++) {
                vector later = absolute(get(c->dz + j * LANES, g));
                vector reach = (share + raw_log2(later) - term) * reciprocal[order - i - j];
                slow = choose(later > NOTHING, larger(slow, reach), slow);
            }
            /* The first terms may have underflowed. A last one that is as small does not matter. */
            const vector negligible = (raw_log2(all(NOTHING)) - term) * reciprocal[order - i];
            slow = choose(slow > UNKNOWN, larger(slow, negligible), slow);
            if (some_rest) /* a series of nothing but last terms tells nothing */
                own = choose(find_resting(c, e, g),
                             choose((size <= NOTHING) | (slow <= UNKNOWN), all(1000), slow), own);
            least = smaller(least, own);
        }
        least = smaller(least, limit_by_radius(c->dz + g * WIDTH, LANES, (size_t)order, least,
                                               get(tolerance, g)));
        longest[g] = smaller(least, longest[g]);
    }
    FOR_LIVE (g, c) { /* apart, so that the exponentials overlap */
        vector force = absolute(get(c->dz + LANES, g));
        vector step = smaller(rough_exp2(longest[g]), get(h, g));
        bits has_series = force + absolute(get(last, g)) < INFINITY;
        put(h, g, choose(has_series & (get(e->size, g) <= TOO_LARGE), step, all(0)));
    }
}

static void choose_step(const struct taylor_rows *c, const struct taylor_errors *e, int order,
                        const double *tolerance, double *h)
{
    bits resting = {0};
    for (int g = 0; g < VECTORS; g++)
        resting |= find_resting(c, e, g);
    if (find_lanes(resting) != 0)
        choose_steps(c, e, order, tolerance, h, 1);
    else
        choose_steps(c, e, order, tolerance, h, 0);
}

static uint32_t limit_step(const double *t, const double *next, const double *least, double *h)
{
    uint32_t lanes = 0;
    for (int g = 0; g < VECTORS; g++) {
        vector now = get(t, g), step = (now + get(h, g)) - now;
        bits near = (now + 1.5 * step >= get(next, g)) | (step < get(least, g)) | (step != step);
        put(h, g, step);
        lanes |= find_lanes(near) << (g * WIDTH);
    }
    return lanes;
}

static uint32_t count_steps(double *steps, double interval, double most)
{
    const double shift = 0x1.8p52 * interval; /* a sum with it is rounded to a multiple */
    uint32_t lanes = 0;
    for (int g = 0; g < VECTORS; g++) {
        vector count = get(steps, g) + 1;
        put(steps, g, count);
        lanes |= find_lanes(((count + shift) - shift == count) | (count >= most)) << (g * WIDTH);
    }
    return lanes;
}

/* ---- sums of errors ---- */

struct ellipse {
    vector zz, zd, dd;
};

static inline struct ellipse load_ellipse(const tape_row *row, int g)
{
    return (struct ellipse){get(row[0], g), get(row[1], g), get(row[2], g)};
}

static inline void store_ellipse(tape_row *row, int g, struct ellipse m)
{
    put(row[0], g, m.zz);
    put(row[1], g, m.zd);
    put(row[2], g, m.dd);
}

/* 1 / x for x > 0, or up to 1.6 % more: an exponent is negated, and what lies between two of them
 * is nearly straight. */
static inline vector invert(vector x)
{
    vector y = (vector)(0x7fe0000000000000 - (bits)x);
    return y * (2.016 - x * y);
}

/* The root of x / y, within 6 %, for positive numbers: half of their exponents' difference. */
static inline vector root_of_ratio(vector x, vector y)
{
    return (vector)(((words)x - (words)y + 0x7fe0000000000000) >> 1);
}

/* All sums of what is in the ellipse and of errors up to z, dz. An error of z' counts as that of z
 * which comes of it: `rate` is the square of how fast that is. */
static inline struct ellipse add_box(struct ellipse m, vector z, vector dz, vector rate)
{
    vector zz = 2 * z * z, dd = 2 * dz * dz;
    vector own = rate * zz + dd + 0x1p-1000, before = rate * m.zz + m.dd + 0x1p-1000;
    /* Any ratio gives a bound; 0 would make a box of size 0 infinite. */
    vector ratio = larger(root_of_ratio(own, before), all(0x1p-40)), grow = 1 + ratio,
           grow_own = 1 + invert(ratio);
    return (struct ellipse){m.zz * grow + zz * grow_own, m.zd * grow, m.dd * grow + dd * grow_own};
}

static inline struct ellipse add_square(struct ellipse m, vector z, vector dz)
{
    return (struct ellipse){m.zz + z * z, m.zd, m.dd + dz * dz};
}

/* ---- what the last step was off by ---- */

static inline vector row_or_zero(const double *row, int terms, int k, int g)
{
    return row != NULL && k < terms ? get(row + k * LANES, g) : all(0);
}

/* Also of what is not a number, at singularities. */
static inline vector moderate_values(vector x)
{
    return larger(smaller(x, all(FADING)), all(-FADING));
}

/* Bounds of errors of z and z' that were made, and the square of how fast they turn into each
 * other. */
struct doubt {
    vector z, dz, rate;
};

static inline struct doubt find_local(const struct taylor_rows *c, struct taylor_errors *e,
                                      int order, vector h, vector trusted, int g)
{
    const double by_1 = 1.0 / (order + 1), by_2 = 1.0 / (order + 2), by_3 = 1.0 / (order + 3);
    const double by_4 = 1.0 / (order + 4), by_5 = 1.0 / (order + 5);
    vector f = get(c->dz + LANES, g);
    vector df = 2 * get(c->dz + 2 * LANES, g), pz = get(e->put[0], g), pd = get(e->put[1], g);
    vector by_z = row_or_zero(c->by_z, c->by_z_terms, 0, g);
    vector by_dz = row_or_zero(c->by_dz, c->by_dz_terms, 0, g);
    vector dby_z = c->by_z_factor * row_or_zero(c->turning, c->by_z_terms, 1, g);
    vector dby_dz = row_or_zero(c->by_dz, c->by_dz_terms, 1, g);
    /* The defect and its derivative, less what comes of the errors that were put right. */
    bits known = trusted != 0;
    vector d = choose(known, f - get(e->f, g) - by_z * pz - by_dz * pd, all(0));
    vector d1 = df - get(e->df, g) -
                (dby_z * pz + by_z * pd + dby_dz * pd + by_dz * (by_z * pz + by_dz * pd + d));
    vector b = choose(known, h * d1 - order * d, all(0));
    /* At the zero of a power, d1 is not finite. This value puts the whole correction in doubt. */
    b = choose(absolute(b) < INFINITY, b, order * d);
    /* An error that is damped, or turns, does so while it is made: a power series, whose rest goes
     * on like a geometric one. */
    vector damping = by_dz * h, turning = by_z * h * h, slowing = dby_dz * h * h;
    vector x1 = moderate_values((damping + (turning - slowing) * by_3) * by_2);
    vector x2 = moderate_values((damping + (turning - 2 * slowing) * by_4) * by_3);
    vector x3 = moderate_values((damping + turning * by_5) * by_4), rest = invert(1 - x3);
    vector k1 = h * by_1 * (1 + x1 * (1 + x2 * rest));
    vector k2 = h * h * by_1 * by_2 * (1 + x2 * (1 + x3 * rest));
    vector bd = b * k1 * by_2, bz = 2 * b * k2 * by_3, ld = d * k1 - bd, lz = d * k2 - bz;
    /* Terms that go on like a geometric series with the ratio r: b / d is r / (1 - r), and the rest
     * half of this. */
    vector tail = 4 * by_1 * absolute(b) * invert(absolute(d) + 0x1p-1000);
    vector doubted = larger(smaller(tail, all(REST_MOST)), all(REST_LEAST));
    vector doubt_z = doubted * absolute(bz) + MIXED * absolute(lz);
    vector doubt = doubted * absolute(bd) + MIXED * absolute(ld);
    /* Two terms that are far larger than those before them: what came up is no part of the series.
     * It grew as a power n of time, if it grew faster than they do. Otherwise it may have been
     * there for most of the step. */
    vector usual = get(e->share, g) * larger(get(e->speed, g), absolute(f) * h);
    bits odd = absolute(bd) > UNUSUAL * usual;
    if (find_lanes(odd) != 0) {
        vector n = order + b / d, power_d = h * d / (n + 1), power_z = h * power_d / (n + 2);
        bits grew = odd & (n > order);
        vector whole = larger(h * absolute(d), absolute(ld) + absolute(bd));
        doubt_z = choose(odd, choose(grew, absolute(power_z), 0.5 * h * whole), doubt_z);
        doubt = choose(odd, choose(grew, absolute(power_d), whole), doubt);
        lz = choose(odd, choose(grew, power_z, all(0)), lz);
        ld = choose(odd, choose(grew, power_d, all(0)), ld);
    }
    put(e->local[0], g, lz);
    put(e->local[1], g, ld);
    vector carried = get(e->doubted, g); /* into z' on the way, and from there into z */
    /* The estimate for z may cancel by chance. The first uncorrected term adds 3 h / order times as
     * much to z as to z', and later ones add more. */
    doubt_z = larger(doubt_z, 6 * by_4 * h * doubt) + carried * h;
    doubt += carried;
    vector rate = 1 + absolute(by_z) + by_dz * by_dz; /* the job's time span is 1 or less */
    return (struct doubt){doubt_z, doubt,
                          choose(rate < 0x1p500, rate, all(1))}; /* at singularities */
}

static inline void add_errors(const struct taylor_rows *c, struct taylor_errors *e, vector h,
                              const struct doubt *d, int g)
{
    vector dz = get(c->dz, g), f = get(c->dz + LANES, g);
    struct ellipse m = add_box(load_ellipse(e->method, g), d->z, d->dz, d->rate);
    store_ellipse(e->method, g, m);
    put(e->largest, g, larger(get(e->largest, g), m.zz + get(e->rounding[0], g)));
    vector noise = c->noise != NULL ? get(c->noise, g) : all(0);
    noise =
        4 * absolute(f) + choose(noise < 0x1p1000, noise, all(0)); /* infinite at singularities */
    vector sum = 0.5 * h * (noise + get(e->noise, g));
    /* What z and z' gained is rounded; what their sums lose is kept. */
    store_ellipse(e->rounding, g,
                  add_square(load_ellipse(e->rounding, g), UNIT * h * (3 * absolute(dz) + sum),
                             UNIT * (h * absolute(f) + sum)));
    put(e->noise, g, noise);
}

/* The range of z is its size, or what its speed covers in one radian if that is less. */
static inline uint32_t find_large_errors(const struct taylor_errors *e, int g)
{
    vector square = get(e->method[0], g) + 64 * (get(e->rounding[0], g) + get(e->drive[0], g));
    vector size = LINEAR_MAX * get(e->size, g), speed = LINEAR_MAX * get(e->speed, g);
    return find_lanes((square > size * size) | (square * get(e->stiffness, g) > speed * speed));
}

static uint32_t settle_errors(const struct taylor_rows *c, struct taylor_errors *e, int order,
                              const double *h, const double *trusted, const double *source)
{
    uint32_t large = 0;
    struct doubt doubt[VECTORS];
    FOR_LIVE (g, c)
        doubt[g] = find_local(c, e, order, get(h, g), get(trusted, g), g);
    FOR_LIVE (g, c)
        add_errors(c, e, get(h, g), &doubt[g], g);
    for (int g = 0; source != NULL && g < VECTORS; g++) {
        vector sum = 0.5 * get(h, g) * (get(source, g) + get(e->source, g));
        store_ellipse(e->drive, g, add_square(load_ellipse(e->drive, g), all(0), sum));
        put(e->source, g, get(source, g));
    }
    FOR_LIVE (g, c)
        large |= find_large_errors(e, g) << (g * WIDTH);
    return large;
}

/* ---- the way on ---- */

/* A change x of z goes as x'' = d x' + b x. For x = y exp(1/2 integral of d) that is y'' = K y with
 * K = b + d^2 / 4 - d' / 2, whose exponent by Magnus's series has few terms. They are made of K's
 * first three moments about the middle of a step: 9/4 M0 - 15 M2, 12 M1 and 180 M2 - 15 M0, here by
 * its Taylor coefficients. */
#define MOMENT_0(j) (1.0 / ((j) + 1))
#define MOMENT_1(j) (1.0 / ((j) + 2) - 0.5 / ((j) + 1))
#define MOMENT_2(j) (1.0 / ((j) + 3) - 1.0 / ((j) + 2) + 0.25 / ((j) + 1))
#define WEIGHTS(j)                                                                                 \
    {2.25 * MOMENT_0(j) - 15 * MOMENT_2(j), 12 * MOMENT_1(j), 180 * MOMENT_2(j) - 15 * MOMENT_0(j)}
static const double weight[TAPE_FEW + 1][3] = {WEIGHTS(0), WEIGHTS(1), WEIGHTS(2), WEIGHTS(3),
                                               WEIGHTS(4), WEIGHTS(5), WEIGHTS(6)};

/* What d does over a step. */
struct damping {
    vector from, to, growth; /* d / 2 at both ends; exp(1/2 integral of d) */
    vector unseen;           /* by K's last term, at most */
};

/* e^x, by its eighth root. */
static inline vector find_growth(vector x)
{
    static const double term[] = {1.0 / 24, 1.0 / 6, 1.0 / 2, 1, 1};
    vector y = x * 0.125, e = all(1.0 / 120);
    for (int i = 0; i < 5; i++)
        e = e * y + term[i];
    e = e * e;
    e = e * e;
    return e * e;
}

/* K's coefficients, and what else there is of d. Returns how many they are. */
static inline __attribute__((always_inline)) int undamp(const struct taylor_rows *r, int terms,
                                                        int by_dz_terms, vector h, int g, vector *k,
                                                        struct damping *damping)
{
    *damping = (struct damping){all(0), all(0), all(0), all(0)};
    for (int j = 0; j <= TAPE_FEW; j++)
        k[j] = j < terms ? get(r->turning + j * LANES, g) * r->by_z_factor : all(0);
    if (by_dz_terms == 0)
        return terms;
    vector d[TAPE_FEW + 2];
    d[0] = 0.5 * get(r->by_dz, g);
    k[0] += d[0] * d[0];
    *damping = (struct damping){d[0], d[0], d[0] * h, all(0)};
    if (by_dz_terms > 1) {
        for (int j = 1; j <= TAPE_FEW + 1; j++)
            d[j] = j < by_dz_terms ? 0.5 * get(r->by_dz + j * LANES, g) : all(0);
        for (int j = 1; j <= TAPE_FEW; j++)
            for (int i = 0; i <= j; i++)
                k[j] += d[i] * d[j - i];
        vector sum = all(0), integral = all(0);
        for (int j = TAPE_FEW; j >= 0; j--) {
            k[j] -= (j + 1) * d[j + 1];
            sum = sum * h + d[j];
            integral = integral * h + d[j] * reciprocal[j + 1];
        }
        damping->to = sum;
        damping->unseen = (TAPE_FEW + 1) * absolute(d[TAPE_FEW]);
        damping->growth = integral * h;
        terms = TAPE_FEW + 1;
    }
    damping->growth = find_growth(damping->growth);
    return terms;
}

struct matrix {
    vector zz, zd, dz, dd;
    vector doubt; /* how far the columns may be off, by their size */
};

/* The exponential of (a b; c -a), by cosh and sinh / x of half the root of x: they hold for |x| up
 * to FASTEST squared. */
static inline struct matrix find_exponential(vector a, vector b, vector c)
{
    vector x = 0.25 * (a * a + b * c), x2 = x * x, x4 = x2 * x2;
    vector even = (1 + x * (1.0 / 2)) + (1.0 / 24 + x * (1.0 / 720)) * x2 +
                  (1.0 / 40320 + x * (1.0 / 3628800)) * x4;
    vector odd = (1 + x * (1.0 / 6)) + (1.0 / 120 + x * (1.0 / 5040)) * x2 +
                 (1.0 / 362880 + x * (1.0 / 39916800)) * x4;
    odd = odd * even;
    even = 2 * even * even - 1;
    return (struct matrix){even + odd * a, odd * b, odd * c, even - odd * a, all(0)};
}

/* Of K: the sums that Magnus's series wants, and how large its last terms are. */
struct moments {
    vector m1, m2, m3, last;
};

static inline __attribute__((always_inline)) struct moments sum_moments(const vector *k, int terms,
                                                                        vector h)
{
    struct moments m = {all(0), all(0), all(0), all(0)};
    vector power = h;
    for (int j = 0; j < terms; j++, power *= h) {
        vector x = k[j] * power;
        m.m1 += x * weight[j][0];
        if (j > 0) /* what is constant has no other moments */
            m.m2 += x * weight[j][1];
        if (j > 1)
            m.m3 += x * weight[j][2];
        if (j >= TAPE_FEW - 1)
            m.last = absolute(x) + 0.5 * m.last;
    }
    return m;
}

static inline __attribute__((always_inline)) struct moments
find_moments(const struct taylor_rows *r, int by_z_terms, int by_dz_terms, vector h, int g,
             struct damping *damping)
{
    vector k[TAPE_FEW + 1];
    int terms = undamp(r, by_z_terms, by_dz_terms, h, g, k, damping);
    struct moments m = terms == 1 ? sum_moments(k, 1, h) : sum_moments(k, TAPE_FEW + 1, h);
    if (by_dz_terms > 1)
        m.last += damping->unseen * (h * h * h) * (h * h * h);
    return m;
}

/* How a change of (y, y') arrives: the series of order 6, written out for (0 1; K 0). */
static inline struct matrix find_undamped(const struct moments *m, vector h)
{
    vector u1 = h * m->m1, u2 = h * m->m2, u3 = h * m->m3;
    vector a = u2 * (u1 * (1.0 / 180) + u3 * (1.0 / 7200) - 1.0 / 12);
    vector b = h * (1 + (u2 * u2 - 20 * u3) * (1.0 / 3600));
    vector c = m->m1 + m->m3 * (1.0 / 12) +
               ((20 * u1 + u3) * m->m3 + u2 * m->m2 * (u1 - 30)) * (1.0 / 3600);
    struct matrix p = find_exponential(a, b, c);
    /* The first terms which the series lacks are of this form; the factors bound nearly all errors
     * beside K = cos and poles. */
    vector s1 = absolute(u1), s2 = absolute(u2), s3 = absolute(u3);
    vector lacks = s2 * s3 + s1 * (s2 * s2 + 0.7 * s1 * (s2 + s3));
    p.doubt = (lacks * (1.0 / 1500) + h * m->last * (1.0 / 16)) * (1 + absolute(p.dd));
    return p;
}

/* From (y, y') to (z, z'). */
static inline struct matrix damp_matrix(struct matrix p, const struct damping *d)
{
    p.zz -= d->from * p.zd;
    p.dz -= d->from * p.dd;
    p.dz += d->to * p.zz;
    p.dd += d->to * p.zd;
    return (struct matrix){p.zz * d->growth, p.zd * d->growth, p.dz * d->growth, p.dd * d->growth,
                           p.doubt * d->growth};
}

/* How changes of (z, z') arrive a time h later, for n vectors. What waits for one of them does not
 * hold up the others: each round is short. */
static inline __attribute__((always_inline)) void
make_propagators(const struct taylor_rows *r, const vector *h, int at, int n, struct matrix *p)
{
    struct moments m[FLIGHT];
    struct damping damping[FLIGHT];
    const bool is_full = r->by_z_terms == TAPE_FEW + 1;
    if (is_full && r->by_dz_terms == 0)
        FOR_EACH (g, n)
            m[g] = find_moments(r, TAPE_FEW + 1, 0, h[g], at + g, &damping[g]);
    else if (is_full && r->by_dz_terms == 1)
        FOR_EACH (g, n)
            m[g] = find_moments(r, TAPE_FEW + 1, 1, h[g], at + g, &damping[g]);
    else
        for (int g = 0; g < n; g++)
            m[g] = find_moments(r, r->by_z_terms, r->by_dz_terms, h[g], at + g, &damping[g]);
    for (int g = 0; g < n; g++)
        p[g] = find_undamped(&m[g], h[g]);
    for (int g = 0; r->by_dz_terms > 0 && g < n; g++)
        p[g] = damp_matrix(p[g], &damping[g]);
}

static inline struct ellipse carry_ellipse(const struct matrix *p, struct ellipse m)
{
    vector a = p->zz * m.zz + p->zd * m.zd, b = p->zz * m.zd + p->zd * m.dd;
    vector c = p->dz * m.zz + p->dd * m.zd, d = p->dz * m.zd + p->dd * m.dd;
    return (struct ellipse){a * p->zz + b * p->zd, a * p->dz + b * p->dd, c * p->dz + d * p->dd};
}

/* What z and z' gain by the polynomial, and the next two derivatives. */
struct arrival {
    vector z, dz, f, df;
};

/* By Horner's rule for n vectors at a time. */
static inline __attribute__((always_inline)) void arrive(const struct taylor_rows *c, int order,
                                                         const vector *step, int at, int n,
                                                         struct arrival *to)
{
    const double *row = c->dz + order * LANES;
    vector z[FEW], dz[FEW], f[FEW], df[FEW], h[FEW];
    for (int g = 0; g < n; g++) {
        h[g] = step[g];
        df[g] = f[g] = all(0);
        dz[g] = get(row, at + g);
        z[g] = dz[g] * reciprocal[order + 1];
    }
    for (int k = order - 1; k > 0; k--) {
        row -= LANES;
        for (int g = 0; g < n; g++) {
            vector x = get_once(row, at + g);
            df[g] = df[g] * h[g] + f[g];
            f[g] = f[g] * h[g] + dz[g];
            dz[g] = dz[g] * h[g] + x;
            z[g] = z[g] * h[g] + x * reciprocal[k + 1];
        }
    }
    for (int g = 0; g < n; g++) {
        to[g].df = 2 * (df[g] * h[g] + f[g]);
        to[g].f = f[g] * h[g] + dz[g];
        to[g].dz = h[g] * dz[g];
        to[g].z = h[g] * (z[g] * h[g] + get(c->dz, at + g));
    }
}

/* x + gain, and what is lost of it (D. E. Knuth, The Art of Computer Programming, 4.2.2). */
static inline vector add_exactly(vector x, vector gain, vector *lost)
{
    vector sum = x + gain, own = sum - x;
    *lost = (x - (sum - own)) + (gain - own);
    return sum;
}

/* What is known of errors in vector i goes along. z, z' come as what they gain, and are put right.
 */
static inline __attribute__((always_inline)) void bring_errors(const struct taylor_rows *c,
                                                               const struct taylor_errors *e, int i,
                                                               vector h, struct matrix p, vector *z,
                                                               vector *dz, struct taylor_errors *to)
{
    vector lz = get(e->local[0], i) + get(e->lost[0], i);
    vector ld = get(e->local[1], i) + get(e->lost[1], i), lost[2];
    vector pz = p.zz * lz + p.zd * ld, pd = p.dz * lz + p.dd * ld;
    *z = add_exactly(get(c->z, i), *z + pz, &lost[0]);
    *dz = add_exactly(get(c->dz, i), *dz + pd, &lost[1]);
    vector size = larger(absolute(*z), absolute(*dz) * h);
    vector stiffness = c->by_z != NULL ? absolute(get(c->by_z, i)) : all(0);
    put(to->put[0], i, pz);
    put(to->put[1], i, pd);
    put(to->doubted, i, p.doubt * absolute(ld));
    store_ellipse(to->method, i, carry_ellipse(&p, load_ellipse(e->method, i)));
    store_ellipse(to->rounding, i, carry_ellipse(&p, load_ellipse(e->rounding, i)));
    if (c->is_driven)
        store_ellipse(to->drive, i, carry_ellipse(&p, load_ellipse(e->drive, i)));
    put(to->size, i, larger(get(e->size, i), size));
    put(to->speed, i, larger(get(e->speed, i), absolute(*dz)));
    put(to->peak, i, larger(get(e->peak, i), absolute(*z)));
    put(to->stiffness, i, larger(get(e->stiffness, i), stiffness));
    for (int row = 0; row < 2; row++)
        put(to->lost[row], i, lost[row]);
}

/* The exact propagator of an autonomous equation maps (z', z'') at the start of a step to that at
 * its end. If the computed one misses this direction, errors of the phase leak into the amplitude.
 * Where the frequency depends on the amplitude they return to the phase, and grow exponentially or
 * oscillate instead of drifting. A small rotation of (z, h z') restores the direction. A wrong
 * length matters later, as it only adds up linearly; a stretch that keeps areas restores it. */
static inline __attribute__((always_inline)) void align_with_flow(const struct taylor_rows *c,
                                                                  const struct arrival *to,
                                                                  vector h, vector steps, int g,
                                                                  struct matrix *p)
{
    const vector drift = p->doubt * steps, most = CORRECTION_MAX * p->doubt;
    const bits turns = drift * steps > DRIFT_MIN, stretches = drift > DRIFT_MIN;
    if (find_lanes(turns) == 0)
        return;
    const vector dz = get(c->dz, g), f = get(c->dz + LANES, g), h2 = h * h;
    const vector end_z = dz + to->dz, end_dz = to->f, weighted = h2 * end_dz;
    const vector mapped_z = p->zz * dz + p->zd * f, mapped_dz = p->dz * dz + p->dd * f;
    const vector inverse = 1 / (end_z * end_z + weighted * end_dz);
    const vector rate = (mapped_z * end_dz - mapped_dz * end_z) * inverse;
    const bits applies = turns & (absolute(rate) * h < most);
    const vector into_dz = choose(applies, rate, all(0)), into_z = into_dz * h2;
    *p = (struct matrix){p->zz - into_z * p->dz, p->zd - into_z * p->dd, p->dz + into_dz * p->zz,
                         p->dd + into_dz * p->zd, p->doubt};
    if (find_lanes(stretches) == 0)
        return;
    const vector gain = 1 - (mapped_z * end_z + mapped_dz * weighted) * inverse;
    const bits fits = stretches & applies & (absolute(gain) < most);
    const vector along = 2 * gain * inverse * end_z;
    const vector zz = choose(fits, along * end_z - gain, all(0));
    const vector dz_z = choose(fits, along * end_dz, all(0)), z_dz = dz_z * h2;
    *p = (struct matrix){p->zz + (zz * p->zz + z_dz * p->dz), p->zd + (zz * p->zd + z_dz * p->dd),
                         p->dz + (dz_z * p->zz - zz * p->dz), p->dd + (dz_z * p->zd - zz * p->dd),
                         p->doubt};
}

/* Keeps what drift.c needs. */
static inline void record_propagator(struct taylor_errors *e, int g, const struct matrix *p)
{
    const vector determinant = p->zz * p->dd - p->zd * p->dz;
    const vector expansion = larger(get(e->expansion, g) * determinant, all(1));
    put(e->doubts, g, get(e->doubts, g) + p->doubt);
    put(e->area, g, larger(get(e->area, g) * determinant, all(AREA_MIN)));
    put(e->expansion, g, expansion);
    put(e->largest_expansion, g, larger(get(e->largest_expansion, g), expansion));
}

/* Moves n vectors, from vector `at` on. */
static inline __attribute__((always_inline)) void move_vectors(const struct taylor_rows *c,
                                                               struct taylor_errors *e, int order,
                                                               const double *h, const double *steps,
                                                               int at, int n)
{
    struct arrival a[FLIGHT];
    vector step[FLIGHT];
    struct matrix p[FLIGHT];
    FOR_EACH (g, n)
        step[g] = get(h, at + g);
    for (int g = 0; g < n; g += FEW)
        arrive(c, order, step + g, at + g, n < FEW ? n : FEW, a + g);
    make_propagators(c, step, at, n, p);
    FOR_EACH (g, n)
        record_propagator(e, at + g, &p[g]);
    if (c->is_autonomous)
        FOR_EACH (g, n)
            align_with_flow(c, &a[g], step[g], get(steps, at + g), at + g, &p[g]);
    FOR_EACH (g, n) {
        int i = at + g;
        bring_errors(c, e, i, step[g], p[g], &a[g].z, &a[g].dz, e);
        put(e->f, i, a[g].f);
        put(e->df, i, a[g].df);
        put(c->z, i, a[g].z);
        put(c->dz, i, a[g].dz);
    }
}

/* With wide vectors, a small batch fills only half of a group. */
static void move_errors(const struct taylor_rows *c, struct taylor_errors *e, int order,
                        const double *h, const double *steps)
{
    const int half = FLIGHT / 2;
    GROUPS
    {
        const bool low = has_lanes(c->live, at, half), high = has_lanes(c->live, at + half, half);
        if (WIDTH > 2 && low != high)
            move_vectors(c, e, order, h, steps, low ? at : at + half, half);
        else if (low || high)
            move_vectors(c, e, order, h, steps, at, FLIGHT);
    }
}

static void look_ahead(const struct taylor_rows *c, const struct taylor_errors *e, int order,
                       size_t k, double h, double *state, struct taylor_errors *to)
{
    int i = (int)(k / WIDTH);
    struct arrival a;
    vector step = all(h);
    struct matrix p;
    arrive(c, order, &step, i, 1, &a);
    make_propagators(c, &step, i, 1, &p);
    bring_errors(c, e, i, step, p, &a.z, &a.dz, to);
    put(to->largest, i, get(e->largest, i));
    state[0] = a.z[k % WIDTH];
    state[1] = a.dz[k % WIDTH];
}

ISA_DEFINE(taylor) = {choose_step, limit_step, settle_errors, move_errors, count_steps, look_ahead};
