/* See tape_kernel.h. Compiled once per instruction set. Sums run over several vectors at a time, so
 * that additions do not wait for each other.
 *
 * For wide rows the file is compiled without jump tables. An instruction takes a few nanoseconds,
 * and a mispredicted indirect jump takes longer; processors predict conditional branches far
 * better. On narrow rows those branches would cost as much as the arithmetic. */
#include "common/solver/taylor/tape_kernel.h"
#include "common/simd/elementary.h"

#include "common/simd/exact.h"
#include "common/solver/taylor/lanes_vector.h"
#include "common/solver/taylor/step_size.h"

#ifndef KERNEL_NAME
#define KERNEL_NAME tape_kernel
#endif

/* On a narrow row, multiplying by a constant's row costs less than telling the kinds apart. */
static inline bool is_times_row(const struct tape_term *t)
{
    return ROW == TAPE_NARROW_LANES || t->kind == TERM_TIMES_ROW;
}

/* A sum works on `count` vectors of each of one or two rows at a time. They stay in registers only
 * if both counts are constants, so its functions must be inlined. Clang's `flatten` does not ensure
 * that, because it is not recursive. */
#define FOR_SUM(g, r, count, rows)                                                                 \
    FOR_EACH (g, count)                                                                            \
        FOR_EACH (r, rows)

ALWAYS_INLINE void load_term(const struct tape_term *t, int at, int count, int rows, vector s[][2])
{
    FOR_SUM (g, r, count, rows)
        s[g][r] = get(t->row + r * ROW, at + g);
    if (is_times_row(t))
        FOR_SUM (g, r, count, rows)
            s[g][r] *= get(t->by, at + g);
    else if (t->kind != TERM_PLUS)
        FOR_SUM (g, r, count, rows)
            s[g][r] *= *t->by;
}

ALWAYS_INLINE void add_term(const struct tape_term *t, int at, int count, int rows, vector s[][2])
{
    if (is_times_row(t))
        FOR_SUM (g, r, count, rows)
            s[g][r] += get(t->row + r * ROW, at + g) * get(t->by, at + g);
    else if (t->kind == TERM_TIMES_NUMBER)
        FOR_SUM (g, r, count, rows)
            s[g][r] += get(t->row + r * ROW, at + g) * *t->by;
    else if (t->kind == TERM_PLUS)
        FOR_SUM (g, r, count, rows)
            s[g][r] += get(t->row + r * ROW, at + g);
    else
        FOR_SUM (g, r, count, rows)
            s[g][r] -= get(t->row + r * ROW, at + g);
}

/* Divides the sums by the orders from m on. */
ALWAYS_INLINE void put_integrals(const struct tape_code *c, int at, int count, int rows,
                                 vector s[][2])
{
    const double *a = c->a, *inverse = reciprocal + c->m;
    double *to = c->to, *to2 = c->to2;
    const vector scale[3] = {all(inverse[0]), all(inverse[1]), all(inverse[rows])};
    if (a != NULL && to2 != NULL) {
        FOR_EACH (g, count) {
            vector unit = get_once(a, at + g);
            FOR_EACH (r, rows) {
                put(to + r * ROW, at + g, s[g][r] *= scale[r] * unit);
                put(to2 + r * ROW, at + g, s[g][r] * (scale[r + 1] * unit));
            }
        }
    } else if (a != NULL) {
        FOR_SUM (g, r, count, rows)
            put(to + r * ROW, at + g, s[g][r] * (scale[r] * get(a, at + g)));
    } else {
        FOR_SUM (g, r, count, rows)
            put(to + r * ROW, at + g, s[g][r] *= scale[r]);
        if (to2 != NULL)
            FOR_SUM (g, r, count, rows)
                put(to2 + r * ROW, at + g, s[g][r] * scale[r + 1]);
    }
}

