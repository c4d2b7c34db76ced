/* See comparison.h. A number r exceeds the spectral radius of B if and only if all pivots of r I -
 * B are positive, and its inverse R then has no negative entry (Berman and Plemmons, Nonnegative
 * Matrices in the Mathematical Sciences, ch. 6). */
#include "common/solver/propagator/comparison.h"

#include "common/base/extremes.h"

static void fill_diagonal(struct square *m, size_t order, double value)
{
    for (size_t i = 0; i < order; i++)
        for (size_t j = 0; j < order; j++)
            m->entry[i][j] = i == j ? value : 0;
}

static void subtract_from_rate(const struct linear_system *s, const double *size, double rate,
                               struct square *m)
{
    fill_diagonal(m, s->n + 1, rate);
    for (size_t k = 0; k < s->rates.end; k++)
        m->entry[s->coefficient[k].row][s->coefficient[k].column] -= size[k];
}

static bool exceeds_radius(const struct linear_system *s, const double *size, double rate)
{
    struct square m;
    subtract_from_rate(s, size, rate, &m);
    for (size_t k = 0; k < s->n; k++) {
        if (!(m.entry[k][k] > 0x1p-20 * rate))
            return false;
        for (size_t i = k + 1; i < s->n; i++) {
            const double factor = m.entry[i][k] / m.entry[k][k];
            for (size_t j = k + 1; factor != 0 && j < s->n; j++)
                m.entry[i][j] -= factor * m.entry[k][j];
        }
    }
    return true;
}

/* Each pair of states gives a lower bound, which is exact for a single oscillator. */
double comparison_find_rate(const struct linear_system *s, const double *size, double least)
{
    struct square m;
    double square = least * least, sum = 0;
    subtract_from_rate(s, size, 0, &m);
    for (size_t k = 0; k < s->rates.end; k++) {
        const struct linear_coefficient *c = &s->coefficient[k];
        square = find_greater(-size[k] * m.entry[c->column][c->row], square);
        sum += size[k];
    }
    double low = sqrt(square), high = 1.03 * low;
    for (double factor = 1.1; sum + high < 1e150 && !exceeds_radius(s, size, high);
         factor *= factor)
        low = high, high *= factor;
    if (!(sum + high < 1e150))
        return INFINITY;
    while (high > 1.1 * low) {
        const double middle = sqrt(low * high);
        *(exceeds_radius(s, size, middle) ? &high : &low) = middle;
    }
    return high;
}

/* Column j of R is a vector v with B v <= rate v, and the unit vector j is at most v / v[j]. */
void comparison_bound_growth(const struct linear_system *s, const double *size, double rate,
                             struct square *v)
{
    const size_t order = s->n + 1;
    auto m = v->entry;
    subtract_from_rate(s, size, rate, v);
    for (size_t k = 0; k < order; k++) {
        const double inverse = 1 / m[k][k];
        m[k][k] = 1;
        for (size_t j = 0; j < order; j++)
            m[k][j] *= inverse;
        for (size_t i = 0; i < order; i++) {
            const double factor = m[i][k];
            if (i == k || factor == 0)
                continue;
            m[i][k] = 0;
            for (size_t j = 0; j < order; j++)
                m[i][j] -= factor * m[k][j];
        }
    }
    for (size_t j = 0; j < order; j++) {
        const double inverse = 1 / m[j][j];
        for (size_t i = 0; i < order; i++)
            m[i][j] *= inverse;
    }
}

/* Horner's rule: the value becomes I + B value / k, for falling k. */
void comparison_exponentiate(const struct linear_system *s, const double *size,
                             const double *change, struct square *value, struct square *slope)
{
    const size_t order = s->n + 1, terms = 2 * (5 + s->diameter / 2);
    struct square other_value, other_slope, *next_value = &other_value, *next_slope = &other_slope;
    fill_diagonal(value, order, 1);
    fill_diagonal(slope, order, 0);
    for (size_t k = terms; k > 0; k--) { /* an even number of exchanges */
        const double share = 1 / (double)k;
        fill_diagonal(next_value, order, 1);
        fill_diagonal(next_slope, order, 0);
        for (size_t e = 0; e < s->rates.end; e++) {
            const size_t i = s->coefficient[e].row, c = s->coefficient[e].column;
            const double b = share * size[e], db = share * change[e];
            for (size_t j = 0; j < s->columns; j++) {
                next_value->entry[i][j] += b * value->entry[c][j];
                next_slope->entry[i][j] += b * slope->entry[c][j] + db * value->entry[c][j];
            }
        }
        struct square *const spare[] = {value, slope};
        value = next_value, slope = next_slope;
        next_value = spare[0], next_slope = spare[1];
    }
}

void comparison_bound_signal(const struct linear_system *s, const struct linear_signal *signal,
                             const double *size, const struct square *left,
                             const struct square *right, double *out)
{
    for (size_t f = signal->features.first; f < signal->features.end; f++) {
        const size_t a = s->place[f].row, b = s->place[f].column;
        double sum = 0;
        for (size_t k = signal->coefficients.first; k < signal->coefficients.end; k++) {
            const double *u = left->entry[s->coefficient[k].row];
            const double *v = right->entry[s->coefficient[k].column];
            sum += size[k] * (u[a] * v[b] + (a != b ? u[b] * v[a] : 0));
        }
        *out++ = sum;
    }
}
