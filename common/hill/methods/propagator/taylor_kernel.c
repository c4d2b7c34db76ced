/* See taylor_kernel.h. Compiled once per instruction set. `at` is the first lane of a vector. */
#include "common/hill/methods/propagator/taylor_kernel.h"

#include "common/simd/vector.h"

#define INLINE static inline __attribute__((always_inline))

/* Sums three curves with the given factors. Moves *coef beyond their series, and returns the number
 * of terms of the sum. */
static int combine_curves(const double **coef, const uint8_t terms[3], const vector factor[3],
                          vector sum[GAUSS_MAX])
{
    int count = 0;
    for (int i = 0; i < 3; *coef += terms[i++]) {
        for (; count < terms[i]; count++)
            sum[count] = all(0);
        for (int j = 0; j < terms[i]; j++)
            sum[j] += factor[i] * (*coef)[j];
    }
    return count;
}

/* Solves y'' + damping y' + stiffness y = force term by term. The small products are added first.
 */
INLINE void expand_solutions(const struct parts *p, struct taylor_lanes *l, size_t at,
                             int solutions)
{
    const struct taylor_step *s = l->step;
    const double *coef = p->coef + s->coef;
    const vector factor[] = {all(1), load(l->a, at), load(l->q, at)};
    vector stiffness[GAUSS_MAX], force[GAUSS_MAX];
    const int stiffness_terms = combine_curves(&coef, s->terms, factor, stiffness);
    const int damping_terms = s->terms[TAYLOR_DAMPING];
    const double *damping = coef;
    coef += damping_terms;
    const int force_terms = combine_curves(&coef, s->terms + TAYLOR_FORCE, factor, force);
    for (int i = 0; i < solutions; i++) {
        store(l->term[0][i], at, all(i == 0));
        store(l->term[1][i], at, all(i == 1));
    }
    for (int n = 0; n + 2 <= s->order; n++) {
        vector sum[] = {all(0), all(0), all(0)};
        for (int j = n < stiffness_terms ? n + 1 : stiffness_terms; j-- > 0;)
            for (int i = 0; i < solutions; i++)
                sum[i] -= stiffness[j] * load(l->term[n - j][i], at);
        for (int j = n < damping_terms ? n + 1 : damping_terms; j-- > 0;)
            for (int i = 0; i < solutions; i++)
                sum[i] -= damping[j] * (n + 1 - j) * load(l->term[n + 1 - j][i], at);
        if (n < force_terms)
            sum[2] += force[n];
        for (int i = 0; i < solutions; i++)
            store(l->term[n + 2][i], at, sum[i] * (1.0 / ((n + 1) * (n + 2))));
    }
}

/* Horner's rule for the solutions and their derivatives. The constant terms of the derivatives are
 * added last, as those of the solutions are. `scale` is the step's unit times omega. */
INLINE void sum_solutions(const struct taylor_lanes *l, size_t at, int solutions, double x,
                          double scale, double *matrix, double *column)
{
    vector y[3], slope[3];
    for (int i = 0; i < solutions; i++)
        y[i] = slope[i] = load(l->term[l->step->order][i], at);
    for (int n = l->step->order - 1; n >= 2; n--)
        for (int i = 0; i < solutions; i++) {
            y[i] = y[i] * x + load(l->term[n][i], at);
            slope[i] = slope[i] * x + y[i];
        }
    /* So far y is the sum of the terms of order 2 and more, divided by x^2. */
    for (int i = 0; i < solutions; i++) {
        slope[i] = (slope[i] + y[i]) * x;
        y[i] = y[i] * x * x;
    }
    store(matrix, at, y[0] + 1);
    store(matrix + LANES, at, (y[1] + x) * scale);
    store(matrix + 2 * (size_t)LANES, at, slope[0] * (1 / scale));
    store(matrix + 3 * (size_t)LANES, at, slope[1] + 1);
    if (solutions > 2) {
        store(column, at, y[2]);
        store(column + LANES, at, slope[2] * (1 / scale));
    }
}

INLINE void evaluate_parts(const struct parts *p, size_t first, size_t count,
                           struct taylor_lanes *l, int solutions, double *matrix, double *column)
{
    for (size_t n = 0; n < count; n++) {
        const struct part *part = &p->part[first + n];
        const struct taylor_step *s = &p->taylor_step[part->coef];
        const bool is_new = l->step != s;
        l->step = s;
        for (size_t at = 0; is_new && at < l->count; at += WIDTH)
            expand_solutions(p, l, at, solutions);
        for (size_t at = 0; at < l->count; at += WIDTH)
            sum_solutions(l, at, solutions, (part->t1 - part->t0) / s->unit, s->unit * p->omega,
                          matrix + n * 4 * LANES, column + n * 2 * LANES);
    }
}

static void evaluate(const struct parts *p, size_t first, size_t count, struct taylor_lanes *lanes,
                     double *matrix, double *column)
{
    if (p->force != NULL)
        evaluate_parts(p, first, count, lanes, 3, matrix, column);
    else
        evaluate_parts(p, first, count, lanes, 2, matrix, column);
}

ISA_DEFINE(taylor_parts_kernel) = {evaluate};
