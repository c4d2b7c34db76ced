/* See surface.h. */
#include "common/hill/methods/interpolation/surface.h"

#include <float.h>
#include <math.h>
#include <string.h>

static void measure_magnitudes(struct surface *s, const struct node_values *values)
{
    constexpr int SIDE = CELL_NODES / 4;
    s->largest = 0;
    s->amplitude = INFINITY;
    for (int row = 0; row < CELL_NODES; row += SIDE)
        for (int column = 0; column < CELL_NODES; column += SIDE) {
            double largest = 0;
            for (int i = 0; i < SIDE * SIDE; i++)
                largest = fmax(largest, fabs(values->value[row + i / SIDE][column + i % SIDE]));
            s->largest = fmax(s->largest, largest);
            s->amplitude = fmin(s->amplitude, largest);
        }
}

static void transform(struct surface *s, const struct surface_kernel *kernel,
                      const struct chebyshev *nodes, const struct node_values *values)
{
    double series[CELL_NODES][CELL_NODES], along_a[CELL_NODES][CELL_NODES], weight[CELL_NODES];
    for (int i = 0; i < CELL_NODES; i++)
        memcpy(series[i], nodes->series[i], sizeof series[i]);
    for (int i = 0; i < CELL_NODES; i++)
        kernel->combine((const double *)series, values->value[i], CELL_NODES, along_a[i]);
    for (int j = 0; j < CELL_NODES; j++) {
        for (int i = 0; i < CELL_NODES; i++)
            weight[i] = series[i][j];
        kernel->combine((const double *)along_a, weight, CELL_NODES, s->coefficient[j]);
    }
}

/* Omits the highest degrees along one axis, as long as their terms add up to less than `allowed`.
 */
static void omit_terms(struct surface *s, int axis, double allowed)
{
    double omitted = 0;
    for (int *count = &s->count[axis]; *count > 1; --*count) {
        for (int i = 0; i < s->count[1 - axis]; i++)
            omitted += fabs(axis == HILL_Q ? s->coefficient[*count - 1][i]
                                           : s->coefficient[i][*count - 1]);
        if (!(omitted <= allowed))
            return;
    }
}

/* Returns the effect of rounding the coordinates, and of the recurrences. Both grow with the
 * square of the degree, as the slope of a Chebyshev polynomial does. */
static double bound_rounding(const struct surface *s)
{
    constexpr double RECURRENCE_ROUNDINGS = 4;
    const double q_roundings =
        RECURRENCE_ROUNDINGS + fabs(s->middle[HILL_Q] * s->inverse_half_width[HILL_Q]);
    const double a_roundings =
        RECURRENCE_ROUNDINGS + fabs(s->middle[HILL_A] * s->inverse_half_width[HILL_A]);
    double sum = 0;
    for (int j = 0; j < s->count[HILL_Q]; j++)
        for (int k = 0; k < s->count[HILL_A]; k++)
            sum += fabs(s->coefficient[j][k]) *
                   (RECURRENCE_ROUNDINGS + q_roundings * j * j + a_roundings * k * k);
    return DBL_EPSILON * sum;
}

static double measure_residual(const struct surface *s, const struct surface_kernel *kernel,
                               const struct cell_side side[2], const struct node_values *values)
{
    double fitted[CELL_NODES], residual = 0;
    for (int i = 0; i < CELL_NODES; i++) {
        surface_evaluate(s, kernel, side[HILL_Q].node[i], side[HILL_A].node, CELL_NODES, fitted);
        for (int k = 0; k < CELL_NODES; k++)
            residual = fmax(residual, fabs(fitted[k] - values->value[i][k]));
    }
    return residual;
}

void surface_fit(struct surface *s, const struct surface_kernel *kernel,
                 const struct chebyshev *nodes, const struct cell_side side[2],
                 const struct node_values *values)
{
    for (int axis = 0; axis < 2; axis++) {
        s->count[axis] = CELL_NODES;
        s->middle[axis] = side[axis].middle;
        s->inverse_half_width[axis] = 1 / side[axis].half_width;
    }
    measure_magnitudes(s, values);
    transform(s, kernel, nodes, values);
    omit_terms(s, HILL_Q, values->error);
    omit_terms(s, HILL_A, values->error);
    const double rounding = bound_rounding(s); /* is not finite unless all values are */
    const double at_nodes = values->error + measure_residual(s, kernel, side, values) + rounding;
    s->error = CELL_LEBESGUE_CONSTANT * CELL_LEBESGUE_CONSTANT * at_nodes + rounding;
}

void surface_evaluate(const struct surface *s, const struct surface_kernel *kernel, double q,
                      const double *a, size_t count, double *out)
{
    double weight[CELL_NODES], row[CELL_NODES];
    chebyshev_values((q - s->middle[HILL_Q]) * s->inverse_half_width[HILL_Q], s->count[HILL_Q],
                     weight);
    kernel->combine((const double *)s->coefficient, weight, s->count[HILL_Q], row);
    const struct row_series series = {row, s->count[HILL_A], s->middle[HILL_A],
                                      s->inverse_half_width[HILL_A]};
    kernel->evaluate(&series, a, count, out);
}