/* The same for two orders of a state with a damping term. */
ALWAYS_INLINE void put_damped(const struct tape_code *c, int at, vector s[][2])
{
    const double *a = c->a, *b = c->b, *inverse = reciprocal + c->m;
    double *to = c->to, *to2 = c->to2;
    vector scale[FLIGHT][3];
    FOR_SUM (g, r, FLIGHT, 3)
        scale[g][r] = all(inverse[r]);
    if (a != NULL)
        FOR_SUM (g, r, FLIGHT, 3)
            scale[g][r] *= get(a, at + g);
    EACH
    {
        vector damping = get_once(b, at + g), state = get(to - ROW, at + g);
        FOR_EACH (r, 2)
            put(to + r * ROW, at + g, state = s[g][r] = (s[g][r] + damping * state) * scale[g][r]);
    }
    if (to2 != NULL)
        FOR_SUM (g, r, FLIGHT, 2)
            put(to2 + r * ROW, at + g, s[g][r] * scale[g][r + 1]);
}

/* Returns the end of its terms. The span starts at vector `offset` of their rows. */
ALWAYS_INLINE const struct tape_term *
sum_rows(const struct tape_code *c, const struct tape_term *term, int offset, int rows,
         bool is_integral)
{
    const struct tape_term *t = term;
    const int count = rows == 1 ? MANY : FLIGHT;
    double *to = c->to;
    for (int at = 0; at < VECTORS; at += count) {
        vector s[MANY][2];
        load_term(t = term, offset + at, count, rows, s);
        while (!t++->is_last)
            add_term(t, offset + at, count, rows, s);
        if (is_integral && rows == 2 && c->b != NULL)
            put_damped(c, at, s);
        else if (is_integral)
            put_integrals(c, at, count, rows, s);
        else
            FOR_SUM (g, r, count, rows)
                put(to + r * ROW, at + g, s[g][r]);
    }
    return t;
}

ALWAYS_INLINE const struct tape_term *run_sum(const struct tape_code *c,
                                              const struct tape_term *term, int offset,
                                              bool is_integral)
{
    return c->has_two_orders ? sum_rows(c, term, offset, 2, is_integral)
                             : sum_rows(c, term, offset, 1, is_integral);
}

static const struct tape_term *add_sizes(const struct tape_code *c, const struct tape_term *term,
                                         int offset)
{
    GROUPS
    {
        vector s[FLIGHT];
        EACH s[g] = absolute(get(term->row, offset + at + g) * get(term->by, offset + at + g));
        for (const struct tape_term *t = term + 1; t < term + c->n; t++)
            EACH s[g] += absolute(get(t->row, offset + at + g) * get(t->by, offset + at + g));
        EACH put(c->to, at + g, s[g]);
    }
    return term + c->n;
}

static void run_rate(const struct tape_code *c)
{
    const double *a = c->a;
    double *to = c->to, scale = c->scale;
    for (int g = 0; g < VECTORS; g++)
        put(to, g, get(a, g) * scale);
}

static inline int count_swept(const struct tape_code *c, int last)
{
    return (c->m < last ? c->m : last) - TAPE_SWEEP_FIRST + 1;
}

static const struct tape_term *sweep_sum(const struct tape_code *c, const struct tape_term *term,
                                         int offset, int last)
{
    double *first = c->to, *end = first + count_swept(c, last) * ROW;
    for (const struct tape_term *t = term; t < term + c->n; t++)
        GROUPS
        {
            const double *from = t->row + offset * WIDTH;
            vector by[FLIGHT];
            EACH by[g] = get(t->by, offset + at + g);
            for (double *to = first; to < end; to += ROW, from += ROW)
                EACH
                {
                    vector x = get(from, at + g) * by[g];
                    put(to, at + g, t == term ? x : get(to, at + g) + x);
                }
        }
    return term + c->n;
}

static inline void add_products(const double *a, const double *b, int n, int at, vector *s)
{
    for (int j = 0; j < n; j++, a += ROW, b -= ROW)
        EACH s[g] += get(a, at + g) * get(b, at + g);
}

static void run_product(const struct tape_code *c)
{
    GROUPS
    {
        vector s[FLIGHT];
        EACH s[g] = all(0);
        add_products(c->a, c->b, c->n, at, s);
        EACH put(c->to, at + g, s[g] * c->scale);
    }
}

/* s = the sum of a[j] a[n - 1 - j] for j < n, whose terms are equal in pairs. */
static inline void sum_symmetric(const double *a, int n, int at, vector *s)
{
    const double *middle = a + n / 2 * ROW;
    EACH s[g] = all(0);
    add_products(a, a + (n - 1) * ROW, n / 2, at, s);
    EACH s[g] += s[g];
    if (n % 2 != 0)
        EACH s[g] += get(middle, at + g) * get(middle, at + g);
}

