/* See kernel.h. */
#include "common/solver/floquet/kernel.h"

#include "common/numeric/chebyshev.h"
#include "common/simd/elementary.h"
#include "common/simd/vector.h"
#include "common/solver/method/multipliers.h"
#include <string.h>

#define UNIT_ROUNDOFF 0x1p-53
#define INLINE        static inline __attribute__((always_inline))

/* ---- bounds ---- */

/* Within 5e-6 of the reciprocal square root of a normal number, by two of Newton's steps, which
 * never overshoot. Errors need no more, and the divider limits these kernels. */
INLINE vector inverse_root_below(vector x)
{
    typedef uint64_t unsigned_bits __attribute__((vector_size(VECTOR_BYTES)));
    const vector half = 0.5 * x;
    vector y = (vector)(0x5fe6eb50c7b537a9 - ((unsigned_bits)x >> 1));
    y *= 1.5 - half * y * y;
    return y * ((1.5 - 0x1p-50) - half * y * y);
}

/* Infinite unless x is positive and normal. */
INLINE vector inverse_root_above(vector x)
{
    return choose(x >= 0x1p-1022, inverse_root_below(x) * (1 + 1e-5), all(INFINITY));
}

INLINE vector root_below(vector x)
{
    return x * inverse_root_below(x);
}

INLINE vector root_above(vector x)
{
    return root_below(x) * (1 + 1e-5) + 0x1p-511;
}

/* ---- Chebyshev series ---- */

enum { BLOCK = 8 }; /* independent sums, to hide the latency of an addition */

/* Vectors that would pass the end of the rows overlap earlier ones instead. */
INLINE void combine_in_blocks(const struct combination *c, size_t vectors)
{
    for (size_t first = 0, last = c->length - WIDTH; first < c->length; first += vectors * WIDTH) {
        vector sum[BLOCK] = {0};
        size_t at[BLOCK];
        for (size_t v = 0; v < vectors; v++)
            at[v] = first + v * WIDTH < last ? first + v * WIDTH : last;
        for (size_t i = c->count; i-- > 0;)
            for (size_t v = 0; v < vectors; v++)
                sum[v] +=
                    c->weight[i] * *(const loose *)(const void *)(c->row + i * c->length + at[v]);
        for (size_t v = 0; v < vectors; v++)
            *(loose *)(void *)(c->sum + at[v]) = sum[v];
    }
}

static void combine(const struct combination *c)
{
    if (c->length > (size_t)5 * WIDTH) {
        combine_in_blocks(c, BLOCK);
    } else if (c->length > (size_t)4 * WIDTH) {
        combine_in_blocks(c, 5);
    } else if (c->length > (size_t)2 * WIDTH) {
        combine_in_blocks(c, 4);
    } else if (c->length >= WIDTH) {
        combine_in_blocks(c, 2);
    } else {
        for (size_t j = 0; j < c->length; j++) {
            double sum = 0;
            for (size_t i = c->count; i-- > 0;)
                sum += c->weight[i] * c->row[i * c->length + j];
            c->sum[j] = sum;
        }
    }
}

enum { RUN_BLOCK = RUN_LENGTH / WIDTH < 4 ? RUN_LENGTH / WIDTH : 4 };

/* Clenshaw's recurrence on RUN_BLOCK vectors. */
INLINE void sum_series(const double *c, size_t terms, const double *x, double *value)
{
    vector twice[RUN_BLOCK], newer[RUN_BLOCK] = {0}, older[RUN_BLOCK] = {0};
    for (size_t i = 0; i < RUN_BLOCK; i++)
        twice[i] = 2 * load(x, i * WIDTH);
    for (size_t k = terms - 1; k > 0; k--)
        for (size_t i = 0; i < RUN_BLOCK; i++) {
            const vector next = twice[i] * newer[i] + (c[k] - older[i]);
            older[i] = newer[i];
            newer[i] = next;
        }
    for (size_t i = 0; i < RUN_BLOCK; i++)
        store(value, i * WIDTH, load(x, i * WIDTH) * newer[i] + (c[0] - older[i]));
}

static void evaluate(const struct run_series *s)
{
    for (size_t at = 0; at < RUN_LENGTH; at += WIDTH)
        store(s->x, at,
              (*(const loose *)(const void *)(s->coordinate + at) - s->middle) * s->scale);
    for (size_t field = 0; field < s->field_count; field++)
        for (size_t at = 0; at < RUN_LENGTH; at += (size_t)RUN_BLOCK * WIDTH)
            sum_series(s->coefficient + field * CHEBYSHEV_MAX, s->terms[field], s->x + at,
                       s->value + field * RUN_SHEET + at);
}

