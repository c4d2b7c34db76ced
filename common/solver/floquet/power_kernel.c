/* See power_kernel.h. Bounds on single entries would grow exponentially even under a rotation. The
 * error D of a matrix is therefore described by two quadratic forms A and B, such that
 *
 *     |u' D v|^2 <= (u' A u) (v' B v)   for all u and v.
 *
 * Then P D has the forms (P A P', B), and D P has (A, P' B P), without any loss. By the
 * Cauchy-Schwarz inequality, a sum of errors has the sums of their forms. A term may be (w A, B/w)
 * for any w, and the sum is tightest if the two traces of each term are equal. The error of a
 * vector has only the first form, and lies in an ellipsoid.
 *
 * Those forms overstate the errors of a skewed matrix. An oscillator avoids them by a normal form.
 */
#include "common/solver/floquet/power_kernel.h"

#include "common/simd/vector.h"

#define INLINE        static inline __attribute__((always_inline))
#define UNIT_ROUNDOFF 0x1p-53
#define TINY          0x1p-900 /* covers underflow, and keeps traces positive */
#define LINEAR_MAX    0.25 /* relative error, up to which higher orders add at most twice as much */
#define UNCOUPLED     0x1p-400 /* of the errors on the diagonal */

enum { ENTRIES_MAX = POWER_ORDER_MAX * POWER_ORDER_MAX, BALANCE_SWEEPS = 2 };

/* The rows from `states` on are exact. */
struct shape {
    size_t states, order;
};

/* Each is to be multiplied by 2^exponent. */
struct matrix {
    vector value[ENTRIES_MAX], left[ENTRIES_MAX], right[ENTRIES_MAX], exponent;
};

struct state {
    vector value[POWER_ORDER_MAX], form[ENTRIES_MAX], exponent;
};

/* ---- plain matrices ---- */

/* Sets out = a b, where entry (i, k) of `a` is a[i * down + k * (m + 1 - down)]. So `down` is m, or
 * 1 for the transpose. */
INLINE void multiply(size_t m, const vector *a, size_t down, const vector *b, vector *out)
{
    for (size_t i = 0; i < m; i++)
        for (size_t j = 0; j < m; j++) {
            vector sum = a[i * down] * b[j];
            for (size_t k = 1; k < m; k++)
                sum += a[i * down + k * (m + 1 - down)] * b[k * m + j];
            out[i * m + j] = sum;
        }
}

/* Sets out = p form p' for a symmetric form, with `down` as above. Returns its trace. */
INLINE vector transform(size_t m, const vector *p, size_t down, const vector *form, vector *out)
{
    vector half[ENTRIES_MAX], trace = all(TINY);
    multiply(m, p, down, form, half);
    for (size_t i = 0; i < m; i++) {
        for (size_t j = 0; j <= i; j++) {
            vector sum = half[i * m] * p[j * down];
            for (size_t k = 1; k < m; k++)
                sum += half[i * m + k] * p[j * down + k * (m + 1 - down)];
            out[i * m + j] = out[j * m + i] = sum;
        }
        trace += absolute(out[i * m + i]);
    }
    return trace;
}

INLINE vector find_trace(size_t m, const vector *form)
{
    vector trace = all(TINY);
    for (size_t i = 0; i < m; i++)
        trace += absolute(form[i * m + i]);
    return trace;
}

/* Returns 2^-e for the e with 1 <= 2^-e max |x| < 2, and adds e to the exponent. */
INLINE vector find_scale(size_t count, const vector *x, vector *exponent)
{
    vector size = all(0x1p-1000);
    for (size_t k = 0; k < count; k++)
        size = larger(absolute(x[k]), size);
    const bits field = (bits)smaller(size, all(0x1p1000)) & 0x7ff0000000000000;
    *exponent += (vector)(field >> 52 | 0x4330000000000000) - (0x1p52 + 1023);
    return (vector)(0x7fe0000000000000 - field);
}

/* ---- matrices and states with errors ---- */

