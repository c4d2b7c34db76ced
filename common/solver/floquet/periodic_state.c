/* See periodic_state.h. For B x = v with the errors E of B and e of v, the error d of x satisfies
 * d <= |B^-1| (e + E |x| + E d), componentwise and so in any units. */
#include "common/solver/floquet/periodic_state.h"

#include "common/numeric/lu.h"
#include <math.h>
#include <string.h>

void periodic_state_init(struct periodic_state *s, const struct linear_problem *p)
{
    const size_t n = p->structure.count;
    s->problem = p;
    s->value = mem_alloc(3 * n * (n + 1), sizeof *s->value);
    s->error = s->value + n;
    s->vector = s->error + n;
    s->matrix = s->vector + n;
    s->matrix_error = s->matrix + n * n;
    s->inverse = s->matrix_error + n * n;
    s->pivot = mem_alloc(n, sizeof *s->pivot);
}

void periodic_state_fini(struct periodic_state *s)
{
    mem_free(s->value);
    mem_free(s->pivot);
    *s = (struct periodic_state){0};
}

/* Writes B in real form. Its errors include the rounding errors of a residual. */
static void load_matrix(struct periodic_state *s, const double *value, const double *error)
{
    const struct linear_problem *p = s->problem;
    const size_t n = p->structure.count, width = n / p->order;
    for (size_t i = 0; i < n; i++) {
        for (size_t j = 0; j < n; j++) {
            const size_t part = i % width == j % width ? p->record.re : p->record.im;
            const size_t at = part + i / width * p->order + j / width;
            const double entry = i % width < j % width ? -value[at] : value[at];
            s->matrix[i * n + j] = (i == j && !p->is_constant) - entry;
            s->matrix_error[i * n + j] =
                error[at] + (double)(n + 2) * 0x1p-53 * fabs(s->matrix[i * n + j]);
        }
    }
}

/* Returns the sum over j of |a[j * stride] x[j]|. */
static double sum_products(size_t n, const double *a, size_t stride, const double *x)
{
    double sum = 0;
    for (size_t j = 0; j < n; j++)
        sum += fabs(a[j * stride] * x[j]);
    return sum;
}

/* Whether the determinant of B may be zero. By Jacobi's formula, its relative error is at most the
 * trace of |B^-1| E, to first order. The error of x cannot show this if v is zero. */
static bool may_be_singular(const struct periodic_state *s)
{
    const size_t n = s->problem->structure.count;
    return !(sum_products(n * n, s->inverse, 1, s->matrix_error) < 0.5);
}

bool periodic_state_solve(struct periodic_state *s, const double *value, const double *error)
{
    const size_t n = s->problem->structure.count, v = s->problem->record.particular;
    load_matrix(s, value, error);
    if (!lu_factor(n, s->matrix, s->pivot))
        return false;
    memcpy(s->value, &value[v], n * sizeof *s->value);
    lu_solve(n, s->matrix, s->pivot, s->value);
    for (size_t j = 0; j < n; j++) { /* the transpose of the inverse */
        memset(&s->inverse[j * n], 0, n * sizeof *s->inverse);
        s->inverse[j * n + j] = 1;
        lu_solve(n, s->matrix, s->pivot, &s->inverse[j * n]);
    }
    load_matrix(s, value, error);
    if (may_be_singular(s))
        return false;
    for (size_t i = 0; i < n; i++) {
        double residual = value[v + i];
        for (size_t j = 0; j < n; j++)
            residual -= s->matrix[i * n + j] * s->value[j];
        s->vector[i] =
            fabs(residual) + error[v + i] + sum_products(n, &s->matrix_error[i * n], 1, s->value);
    }
    for (size_t i = 0; i < n; i++)
        s->error[i] = sum_products(n, &s->inverse[i], n, s->vector);
    for (size_t i = 0; i < n; i++)
        s->vector[i] = sum_products(n, &s->matrix_error[i * n], 1, s->error);
    double contraction = 0;
    for (size_t i = 0; i < n; i++) {
        const double feedback = sum_products(n, &s->inverse[i], n, s->vector);
        if (!(feedback <= s->error[i] / 2 && s->error[i] < INFINITY))
            return false;
        contraction = fmax(contraction, feedback / s->error[i]);
    }
    for (size_t i = 0; i < n; i++)
        s->error[i] /= 1 - contraction;
    return true;
}