/* The entry of a row for the run that has the place `at` of a sheet. */
INLINE vector load_row(const double *row, size_t at)
{
    return all(row[at / RUN_LENGTH]);
}

/* ---- the reciprocal quartic ---- */

/* The roots m have m + 1/m = y = s +- sqrt(d), with s >= 0. */
struct quartic {
    vector s, d, s_error, d_error;
};

/* Returns the largest |m|. The point y lies on the ellipse with the foci -2 and 2 and the semi-axes
 * |m| + 1/|m| and |m| - 1/|m|. The error of ln |m| = Re arcosh(y/2) is at most that of y, divided
 * by the least sqrt|y^2 - 4| within it; it is NaN or infinite if that may vanish. */
INLINE vector find_quartic_radius(struct quartic q, vector *log_error)
{
    const vector size = absolute(q.d), half_gap = root(size);
    const vector x = q.s + choose(q.d > 0, half_gap, all(0)), y2 = larger(-q.d, all(0));
    const vector e = (x - 2) * (x + 2) + y2, w = root(e * e + 16 * y2); /* |y^2 - 4| */
    const vector minor2 = choose(e >= 0, e + w, 2 * y2) / choose(e >= 0, all(8), w - e);
    const vector inverse = inverse_root_above(size), gap_error = q.d_error * inverse;
    const vector y_error = q.s_error + 0.5 * gap_error * (1 + gap_error * inverse);
    *log_error = y_error * inverse_root_above(w - y_error * (2 * (q.s + half_gap) + y_error));
    return root(1 + minor2) + root(minor2);
}

static void solve_quartic(const struct run_polynomials *p)
{
    const vector tolerance = all(p->tolerance);
    for (size_t at = 0; at < p->count * RUN_LENGTH; at += WIDTH) {
        const vector s = 2 * absolute(load(p->coefficient, at));
        const vector c2 = load(p->coefficient, RUN_SHEET + at), d = s * s + 2 - c2;
        const vector s_error = 2 * load_row(p->error, at) + 8 * UNIT_ROUNDOFF * (s + 2);
        const vector d_error = load_row(p->error + RUN_LANES, at) + s_error * (2 * s + s_error) +
                               4 * UNIT_ROUNDOFF * (2 + absolute(c2));
        const vector room = 2 - s - s_error;
        const bits is_stable = (d > d_error) & (room > 0) & (d + d_error < room * room);
        vector radius = all(1), error = all(0), verdict = all(1);
        if (find_lanes(~is_stable) != 0) {
            radius = find_quartic_radius((struct quartic){s, d, s_error, d_error}, &error);
            error = error * (1 + error) + 8 * UNIT_ROUNDOFF;
            const bits grows =
                (radius * (1 - error) > 1) & (radius < INFINITY) & (error <= tolerance);
            radius = choose(is_stable, all(1), radius);
            error = choose(is_stable, all(0), error);
            verdict = choose(is_stable, all(1), choose(grows, all(-1), all(0)));
        }
        store(p->radius, at, radius);
        store(p->relative_error, at, error);
        store(p->verdict, at, verdict);
    }
}

/* ---- two levels ---- */

/* The roots are exp(+-i angle), and half the trace is the cosine. The error of the angle is at most
 * that of the cosine, divided by the least sine within it. */
static void solve_rotation(const struct run_polynomials *p)
{
    for (size_t at = 0; at < p->count * RUN_LENGTH; at += WIDTH) {
        const vector cosine = load(p->coefficient, at), error = load_row(p->error, at);
        const vector square = (1 - cosine) * (1 + cosine), sine = root(larger(square, all(0)));
        const vector r =
            error * inverse_root_above(square - error * (2 + error)) + 4 * UNIT_ROUNDOFF;
        for (size_t i = 0, k = at; i < 2; i++, k += RUN_SHEET) {
            store(p->root_re, k, cosine);
            store(p->root_im, k, i == 0 ? sine : -sine);
            store(p->root_radius, k, r);
        }
        store(p->radius, at, all(1));
        store(p->relative_error, at, all(0));
        store(p->verdict, at,
              choose((r <= p->tolerance) & ((ISOLATION_FACTOR + 1) * r < sine), all(1), all(0)));
    }
}

