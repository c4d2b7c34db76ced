/* See winding.h. The determinant of z I - A is the product of the pivots. The contour follows the
 * circle from the positive real axis to 120 degrees, and then that ray to infinity; its other half
 * is the mirror image. Far out, each pivot approaches z. If all pivots start positive and none
 * winds around the origin, the determinant has no zero to the right of the contour.
 *
 * The contour is sampled, and the test fails if a pivot turns by a right angle between two samples.
 * An eigenvalue on the negative real axis turns it by at most 50 degrees. An unstable one lies at
 * least 30 degrees from the ray, so its effect extends over several samples. A long feedback loop
 * may turn a pivot by a full circle between two samples. Its modulus then changes fast too, which
 * also fails the test. */
#include "common/solver/taylor/implicit/winding.h"

#include <math.h>

#define RAY_RATIO        3.0  /* of the moduli of consecutive samples */
#define SQUARE_RATIO_MAX 25.0 /* of the squared moduli of a pivot at consecutive samples */
#define RAY_LENGTH       1e30 /* over the radius */

/* The points at 0, 40, 80 and 120 degrees. */
static const struct stage_values arc = {{1, 0.766, 0.174, -0.5, 0, 0.643, 0.985, 0.866}};

/* Follows the reciprocal of a pivot from its `last` value through the new samples. Returns false if
 * it changes too fast, or if it comes to the negative real axis. */
static bool follow_pivot(const struct stage_values *inverse, double last[2])
{
    double re = last[0], im = last[1];
    bool is_regular = true;
    for (size_t j = 0; j < SHIFTS; j++) {
        const double next_re = inverse->at[j], next_im = inverse->at[SHIFTS + j];
        const double square = re * re + im * im,
                     next_square = next_re * next_re + next_im * next_im;
        is_regular &= re * next_re + im * next_im > 0;
        is_regular &=
            (next_square < SQUARE_RATIO_MAX * square) & (square < SQUARE_RATIO_MAX * next_square);
        is_regular &= (im * next_im > 0) | (next_re > 0);
        re = next_re;
        im = next_im;
    }
    last[0] = re;
    last[1] = im;
    return is_regular;
}

bool winding_excludes_modes(struct iteration_matrix *m, const struct stage_values *jacobian,
                            double radius, double *scratch)
{
    const struct iteration_pattern *p = m->pattern;
    const size_t n = p->sparsity->n;
    struct stage_values z;
    for (size_t j = 0; j < STAGES; j++)
        z.at[j] = radius * arc.at[j];
    while (z.at[STAGES - 1] < RAY_LENGTH * radius) {
        double re = z.at[SHIFTS - 1], im = z.at[STAGES - 1];
        bool is_far = true; /* z over each pivot is near 1 */
        iteration_matrix_factor(m, p, (struct shifted_jacobian){jacobian, &z, STAGES - 1});
        for (size_t i = 0; i < n; i++) {
            double *last = scratch + 2 * i;
            if (z.at[SHIFTS] == 0) {
                last[0] = fabs(m->factor[p->row[i].pivot].at[0]);
                last[1] = 0;
            }
            if (!follow_pivot(&m->factor[p->row[i].pivot], last))
                return false;
            is_far &=
                fabs(re * last[0] - im * last[1] - 1) + fabs(re * last[1] + im * last[0]) < 0.5;
        }
        if (is_far)
            return true;
        for (size_t j = 0; j < SHIFTS; j++) {
            z.at[j] = re *= RAY_RATIO;
            z.at[SHIFTS + j] = im *= RAY_RATIO;
        }
    }
    return false;
}
