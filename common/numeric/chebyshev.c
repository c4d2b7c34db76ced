#include "common/numeric/chebyshev.h"

#include <string.h>

#define HALF_PI 1.5707963267948966

/* cos(pi m / (2 n)), 0 <= m <= n, by its Taylor series about the nearer of 0 and pi / 2. */
static double cosine(int m, int n)
{
    int flip = 2 * m > n;
    double x = HALF_PI * (flip ? n - m : m) / n, square = x * x;
    double term = flip ? x : 1, sum = term;
    for (int k = flip ? 2 : 1; k < 24; k += 2) {
        term *= -square / (k * (k + 1.0));
        sum += term;
    }
    return sum;
}

void chebyshev_values(double x, int n, double *t)
{
    if (n > 0)
        t[0] = 1;
    if (n > 1)
        t[1] = x;
    for (int k = 2; k < n; k++)
        t[k] = 2 * x * t[k - 1] - t[k - 2];
}

void chebyshev_init(struct chebyshev *c, int n)
{
    double around[4 * CHEBYSHEV_MAX]; /* cos(pi k / (2 n)) */
    for (int k = 0; k <= n; k++) {
        around[k] = k == n ? 0 : cosine(k, n);
        around[2 * n - k] = -around[k];
    }
    for (int k = 1; k < 2 * n; k++)
        around[4 * n - k] = around[k];
    c->n = n;
    for (int i = 0; i < n; i++) {
        c->x[i] = around[2 * i + 1];
        for (int k = 0; k < n; k++)
            c->series[i][k] = (k == 0 ? 1.0 : 2.0) / n * around[(2 * i + 1) * k % (4 * n)];
    }
}

/* Horner with x T_k = (T_{k-1} + T_{k+1}) / 2; t grows by a degree with each coefficient. */
void chebyshev_from_powers(const double *c, int n, double *t)
{
    t[0] = c[n];
    for (int degree = 1; degree <= n; degree++) {
        double lower = 0, own = t[0]; /* what the terms k - 2 and k - 1 contribute upwards */
        for (int k = 1; k < degree; k++) {
            const double half = 0.5 * t[k];
            t[k - 1] = lower + half;
            lower = own;
            own = half;
        }
        t[degree - 1] = lower;
        t[degree] = own;
        t[0] += c[n - degree];
    }
}

/* Clenshaw's recurrence on polynomials: b_k = t_k + 2 x b_{k+1} - b_{k+2} has degree n - k. Each
 * replaces b_{k+2}, and they alternate so that b_0 ends in c. */
void chebyshev_to_powers(const double *t, int n, double *c)
{
    double room[CHEBYSHEV_MAX + 1], *b = n % 2 == 0 ? c : room, *before = n % 2 == 0 ? room : c;
    for (int k = n; k >= 0; k--) {
        const int degree = n - k;
        double twice = k > 0 ? 2 : 1, *next = before;
        b[0] = t[k] - (degree >= 2 ? b[0] : 0);
        for (int i = 1; i <= degree; i++)
            b[i] = twice * before[i - 1] - (i <= degree - 2 ? b[i] : 0);
        before = b;
        b = next;
    }
}