/* Finds the units of the states in which the errors of M are balanced, as Osborne's method does.
 * A coupling in only one direction is brought to the size of the diagonal, which includes the 1 of
 * a forcing term. */
INLINE void find_units(struct shape s, const struct power_matrix *p, size_t at, vector *unit)
{
    const size_t m = s.order;
    vector diagonal = all(m > s.states ? UNIT_ROUNDOFF : TINY);
    for (size_t i = 0; i < m; i++) {
        unit[i] = all(1);
        diagonal += i < s.states ? load(p->error[i * m + i], at) / (double)s.states : all(0);
    }
    for (size_t step = 0; step < (m > 2 ? BALANCE_SWEEPS * m : m / 2); step++) {
        const size_t i = m - 1 - step % m;
        vector row = all(0), column = all(0), unused = all(0);
        for (size_t j = 0; j < m; j++) {
            row += j != i && i < s.states ? load(p->error[i * m + j], at) * unit[j] : all(0);
            column += j != i && j < s.states ? load(p->error[j * m + i], at) / unit[j] : all(0);
        }
        const vector goal = larger(root(row) * root(column), diagonal);
        const bits is_fed = row / unit[i] > column * unit[i];
        const vector inverse = choose(is_fed, goal / row, column / goal);
        unit[i] =
            choose(row + column > UNCOUPLED * diagonal, find_scale(1, &inverse, &unused), unit[i]);
    }
}

INLINE void normalise_matrix(size_t m, struct matrix *p)
{
    const vector scale = find_scale(m * m, p->value, &p->exponent);
    for (size_t k = 0; k < m * m; k++) {
        p->value[k] *= scale;
        p->left[k] *= scale;
        p->right[k] *= scale;
    }
}

/* Errors of at most E in each entry have the row sums and the column sums of E as their forms. */
INLINE void load_matrix(struct shape s, const struct power_matrix *from, size_t at,
                        const vector *unit, struct matrix *p)
{
    const size_t m = s.order;
    for (size_t k = 0; k < m * m; k++) {
        p->value[k] = all(k + 1 == m * m);
        p->left[k] = p->right[k] = all(0);
    }
    for (size_t i = 0; i < s.states; i++)
        for (size_t j = 0; j < m; j++) {
            const vector factor = i != j ? unit[j] / unit[i] : all(1);
            const vector error = load(from->error[i * m + j], at) * factor;
            p->value[i * m + j] = load(from->value[i * m + j], at) * factor;
            p->left[i * m + i] += error;
            p->right[j * m + j] += error;
        }
    p->exponent = load(from->exponent, at);
    normalise_matrix(m, p);
}

/* The error of P P is P D + D P, plus the rounding errors. */
INLINE void square(struct shape s, struct matrix *p)
{
    const size_t m = s.order;
    vector value[ENTRIES_MAX], left[ENTRIES_MAX], right[ENTRIES_MAX];
    const vector first = root(find_trace(m, p->right) / transform(m, p->value, m, p->left, left));
    const vector second = root(transform(m, p->value, 1, p->right, right) / find_trace(m, p->left));
    const vector inverse_first = 1 / first, inverse_second = 1 / second;
    for (size_t k = 0; k < m * m; k++) {
        p->left[k] = first * left[k] + second * p->left[k];
        p->right[k] = inverse_first * p->right[k] + inverse_second * right[k];
        left[k] = absolute(p->value[k]);
    }
    multiply(m, left, m, left, right);
    for (size_t i = 0; i < s.states; i++)
        for (size_t j = 0; j < m; j++) {
            const vector rounding = (double)m * UNIT_ROUNDOFF * right[i * m + j];
            p->left[i * m + i] += rounding;
            p->right[j * m + j] += rounding;
        }
    multiply(m, p->value, m, p->value, value);
    for (size_t k = 0; k < m * m; k++)
        p->value[k] = value[k];
    p->exponent *= 2;
    normalise_matrix(m, p);
}

