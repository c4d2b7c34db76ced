/* See polynomial.h. */
#include "common/numeric/polynomial.h"

#include "common/base/extremes.h"
#include "common/numeric/root.h"
#include <assert.h>
#include <float.h>
#include <math.h>

#define TERMS_MAX (POLYNOMIAL_DEGREE_MAX + 1)
/* Intervals shorter than 2^-DEPTH_MAX are not subdivided. */
#define DEPTH_MAX 52

double polynomial_value(const double *c, int degree, double s)
{
    double sum = c[degree];
    for (int k = degree; k-- > 0;)
        sum = sum * s + c[k];
    return sum;
}

void polynomial_differentiate(const double *c, int degree, double *derivative)
{
    for (int k = 1; k <= degree; k++)
        derivative[k - 1] = k * c[k];
}

void polynomial_restrict(double *c, int degree, double from, double to)
{
    for (int i = 0; i < degree && from != 0; i++)
        for (int k = degree; k-- > i;)
            c[k] += from * c[k + 1];
    double power = 1;
    for (int k = 1; k <= degree; k++) {
        power *= to - from;
        c[k] *= power;
    }
}

/* b[j] is the sum over k <= j of c[k] binomial(j, k) / binomial(degree, k). */
static void convert_to_bernstein(const double *c, int degree, double *b)
{
    double binomial = 1;
    assert(degree >= 0 && degree <= POLYNOMIAL_DEGREE_MAX);
    for (int k = 0; k <= degree; k++) {
        b[k] = c[k] / binomial;
        binomial = binomial * (degree - k) / (k + 1);
    }
    for (int i = 1; i <= degree; i++)
        for (int j = degree; j >= i; j--)
            b[j] += b[j - 1];
}

struct polynomial {
    const double *c;
    int degree;
};

/* Horner's rule in s^2 on the even and the odd terms, which halves the chain of operations. */
static inline struct root_tangent evaluate_tangent(const void *polynomial, double s)
{
    const double *c = ((const struct polynomial *)polynomial)->c;
    const int degree = ((const struct polynomial *)polynomial)->degree;
    const double square = s * s;
    int k = degree - degree % 2;
    double even = c[k], odd = k < degree ? c[degree] : 0, even_slope = 0, odd_slope = 0;
    for (k -= 2; k >= 0; k -= 2) {
        even_slope = even_slope * square + even;
        odd_slope = odd_slope * square + odd;
        even = even * square + c[k];
        odd = odd * square + c[k + 1];
    }
    return (struct root_tangent){even + s * odd, odd + 2 * s * (even_slope + s * odd_slope)};
}

double polynomial_solve(const double *c, int degree, double low, double high)
{
    const struct polynomial p = {c, degree};
    const double at_low = low == 0 ? c[0] : evaluate_tangent(&p, low).value;
    const double at_high = evaluate_tangent(&p, high).value;
    if ((at_low > 0) == (at_high > 0) || at_low == 0 || at_high == 0)
        return fabs(at_low) <= fabs(at_high) ? low : high;
    const double secant = low + (high - low) * (at_low / (at_low - at_high));
    return root_refine(evaluate_tangent, &p, (struct root_bracket){low, high, at_high > 0}, secant,
                       0);
}

/* ---- isolation ---- */

struct search {
    const double *c;
    int degree;
    double noise; /* a bound on the rounding errors of values */
    double *root;
    int count, capacity;
};

/* De Casteljau's algorithm: b becomes the right half. */
static void split_in_half(double *b, int degree, double *left)
{
    for (int i = 0; i <= degree; i++) {
        left[i] = b[0];
        for (int j = 0; j < degree - i; j++)
            b[j] = 0.5 * (b[j] + b[j + 1]);
    }
}

static void isolate(struct search *search, double *b, double low, double high, int depth)
{
    const int degree = search->degree;
    int changes = 0;
    bool has_negative = b[0] < 0;
    double size = fabs(b[0]);
    for (int j = 1; j <= degree; j++) {
        changes += (b[j] > 0) != (b[j - 1] > 0);
        has_negative |= b[j] < 0;
        size = find_greater(fabs(b[j]), size);
    }
    if (changes == 0 || search->count == search->capacity)
        return;
    /* If p is about zero at one end, a bracket that includes this end may lead to the wrong root.
     */
    const bool has_zero_end =
        (low == 0 ? b[0] == 0 && has_negative : fabs(b[0]) <= search->noise) ||
        fabs(b[degree]) <= search->noise;
    const bool is_ambiguous = changes > 1 || has_zero_end;
    /* Rounding errors shrink toward s = 0, where the constant term is exact. */
    const bool is_resolved = size > high * search->noise / 64;
    if (is_ambiguous && is_resolved && depth < DEPTH_MAX) {
        double left[TERMS_MAX] = {0};
        const double middle = 0.5 * (low + high);
        split_in_half(b, degree, left);
        isolate(search, left, low, middle, depth + 1);
        isolate(search, b, middle, high, depth + 1);
    } else if (changes % 2 == 1) {
        search->root[search->count++] = polynomial_solve(search->c, degree, low, high);
    }
}

static int search_roots(struct search *search)
{
    double b[TERMS_MAX] = {0}, variation = 0;
    for (int k = 1; k <= search->degree; k++)
        variation += fabs(search->c[k]);
    if (!(fabs(search->c[0]) <= variation * (1 + 0x1p-48)) || !isfinite(variation))
        return 0;
    search->noise = 4 * DBL_EPSILON * (fabs(search->c[0]) + variation);
    convert_to_bernstein(search->c, search->degree, b);
    isolate(search, b, 0, 1, 0);
    return search->count;
}

int polynomial_roots(const double *c, int degree, double *root)
{
    struct search search = {.c = c, .degree = degree, .capacity = degree};
    search.root = root;
    return search_roots(&search);
}