static void run_square(const struct tape_code *c)
{
    GROUPS
    {
        vector s[FLIGHT];
        sum_symmetric(c->a, c->n, at, s);
        EACH put(c->to, at + g, s[g]);
    }
}

/* Adds to x the products a[j] b[-j] for 0 <= j <= n, and to y those of the next order,
 * a[j] b[1 - j] for 1 <= j <= n. Each row is loaded once for both. */
ALWAYS_INLINE void
sum_two_orders(const double *a, const double *b, ptrdiff_t n, int at, vector *x, vector *y)
{
    vector last[FLIGHT];
    EACH last[g] = get_once(b, at + g);
    EACH x[g] = get(a, at + g) * last[g];
    EACH y[g] = all(0);
    for (const double *end = a + n * ROW; a != end;) {
        a += ROW;
        b -= ROW;
        for (int g = 0; g < FLIGHT; g++) {
            vector u = get_once(a, at + g);
            y[g] += u * last[g];
            last[g] = get_once(b, at + g);
            x[g] += u * last[g];
        }
    }
}

/* The terms with the newest coefficients come last, so that the others need not wait for them. */
static void product_pair(const struct tape_code *c)
{
    const double *a = c->a, *b = c->b, *new_a = a + c->n * ROW, *new_b = b + c->n * ROW;
    double *to = c->to, scale = c->scale;
    GROUPS
    {
        vector x[FLIGHT], y[FLIGHT];
        sum_two_orders(a + ROW, new_b - ROW, c->n - 2, at, x, y);
        EACH
        {
            vector u = get_once(new_a, at + g), v = get_once(new_b, at + g);
            x[g] += get(a, at + g) * v + u * get(b, at + g);
            y[g] += get(a + ROW, at + g) * v + u * get(b + ROW, at + g);
        }
        if (c->has_two_orders)
            EACH y[g] = y[g] + get(a, at + g) * get(new_b + ROW, at + g) +
                        get(new_a + ROW, at + g) * get(b, at + g);
        else
            EACH x[g] *= scale;
        EACH put(to, at + g, x[g]);
        EACH put(to + ROW, at + g, y[g]);
    }
}

static void square_pair(const struct tape_code *c)
{
    const double *a = c->a, *newest = a + c->n * ROW, *middle = a + c->n / 2 * ROW;
    double *to = c->to;
    GROUPS
    {
        vector x[FLIGHT] = {0}, y[FLIGHT] = {0};
        if (c->n > 2) {
            sum_two_orders(a + ROW, newest - ROW, c->n / 2 - 2, at, x, y);
            EACH y[g] += get(middle, at + g) * get(middle + ROW, at + g);
        }
        EACH
        {
            vector u = get_once(newest, at + g);
            x[g] += get(a, at + g) * u;
            y[g] += get(a + ROW, at + g) * u;
            x[g] += x[g] + get(middle, at + g) * get(middle, at + g);
        }
        if (c->has_two_orders)
            EACH y[g] += get(a, at + g) * get(newest + ROW, at + g);
        EACH put(to, at + g, x[g]);
        EACH put(to + ROW, at + g, y[g] + y[g]);
    }
}

static void product_rest(const struct tape_code *c)
{
    const double *a = c->a + c->n * ROW, *b = c->b + c->n * ROW;
    double scale = c->scale;
    for (int g = 0; g < VECTORS; g++)
        put(c->to, g,
            (get(c->to, g) + get(c->a, g) * get(b, g) + get(a, g) * get(c->b, g)) * scale);
}

static inline vector zero_or(vector value, vector above)
{
    return choose(above == 0, all(0), value);
}

static void start_quotient(const struct tape_code *c)
{
    for (int g = 0; g < VECTORS; g++) {
        const vector above = get(c->a, g), quotient = above / get(c->b, g);
        put(c->to, g, c->keeps_zero ? zero_or(quotient, above) : quotient);
        if (c->to2 != NULL)
            put(c->to2, g, 1 / get(c->b, g));
    }
}