/* Replaces x by P x on some lanes. Its error is P d + D x, plus the rounding errors. */
INLINE void advance(struct shape s, const struct matrix *p, bits lanes, struct state *x)
{
    const size_t m = s.order;
    vector form[ENTRIES_MAX], value[POWER_ORDER_MAX], size[POWER_ORDER_MAX];
    vector weight = all(TINY), rounding = all(0), exponent = x->exponent + p->exponent;
    const vector inherited = root(transform(m, p->value, m, x->form, form));
    for (size_t i = 0; i < m; i++) {
        value[i] = size[i] = all(0);
        for (size_t k = 0; k < m; k++) {
            value[i] += p->value[i * m + k] * x->value[k];
            size[i] += absolute(p->value[i * m + k] * x->value[k]);
            weight += x->value[i] * p->right[i * m + k] * x->value[k];
        }
        size[i] = i < s.states ? (double)m * UNIT_ROUNDOFF * size[i] : all(0);
        rounding += size[i];
    }
    const vector added = root(find_trace(m, p->left) * absolute(weight)) + TINY;
    const vector scale = find_scale(m, value, &exponent);
    const vector sum = (inherited + added + rounding) * scale;
    const vector own = sum / inherited * scale, new = sum * (absolute(weight) / added) * scale;
    for (size_t i = 0; i < m; i++) {
        x->value[i] = choose(lanes, value[i] * scale, x->value[i]);
        for (size_t k = i * m; k < (i + 1) * m; k++)
            form[k] = own * form[k] + new * p->left[k];
        form[i * m + i] += i < s.states ? sum * size[i] * scale + TINY : all(0);
    }
    for (size_t k = 0; k < m * m; k++)
        x->form[k] = choose(lanes, form[k], x->form[k]);
    x->exponent = choose(lanes, exponent, x->exponent);
}

INLINE void load_state(struct shape s, const struct power_batch *b, size_t at, const vector *unit,
                       struct state *x)
{
    const size_t m = s.order;
    vector error[POWER_ORDER_MAX], sum = all(0);
    for (size_t i = 0; i < s.states; i++)
        x->value[i] = load(b->value[i], at) / unit[i];
    x->value[s.states] = 1 / unit[m - 1]; /* is used only with a forcing term */
    x->exponent = all(0);
    const vector scale = find_scale(m, x->value, &x->exponent);
    for (size_t i = 0; i < m; i++) {
        x->value[i] *= scale;
        sum += error[i] = i < s.states ? load(b->error[i], at) / unit[i] * scale : all(0);
    }
    for (size_t k = 0; k < m * m; k++)
        x->form[k] = k % (m + 1) == 0 ? sum * error[k / m] : all(0);
}

/* ---- an oscillator ---- */

struct uncertain_vector {
    vector value, error;
};

INLINE struct uncertain_vector add_products(const struct uncertain_vector *a,
                                            const struct uncertain_vector *b)
{
    struct uncertain_vector sum = {all(0), all(0)};
    for (size_t k = 0; k < 2; k++) {
        const vector term = a[k].value * b[k].value;
        sum.value += term;
        sum.error += a[k].error * (absolute(b[k].value) + b[k].error) +
                     absolute(a[k].value) * b[k].error + 2 * UNIT_ROUNDOFF * absolute(term);
    }
    return sum;
}

/* Returns the power of 2 by which it has multiplied the entries. */
INLINE vector load_entries(const struct power_matrix *from, size_t at, const vector *unit,
                           struct uncertain_vector *entry, vector *exponent)
{
    const vector factor[] = {all(1), unit[1] / unit[0], unit[0] / unit[1], all(1)};
    vector value[4];
    for (size_t k = 0; k < 4; k++)
        value[k] = load(from->value[k], at) * factor[k];
    *exponent = load(from->exponent, at);
    const vector scale = find_scale(4, value, exponent);
    for (size_t k = 0; k < 4; k++)
        entry[k] = (struct uncertain_vector){value[k] * scale,
                                             load(from->error[k], at) * factor[k] * scale};
    return scale;
}

