/* The error of a step that passes over a decaying oscillation. See implicit.h.
 *
 * Such a step is accepted once the amplitude is below the tolerance, and the whole oscillation is
 * then its error. The defect between the nodes shows only each state's displacement at the start of
 * the step, which vanishes in some phases. The amplitude follows from the defect at the start,
 * after a filter (z - h J)^-1 whose shift z resonates with the mode. */
#include "common/solver/taylor/implicit/implicit.h"

#include "common/base/extremes.h"
#include <math.h>

#define FILTER_DAMPING 0.5 /* Re z / Im z; the gain for an amplitude is then about 1 */

/* Spreads the shifts over the frequencies of the weakly damped modes that this step is the first to
 * pass over. Returns false if there are none. */
static bool choose_shifts(const struct system_work *w, size_t k, struct stage_values *shifts)
{
    const struct lane_step *s = w->stiff->lane[k];
    const double before =
        w->program.time[k] != w->lane[k].last_crossing ? s->smooth_step / s->step : 0;
    double low = INFINITY, high = 0;
    for (size_t i = 0; s->modes.step != 0 && i < w->state_count; i++) {
        const struct disc *z = &s->modes.eigenvalue[i];
        if (z->im > RESOLVED_REACH && z->im > -z->re && before * z->im < 2 * RESOLVED_REACH) {
            low = find_lesser(z->im, low);
            high = find_greater(z->im, high);
        }
    }
    if (high == 0)
        return false;
    const double ratio = sqrt(sqrt(high / low));
    double frequency = low * sqrt(ratio);
    for (size_t j = 0; j < SHIFTS; j++) {
        shifts->at[j] = FILTER_DAMPING * frequency;
        shifts->at[SHIFTS + j] = frequency;
        frequency *= ratio;
    }
    return true;
}

void ringing_add_errors(const struct system_work *w, size_t k)
{
    struct implicit *shared = w->stiff;
    const struct lane_step *s = shared->lane[k];
    struct stage_values shifts;
    if (!choose_shifts(w, k, &shifts))
        return;
    for (size_t i = 0; i < w->state_count; i++) {
        const double defect = shared->start_slope[i] - s->polynomial[i].at[0];
        shared->response[i] = (struct stage_values){{defect, defect, defect, defect}};
    }
    iteration_matrix_factor(&shared->matrix, s->pattern,
                            (struct shifted_jacobian){shared->jacobian, &shifts, 0});
    shared->matrix.kernel->solve(&shared->matrix, shared->response, 1);
    for (size_t i = 0; i < w->state_count; i++) {
        const double *x = shared->response[i].at;
        double amplitude = 0;
        for (size_t j = 0; j < SHIFTS; j++)
            amplitude = find_greater(fabs(x[j]) + fabs(x[SHIFTS + j]), amplitude);
        /* Half a period into the step, the polynomial may still be at the opposite extreme. */
        s->error[i] = find_greater(2 * amplitude, s->error[i]);
        /* Collocation reduces the mode only to about STAGES / |h lambda|. */
        s->local[i] = find_greater(amplitude * STAGES / shifts.at[SHIFTS], s->local[i]);
    }
}
