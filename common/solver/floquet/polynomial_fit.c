/* See polynomial_fit.h. Arrays by degree hold the numbers s, c_2, c_3, ... of characteristic.h. */
#include "common/solver/floquet/polynomial_fit.h"

#include "common/base/extremes.h"
#include "common/simd/scalar.h"
#include "common/solver/floquet/characteristic.h"
#include "common/solver/majorant/majorant.h"

enum { DEGREES_MAX = CHARACTERISTIC_ORDER_MAX };

#define ERROR_SHARE 0.125 /* of the effect of the matrix's errors, for the truncation */

/* Returns [order + 1][terms[d]], owned: for each column and then for s, the sums of the absolute
 * coefficients that have the same degree in direction d. */
static double *sum_columns(const struct linear_problem *p, const struct fit *record, int d)
{
    const size_t n = p->order, terms = record->terms[d], inner = record->terms[INNER];
    double *sum = mem_alloc(n + 1, terms * sizeof *sum);
    for (size_t place = 0; place < record->terms[OUTER] * inner; place++) {
        const double *entry = &record->coefficient[place * record->count + p->record.re];
        double *own = sum + (d == OUTER ? place / inner : place % inner);
        for (size_t row = 0; row < p->structure.count; row++) /* imaginary parts come last */
            for (size_t column = 0; column < n; column++, entry++) {
                own[column * terms] += fabs(*entry);
                own[n * terms] += row % n == column ? fabs(*entry) / (double)n : 0;
            }
    }
    return sum;
}

/* Bounds a Chebyshev series in an ellipse, where |T_k| <= rho^k. */
static double bound_series(const double *size, size_t terms, double rho)
{
    double sum = 0;
    while (terms > 0)
        sum = sum * rho + size[--terms];
    return sum;
}

/* Writes bound[degree] in an ellipse. Each c_k is a sum of principal minors, and a minor is at most
 * the product of the norms of its columns. */
static void bound_polynomial(const struct chart_plan *c, const double *sum, size_t terms,
                             double log_rho, double *bound)
{
    const size_t n = c->fundamental->problem->order;
    const double rho = scalar_exp(log_rho), mean = bound_series(sum + n * terms, terms, rho);
    double symmetric[DEGREES_MAX + 1] = {1};
    for (size_t column = 0; column < n; column++) {
        const double norm =
            bound_series(sum + column * terms, terms, rho) + (c->is_centred ? mean : 0);
        for (size_t k = c->coefficient_count; k > 0; k--)
            symmetric[k] += norm * symmetric[k - 1];
    }
    for (size_t k = 0; k < c->coefficient_count; k++)
        bound[k] = k == 0 ? mean : symmetric[k + 1];
}

/* Returns the terms in direction d that bring the truncation errors down to target[degree], but at
 * most CHEBYSHEV_MAX. Adds the errors with that number to truncation[degree]. */
static size_t count_terms(const struct chart_plan *c, const struct fit *record, int d,
                          const double *target, double *truncation)
{
    double *sum AUTO_FREE = sum_columns(c->fundamental->problem, record, d);
    double bound[MAJORANT_ELLIPSES][DEGREES_MAX], terms = CHEBYSHEV_MAX;
    size_t degree = 0;
    for (size_t j = 1; j < record->count; j++)
        degree = record->field[j].terms[d] > degree ? record->field[j].terms[d] : degree;
    const size_t exact = c->coefficient_count * (degree - 1) + 1;
    for (size_t e = 0; e < MAJORANT_ELLIPSES; e++) {
        double excess = 1;
        bound_polynomial(c, sum, record->terms[d], majorant_ellipse[e], bound[e]);
        for (size_t k = 0; k < c->coefficient_count; k++)
            excess =
                bound[e][k] < INFINITY ? find_greater(excess, bound[e][k] / target[k]) : INFINITY;
        terms = fmin(terms, ceil(majorant_invert_factor(majorant_ellipse[e], scalar_log(excess))));
    }
    terms = fmax(terms, (double)degree);
    if ((double)exact <= terms)
        return exact;
    for (size_t k = 0; k < c->coefficient_count; k++) {
        double least = INFINITY;
        for (size_t e = 0; e < MAJORANT_ELLIPSES;
             e++) /* the term keeps the factor from underflow */
            least = fmin(least, bound[e][k] *
                                    (majorant_find_factor(majorant_ellipse[e], terms) + 0x1p-1000));
        truncation[k] += least;
    }
    return (size_t)terms;
}

/* Writes the values of the polynomial's fields at the nodes of `out`, and their largest errors. */
static void evaluate_nodes(struct fit_work *w, const struct fit *record, struct fit *out)
{
    const struct chart_plan *c = w->plan;
    const struct linear_problem *p = c->fundamental->problem;
    const struct record_layout *r = &p->record;
    const size_t nodes = out->terms[OUTER] * out->terms[INNER];
    double *value AUTO_FREE = mem_alloc(nodes, record->count * sizeof *value);
    double *entry_error AUTO_FREE = mem_alloc(p->order * p->order, sizeof *entry_error);
    double error[2 * DEGREES_MAX];
    out->count = c->record_field;
    out->coefficient = mem_alloc(nodes, out->count * sizeof *out->coefficient);
    out->field = mem_alloc(out->count, sizeof *out->field);
    for (size_t k = 0; k < p->order * p->order; k++)
        entry_error[k] =
            record->field[r->re + k].error + (r->im != 0 ? record->field[r->im + k].error : 0);
    fit_evaluate(w, record, out->terms, value);
    for (size_t i = 0; i < nodes; i++) {
        const double *own = value + i * record->count;
        const struct uncertain_matrix a = {p->order, own + r->re, r->im != 0 ? own + r->im : NULL,
                                           entry_error};
        characteristic_find(&a, c->is_centred, c->coefficient_count,
                            out->coefficient + i * out->count, error);
        for (size_t j = 0; j < out->count; j++)
            out->field[j].error = find_greater(error[j], out->field[j].error);
    }
}

bool polynomial_fit_find(struct fit_work *w, const struct fit *record, struct fit *out)
{
    const struct chart_plan *c = w->plan;
    const size_t width = c->record_field / c->coefficient_count;
    double target[DEGREES_MAX], truncation[DEGREES_MAX] = {0};
    bool is_resolved = true;
    *out = (struct fit){.range = {record->range[OUTER], record->range[INNER]}, .terms = {2, 2}};
    evaluate_nodes(w, record, out); /* a few samples choose the targets, which affect no bound */
    for (size_t k = 0; k < c->coefficient_count; k++)
        target[k] = ERROR_SHARE * out->field[k * width].error + 0x1p-1000;
    fit_fini(out);
    for (int d = OUTER; d <= INNER; d++)
        out->terms[d] = count_terms(c, record, d, target, truncation);
    evaluate_nodes(w, record, out);
    for (size_t j = 0; j < out->count; j++) {
        is_resolved &= truncation[j / width] <= out->field[j].error + 0x1p-990;
        out->field[j].error += fit_bound_lebesgue(out, OUTER) * truncation[j / width];
    }
    fit_transform(w, out);
    return is_resolved;
}