/* ---- roots ----
 *
 * Weierstrass's iteration: z_i is corrected by W_i = p(z_i) / prod_(j != i) (z_i - z_j). It starts
 * from the roots at the previous positions of the run. The roots are the eigenvalues of
 * diag(z) - W (1, ..., 1), so by Gershgorin's theorem they lie in the discs of radius n |W_i| about
 * the z_i. After scaling row i by 1 / (8 n), its radius is 9/8 |W_i| and the others are below
 * 9 n |W_j|. */

enum { DEGREE_MAX = CHARACTERISTIC_ORDER_MAX, SWEEPS_MAX = 60 };

struct pair {
    vector re, im;
};

struct iteration {
    struct pair centre, c[DEGREE_MAX]; /* c_1 to c_n */
    vector centre_error, c_error[DEGREE_MAX];
    struct pair z[DEGREE_MAX], earlier[2][DEGREE_MAX];
    vector known; /* how many of the previous positions have converged, in a row */
    struct pair correction[DEGREE_MAX];
    vector square[DEGREE_MAX], noise[DEGREE_MAX]; /* |p(z_i)|^2, and the error of p(z_i) */
    vector inverse[DEGREE_MAX];                   /* of the squared product in W_i */
};

INLINE struct pair multiply(struct pair x, struct pair y)
{
    return (struct pair){x.re * y.re - x.im * y.im, x.re * y.im + x.im * y.re};
}

INLINE struct pair subtract(struct pair x, struct pair y)
{
    return (struct pair){x.re - y.re, x.im - y.im};
}

INLINE vector find_square(struct pair x)
{
    return x.re * x.re + x.im * x.im;
}

/* The iteration has one position of several runs in a vector, and lanes beyond the last run repeat
 * the first. A quadratic needs no first guess, and so takes consecutive positions of one run. */
INLINE size_t locate_lane(const struct run_polynomials *p, size_t at, size_t k)
{
    return at + k * RUN_LENGTH < p->count * RUN_LENGTH ? at + k * RUN_LENGTH : at;
}

INLINE vector load_lanes(const struct run_polynomials *p, size_t n, const double *sheet, size_t at)
{
    vector x = n == 2 ? load(sheet, at) : all(0);
    for (size_t k = 0; n != 2 && k < WIDTH; k++)
        x[k] = sheet[locate_lane(p, at, k)];
    return x;
}

INLINE void store_lanes(size_t n, double *sheet, size_t at, vector x)
{
    if (n == 2)
        store(sheet, at, x);
    for (size_t k = 0; n != 2 && k < WIDTH; k++)
        sheet[at + k * RUN_LENGTH] = x[k];
}

INLINE vector load_errors(const struct run_polynomials *p, size_t n, size_t field, size_t at)
{
    const double *row = p->error + field * RUN_LANES;
    return n == 2 ? load_row(row, at) : load(row, at / RUN_LENGTH);
}

INLINE void load_polynomial(const struct run_polynomials *p, size_t n, size_t at,
                            struct iteration *it)
{
    const size_t width = p->is_complex ? 2 : 1;
    for (size_t k = 0, field = 0; k < n; k++, field += width) {
        struct pair c = {load_lanes(p, n, p->coefficient + field * RUN_SHEET, at), all(0)};
        vector error = load_errors(p, n, field, at);
        if (p->is_complex) {
            c.im = load_lanes(p, n, p->coefficient + (field + 1) * RUN_SHEET, at);
            error += load_errors(p, n, field + 1, at);
        }
        it->c[k] = c;
        it->c_error[k] = error + 4 * (double)n * UNIT_ROUNDOFF * (absolute(c.re) + absolute(c.im));
    }
    if (n == 2 && p->is_unimodular)
        it->c[1].re = all(1), it->c_error[1] = all(0);
    const double factor = p->is_centred ? 0 : (double)n;
    if (p->is_centred) {
        it->centre = it->c[0];
        it->centre_error = it->c_error[0];
    }
    it->c[0] = (struct pair){-factor * it->c[0].re, -factor * it->c[0].im};
    it->c_error[0] *= factor;
}

/* The square root with a nonnegative real or imaginary part, whichever is larger. */
INLINE struct pair find_square_root(struct pair z)
{
    const vector t = root((root(find_square(z)) + absolute(z.re)) / 2), other = z.im / (2 * t);
    return (struct pair){choose(z.re >= 0, t, other), choose(z.re >= 0, other, t)};
}

INLINE void solve_quadratic(const struct iteration *it, struct pair z[2])
{
    const struct pair mean = {it->c[0].re / -2, it->c[0].im / -2};
    const struct pair half = find_square_root(subtract(multiply(mean, mean), it->c[1]));
    z[0] = (struct pair){mean.re + half.re, mean.im + half.im};
    z[1] = subtract(mean, half);
}

