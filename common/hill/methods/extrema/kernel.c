/* Compiled once per instruction set.
 */
#include "common/hill/methods/extrema/kernel.h"

#include "common/base/prefetch.h"
#include "common/hill/methods/propagator/vector.h"

#define EACH   for (int g = 0; g < groups; g++)
#define EVERY  for (int k = 0; k < TOGETHER; k++)
#define FLIGHT 4 /* vectors in registers at a time */
#define ROUGH  8 /* terms: they do for the first step of Newton's method */

#define ROUNDED 1e-30 /* the square of what a sum of the parts' polynomials is rounded by */

/* Vectors that hold the first `lanes` lanes. */
static inline int groups_of(size_t lanes)
{
    return (int)((lanes + WIDTH - 1) / WIDTH);
}

/* The nodes of a long span do not stay in the cache, and the hardware does not foresee accesses
 * that skip the other lanes. `at` is one of `rows` vectors of a node. */
static inline __attribute__((always_inline)) void prefetch_later_node(const vector *at, size_t rows)
{
    enum { NODES_AHEAD = 12 };
    for (size_t i = 0; i < rows; i++)
        prefetch_ahead(at, (NODES_AHEAD * rows + i) * sizeof(struct lanes));
}

/* ---- from node to node ---- */

/* Sums of errors of unknown signs: their squares add up, and the sum of n is at most n times that
 * (Cauchy and Schwarz). The matrix (zz zp; zp pp) goes along as the states do. */
struct errors {
    vector zz, zp, pp, most;
};

static inline void pass_errors(struct errors *e, const vector m[4], vector own)
{
    vector p = m[0] * e->zz + m[1] * e->zp, q = m[0] * e->zp + m[1] * e->pp;
    vector r = m[2] * e->zz + m[3] * e->zp, s = m[2] * e->zp + m[3] * e->pp;
    e->zz = p * m[0] + q * m[1] + own;
    e->zp = p * m[2] + q * m[3];
    e->pp = r * m[2] + s * m[3] + own;
}

static void follow_lanes(const struct turns_way *way, const double *row, const double *x,
                         const double *matrix)
{
    const struct parts *p = way->parts;
    int groups = groups_of(way->lanes);
    for (int g = 0; g < groups; g += TOGETHER) {
        vector z[TOGETHER], s[TOGETHER];
        struct errors e[TOGETHER] = {0};
        EVERY z[k] = lanes_in(way->state)[0].v[g + k];
        EVERY s[k] = lanes_in(way->state)[1].v[g + k];
        for (size_t n = 0; n <= p->count; n++) {
            double terms = 2.0 * (double)n + 1, at_node = 2 * way->node[n] * way->node[n];
            double in_part = n < p->count ? 2 * p->cross[n] * p->cross[n] : 0;
            struct lanes *now = lanes_out(way->state + n * 2 * LANES), made[4];
            const struct lanes *m = row != NULL ? made : lanes_in(matrix + n * 4 * LANES);
            if (row != NULL && n < p->count)
                horner(row + p->part[n].row, p->part[n].na, &lanes_in(x)->v[g], made, g, TOGETHER);
            EVERY
            {
                vector size = absolute(z[k]) + absolute(s[k]), own = size * size;
                prefetch_later_node(&now->v[g + k], 2);
                prefetch_later_node(&lanes_in(way->square + n * LANES)->v[g + k], 1);
                now[0].v[g + k] = z[k];
                now[1].v[g + k] = s[k];
                e[k].zz += own * at_node;
                e[k].pp += own * at_node;
                vector sum = terms * (e[k].zz + e[k].pp * way->turning[n]) + own * ROUNDED;
                e[k].most = larger(sum, e[k].most);
                lanes_out(way->square + n * LANES)->v[g + k] = e[k].most;
                if (n == p->count)
                    continue;
                const vector by[4] = {m[0].v[g + k], m[1].v[g + k], m[2].v[g + k], m[3].v[g + k]};
                vector next = by[0] * z[k] + by[1] * s[k];
                s[k] = by[2] * z[k] + by[3] * s[k];
                z[k] = next;
                pass_errors(&e[k], by, own * in_part);
            }
        }
    }
}