/* Replaces c by the first column of C^N, where C = (c[0], ratio c[1]; c[1], c[0]). */
INLINE void raise_normal_form(vector *c, vector ratio, vector periods, vector *exponent)
{
    vector p[] = {c[0], c[1]}, own = *exponent;
    c[0] = all(1), c[1] = *exponent = all(0);
    for (bits digits = (bits)(periods + 0x1p52) & 0xfffffffffffff; any(digits != 0); digits >>= 1) {
        const vector scale = find_scale(2, p, &own), a = p[0] * scale, b = p[1] * scale;
        const bits is_set = (digits & 1) != 0;
        const vector first = a * c[0] + ratio * b * c[1];
        c[1] = choose(is_set, b * c[0] + a * c[1], c[1]);
        c[0] = choose(is_set, first, c[0]);
        *exponent += choose(is_set, own, all(0));
        p[0] = a * a + ratio * b * b, p[1] = 2 * a * b, own *= 2;
    }
}

/* Writes F M^N x to y, and the envelope of its oscillation from period to period.
 *
 * M = h I + K with K^2 = D I. In the basis of x and K x / s, M is C = (h, D/s; s, h). For s^2 = |D|
 * that matrix is normal, however skewed M is, so an error d of C changes C^N by N d / |C| of its
 * norm. Only half of an error of D / s commutes with C, and the effects of the other half form a
 * geometric series, which is below |C| / s. Near a double multiplier s stays at |h| / (N + 1),
 * which costs at most a factor of 3. */
INLINE void run_oscillator(const struct power_batch *b, size_t at, const vector *unit,
                           struct state *y, vector *envelope)
{
    struct uncertain_vector k[4], f[4], x[2], image[2];
    vector exponent, last, value[2];
    const vector periods = load(b->periods, at);
    const vector scale = load_entries(&b->monodromy, at, unit, k, &exponent);
    load_entries(&b->remainder, at, unit, f, &last);
    const vector h = (k[0].value + k[3].value) / 2, half = (k[0].value - k[3].value) / 2;
    const vector h_error =
        (k[0].error + k[3].error) / 2 + UNIT_ROUNDOFF * (absolute(h) + absolute(half));
    k[0] = (struct uncertain_vector){half, h_error},
    k[3] = (struct uncertain_vector){-half, h_error};
    struct uncertain_vector d = add_products(k, (struct uncertain_vector[]){k[0], k[2]});
    const vector determinant = load(b->determinant, at) * scale * scale;
    const vector other_error = (2 * absolute(h) + h_error) * h_error +
                               load(b->determinant_error, at) * scale * scale +
                               2 * UNIT_ROUNDOFF * (h * h + determinant);
    d.value = choose(other_error < d.error, h * h - determinant, d.value);
    d.error = choose(other_error < d.error, other_error, d.error);
    const vector natural = root(absolute(d.value)),
                 s = larger(natural, absolute(h) / (periods + 1) + TINY);
    vector c[] = {h, s};
    raise_normal_form(c, d.value / s / s, periods, &exponent);
    const vector norm = choose(d.value < 0, root(h * h + s * s), absolute(h) + s);
    const vector size =
        choose(d.value < 0, root(c[0] * c[0] + c[1] * c[1]), absolute(c[0]) + absolute(c[1]));
    const vector half_error = d.error / (2 * s);
    const vector error = choose(s > natural, 3 * size, size) *
                         (periods * ((h_error + half_error) / norm + 8 * UNIT_ROUNDOFF) +
                          half_error * smaller(periods / norm, 1 / s));
    for (size_t i = 0; i < 2; i++)
        value[i] = load(b->value[i], at) / unit[i];
    y->exponent = exponent + last;
    const vector start_scale = find_scale(2, value, &y->exponent);
    for (size_t i = 0; i < 2; i++)
        x[i] = (struct uncertain_vector){value[i] * start_scale,
                                         load(b->error[i], at) / unit[i] * start_scale};
    for (size_t i = 0; i < 2; i++) {
        image[i] = add_products(k + 2 * i, x);
        image[i].error = (image[i].error + UNIT_ROUNDOFF * absolute(image[i].value)) / s;
        image[i].value /= s;
    }
    for (size_t i = 0; i < 2; i++) {
        const struct uncertain_vector row[] = {add_products(f + 2 * i, x),
                                               add_products(f + 2 * i, image)};
        const struct uncertain_vector sum =
            add_products(row, (struct uncertain_vector[]){{c[0], all(0)}, {c[1], all(0)}});
        const vector length = root(row[0].value * row[0].value + row[1].value * row[1].value);
        const vector total = sum.error + error * (length + row[0].error + row[1].error);
        y->value[i] = sum.value;
        y->form[3 * i] = total * total;
        envelope[i] = choose(d.value < 0, size * length, all(0));
    }
}