/* Extrapolates the roots, or starts on a spiral. The nudge lets a pair of roots of a real
 * polynomial leave or join the real axis. */
INLINE void guess_roots(size_t n, struct iteration *it)
{
    const struct pair turn = {all(0.4), all(0.9)};
    vector scale = absolute(it->centre.re) + absolute(it->centre.im);
    scale += n > 1 ? root(absolute(it->c[1].re) + absolute(it->c[1].im)) : absolute(it->c[0].re);
    struct pair spiral = {scale, all(0)};
    for (size_t i = 0; i < n; i++) {
        const struct pair last = it->z[i], change = subtract(last, it->earlier[0][i]);
        const struct pair first = it->earlier[1][i];
        spiral = multiply(spiral, turn);
        const vector re = choose(it->known > 2, 3 * change.re + first.re, last.re);
        const vector im = choose(it->known > 2, 3 * change.im + first.im, last.im);
        it->earlier[1][i] = it->earlier[0][i];
        it->earlier[0][i] = last;
        it->z[i] = (struct pair){choose(it->known > 0, re + 1e-8 * spiral.re, spiral.re),
                                 choose(it->known > 0, im + 1e-8 * spiral.im, spiral.im)};
    }
}

/* Computes the corrections. Returns the lanes in which a residual exceeds its error. */
INLINE bits sweep(size_t n, struct iteration *it)
{
    bits is_open = {0};
    for (size_t i = 0; i < n; i++) {
        const struct pair z = it->z[i];
        const vector size = root_above(find_square(z));
        struct pair value = {z.re + it->c[0].re, z.im + it->c[0].im}, product = {all(1), all(0)};
        vector noise = 4 * (double)n * UNIT_ROUNDOFF * size + it->c_error[0];
        for (size_t k = 1; k < n; k++) {
            value = multiply(value, z);
            value = (struct pair){value.re + it->c[k].re, value.im + it->c[k].im};
            noise = noise * size + it->c_error[k];
            product = multiply(product, subtract(z, it->z[k > i ? k : k - 1]));
        }
        it->inverse[i] = 1 / find_square(product);
        it->correction[i] = multiply(
            value, (struct pair){product.re * it->inverse[i], -product.im * it->inverse[i]});
        it->square[i] = find_square(value);
        it->noise[i] = noise;
        is_open |= it->square[i] > noise * noise;
    }
    return is_open;
}

INLINE void correct_roots(size_t n, struct iteration *it, bits lanes)
{
    for (size_t i = 0; i < n; i++) {
        it->z[i].re = choose(lanes, it->z[i].re - it->correction[i].re, it->z[i].re);
        it->z[i].im = choose(lanes, it->z[i].im - it->correction[i].im, it->z[i].im);
    }
}

/* The spectral radius lies between low and high. */
INLINE void store_growth(const struct run_polynomials *p, size_t n, size_t at, vector radius,
                         vector low, vector high, bits is_stable)
{
    const vector error = larger(high - radius, radius - low) / low;
    const vector verdict = choose(is_stable, all(1), choose(low > 1, all(-1), all(0)));
    store_lanes(n, p->radius, at, radius);
    store_lanes(n, p->relative_error, at, error);
    store_lanes(n, p->verdict, at, choose((low > 0) & (error <= p->tolerance), verdict, all(0)));
}

/* Bounds the roots and the spectral radius, as multipliers_find_growth does. Returns the lanes
 * whose bounds are finite. */