#define BIT(n)   (int64_t)1 << (n)
#define BITS4(n) BIT(n), BIT((n) + 1), BIT((n) + 2), BIT((n) + 3)

/* Adds group g of a mask to what sum_bits makes the lanes of, as bits. */
static inline bits add_bits(bits sum, bits mask, int g)
{
    _Alignas(64) static const int64_t own[LANES] = {BITS4(0),  BITS4(4),  BITS4(8),  BITS4(12),
                                                    BITS4(16), BITS4(20), BITS4(24), BITS4(28)};
    return sum | (mask & *(const bits *)(const void *)(own + g * WIDTH));
}

static inline uint32_t sum_bits(bits sum)
{
    int64_t lanes = 0;
    for (int i = 0; i < WIDTH; i++)
        lanes |= sum[i];
    return (uint32_t)lanes;
}

/* ---- where |z| has extremes ---- */

/* An interval as it is seen from its ends: z, z' towards the other end, K. */
struct leg {
    vector z[2], slope[2], k[2];
};

static inline struct leg leg_of(const struct turns_way *way, size_t n, int g)
{
    const struct lanes *now = lanes_in(way->state + n * 2 * LANES);
    vector a = lanes_in(way->a)->v[g], q = lanes_in(way->q)->v[g];
    return (struct leg){{now[0].v[g], now[2].v[g]},
                        {now[1].v[g], -now[3].v[g]},
                        {a + q * way->w[0][n], a + q * way->w[1][n]}};
}

/* Where K changes its sign z' may have two zeros: then it comes down to 0 from both ends, towards a
 * maximum of |z| from where K > 0, towards a minimum from the other one. */
static inline bits turns_twice(const struct leg *l, vector time)
{
    vector size = 2 * larger(absolute(l->z[0]), absolute(l->z[1]));
    vector k = absolute(l->k[0]), then = absolute(l->k[1]);
    bits is_slow =
        absolute(l->slope[0]) * then + absolute(l->slope[1]) * k <= size * k * then * time;
    return is_slow & (l->slope[0] * l->slope[1] < 0) & (l->k[0] * l->k[1] < 0) &
           (choose(l->k[0] < 0, l->z[0] * l->slope[0], l->z[1] * l->slope[1]) < 0);
}

/* What is at the end where K is larger, or smaller. */
static inline vector choose_end(const struct leg *l, int is_larger, const vector end[2])
{
    return choose(is_larger ? l->k[0] > l->k[1] : l->k[0] <= l->k[1], end[0], end[1]);
}

/* From where K > 0 to a maximum |z| gets no steeper, but for what it gains on its way to 0. Returns
 * a bound. */
static inline vector bound_late_top(const struct leg *l, vector time)
{
    vector z = choose_end(l, 1, l->z), k = choose_end(l, 1, l->k) * time;
    vector slope = choose_end(l, 1, l->slope), zero = {0};
    z = choose(slope < 0, -z, z);
    z += (absolute(slope) + k * larger(-z, zero)) * time;
    return choose((k > 0) & (z > 0), z, zero);
}

/* The least a of each vector of points, and between what all q are. */
struct span {
    double a[GROUPS], q_least, q_most;
};

static inline struct span span_of(const struct turns_way *way, int groups)
{
    struct span s = {.q_least = way->q[0], .q_most = way->q[0]};
    EACH
    {
        const double *a = way->a + g * WIDTH, *q = way->q + g * WIDTH;
        s.a[g] = a[0];
        for (int i = 0; i < WIDTH; i++) {
            s.a[g] = a[i] < s.a[g] ? a[i] : s.a[g];
            s.q_least = q[i] < s.q_least ? q[i] : s.q_least;
            s.q_most = q[i] > s.q_most ? q[i] : s.q_most;
        }
    }
    return s;
}

