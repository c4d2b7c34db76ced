/* See majorant.h. The largest of the four entries' majorants is sqrt(X) sinh(sqrt(X)) + 1 with
 * X = base + lambda reach; its terms are X^k / (2k - 1)!. */
#include "common/hill/methods/propagator/majorant.h"

#include "common/hill/methods/propagator/series.h"

enum { TERMS = 2 * SERIES_SIDE };

/* Collects the coefficients of lambda^d in term[d]. Returns the highest d. */
static int expand(const struct majorant *m, double term[TERMS])
{
    double power[TERMS], factorial = 1; /* X^k, and 1 / (2k - 1)! */
    int highest = 0;
    power[0] = 1;
    for (int k = 1; k <= 200; k++) {
        if (k < TERMS) {
            highest = k;
            power[k] = term[k] = 0;
        }
        if (k > 1)
            factorial /= (2.0 * k - 1) * (2.0 * k - 2);
        bool is_negligible = k > 2;
        for (int d = highest; d > 0; d--) {
            power[d] = m->base * power[d] + m->reach * power[d - 1];
            term[d] += power[d] * factorial;
            is_negligible &= !(power[d] * factorial >= 1e-25);
        }
        power[0] *= m->base;
        if (is_negligible && !(power[0] * factorial >= 1e-25))
            break;
    }
    return highest;
}

/* Whether the first term of that degree exceeds the target by itself. */
static bool needs_degree(const struct majorant *m, double target, int degree)
{
    double term = m->factor * m->reach, factorial = 1;
    for (int k = 2; k <= degree; k++) {
        term *= m->reach;
        factorial *= (2.0 * k - 1) * (2.0 * k - 2);
    }
    return term > target * factorial;
}

int majorant_find_degree(const struct majorant *m, double target, int most, double *rest)
{
    double tail[TERMS]; /* tail[d]: of the degrees from d on */
    if (rest == NULL && needs_degree(m, target, most))
        return most;
    const int highest = expand(m, tail);
    for (int d = highest - 1; d > 0; d--)
        tail[d] += tail[d + 1];
    int n = 0;
    while (n < most && n < highest && m->factor * tail[n + 1] > target)
        n++;
    if (rest != NULL)
        *rest = m->factor * (n < highest ? tail[n + 1] : 0);
    return n;
}