INLINE bits enclose_roots(const struct run_polynomials *p, size_t n, size_t at,
                          struct iteration *it)
{
    const bits is_unitary = all(p->symmetry == SYMMETRY_UNITARY) > 0;
    const bits is_reciprocal = all(p->symmetry != SYMMETRY_NONE) > 0;
    vector w[DEGREE_MAX], sum = all(0), radius = choose(is_reciprocal, all(1), all(0));
    vector low = radius, high = radius, widest = all(0);
    bits is_stable = ~(bits){0};
    for (size_t i = 0; i < n; i++)
        sum += w[i] = (root_above(it->square[i]) + it->noise[i]) * root_above(it->inverse[i]);
    for (size_t i = 0; i < n; i++) {
        bits is_isolated = ~(bits){0};
        for (size_t k = 1; k < n; k++) {
            const size_t j = k > i ? k : k - 1;
            const vector gap =
                9 * (double)n * (w[i] + w[j]) + 4 * ISOLATION_FACTOR * it->centre_error;
            is_isolated &= find_square(subtract(it->z[i], it->z[j])) > gap * gap;
        }
        const struct pair z = subtract(it->z[i], it->correction[i]);
        const struct pair m = {z.re + it->centre.re, z.im + it->centre.im};
        const vector modulus = root(find_square(m));
        const vector r = choose(is_isolated, all(1.125), all((double)n + 1)) * w[i] +
                         it->centre_error + 4 * UNIT_ROUNDOFF * modulus;
        const bits is_on_circle =
            is_unitary | (is_reciprocal & is_isolated & (r < ISOLATED_RADIUS_MAX) &
                          (absolute(modulus - 1) <= r));
        radius = choose(is_on_circle, radius, larger(modulus, radius));
        high = choose(is_on_circle, high, larger(modulus + r, high));
        low = choose(is_on_circle | ~is_isolated, low, larger(modulus - r, low));
        is_stable &= is_on_circle | (modulus + r < 1);
        sum += modulus;
        if (p->root_re != NULL) {
            store_lanes(n, p->root_re + i * RUN_SHEET, at, m.re);
            store_lanes(n, p->root_im + i * RUN_SHEET, at, m.im);
            store_lanes(n, p->root_radius + i * RUN_SHEET, at, r);
            widest = choose(is_isolated, larger(r, widest), all(INFINITY));
        }
    }
    const bits is_finite = (sum < 0x1p500) & (radius > 0x1p-500); /* and so are the squares */
    store_growth(p, n, at, radius,
                 choose(is_finite & (widest <= p->tolerance * radius), low, all(0)), high,
                 is_stable);
    return is_finite;
}

/* Iterates from the roots in `it`, and stores the results. Returns the lanes that have converged.
 */
INLINE bits refine_roots(const struct run_polynomials *p, size_t n, size_t at, struct iteration *it)
{
    bits is_open;
    for (int count = 1; find_lanes(is_open = sweep(n, it)) != 0 && count < SWEEPS_MAX; count++)
        correct_roots(n, it, is_open);
    return enclose_roots(p, n, at, it) & ~is_open;
}

static void solve_quadratics(const struct run_polynomials *p)
{
    struct pair known[RUN_SHEET / WIDTH][2]; /* a loop of its own overlaps their long chains */
    struct iteration it = {0};
    for (size_t at = 0; at < p->count * RUN_LENGTH; at += WIDTH) {
        load_polynomial(p, 2, at, &it);
        solve_quadratic(&it, known[at / WIDTH]);
    }
    for (size_t at = 0; at < p->count * RUN_LENGTH; at += WIDTH) {
        load_polynomial(p, 2, at, &it);
        memcpy(it.z, known[at / WIDTH], sizeof known[0]);
        refine_roots(p, 2, at, &it);
    }
}

static void find_roots(const struct run_polynomials *p)
{
    const size_t n = p->degree;
    if (n == 2) {
        solve_quadratics(p);
        return;
    }
    for (size_t first = 0; first < p->count * RUN_LENGTH; first += (size_t)WIDTH * RUN_LENGTH) {
        struct iteration it = {0};
        for (size_t at = first; at < first + p->length; at++) {
            load_polynomial(p, n, at, &it);
            guess_roots(n, &it);
            it.known = choose(refine_roots(p, n, at, &it), it.known + 1, all(0));
        }
    }
}

static uint32_t find_undecided(const struct run_polynomials *p)
{
    uint32_t lanes = 0;
    for (size_t run = 0; run < p->count; run++) {
        bits is_undecided = {0};
        for (size_t at = 0; at < p->length; at += WIDTH)
            is_undecided |= load(p->verdict, run * RUN_LENGTH + at) == 0;
        lanes |= (uint32_t)any(is_undecided) << run;
    }
    return lanes;
}

/* ---- exponents ---- */

struct rate {
    vector value, error;
};

/* The reciprocal of the period, with its relative error. */
INLINE struct rate invert_period(const struct run_polynomials *p, size_t at)
{
    const vector inverse = 1 / load(p->period, at);
    return (struct rate){inverse, load_row(p->period_error, at) * inverse};
}

INLINE struct rate find_rate(vector x, vector error, struct rate inverse)
{
    const vector rate = x * inverse.value, relative = inverse.error;
    return (struct rate){rate, (error * inverse.value + absolute(rate) * (relative + 0x1p-50)) *
                                   (1 + 2 * relative)};
}