/* What a has to exceed for K to be positive at both ends, for all q. */
static inline double find_bound(const struct turns_way *way, const struct span *s, size_t n)
{
    double bound = -INFINITY;
    for (int i = 0; i < 2; i++) {
        double low = -s->q_least * way->w[i][n], high = -s->q_most * way->w[i][n];
        bound = low > bound ? low : bound;
        bound = high > bound ? high : bound;
    }
    return bound;
}

/* Where K is not positive all the way, and z' may have two zeros: the square of a bound, or 0. */
static inline vector find_late_top(const struct leg *l, int side, vector time)
{
    vector top = bound_late_top(l, time);
    bits turns = (l->slope[0] * l->slope[1] > 0) | turns_twice(l, time);
    if (side != 0)
        turns &= choose_end(l, 1, l->slope) * side > 0;
    return choose(turns, top * top, top * 0);
}

/* Where K > 0, z^2 + z'^2 / K rises or falls all the way, and is z^2 where z turns: the square of a
 * maximum of |z| is between what that is at two nodes. With damping, it is monotonic either by
 * itself or times exp(2 c t), so that still holds within the margin. */
static void find_tops(const struct turns_way *way, size_t from, size_t to, int side,
                      struct turns_tops *tops)
{
    int groups = groups_of(way->lanes);
    const struct span span = span_of(way, groups);
    const double shrinkage = 1 / way->margin;
    for (size_t n = from; n < to; n++)
        tops->bound[n] = find_bound(way, &span, n);
    EACH
    {
        const struct lanes *now = lanes_in(way->state + from * 2 * LANES);
        vector a = lanes_in(way->a)->v[g], q = lanes_in(way->q)->v[g], none = {0}, sure = none;
        vector z = now[0].v[g], slope = now[1].v[g], low = z, high = z, then = none;
        for (size_t n = from; n < to; n++) {
            now = lanes_in(way->state + (n + 1) * 2 * LANES);
            prefetch_later_node(&now->v[g], 2);
            prefetch_later_node(&lanes_in(tops->square + n * LANES)->v[g], 1);
            vector next = now[0].v[g], rise = now[1].v[g];
            vector k = a + q * way->w[0][n], after = a + q * way->w[1][n];
            if (n == from || way->w[0][n] != way->w[1][n - 1])
                then = z * z + slope * slope / k;
            vector square = then;
            then = next * next + rise * rise / after;
            bits turns = slope * rise < 0;
            if (side != 0)
                turns &= slope * side > 0;
            vector top = choose(turns, larger(square, then) * way->margin, none);
            vector least = choose(turns, smaller(square, then) * shrinkage, none);
            if (span.a[g] <= tops->bound[n]) {
                const struct leg l = {{z, next}, {slope, -rise}, {k, after}};
                bits is_late = ~(smaller(k, after) > 0);
                least = choose(is_late, none, least);
                const vector time = all(way->length[n] * way->margin);
                top = choose(is_late, find_late_top(&l, side, time), top);
            }
            lanes_out(tops->square + n * LANES)->v[g] = top;
            sure = larger(least, sure);
            low = smaller(next, low);
            high = larger(next, high);
            z = next;
            slope = rise;
        }
        lanes_out(tops->low)->v[g] = low;
        lanes_out(tops->high)->v[g] = high;
        lanes_out(tops->sure)->v[g] = root(sure);
    }
}

