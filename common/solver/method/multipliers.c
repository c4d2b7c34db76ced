/* See multipliers.h. */
#include "common/solver/method/multipliers.h"

#include "common/base/extremes.h"
#include <math.h>

#define ROUNDING 0x1p-51

/* Moduli with larger relative errors than this are not taken to be equal when they overlap. */
#define TIE_MAX 1e-8

static double find_modulus(double re, double im)
{
    const double square = re * re + im * im;
    return square > 0x1p-900 && square < 0x1p900 ? sqrt(square) : hypot(re, im);
}

static double find_distance(const struct disc *x, const struct disc *y)
{
    return find_modulus(x->re - y->re, x->im - y->im);
}

struct multiplier multiplier_classify(struct disc disc, bool is_isolated, bool is_matrix_real,
                                      enum symmetry symmetry)
{
    struct multiplier m = {.disc = disc};
    m.is_real = is_matrix_real && is_isolated && fabs(disc.im) <= disc.radius;
    m.is_paired = is_matrix_real && is_isolated && !m.is_real;
    m.disc.im = m.is_real ? 0 : disc.im;
    m.modulus = find_modulus(disc.re, m.disc.im);
    m.disc.radius += ROUNDING * m.modulus;
    m.is_on_circle = symmetry == SYMMETRY_UNITARY ||
                     (symmetry == SYMMETRY_RECIPROCAL && is_isolated &&
                      fabs(m.modulus - 1) <= m.disc.radius && disc.radius < ISOLATED_RADIUS_MAX);
    if (m.is_on_circle && m.modulus > 0) {
        m.disc = (struct disc){disc.re / m.modulus, m.disc.im / m.modulus,
                               m.disc.radius + fabs(m.modulus - 1) + ROUNDING};
        m.modulus = 1;
    }
    return m;
}

static bool are_apart(const struct disc *x, const struct disc *y)
{
    return find_distance(x, y) > ISOLATION_FACTOR * (x->radius + y->radius);
}

/* Returns the number of clusters, or 0 unless each disc belongs to exactly one of them. A cluster
 * is represented by its first disc. */
static size_t count_clusters(const struct disc *disc, size_t n)
{
    size_t count = 0;
    for (size_t i = 0; i < n; i++) {
        size_t first = 0;
        while (first < i && are_apart(&disc[i], &disc[first]))
            first++;
        for (size_t j = 0; first < i && j < n; j++)
            if (are_apart(&disc[i], &disc[j]) != are_apart(&disc[first], &disc[j]))
                return 0;
        count += first == i;
    }
    return count;
}

void multipliers_classify(const struct disc *disc, size_t n, size_t degree, bool is_matrix_real,
                          enum symmetry symmetry, struct multiplier *out)
{
    const bool are_all_known = degree < n && count_clusters(disc, n) == degree;
    for (size_t i = 0; i < n; i++) {
        bool is_isolated = disc[i].radius < INFINITY;
        for (size_t j = 0; j < n && is_isolated; j++)
            is_isolated = j == i || are_apart(&disc[i], &disc[j]);
        out[i] = multiplier_classify(disc[i],
                                     is_isolated || (are_all_known && disc[i].radius < INFINITY),
                                     is_matrix_real, symmetry);
    }
}

static double get_modulus_error(const struct multiplier *m)
{
    return m->is_on_circle ? 0 : m->disc.radius;
}

struct growth multipliers_find_growth(const struct multiplier *m, size_t n, bool is_reciprocal)
{
    double radius = is_reciprocal, low = radius, high = radius;
    bool is_stable = true;
    for (size_t i = 0; i < n; i++) {
        const double modulus = m[i].is_on_circle ? 1 : m[i].modulus,
                     error = get_modulus_error(&m[i]);
        if (isnan(modulus + error))
            return (struct growth){NAN, INFINITY, 0};
        radius = find_greater(modulus, radius);
        low = find_greater(modulus - error, low);
        high = find_greater(modulus + error, high);
        is_stable = is_stable && (m[i].is_on_circle || modulus + error < 1);
    }
    const double error = find_greater((high - radius) / radius, (radius - low) / low);
    return (struct growth){radius, low > 0 ? error : INFINITY, is_stable ? 1 : low > 1 ? -1 : 0};
}