/* Divides by the period in place. */
INLINE void divide_by_period(const struct run_polynomials *p, size_t at, size_t count,
                             struct result_sheets x)
{
    const struct rate inverse = invert_period(p, at);
    for (size_t k = at; k < count * RUN_SHEET; k += RUN_SHEET) {
        const struct rate r = find_rate(load(x.value, k), load(x.error, k), inverse);
        store(x.value, k, r.value);
        store(x.error, k, r.error);
    }
}

/* Skips the ones, which fill the stable regions of undamped systems. */
INLINE void find_logarithms(size_t count, const double *x, double *logarithm)
{
    _Alignas(64) double packed[RUN_SHEET], result[RUN_SHEET];
    uint16_t place[RUN_SHEET];
    size_t used = 0;
    for (size_t at = 0; at < count; at += WIDTH) {
        store(logarithm, at, all(0));
        store(packed, used * WIDTH, load(x, at));
        place[used] = (uint16_t)at;
        used += find_lanes(load(x, at) != 1) != 0;
    }
    if (used > 0)
        elementary_log(used * WIDTH, packed, result);
    for (size_t k = 0; k < used; k++)
        store(logarithm, place[k], load(result, k * WIDTH));
}

static void find_mu(const struct run_polynomials *p, struct result_sheets mu)
{
    find_logarithms(p->count * RUN_LENGTH, p->radius, mu.value);
    for (size_t at = 0; at < p->count * RUN_LENGTH; at += WIDTH) {
        store(mu.error, at, load(p->relative_error, at));
        divide_by_period(p, at, 1, mu);
    }
}

/* The argument in (-pi, pi], within 2^-50. It is reduced to the first octant and then to within
 * pi/16 of 0, pi/8 or pi/4, where the Taylor series of the arctangent converges quickly.
 * scalar_atan2 is more accurate, but branches, so it cannot run on lanes. */
INLINE vector find_argument(struct pair z)
{
    const vector x = larger(absolute(z.re), absolute(z.im)),
                 y = smaller(absolute(z.re), absolute(z.im));
    const bits is_middle = y > 0.1989 * x, is_last = y > 0.6682 * x;
    const vector tangent =
        choose(is_last, all(1), choose(is_middle, all(0.41421356237309503), all(0)));
    const vector t = (y - tangent * x) / (x + tangent * y), square = t * t;
    const vector fourth = square * square;
    vector even = all(1.0 / 21), odd = all(1.0 / 19); /* two chains halve the latency */
    for (int k = 17; k > 1; k -= 4) {
        even = 1.0 / k + fourth * even;
        odd = 1.0 / (k - 2) + fourth * odd;
    }
    const vector sum = 1 + (fourth * even - square * odd);
    vector angle =
        t * sum + choose(is_last, all(M_PI / 4), choose(is_middle, all(M_PI / 8), all(0)));
    angle = choose(absolute(z.im) > absolute(z.re), M_PI / 2 - angle, angle);
    angle = choose(z.re < 0, M_PI - angle, angle);
    return choose(z.im < 0, -angle, angle);
}

/* Inserts x into the ascending list of n vectors. */
INLINE void insert(vector *list, size_t n, vector x)
{
    for (size_t i = 0; i < n; i++) {
        const vector least = smaller(list[i], x);
        x = larger(list[i], x);
        list[i] = least;
    }
    list[n] = x;
}

/* Stores -arg(m) of each root m, and its error. */
INLINE void find_phases(const struct run_polynomials *p, struct result_sheets phase)
{
    const bits is_matrix_real = all(p->is_complex) < 1;
    for (size_t i = 0; i < p->degree; i++) {
        const size_t first = i * RUN_SHEET, end = first + p->count * RUN_LENGTH;
        for (size_t k = first; k < end; k += WIDTH) {
            const vector r = load(p->root_radius, k);
            const bits touches_axis = absolute(load(p->root_im, k)) <= r,
                       is_real = is_matrix_real & touches_axis;
            const struct pair z = {load(p->root_re, k),
                                   choose(is_real, all(0), load(p->root_im, k))};
            const vector room = root_below(find_square(z)) - r;
            const bits may_wrap = ~(room > 0) | (touches_axis & ~is_real & (z.re < 0));
            store(phase.value, k, z.im);
            store(phase.error, k,
                  choose(may_wrap, all(INFINITY), choose(is_real, all(0), r / room) + 0x1p-50));
        }
        for (size_t k = first; k < end; k += WIDTH)
            store(phase.value, k,
                  0 - find_argument((struct pair){load(p->root_re, k), load(phase.value, k)}));
    }
}

