/* The two tests of a limit cycle's stability. See cycle.h. */
#include "common/solver/taylor/integrator/cycle.h"

#include "common/base/extremes.h"
#include "common/simd/scalar.h"
#include <math.h>
#include <string.h>

/* Of the ellipsoid's radius: for the errors of the tangents, and the neglected nonlinear terms. */
#define ENCLOSURE_MARGIN 0x1p-7

/* An angle below this many times the noise makes two tangents parallel. */
#define PARALLEL_NOISE 2
/* The error of a multiplier over the angle by which the tangent still turns in a cycle. */
#define TURNING_FACTOR 32

static double dot(const double *x, const double *y, size_t n)
{
    double sum = 0;
    for (size_t i = 0; i < n; i++)
        sum += x[i] * y[i];
    return sum;
}

/* ---- the error ellipsoid ---- */

static void read_tangents(const struct system_work *w, size_t k, cycle_vector *column)
{
    for (size_t m = 0, n = w->state_count; m < n; m++)
        for (size_t i = 0; i < n; i++)
            column[m][i] = tangent_of(w, m, i)[k];
}

/* Replaces x by L^-1 x, for the columns of a lower triangular matrix L. */
static void solve_triangular(const struct program *p, const cycle_vector *column, double *x)
{
    cycle_vector rest;
    memcpy(rest, x, p->state_count * sizeof *x);
    for (size_t m = 0; m < p->state_count; m++) {
        x[m] = rest[m] / column[m][m];
        for (size_t i = 0; i < p->state_count; i++)
            rest[i] -= column[m][i] * x[m];
    }
}

void cycle_attach_image(struct system_work *w, uint32_t lanes)
{
    FOR_LANES (k, lanes) {
        struct cycle_errors *e = &w->cycle[k].errors;
        cycle_vector tangent[PERIODICITY_STATES_MAX];
        if (!w->cycle[k].is_reliable)
            continue;
        read_tangents(w, k, tangent);
        if (w->steps[k] == e->steps) {
            read_tangents(w, k, e->start);
            read_tangents(w, k, e->image);
        }
        for (size_t i = 0; i < w->state_count; i++) {
            solve_triangular(&w->program, tangent, e->image[i]);
            e->largest[i] = find_greater(row_of(w, w->error, i)[k], e->largest[i]);
        }
    }
}

void cycle_detach_image(struct system_work *w, uint32_t lanes)
{
    FOR_LANES (k, lanes)
        for (size_t m = 0; w->cycle[k].is_reliable && m < w->state_count; m++) {
            cycle_vector x = {0};
            for (size_t j = 0; j < w->state_count; j++)
                for (size_t i = 0; i < w->state_count; i++)
                    x[i] += tangent_of(w, j, i)[k] * w->cycle[k].errors.image[m][j];
            memcpy(w->cycle[k].errors.image[m], x, sizeof x);
        }
}

/* Returns the norm of x in which the ellipsoid at the start of the trial is a ball. Overwrites x.
 */
static double measure(const struct program *p, const struct cycle_errors *e, double *x)
{
    solve_triangular(p, e->start, x);
    return sqrt(dot(x, x, p->state_count));
}

static double measure_gap(const struct system_work *w, size_t k, const struct cycle_gap *gap)
{
    const struct cycle_errors *e = &w->cycle[k].errors;
    const size_t n = w->state_count;
    cycle_vector value, drift;
    double sum = 0;
    for (size_t i = 0; i < n; i++) {
        cycle_vector error = {0};
        error[i] = gap->error[i];
        sum += measure(&w->program, e, error);
        value[i] = gap->value[i];
        drift[i] = rate_of(w, i, k) * gap->time_error;
    }
    return sum + measure(&w->program, e, value) + measure(&w->program, e, drift);
}

/* Subtracts weight y y^T from a symmetric matrix, where y is x in the coordinates of that ball. */
static void subtract_square(const struct program *p, const struct cycle_errors *e, const double *x,
                            double weight, cycle_vector *matrix)
{
    const size_t n = p->state_count;
    cycle_vector y;
    memcpy(y, x, n * sizeof *y);
    solve_triangular(p, e->start, y);
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j < n; j++)
            matrix[i][j] -= weight * y[i] * y[j];
}

/* By Gaussian elimination, which overwrites the symmetric matrix. */
static bool is_positive_definite(cycle_vector *matrix, size_t n)
{
    for (size_t m = 0; m < n; m++) {
        if (!(matrix[m][m] > 0))
            return false;
        for (size_t i = m + 1; i < n; i++)
            for (size_t j = m + 1; j < n; j++)
                matrix[i][j] -= matrix[i][m] * matrix[m][j] / matrix[m][m];
    }
    return true;
}