/* Stores order n + r of a quotient, given the sum of the products of its lower orders. */
static inline vector put_quotient(const struct tape_code *c, int r, int g, vector sum)
{
    vector above = (c->a != NULL ? get(c->a + r * ROW, g) : all(0)) - sum;
    vector quotient = c->keeps_zero ? zero_or(above / get(c->b, g), above) : above * get(c->to2, g);
    put(c->to + (c->n + r) * ROW, g, quotient);
    return quotient;
}

static void run_quotient(const struct tape_code *c)
{
    GROUPS
    {
        vector s[FLIGHT];
        EACH s[g] = all(0);
        add_products(c->b + ROW, c->to + (c->n - 1) * ROW, c->m, at, s);
        EACH put_quotient(c, 0, at + g, s[g]);
    }
}

/* Adds the terms with b[1] and b[k] to the sum of order k, given order k - 1 of the quotient. */
static inline vector complete_quotient(const struct tape_code *c, int k, int g, vector sum,
                                       vector previous)
{
    return sum + get(c->b + ROW, g) * previous + get(c->b + k * ROW, g) * get(c->to, g);
}

/* Works on a copy of the instruction, which no store to a row can change; so do those below. */
static void quotient_pair(const struct tape_code *code)
{
    const struct tape_code copy = *code, *c = &copy;
    const double *last = c->to + (c->n - 1) * ROW;
    GROUPS
    {
        vector x[FLIGHT], y[FLIGHT];
        sum_two_orders(c->b + ROW, last, c->n - 1, at, x, y);
        EACH x[g] = put_quotient(c, 0, at + g, x[g]);
        if (c->has_two_orders)
            EACH put_quotient(c, 1, at + g, complete_quotient(c, c->n + 1, at + g, y[g], x[g]));
        else
            EACH put(c->to + (c->n + 1) * ROW, at + g, y[g]);
    }
}

static void quotient_rest(const struct tape_code *code)
{
    const struct tape_code copy = *code, *c = &copy;
    const double *sum = c->to + c->n * ROW;
    for (int g = 0; g < VECTORS; g++)
        put_quotient(c, 0, g, complete_quotient(c, c->n, g, get(sum, g), get(sum - ROW, g)));
}

static void root_term(const struct tape_code *c)
{
    const double *first = c->to - c->n * ROW;
    GROUPS
    {
        vector s[FLIGHT];
        sum_symmetric(first + ROW, c->n - 1, at, s);
        EACH
        {
            vector above = (c->a != NULL ? get(c->a, at + g) : all(0)) - s[g];
            put(c->to, at + g, zero_or(above / (2 * get(first, at + g)), above));
        }
    }
}

static void root_0(const struct tape_code *c)
{
    for (int g = 0; g < VECTORS; g++)
        put(c->to, g, root(get(c->a, g)));
}

static void run_seed(const struct tape_code *c)
{
    c->function(SPAN, c->a, c->to);
}

static void run_step(const struct tape_code *c)
{
    for (int g = 0; g < VECTORS; g++)
        put(c->to, g, choose(get(c->a, g) >= 0, all(1), all(0)));
}

static void run_held(const struct tape_code *c)
{
    static const vector zeros[VECTORS];
    const double *zero = (const double *)zeros, *condition = c->to2;
    const double *a = c->a != NULL ? c->a : zero, *b = c->b != NULL ? c->b : zero;
    double *to = c->to;
    for (int g = 0; g < VECTORS; g++)
        put(to, g, choose(get(condition, g) == 0, get(a, g), get(b, g)));
}

static void turn_0(const struct tape_code *c)
{
    elementary_sin_cos(SPAN, c->a, c->to, c->to2);
}

static void run_phase(const struct tape_code *c)
{
    const struct tape_phase *p = (const void *)c->b;
    for (int g = 0; g < VECTORS; g++) {
        put(c->to, g, get(c->to, g) * get(p->keep, g) + get(p->sine, g));
        put(c->to2, g, get(c->to2, g) * get(p->keep, g) + get(p->cosine, g));
    }
}

/* Stores an order of the sine and of the cosine, given their sums of products. */
static inline void put_turn(const struct tape_code *c, int order, int g, vector *sine,
                            vector *cosine)
{
    vector scale = c->a != NULL ? get(c->a, g) * reciprocal[order] : all(reciprocal[order]);
    put(c->to + order * ROW, g, *sine *= scale);
    put(c->to2 + order * ROW, g, *cosine *= -scale);
}