INLINE void sort_phases(const struct run_polynomials *p, size_t n, struct result_sheets energy)
{
    const vector limit = all(M_PI * (1 + 0x1p-51));
    for (size_t at = 0; at < p->count * RUN_LENGTH; at += WIDTH) {
        vector phase[DEGREE_MAX], low[DEGREE_MAX], high[DEGREE_MAX];
        for (size_t i = 0, k = at; i < n; i++, k += RUN_SHEET) {
            const vector x = load(energy.value, k), error = load(energy.error, k);
            insert(phase, i, x);
            insert(low, i, larger(x - error, -limit));
            insert(high, i, smaller(x + error, limit));
        }
        for (size_t i = 0, k = at; i < n; i++, k += RUN_SHEET) {
            store(energy.value, k, phase[i]);
            store(energy.error, k, larger(high[i] - phase[i], phase[i] - low[i]));
        }
        divide_by_period(p, at, n, energy);
    }
}

/* Where the verdict is 1, the first root lies above the real axis, and its radius is the error of
 * its angle. */
INLINE void find_rotation_energies(const struct run_polynomials *p, struct result_sheets energy)
{
    const struct run_polynomials own = *p; /* which no store to a sheet can change */
    for (size_t at = 0; at < own.count * RUN_LENGTH; at += WIDTH) {
        const vector angle =
            find_argument((struct pair){load(own.root_re, at), load(own.root_im, at)});
        const struct rate r =
            find_rate(angle, load(own.root_radius, at) + 0x1p-50, invert_period(&own, at));
        store(energy.value, at, -r.value);
        store(energy.value, RUN_SHEET + at, r.value);
        store(energy.error, at, r.error);
        store(energy.error, RUN_SHEET + at, r.error);
    }
}

/* Short loops let the processor overlap the long chains of successive vectors. */
static void find_quasienergies(const struct run_polynomials *p, struct result_sheets energy)
{
    if (p->is_rotation) {
        find_rotation_energies(p, energy);
        return;
    }
    find_phases(p, energy);
    if (p->degree == 2)
        sort_phases(p, 2, energy);
    else
        sort_phases(p, p->degree, energy);
}

/* ---- oscillators ---- */

/* The multipliers are x +- sqrt(d). The other members are valid only where they are clearly real
 * or clearly complex. */
struct discriminant {
    vector x, x_error, root, root_error; /* the root of |d| */
    bits is_real, is_complex;
};

/* Near a narrow tongue the traceless part of the matrix gives more digits of d, and in a narrow
 * band the determinant does. That of a scaled matrix vanishes beside the rounding errors. */
INLINE struct discriminant find_discriminant(const vector *m, const vector *e, vector exponent,
                                             bool is_unimodular)
{
    const vector x = (m[0] + m[3]) / 2, y = (m[0] - m[3]) / 2;
    const vector x_error = (e[0] + e[3]) / 2 + UNIT_ROUNDOFF * (absolute(m[0]) + absolute(m[3]));
    vector d = y * y + m[1] * m[2];
    vector d_error = (2 * absolute(y) + x_error) * x_error + (absolute(m[1]) + e[1]) * e[2] +
                     absolute(m[2]) * e[1] + 4 * UNIT_ROUNDOFF * (y * y + absolute(m[1] * m[2]));
    if (is_unimodular) {
        const vector determinant = choose(exponent == 0, all(1), all(0));
        const vector error =
            (2 * absolute(x) + x_error) * x_error + 4 * UNIT_ROUNDOFF * (x * x + determinant);
        d = choose(error < d_error, x * x - determinant, d);
        d_error = choose(error < d_error, error, d_error);
    }
    const vector size = root(absolute(d));
    /* The true root is at least 0.86 times as large. */
    const vector error = 0.54 * d_error * inverse_root_above(absolute(d)) + UNIT_ROUNDOFF * size;
    return (struct discriminant){x, x_error, size, error, d > 4 * d_error, d < -4 * d_error};
}

/* The condition of findings_derive, by a bound that needs no units. */
INLINE bits is_matrix_accurate(const vector *m, const vector *e, double tolerance)
{
    const vector size = larger(larger(m[0] * m[0], m[3] * m[3]), absolute(m[1] * m[2]));
    const vector diagonal = larger(e[0], e[3]);
    return (diagonal * diagonal + e[1] * e[2] <= tolerance * tolerance * size) & (size < INFINITY);
}

INLINE bits store_trace(struct oscillator_run *r, size_t at, struct discriminant d, vector exponent)
{
    const vector twice = (vector)((bits)(exponent + (0x1p52 + 1024)) << 52);
    store(r->trace[0], at, twice * d.x);
    store(r->trace[1], at, twice * d.x_error);
    return absolute(exponent) < 500;
}