static void choose_tops(const struct turns_way *way, size_t from, size_t to, int side,
                        const struct turns_tops *tops, const double *low, const double *high,
                        uint32_t *found)
{
    int groups = groups_of(way->lanes);
    for (size_t n = from; n < to; n++) {
        const struct lanes *now = lanes_in(way->state + n * 2 * LANES);
        bits sum = {0};
        EACH
        {
            vector least = lanes_in(low)->v[g];
            bits may = lanes_in(tops->square + n * LANES)->v[g] > least * least;
            if (high != NULL) {
                vector z = side == 0 ? absolute(now[0].v[g]) : now[0].v[g] * side;
                vector next = side == 0 ? absolute(now[2].v[g]) : now[2].v[g] * side;
                /* Between nodes on opposite sides of the level there may be three crossings, if z
                 * changes its sign or turns twice. */
                bits is_simple = (now[0].v[g] * now[2].v[g] > 0) & (now[1].v[g] * now[3].v[g] < 0);
                may &= choose(is_simple, larger(z, next), smaller(z, next)) < lanes_in(high)->v[g];
            }
            sum = add_bits(sum, may, g);
        }
        found[n] |= sum_bits(sum);
    }
}

static void find_dips(const struct turns_way *way, size_t from, size_t to, const double *low,
                      const double *high, uint32_t *found)
{
    int groups = groups_of(way->lanes);
    const struct span span = span_of(way, groups);
    for (size_t n = from; n < to; n++) {
        double bound = find_bound(way, &span, n);
        bits sum = {0};
        EACH
        {
            if (span.a[g] > bound)
                continue;
            const struct leg l = leg_of(way, n, g);
            vector time = all(way->length[n] * way->margin);
            vector z = choose_end(&l, 0, l.z), slope = choose_end(&l, 0, l.slope);
            vector least = smaller(absolute(l.z[0]), absolute(l.z[1]));
            bits turns = (l.slope[0] * l.slope[1] > 0) | turns_twice(&l, time);
            bits may = (choose_end(&l, 0, l.k) <= 0) & (z * slope < 0) &
                       (absolute(z) - absolute(slope) * time < lanes_in(high)->v[g]);
            sum = add_bits(sum, turns & may & (least > lanes_in(low)->v[g]), g);
        }
        found[n] |= sum_bits(sum);
    }
}

/* ---- places ---- */

/* base[at[i]] of each lane i of a vector. */
static inline vector gather(const double *base, const uint32_t *at)
{
    vector v;
    for (int i = 0; i < WIDTH; i++)
        v[i] = base[at[i]];
    return v;
}

/* A place as it is seen from the nearer node: time is s, from 0 there to 1 at the other one. */
struct near {
    struct lanes z, slope;           /* dz/ds where s = 0 */
    struct lanes k[TURNS_TERMS + 1]; /* z'' = -k(s) z; the last one is 0 */
    struct lanes s, low, high, sign, step;
    struct lanes damping; /* adds -damping dz/ds to z'' */
    struct lanes lack; /* what k(s) is off by */
    bits is_second[GROUPS];
};

/* The cubic in time that has these values and slopes at both ends of the way: a step of Newton's
 * method from x towards where it is `level`, if that stays between the bounds. */
static inline vector improve_guess(const vector value[2], const vector slope[2], vector level,
                                   vector x, vector begin, vector end)
{
    vector y = 1 - x;
    vector off = y * y * ((1 + 2 * x) * value[0] + x * slope[0]) +
                 x * x * ((1 + 2 * y) * value[1] - y * slope[1]) - level;
    vector rise =
        6 * x * y * (value[1] - value[0]) + y * (y - 2 * x) * slope[0] + x * (x - 2 * y) * slope[1];
    vector better = x - off / rise;
    return choose((better > begin) & (better < end), better, x);
}