void multipliers_find_arguments(struct multiplier *m, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const struct disc *d = &m[i].disc;
        const bool may_wrap = !m[i].is_real && d->re < 0 && fabs(d->im) <= d->radius;
        const double error = m[i].is_real ? 0 : d->radius / (m[i].modulus - d->radius);
        m[i].argument = atan2(d->im + 0.0, d->re); /* -0 becomes 0 */
        m[i].argument_error = d->radius < m[i].modulus && !may_wrap
                                  ? error + ROUNDING * fabs(m[i].argument)
                                  : INFINITY;
    }
}

void multipliers_treat_as_exponents(struct multiplier *m, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        m[i].modulus = m[i].disc.re;
        m[i].argument = m[i].disc.im;
        m[i].argument_error = m[i].is_real ? 0 : m[i].disc.radius;
    }
}

/* ---- order ---- */

static bool may_have_equal_moduli(const struct multiplier *x, const struct multiplier *y)
{
    return !(fabs(x->modulus - y->modulus) > get_modulus_error(x) + get_modulus_error(y));
}

static bool is_certainly_before(const struct multiplier *x, const struct multiplier *y)
{
    if (!may_have_equal_moduli(x, y))
        return x->modulus > y->modulus;
    const struct disc mirror = {y->disc.re, -y->disc.im, y->disc.radius};
    const double size = fmax(fabs(x->modulus), fabs(x->disc.im)); /* also of an exponent */
    const bool is_tie = get_modulus_error(x) + get_modulus_error(y) <= TIE_MAX * size ||
                        (x->is_paired && y->is_paired &&
                         find_distance(&x->disc, &mirror) <= x->disc.radius + mirror.radius);
    return is_tie && x->argument - x->argument_error > y->argument + y->argument_error;
}

static void sort_descending(struct multiplier *m, size_t n, bool by_argument)
{
    for (size_t i = 1; i < n; i++) {
        const struct multiplier x = m[i];
        size_t j = i;
        for (;
             j > 0 && (by_argument ? m[j - 1].argument < x.argument : m[j - 1].modulus < x.modulus);
             j--)
            m[j] = m[j - 1];
        m[j] = x;
    }
}

void multipliers_sort(struct multiplier *m, size_t n, double *re_error, double *im_error)
{
    sort_descending(m, n, false);
    for (size_t first = 0, end = 1; first < n; first = end++) {
        while (end < n && may_have_equal_moduli(&m[end - 1], &m[end]))
            end++;
        sort_descending(m + first, end - first, true);
    }
    for (size_t k = 0; k < n; k++)
        re_error[k] = im_error[k] = 0;
    for (size_t i = 0; i < n; i++) {
        size_t first = 0, end = n; /* the places that multiplier i may have */
        for (size_t j = 0; j < n; j++) {
            first += is_certainly_before(&m[j], &m[i]);
            end -= is_certainly_before(&m[i], &m[j]);
        }
        for (size_t k = first < i ? first : i; k < end || k <= i; k++) {
            const struct disc *d = &m[i].disc;
            const double im_radius = m[i].is_real ? 0 : d->radius;
            re_error[k] = fmax(re_error[k], fmin(fabs(d->re - m[k].disc.re) + d->radius, INFINITY));
            im_error[k] = fmax(im_error[k], fmin(fabs(d->im - m[k].disc.im) + im_radius, INFINITY));
        }
    }
}

/* Inserts x into the ascending list of n numbers. */
static void insert(double *list, size_t n, double x)
{
    for (; n > 0 && list[n - 1] > x; n--)
        list[n] = list[n - 1];
    list[n] = x;
}

/* The k-th smallest true phase lies between the k-th smallest lower and upper bounds. */
void multipliers_find_phases(const struct multiplier *m, size_t n, double *phase, double *error,
                             double *scratch)
{
    const double limit = M_PI * (1 + ROUNDING);
    double *low = scratch, *high = error;
    for (size_t i = 0; i < n; i++) {
        insert(phase, i, 0 - m[i].argument);
        insert(low, i, find_greater(-m[i].argument - m[i].argument_error, -limit));
        insert(high, i, find_lesser(-m[i].argument + m[i].argument_error, limit));
    }
    for (size_t k = 0; k < n; k++)
        error[k] = find_greater(high[k] - phase[k], phase[k] - low[k]);
}
