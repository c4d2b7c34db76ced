#include "common/hill/drive/powers.h"

#include <math.h>
#include <string.h>

int powers_fit(const struct curve *c, const struct chebyshev *at, double from, double to,
               double lack, double *series)
{
    size_t segment = curve_find(c, 0.5 * (from + to), 0);
    double rest = 0;
    int terms = POWERS_TERMS;
    memset(series, 0, POWERS_TERMS * sizeof *series);
    for (int i = 0; i < POWERS_TERMS; i++) {
        double delay = 0.5 * (to - from) * (1 + at->x[i]);
        segment = curve_find(c, from + delay, segment);
        double value = curve_eval_after(c, segment, from, delay);
        for (int k = 0; k < POWERS_TERMS; k++)
            series[k] += value * at->series[i][k];
    }
    while (terms > 1 && (rest += fabs(series[terms - 1])) <= lack)
        terms--;
    return terms;
}

int powers_make(const struct curve *c, const struct chebyshev *at, double from, double to,
                double unit, double lack, double *power)
{
    /* Powers magnify the roundings of terms that do not matter. */
    double series[POWERS_TERMS], x[POWERS_TERMS], rate = 2 * unit / (to - from);
    int terms = powers_fit(c, at, from, to, lack, series);
    chebyshev_to_powers(series, terms - 1, x);
    /* x = rate s - 1, by Horner's rule for polynomials */
    memset(power, 0, POWERS_TERMS * sizeof *power);
    for (int k = terms - 1; k >= 0; k--) {
        for (int i = POWERS_TERMS - 1; i > 0; i--)
            power[i] = rate * power[i - 1] - power[i];
        power[0] = x[k] - power[0];
    }
    return terms;
}