/* Of an argument that grows steadily. */
static void sweep_turn(const struct tape_code *c, int last)
{
    const double *first = reciprocal + TAPE_SWEEP_FIRST, *end = first + count_swept(c, last);
    GROUPS
    {
        double *s = c->to + (TAPE_SWEEP_FIRST - 1) * ROW,
               *o = c->to2 + (TAPE_SWEEP_FIRST - 1) * ROW;
        vector rate[FLIGHT], sine[FLIGHT], cosine[FLIGHT];
        EACH rate[g] = get(c->b, at + g);
        EACH sine[g] = get(s, at + g);
        EACH cosine[g] = get(o, at + g);
        for (const double *inverse = first; inverse < end; inverse++) {
            vector scale = all(*inverse);
            s += ROW;
            o += ROW;
            EACH
            {
                vector d = rate[g] * scale, next = d * cosine[g];
                put(o, at + g, cosine[g] = -d * sine[g]);
                put(s, at + g, sine[g] = next);
            }
        }
    }
}

/* The same for the sine or the cosine alone, from x'' = -rate^2 x. */
static void sweep_wave(const struct tape_code *c, int last)
{
    const double *first = reciprocal + TAPE_SWEEP_FIRST, *end = first + count_swept(c, last);
    GROUPS
    {
        double *to = c->to + (TAPE_SWEEP_FIRST - 1) * ROW;
        vector square[FLIGHT], older[FLIGHT], newer[FLIGHT];
        EACH square[g] = get(c->b, at + g) * -get(c->b, at + g);
        EACH older[g] = get(to - ROW, at + g);
        EACH newer[g] = get(to, at + g);
        for (const double *inverse = first; inverse < end; inverse++) {
            vector scale = all(inverse[0] * inverse[-1]);
            to += ROW;
            EACH
            {
                vector next = square[g] * scale * older[g];
                older[g] = newer[g];
                put(to, at + g, newer[g] = next);
            }
        }
    }
}

static void run_turn(const struct tape_code *c)
{
    double *s = c->to + c->n * ROW, *o = c->to2 + c->n * ROW;
    GROUPS
    {
        vector x[FLIGHT], y[FLIGHT];
        EACH x[g] = y[g] = all(0);
        for (int j = 0; j < c->m; j++)
            EACH
            {
                vector d = get_once(c->b + j * ROW, at + g);
                x[g] += d * get(o - (j + 1) * ROW, at + g);
                y[g] += d * get(s - (j + 1) * ROW, at + g);
            }
        EACH put_turn(c, c->n, at + g, &x[g], &y[g]);
    }
}

/* Orders k = n and k + 1 of sin x and cos x from d = x': each row is loaded once for both. Of k + 1
 * the terms with d[0] and d[k] are missing, and added at its turn. The newest coefficients come
 * last, as in product_pair. */
static void turn_pair(const struct tape_code *code)
{
    const struct tape_code copy = *code, *c = &copy;
    ptrdiff_t k = c->n;
    double *s = c->to + k * ROW, *o = c->to2 + k * ROW;
    for (int at = 0; at < VECTORS; at += FEW) {
        vector x[FEW], y[FEW], x2[FEW], y2[FEW], e[FEW];
        const double *newest = c->b + (k - 1) * ROW, *d = newest - ROW;
        const double *s0 = c->to, *o0 = c->to2, *sj = s0 + ROW, *oj = o0 + ROW;
        FOR_EACH (g, FEW) {
            e[g] = get_once(d, at + g);
            x[g] = e[g] * get(oj, at + g);
            y[g] = e[g] * get(sj, at + g);
            x2[g] = y2[g] = all(0);
        }
        while (d != c->b) {
            d -= ROW;
            oj += ROW;
            sj += ROW;
            for (int g = 0; g < FEW; g++) {
                vector cosine = get_once(oj, at + g), sine = get_once(sj, at + g);
                x2[g] += e[g] * cosine;
                y2[g] += e[g] * sine;
                e[g] = get_once(d, at + g);
                x[g] += e[g] * cosine;
                y[g] += e[g] * sine;
            }
        }
        FOR_EACH (g, FEW) {
            vector u = get_once(newest, at + g);
            x2[g] += u * get(o0 + ROW, at + g);
            y2[g] += u * get(s0 + ROW, at + g);
            x[g] += u * get(o0, at + g);
            y[g] += u * get(s0, at + g);
            put_turn(c, c->n, at + g, &x[g], &y[g]);
        }
        if (c->has_two_orders)
            FOR_EACH (g, FEW) {
                vector u = get_once(newest + ROW, at + g);
                x2[g] = x2[g] + u * get(o0, at + g) + e[g] * y[g];
                y2[g] = y2[g] + u * get(s0, at + g) + e[g] * x[g];
                put_turn(c, c->n + 1, at + g, &x2[g], &y2[g]);
            }
        else
            FOR_EACH (g, FEW) {
                put(s + ROW, at + g, x2[g]);
                put(o + ROW, at + g, y2[g]);
            }
    }
}

