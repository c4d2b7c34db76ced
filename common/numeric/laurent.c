/* See laurent.h. */
#include "common/numeric/laurent.h"

#include <math.h>

#define UNIT_ROUNDOFF 0x1p-53
#define CANCELLATION  4 /* times the error: covers the rounding of decimal constants */

static int count_common_terms(const struct laurent *a, const struct laurent *b)
{
    return a->terms < b->terms ? a->terms : b->terms;
}

static void drop_leading_term(struct laurent *s)
{
    s->valuation++;
    s->terms--;
    for (int k = 0; k < s->terms; k++) {
        s->c[k] = s->c[k + 1];
        s->error[k] = s->error[k + 1];
    }
}

/* Adds term i of a, times term j of b and a sign, to term k of the sum. */
static void add_product(struct laurent *sum, int k, double sign, const struct laurent *a, int i,
                        const struct laurent *b, int j)
{
    const double product = sign * a->c[i] * b->c[j];
    sum->error[k] += fabs(a->c[i]) * b->error[j] + a->error[i] * fabs(b->c[j]);
    sum->c[k] += product;
    if (product != 0)
        sum->error[k] += UNIT_ROUNDOFF * (fabs(product) + fabs(sum->c[k]));
}

struct laurent laurent_monomial(double value, double error, int power)
{
    return (struct laurent){power, value != 0 ? LAURENT_TERMS : 0, {value}, {error}};
}

struct laurent laurent_function(const double derivative[4], const struct laurent *x)
{
    struct laurent s = {.terms = x->valuation == 1 && x->terms > 1 ? LAURENT_TERMS : 0};
    double term = 1;
    for (int k = 1; k < x->terms; k++)
        s.terms = x->c[k] == 0 ? s.terms : 0;
    for (int k = 0; k < s.terms; k++) {
        s.c[k] = derivative[k % 4] * term;
        s.error[k] = k * fabs(s.c[k]) * (x->error[0] / fabs(x->c[0]) + 2 * UNIT_ROUNDOFF);
        term *= x->c[0] / (k + 1);
    }
    while (s.terms > 0 && s.c[0] == 0)
        drop_leading_term(&s);
    return s;
}

struct laurent laurent_add(const struct laurent *a, double sign, const struct laurent *b)
{
    const struct laurent *const part[] = {a, b};
    struct laurent s = {.valuation = a->valuation < b->valuation ? a->valuation : b->valuation,
                        .terms = count_common_terms(a, b)};
    for (int i = 0; i < 2; i++)
        for (int j = 0, k = part[i]->valuation - s.valuation; k < s.terms; j++, k++) {
            s.c[k] += i == 0 ? a->c[j] : sign * b->c[j];
            s.error[k] += part[i]->error[j] + UNIT_ROUNDOFF * fabs(part[i]->c[j]);
        }
    while (s.terms > 0 && !(fabs(s.c[0]) > CANCELLATION * s.error[0]))
        drop_leading_term(&s);
    return s;
}

struct laurent laurent_multiply(const struct laurent *a, const struct laurent *b)
{
    struct laurent s = {.valuation = a->valuation + b->valuation,
                        .terms = count_common_terms(a, b)};
    for (int k = 0; k < s.terms; k++)
        for (int j = 0; j <= k; j++)
            add_product(&s, k, 1, a, j, b, k - j);
    return s;
}

struct laurent laurent_divide(const struct laurent *a, const struct laurent *b)
{
    struct laurent s = *a;
    s.valuation -= b->valuation;
    s.terms = count_common_terms(a, b);
    for (int k = 0; k < s.terms; k++) {
        for (int j = 0; j < k; j++)
            add_product(&s, k, -1, &s, j, b, k - j);
        s.c[k] /= b->c[0];
        s.error[k] = (s.error[k] + fabs(s.c[k]) * b->error[0]) / fabs(b->c[0]) +
                     UNIT_ROUNDOFF * fabs(s.c[k]);
    }
    return s;
}