/* Group g of the places. */
static inline void approach_places(const struct turns_way *way, struct turns_search *t,
                                   enum turns_aim aim, struct near *p, int g)
{
    uint32_t state[WIDTH], series[WIDTH];
    const uint32_t *node = t->node + g * WIDTH, *lane = t->lane + g * WIDTH;
    vector z[2], rise[2], bend[2], k[2], time = gather(way->length, node), square = time * time;
    vector a = gather(way->a, lane) * square, q = gather(way->q, lane) * square, zero = {0};
    vector at = lanes_in(t->at)->v[g], begin = lanes_in(t->begin)->v[g];
    vector end = lanes_in(t->end)->v[g], sign = lanes_in(t->sign)->v[g];
    for (int i = 0; i < WIDTH; i++)
        state[i] = node[i] * 2 * LANES + lane[i];
    for (int i = 0; i < 2; i++) {
        z[i] = gather(way->state + i * 2 * LANES, state);
        rise[i] = gather(way->state + (i * 2 + 1) * LANES, state) * time;
    }
    if (aim == TURNS_LEVEL && t->is_new)
        at = improve_guess(z, rise, lanes_in(t->level)->v[g], at, begin, end);
    if (aim == TURNS_TURN && t->is_new) {
        for (int i = 0; i < 2; i++) {
            k[i] = a + q * gather(way->w[i], node);
            bend[i] = -k[i] * z[i] - time * way->damping * rise[i];
        }
        begin = zero;
        end = zero + 1;
        at = choose(absolute(rise[0]) > 1e-50 * absolute(rise[1]), rise[0] / (rise[0] - rise[1]),
                    end); /* not where z started at rest */
        at = improve_guess(rise, bend, zero, at, begin, end);
        sign = choose(rise[0] > 0, end, -end);
    }
    bits is_second = at > 0.5;
    for (int i = 0; i < WIDTH; i++)
        series[i] = (node[i] * 2 + (is_second[i] != 0)) * TURNS_TERMS;
    for (int j = 0; j < t->terms; j++)
        p->k[j].v[g] = gather(way->series + j, series) * q;
    p->k[0].v[g] += a;
    p->damping.v[g] = choose(is_second, -time, time) * way->damping;
    p->lack.v[g] = absolute(q) * t->lack;
    p->k[t->terms].v[g] = zero;
    p->is_second[g] = is_second;
    p->z.v[g] = choose(is_second, z[1], z[0]);
    p->slope.v[g] = choose(is_second, -rise[1], rise[0]);
    p->s.v[g] = choose(is_second, 1 - at, at);
    p->low.v[g] = choose(is_second, 1 - end, begin);
    p->high.v[g] = choose(is_second, 1 - begin, end);
    p->sign.v[g] = aim == TURNS_TURN ? sign : choose(is_second, -sign, sign);
}

/* 1 / n: divisions would take as long as all else of a term. */
static const double inverse[TURNS_ORDER + 3] = {
    NAN,      1,        1.0 / 2,  1.0 / 3,  1.0 / 4,  1.0 / 5,  1.0 / 6,  1.0 / 7,  1.0 / 8,
    1.0 / 9,  1.0 / 10, 1.0 / 11, 1.0 / 12, 1.0 / 13, 1.0 / 14, 1.0 / 15, 1.0 / 16, 1.0 / 17,
    1.0 / 18, 1.0 / 19, 1.0 / 20, 1.0 / 21, 1.0 / 22, 1.0 / 23, 1.0 / 24,
};

/* z = sum c_k s^k and z' = sum d_k s^k, two terms at a time: they have most factors in common. */
static inline void expand_series(const struct near *p, int order, int terms, struct lanes *c,
                                 struct lanes *d, int groups)
{
    EACH
    {
        c[0].v[g] = p->z.v[g];
        c[1].v[g] = d[0].v[g] = p->slope.v[g];
    }
    for (int at = 0; at < groups; at += FLIGHT)
        for (int k = 0; k + 2 <= order; k += 2) {
            vector sum[FLIGHT], after[FLIGHT], factor[FLIGHT];
            const double *by = inverse + k + 1;
            for (int g = 0; g < FLIGHT; g++) {
                factor[g] = p->k[0].v[at + g];
                sum[g] = factor[g] * 0;
                after[g] = factor[g] * c[k + 1].v[at + g];
            }
            for (int j = 0; j <= k && j < terms; j++)
                for (int g = 0; g < FLIGHT; g++) {
                    vector z = c[k - j].v[at + g];
                    sum[g] += factor[g] * z;
                    factor[g] = p->k[j + 1].v[at + g];
                    after[g] += factor[g] * z;
                }
            for (int g = 0; g < FLIGHT; g++) {
                const vector damping = p->damping.v[at + g];
                d[k + 1].v[at + g] = -(sum[g] + damping * d[k].v[at + g]) * by[0];
                c[k + 2].v[at + g] = d[k + 1].v[at + g] * by[1];
                d[k + 2].v[at + g] = -(after[g] + damping * d[k + 1].v[at + g]) * by[1];
                c[k + 3].v[at + g] = d[k + 2].v[at + g] * by[2];
            }
        }
}