static void turn_rest(const struct tape_code *code)
{
    const struct tape_code copy = *code, *c = &copy;
    ptrdiff_t k = c->n;
    double *s = c->to + k * ROW, *o = c->to2 + k * ROW;
    for (int g = 0; g < VECTORS; g++) {
        vector d0 = get_once(c->b, g), last = get_once(c->b + (k - 1) * ROW, g);
        vector x = get(s, g) + last * get(c->to2, g) + d0 * get(o - ROW, g);
        vector y = get(o, g) + last * get(c->to, g) + d0 * get(s - ROW, g);
        put_turn(c, c->n, g, &x, &y);
    }
}

/* A polynomial about another point, by Horner's rule again and again. */
static void run_drive(const struct tape_code *c)
{
    const struct tape_drive *w = (const void *)c->b;
    for (int g = 0; g < VECTORS; g++) {
        vector from = get(w->from, g), to = get(w->to, g), t = get(c->a, g), coef[TAPE_W_TERMS];
        vector x = ((t - from) - (to - t)) / (to - from), scale = 2 / (to - from), power = all(1);
        for (int i = 0; i < c->n; i++)
            coef[i] = get(w->coef[i], g);
        for (int i = 0; i < c->n; i++) {
            for (int j = c->n - 2; j >= i; j--)
                coef[j] += x * coef[j + 1];
            put(c->to + i * ROW, g, coef[i] * power);
            power *= scale;
        }
    }
}

static void start_power(const struct tape_code *c)
{
    for (int g = 0; g < VECTORS; g++)
        put(c->to2, g, get(c->a, g));
    elementary_power(SPAN, c->a, c->b, c->to);
}

/* For p = a^b, n p[n] is the sum of (b j - (n - j)) p[n - j] a[j] / a[0] over j > 0 (D. E. Knuth,
 * The Art of Computer Programming, 4.7). The sum of the partial sums supplies the weights n - j. A
 * power that has underflowed stays 0, and one whose base leaves 0 has no series. */
static void run_power(const struct tape_code *code)
{
    const struct tape_code copy = *code, *c = &copy;
    double *to = c->to + c->n * ROW;
    for (int g = 0; c->a != NULL && g < VECTORS; g++) {
        const vector term = get(c->a, g), base = get(c->to2, g);
        const bits vanishes = (term == 0) | ((get(c->to, g) == 0) & (base != 0));
        put(c->to2 + c->n * ROW, g, choose(vanishes, all(0), term / base));
    }
    GROUPS
    {
        vector sum[FLIGHT], weighted[FLIGHT];
        const double *ratio = c->to2 + ROW, *power = to - ROW;
        EACH sum[g] = get(ratio, at + g) * get(power, at + g);
        EACH weighted[g] = all(0);
        for (const double *end = c->to2 + c->m * ROW; ratio != end;) {
            ratio += ROW;
            power -= ROW;
            for (int g = 0; g < FLIGHT; g++) {
                weighted[g] += sum[g];
                sum[g] += get(ratio, at + g) * get(power, at + g);
            }
        }
        if (c->m < c->n)
            EACH weighted[g] += integer[c->n - c->m] * sum[g];
        EACH weighted[g] *= reciprocal[c->n];
        EACH put(to, at + g, get(c->b, at + g) * (sum[g] - weighted[g]) - weighted[g]);
    }
}