/* ---- a batch ---- */

/* The errors of M show how large each state becomes within a period, beside the others. */
INLINE void find_amplitudes(struct shape s, const struct power_matrix *p, size_t at,
                            const vector *unit, const struct state *x, vector *amplitude)
{
    vector largest = all(TINY);
    for (size_t i = 0; i < s.states; i++) {
        amplitude[i] = all(0);
        for (size_t k = 0; k < s.order; k++) {
            const vector error = load(p->error[i * s.order + k], at) * (unit[k] / unit[i]);
            amplitude[i] += error * absolute(x->value[k]);
            largest = larger(error, largest);
        }
    }
    for (size_t i = 0; i < s.states; i++)
        amplitude[i] = larger(amplitude[i] / largest, absolute(x->value[i]));
}

INLINE void store_state(struct shape s, const struct state *x, const vector *unit, size_t at,
                        struct power_batch *b)
{
    vector amplitude[POWER_STATES_MAX], size = all(0);
    find_amplitudes(s, &b->monodromy, at, unit, x, amplitude);
    for (size_t i = 0; i < s.order; i++)
        size += absolute(x->value[i]);
    const vector relative = root(find_trace(s.order, x->form)) / size;
    const vector factor = choose(relative <= LINEAR_MAX, 1 + 8 * relative, all(INFINITY));
    for (size_t i = 0; i < s.states; i++) {
        store(b->value[i], at, x->value[i] * unit[i]);
        store(b->error[i], at, factor * root(absolute(x->form[i * s.order + i])) * unit[i]);
        store(b->amplitude[i], at, amplitude[i] * unit[i]);
    }
    store(b->exponent, at, x->exponent);
}

INLINE void run_vector(struct shape s, struct power_batch *b, size_t at)
{
    vector unit[POWER_ORDER_MAX] = {0};
    struct matrix p;
    struct state x;
    find_units(s, &b->monodromy, at, unit);
    load_matrix(s, &b->monodromy, at, unit, &p);
    load_state(s, b, at, unit, &x);
    bits digits = (bits)(load(b->periods, at) + 0x1p52) & 0xfffffffffffff;
    for (; any(digits != 0); digits >>= 1) {
        if (any((digits & 1) != 0))
            advance(s, &p, (digits & 1) != 0, &x);
        if (any(digits > 1))
            square(s, &p);
    }
    load_matrix(s, &b->remainder, at, unit, &p);
    advance(s, &p, ~(bits){0}, &x);
    store_state(s, &x, unit, at, b);
}

INLINE void run_oscillators(struct power_batch *b, size_t at)
{
    const struct shape s = {2, 2};
    vector unit[2], envelope[2];
    struct state x;
    find_units(s, &b->monodromy, at, unit);
    run_oscillator(b, at, unit, &x, envelope);
    store_state(s, &x, unit, at, b);
    for (size_t i = 0; i < 2; i++)
        store(b->amplitude[i], at, larger(load(b->amplitude[i], at), envelope[i] * unit[i]));
}

static void run(struct power_batch *b)
{
    for (size_t at = 0; at < POWER_LANES; at += WIDTH)
        if (b->is_oscillator)
            run_oscillators(b, at);
        else
            run_vector((struct shape){b->states, b->order}, b, at);
}

ISA_DEFINE(power_kernel) = {run};
