#include "common/reference/floquet.h"

#include "common/reference/system.h"
#include <gsl/gsl_eigen.h>
#include <gsl/gsl_errno.h>
#include <math.h>
#include <string.h>

#define UNDECIDED 1000 /* times the error: a margin of stability below this decides nothing */

/* Writes the largest modulus of the eigenvalues, and whether they are a complex pair. */
static int find_multipliers(const double matrix[4], double *modulus, bool *is_complex)
{
    double copy[4], eigenvalues[4];
    memcpy(copy, matrix, sizeof copy);
    gsl_matrix_view a = gsl_matrix_view_array(copy, 2, 2);
    gsl_vector_complex_view values = gsl_vector_complex_view_array(eigenvalues, 2);
    gsl_eigen_nonsymm_workspace *workspace = gsl_eigen_nonsymm_alloc(2);
    if (workspace == NULL)
        return -1;
    gsl_eigen_nonsymm_params(0, 1, workspace); /* balanced, so that the unit of time is free */
    int status = gsl_eigen_nonsymm(&a.matrix, &values.vector, workspace);
    gsl_eigen_nonsymm_free(workspace);
    if (status != GSL_SUCCESS)
        return -1;
    *modulus = fmax(hypot(eigenvalues[0], eigenvalues[1]), hypot(eigenvalues[2], eigenvalues[3]));
    *is_complex = eigenvalues[1] != 0;
    return 0;
}

/* x = cos(pi nu) in a stable band, which z2 with n zeros puts between n and n + 1. In a tongue, nu
 * is that one of the two whose parity the sign of x gives. */
static double find_rotation_number(double x, double zeros)
{
    double angle = acos(fmax(-1, fmin(1, x))) / M_PI;
    return zeros + (fmod(zeros, 2) == 0 ? angle : 1 - angle);
}

int reference_floquet(const struct reference_monodromy *m, double tolerance,
                      double value[DERIVED_LATE], double error[DERIVED_LATE])
{
    const double *e = m->matrix;
    double modulus, log_scale = m->exponent * M_LN2;
    bool is_complex;
    if (find_multipliers(e, &modulus, &is_complex) != 0)
        return -1;
    double trace = e[0] + e[3], size = fabs(e[0]) + fabs(e[3]) + sqrt(fabs(e[1] * e[2]));
    value[DERIVED_TRACE] = reference_scale(trace, m->exponent);
    error[DERIVED_TRACE] = reference_scale(tolerance * size, m->exponent);

    /* Liouville's formula gives the modulus of a complex pair. Close multipliers lose digits. */
    double discriminant = fabs(0.25 * (e[0] - e[3]) * (e[0] - e[3]) + e[1] * e[2]);
    double perturbation = tolerance * size * size;
    double shift = perturbation / sqrt(discriminant + perturbation) / modulus;
    double growth = is_complex ? -0.5 * m->damping : log(modulus) + log_scale;
    value[DERIVED_MU] = growth / m->period + 0.0;
    error[DERIVED_MU] = (shift + tolerance * (fabs(growth) + fabs(m->damping))) / m->period;

    double x = copysign(exp(log(0.5 * fabs(trace)) + log_scale + 0.5 * m->damping), trace);
    value[DERIVED_NU] = find_rotation_number(x, m->zeros);
    error[DERIVED_NU] = shift + tolerance * m->zeros;

    bool is_neutral = is_complex && m->damping == 0;
    bool is_decided = is_neutral ? discriminant > UNDECIDED * perturbation
                                 : fabs(value[DERIVED_MU]) > UNDECIDED * error[DERIVED_MU];
    value[DERIVED_STABLE] = !is_decided ? 0 : growth <= 0 ? 1 : -1;
    error[DERIVED_STABLE] = is_decided ? 0 : 1;
    return 0;
}

/* Brings the largest of n numbers near 1, and returns the power of two that they were divided by.
 */
static int normalise(double *x, size_t n)
{
    double largest = 0;
    int exponent;
    for (size_t i = 0; i < n; i++)
        largest = fmax(largest, fabs(x[i]));
    frexp(largest, &exponent);
    for (size_t i = 0; i < n; i++)
        x[i] = ldexp(x[i], -exponent);
    return exponent;
}

void reference_monodromy_apply(const struct reference_monodromy *m, uint64_t power, double z[2],
                               double *exponent)
{
    struct reference_monodromy square = *m;
    const double *e = square.matrix;
    for (; power > 0; power /= 2) {
        if (power % 2 == 1) {
            const double next[2] = {e[0] * z[0] + e[1] * z[1], e[2] * z[0] + e[3] * z[1]};
            memcpy(z, next, sizeof next);
            *exponent += square.exponent + normalise(z, 2);
        }
        const double product[4] = {e[0] * e[0] + e[1] * e[2], e[1] * (e[0] + e[3]),
                                   e[2] * (e[0] + e[3]), e[3] * e[3] + e[1] * e[2]};
        memcpy(square.matrix, product, sizeof product);
        square.exponent = 2 * square.exponent + normalise(square.matrix, 4);
    }
}