/* The sum of f_k s^k, k < terms, and its derivative. */
static inline void evaluate_series(const struct lanes *f, int terms, const struct lanes *s,
                                   struct lanes *value, struct lanes *slope, int groups)
{
    for (int at = 0; at < groups; at += FLIGHT) {
        vector x[FLIGHT], sum[FLIGHT], rise[FLIGHT];
        for (int g = 0; g < FLIGHT; g++) {
            x[g] = s->v[at + g];
            sum[g] = f[terms - 1].v[at + g];
            rise[g] = x[g] * 0;
        }
        for (int k = terms - 2; k >= 0; k--)
            for (int g = 0; g < FLIGHT; g++) {
                rise[g] = rise[g] * x[g] + sum[g];
                sum[g] = sum[g] * x[g] + f[k].v[at + g];
            }
        for (int g = 0; g < FLIGHT; g++) {
            value->v[at + g] = sum[g];
            slope->v[at + g] = rise[g];
        }
    }
}

static inline vector power(vector x, int n)
{
    vector product = x * 0 + 1;
    for (; n > 0; n /= 2, x *= x)
        product = n % 2 != 0 ? product * x : product;
    return product;
}

/* What is known now goes back, after a last step. z, rise: where the place seems to be; bend: z''
 * one step before. */
static inline void leave_places(struct turns_search *t, enum turns_aim aim, const struct near *p,
                                vector z, vector rise, vector bend, int g)
{
    bits is_second = p->is_second[g];
    vector s = p->s.v[g], low = p->low.v[g], high = p->high.v[g], sign = p->sign.v[g];
    vector size = absolute(p->z.v[g]) + absolute(p->slope.v[g]), last = absolute(p->step.v[g]);
    vector step = aim == TURNS_TURN ? rise / bend : (z - lanes_in(t->level)->v[g]) / rise;
    bits is_within = (s - step >= low) & (s - step <= high);
    if (aim != TURNS_BEND)
        s = choose(is_within, s - step, s);
    if (aim == TURNS_TURN) {
        vector gain = 0.5 * rise * step;
        z = choose(is_within, z - gain, z);
        last = absolute(gain);
    } else if (aim == TURNS_LEVEL) {
        last = 20 * size * step * step;
    }
    lanes_out(t->at)->v[g] = choose(is_second, 1 - s, s);
    lanes_out(t->begin)->v[g] = choose(is_second, 1 - high, low);
    lanes_out(t->end)->v[g] = choose(is_second, 1 - low, high);
    lanes_out(t->sign)->v[g] = aim == TURNS_TURN ? sign : choose(is_second, -sign, sign);
    lanes_out(t->z)->v[g] = z;
    lanes_out(t->rise)->v[g] = choose(is_second, -rise, rise);
    lanes_out(t->size)->v[g] = size;
    lanes_out(t->left)->v[g] = choose(s <= TURNS_NEAR, last, all(INFINITY));
}