/* A cycle takes the covariance C to M C M^T + Q, and so the enlarged one, F^2 C, to that plus
 * (F^2 - 1) M C M^T. The radius of the ellipsoid grows with the root of the number of steps. */
bool cycle_encloses_errors(const struct system_work *w, size_t k, const struct cycle_gap *gap,
                           double factor)
{
    const struct cycle_errors *e = &w->cycle[k].errors;
    const size_t n = w->state_count;
    const double before = w->error_factor * sqrt(e->steps + 1);
    const double after = w->error_factor * sqrt(w->steps[k] + 1);
    const double room = ((1 - ENCLOSURE_MARGIN) * factor * before - measure_gap(w, k, gap)) / after;
    cycle_vector rest[PERIODICITY_STATES_MAX] = {0}, end[PERIODICITY_STATES_MAX];
    read_tangents(w, k, end);
    for (size_t m = 0; m < n; m++) {
        cycle_vector local = {0};
        local[m] = row_of(w, w->local, m)[k];
        rest[m][m] += room * room;
        subtract_square(&w->program, e, local, 1, rest);
        subtract_square(&w->program, e, end[m], 1, rest);
        subtract_square(&w->program, e, e->image[m], factor * factor - 1, rest);
    }
    return room > 0 && is_positive_definite(rest, n);
}

/* ---- the Floquet exponent ---- */

/* The growth tangent at three samples, as unit vectors and the logarithms of their lengths. */
struct directions {
    cycle_vector unit[3];
    double log_length[3];
};

/* Each component is scaled to its own size, so that a small one that grows faster is noticed. */
static struct directions find_directions(const struct cycle_sample *const sample[3], size_t n)
{
    struct directions d = {0};
    cycle_vector scale = {0};
    for (size_t j = 0; j < 3; j++)
        for (size_t i = 0; i < n; i++)
            scale[i] = find_greater(fabs(sample[j]->growth[i]), scale[i]);
    for (size_t j = 0; j < 3; j++) {
        for (size_t i = 0; i < n; i++)
            d.unit[j][i] = scale[i] > 0 ? sample[j]->growth[i] / scale[i] : 0;
        const double length = sqrt(dot(d.unit[j], d.unit[j], n));
        for (size_t i = 0; i < n; i++)
            d.unit[j][i] /= length;
        d.log_length[j] = scalar_log(length) + M_LN2 * sample[j]->growth_exponent;
    }
    return d;
}

/* Removes from x its component along a unit vector, and returns that component. */
static double project(double *x, const double *unit, size_t n)
{
    const double component = dot(x, unit, n);
    for (size_t i = 0; i < n; i++)
        x[i] -= component * unit[i];
    return component;
}

/* The logarithm of the larger modulus of the roots of y^2 = a y + b. */
static double find_log_root(double a, double b)
{
    const double discriminant = a * a + 4 * b;
    return scalar_log(discriminant < 0 ? sqrt(-b) : (fabs(a) + sqrt(discriminant)) / 2);
}

/* With the unit vectors, u2 = a u1 + b u0. The multipliers are the roots of y^2 = a y + b r, times
 * the growth in the last cycle, where r is the growth in the first cycle over that in the last.
 *
 * Parallel tangents may still grow as a power of t, near a Jordan block. After N cycles the growth
 * then differs from its limit by N times its last change. */
struct uncertain cycle_find_growth(const struct cycle_sample *const sample[3], size_t state_count,
                                   double noise, double cycles)
{
    const size_t n = state_count;
    struct directions d = find_directions(sample, n);
    const double growth = d.log_length[2] - d.log_length[1];
    const double log_ratio = d.log_length[1] - d.log_length[0] - growth;
    const double overlap = project(d.unit[0], d.unit[1], n);
    const double along = project(d.unit[2], d.unit[1], n);
    const double turn = sqrt(dot(d.unit[2], d.unit[2], n));
    if (turn <= PARALLEL_NOISE * noise)
        return (struct uncertain){growth,
                                  noise + TURNING_FACTOR * turn + 2 * cycles * fabs(log_ratio)};
    const double angle = sqrt(dot(d.unit[0], d.unit[0], n)), ratio = scalar_exp(log_ratio);
    for (size_t i = 0; i < n; i++)
        d.unit[0][i] /= angle;
    const double b = project(d.unit[2], d.unit[0], n) / angle, a = along - b * overlap;
    const double residual = sqrt(dot(d.unit[2], d.unit[2], n));
    const double error = (TURNING_FACTOR * residual + noise * (1 + fabs(a) + fabs(b))) / angle;
    const double root = find_log_root(a, b * ratio);
    const double high = find_log_root(fabs(a) + error, (b + (b < 0 ? -error : error)) * ratio);
    const double split = find_log_root(fabs(a) + error, (b + error) * ratio);
    return (struct uncertain){growth + root, fabs(high - root) + fabs(split - root) + noise};
}