/* Returns the instruction for the span that starts at a vector. A block uses *copy for it. */
static inline const struct tape_code *select_span(const struct tape_code *c, int offset,
                                                  struct tape_code *copy)
{
    if (SPAN == ROW)
        return c;
    *copy = *c;
    copy->a = c->a != NULL ? c->a + offset * WIDTH : NULL;
    copy->b = c->b != NULL ? c->b + offset * WIDTH : NULL;
    copy->to = c->to + offset * WIDTH;
    copy->to2 = c->to2 != NULL ? c->to2 + offset * WIDTH : NULL;
    return copy;
}

static __attribute__((noinline)) void run_rare(const struct tape_code *code, int offset)
{
    struct tape_code copy;
    const struct tape_code *c = select_span(code, offset, &copy);
    switch (c->op) {
    case TAPE_QUOTIENT_0:
        start_quotient(c);
        break;
    case TAPE_ROOT:
        root_term(c);
        break;
    case TAPE_ROOT_0:
        root_0(c);
        break;
    case TAPE_SEED:
        run_seed(c);
        break;
    case TAPE_POWER:
        run_power(c);
        break;
    case TAPE_POWER_0:
        start_power(c);
        break;
    case TAPE_STEP:
        run_step(c);
        break;
    case TAPE_HELD:
        run_held(c);
        break;
    case TAPE_TURN_0:
        turn_0(c);
        break;
    case TAPE_PHASE:
        run_phase(c);
        break;
    case TAPE_DRIVE:
        run_drive(c);
        break;
    default:
        break;
    }
}

/* Returns the end of the instruction's terms. */
static inline const struct tape_term *run_frequent(const struct tape_code *code,
                                                   const struct tape_term *term, int offset,
                                                   int last)
{
    struct tape_code copy;
    const struct tape_code *c = select_span(code, offset, &copy);
    switch (c->op) {
    case TAPE_SUM:
        return run_sum(c, term, offset, false);
    case TAPE_SIZES:
        return add_sizes(c, term, offset);
    case TAPE_SUM_SWEEP:
        return sweep_sum(c, term, offset, last);
    case TAPE_PRODUCT_PAIR:
        product_pair(c);
        break;
    case TAPE_SQUARE_PAIR:
        square_pair(c);
        break;
    case TAPE_PRODUCT_REST:
        product_rest(c);
        break;
    case TAPE_CONVOLVE:
        run_product(c);
        break;
    case TAPE_SQUARE:
        run_square(c);
        break;
    case TAPE_TURN_PAIR:
        turn_pair(c);
        break;
    case TAPE_TURN_REST:
        turn_rest(c);
        break;
    case TAPE_TURN:
        run_turn(c);
        break;
    case TAPE_TURN_SWEEP:
        if (c->to2 != NULL)
            sweep_turn(c, last);
        else
            sweep_wave(c, last);
        break;
    case TAPE_QUOTIENT_PAIR:
        quotient_pair(c);
        break;
    case TAPE_QUOTIENT_REST:
        quotient_rest(c);
        break;
    case TAPE_QUOTIENT:
        run_quotient(c);
        break;
    case TAPE_RATE:
        run_rate(c);
        break;
    default:
        run_rare(code, offset);
    }
    return term;
}

static __attribute__((flatten)) void run_code(const struct tape_code *c,
                                              const struct tape_code *end,
                                              const struct tape_term *term, int last, int lane)
{
    const int offset = SPAN < ROW ? lane / WIDTH : 0;
    for (struct tape_code copy; c < end; c++)
        term = c->op == TAPE_INTEGRAL ? run_sum(select_span(c, offset, &copy), term, offset, true)
                                      : run_frequent(c, term, offset, last);
}

extern const struct tape_kernel ISA_TABLE(block_tape_kernel);

/* A block of few vectors hides less of the latency of its sums. */
const struct tape_kernel ISA_TABLE(KERNEL_NAME) = {
    .lanes = ROW,
    .run = run_code,
#if TAPE_HAS_BLOCKS && SPAN == LANES
    .block = &ISA_TABLE(block_tape_kernel),
    .blocks_max = WIDTH == 2 ? 3 : WIDTH == 4 ? 2 : 1,
#endif
};