/* Newton's method, kept where the signs differ: root_refine on lanes, with a fixed step count. */
static void search_places(const struct turns_way *way, struct turns_search *t, enum turns_aim aim)
{
    struct near p;
    struct lanes c[TURNS_ORDER + 2], d[TURNS_ORDER + 1], value, slope, z, rise;
    int groups = (groups_of(t->count) + FLIGHT - 1) / FLIGHT * FLIGHT;
    const struct lanes *f = aim == TURNS_TURN ? d : aim == TURNS_LEVEL ? c : p.k;
    int terms = aim == TURNS_TURN ? t->order : aim == TURNS_LEVEL ? t->order + 1 : t->terms;
    EACH approach_places(way, t, aim, &p, g);
    expand_series(&p, t->order, t->terms, c, d, groups);
    for (int n = 0; n < (!t->is_new ? 5 : aim == TURNS_TURN ? 2 : 3); n++) {
        int is_rough = t->is_new && n < 1 && terms > ROUGH;
        evaluate_series(f, is_rough ? ROUGH : terms, &p.s, &value, &slope, groups);
        EACH
        {
            vector off = aim == TURNS_LEVEL ? value.v[g] - lanes_in(t->level)->v[g] : value.v[g];
            bits is_before = (off > 0) == (p.sign.v[g] > 0);
            vector next = p.s.v[g] - off / slope.v[g];
            if (!is_rough) {
                p.low.v[g] = choose(is_before, p.s.v[g], p.low.v[g]);
                p.high.v[g] = choose(is_before, p.high.v[g], p.s.v[g]);
            }
            bits is_within = (next >= p.low.v[g]) & (next <= p.high.v[g]);
            next = choose(is_within, next, 0.5 * (p.low.v[g] + p.high.v[g]));
            p.step.v[g] = next - p.s.v[g];
            p.s.v[g] = next;
        }
    }
    evaluate_series(c, t->order + 1, &p.s, &z, &rise, groups);
    EACH
    {
        vector last = absolute(c[t->order].v[g]) * p.s.v[g] + absolute(c[t->order - 1].v[g]);
        leave_places(t, aim, &p, z.v[g], rise.v[g], slope.v[g], g);
        lanes_out(t->rest)->v[g] =
            last * power(p.s.v[g], t->order - 1) + p.lack.v[g] * lanes_in(t->size)->v[g];
    }
}

/* ---- levels ---- */

static uint32_t find_passes(const struct turns_way *way, size_t from, size_t to, int is_size,
                            double level, const double *error, struct turns_passes *p)
{
    const double *state = way->state;
    int groups = groups_of(way->lanes);
    bits doubtful = {0};
    EACH
    {
        vector none = {0}, off = lanes_in(error)->v[g], ups = none, downs = none, before = none;
        vector first_up = none - 1, last_up = first_up, first_down = first_up, last_down = first_up;
        bits was_above = {0}, doubt = {0};
        for (size_t n = from; n <= to; n++) {
            vector z = lanes_in(state + n * 2 * LANES)->v[g], at = none + ((double)n - 1);
            vector f = (is_size ? absolute(z) : z) - level;
            bits above = f > 0, up = above & ~was_above, down = ~above & was_above;
            doubt |= ~(absolute(f) > off);
            if (n == from) {
                lanes_out(p->begins)->v[g] = choose(above, none + 1, none);
            } else {
                if (is_size)
                    doubt |= above & was_above & (z * before < 0);
                ups += choose(up, none + 1, none);
                downs += choose(down, none + 1, none);
                first_up = choose(up & (first_up < 0), at, first_up);
                first_down = choose(down & (first_down < 0), at, first_down);
                last_up = choose(up, at, last_up);
                last_down = choose(down, at, last_down);
            }
            was_above = above;
            before = z;
        }
        lanes_out(p->ends)->v[g] = choose(was_above, none + 1, none);
        lanes_out(p->ups)->v[g] = ups;
        lanes_out(p->downs)->v[g] = downs;
        lanes_out(p->first_up)->v[g] = first_up;
        lanes_out(p->last_up)->v[g] = last_up;
        lanes_out(p->first_down)->v[g] = first_down;
        lanes_out(p->last_down)->v[g] = last_down;
        doubtful = add_bits(doubtful, doubt, g);
    }
    return sum_bits(doubtful);
}

ISA_DEFINE(turns_kernel) = {follow_lanes, find_tops,     choose_tops,
                            find_dips,    search_places, find_passes};