/* Stores the spectral radius and its relative error in place of mu. */
INLINE bits store_radius(struct oscillator_run *r, size_t at, struct discriminant d)
{
    const bits is_on_circle = d.is_complex & (all(r->is_unimodular) > 0);
    vector radius = absolute(d.x) + d.root;
    if (!r->is_unimodular)
        radius = choose(d.is_real, radius, root(d.x * d.x + d.root * d.root));
    const vector error = (d.x_error + d.root_error) / radius + 4 * UNIT_ROUNDOFF;
    store(r->mu[0], at, choose(is_on_circle, all(1), radius));
    store(r->mu[1], at, choose(is_on_circle, all(0), error * (1 + 2 * error)));
    return is_on_circle | (error <= smaller(all(r->tolerance), all(0.25)));
}

/* See find_rotation_number in findings.c. In a band, the count of zeros needs a certain sign at the
 * end, which is that of an entry off the diagonal. */
INLINE bits store_nu(struct oscillator_run *r, size_t at, struct discriminant d, vector zeros,
                     bits has_signs)
{
    vector share = choose(d.x < 0, all(1), all(0)), error = all(0);
    if (any(d.is_complex)) {
        const vector reach =
            (absolute(d.x) * d.root_error + d.root * d.x_error) / (d.x * d.x + d.root * d.root);
        share = choose(d.is_complex, find_argument((struct pair){d.x, d.root}) / M_PI, share);
        error = choose(d.is_complex, 0.5 * reach + 0x1p-50 * (2 + zeros), error);
    }
    const bits is_odd = ((bits)(zeros + 0x1p52) & 1) != 0;
    store(r->nu[0], at, choose(is_odd, zeros + 1 - share, zeros + share));
    store(r->nu[1], at, error);
    return (d.is_real & (absolute(d.x) > d.x_error)) |
           (d.is_complex & has_signs & (error <= r->tolerance) &
            (8 * d.x_error < absolute(d.x) + d.root));
}

/* Turns the radii into mu and the verdicts. Returns the lanes that have a verdict. */
INLINE uint32_t finish_growth(struct oscillator_run *r, const double *exponent, size_t count)
{
    const struct rate inverse = {all(1 / r->period), all(r->period_error / r->period)};
    alignas(64) double logarithm[RUN_LENGTH];
    uint32_t lanes = 0;
    find_logarithms(count, r->mu[0], logarithm);
    for (size_t at = 0; at < count; at += WIDTH) {
        const vector shift = M_LN2 * load(exponent, at);
        const vector growth = load(logarithm, at) + shift;
        const vector error = load(r->mu[1], at) + 4 * UNIT_ROUNDOFF * absolute(shift);
        const bits is_stable = (growth < -error) | (error == 0);
        const struct rate mu = find_rate(growth, error, inverse);
        store(r->mu[0], at, mu.value);
        store(r->mu[1], at, mu.error);
        store(r->stable[0], at, choose(is_stable, all(1), all(-1)));
        store(r->stable[1], at, all(0));
        lanes |= find_lanes(is_stable | (growth > error)) << at;
    }
    return lanes;
}

static uint32_t solve_oscillators(const struct transition_matrices *matrices, size_t count,
                                  struct oscillator_run *r)
{
    uint32_t lanes = 0;
    for (size_t at = 0; at < count; at += WIDTH) {
        const vector exponent = load(matrices->exponent, at);
        vector m[4], e[4];
        for (size_t k = 0; k < 4; k++) {
            m[k] = load(matrices->value[k], at);
            e[k] = load(matrices->error[k], at);
        }
        const struct discriminant d = find_discriminant(m, e, exponent, r->is_unimodular);
        bits is_good = is_matrix_accurate(m, e, r->tolerance);
        if (r->needs_trace)
            is_good &= store_trace(r, at, d, exponent);
        if (r->needs_growth)
            is_good &= store_radius(r, at, d) & (d.is_real | d.is_complex);
        if (r->needs_nu)
            is_good &= store_nu(r, at, d, load(matrices->zeros, at),
                                (absolute(m[1]) > e[1]) & (absolute(m[2]) > e[2]));
        lanes |= find_lanes(is_good) << at;
    }
    return r->needs_growth ? lanes & finish_growth(r, matrices->exponent, count) : lanes;
}

ISA_DEFINE(floquet_kernel) = {combine,        evaluate,           solve_quartic,
                              solve_rotation, find_roots,         find_undecided,
                              find_mu,        find_quasienergies, solve_oscillators};
