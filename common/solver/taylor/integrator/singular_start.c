/* See singular_start.h. */
#include "common/solver/taylor/integrator/singular_start.h"

#include "common/solver/taylor/integrator/integrator.h"
#include <math.h>

/* While the elapsed time grows by the first factor, its product with a rate must grow by the
 * second. The power t^-0.95 just passes. */
#define TRIAL_GROWTH   0x1p24
#define PRODUCT_GROWTH 2

/* The relative errors must then fall below the first number, within that share of the span. */
#define FADED_ERROR  0x1p-8
#define FADING_SHARE 0x1p-10

#define NOISE_ROUNDINGS 64 /* a smaller rate may be 0, as that of (x - 1)/t at x = 1 */

static void note_products(struct system_work *w, size_t k, double elapsed)
{
    w->lane[k].first_regular_time = elapsed;
    for (size_t i = 0; i < w->state_count; i++) {
        const double *noise = w->program.rhs[i].noise, rate = fabs(rate_of(w, i, k));
        const bool is_noise = noise != NULL && rate <= NOISE_ROUNDINGS * UNIT_ROUNDOFF * noise[k];
        row_of(w, w->singular_start.product, i)[k] = is_noise ? 0 : rate * elapsed;
    }
}

static bool have_products_grown(const struct system_work *w, size_t k, double elapsed)
{
    for (size_t i = 0; i < w->state_count; i++)
        if (fabs(rate_of(w, i, k)) * elapsed <
            PRODUCT_GROWTH * row_of(w, w->singular_start.product, i)[k])
            return false;
    return true;
}

/* The error of a bridging step is as large as the state that it raises from 0. In x' = x/t + 1, it
 * grows about as fast as that state, so the solution depends on the length of the step. A rate that
 * depends on no state does not amplify errors. */
static bool have_errors_faded(const struct system_work *w, size_t k)
{
    for (size_t i = 0; w->error_tangents > 0 && i < w->state_count; i++)
        if (row_of(w, w->singular_start.product, i)[k] > 0 && w->program.rhs[i].partial_count > 0 &&
            !(row_of(w, w->error, i)[k] <= FADED_ERROR * row_of(w, w->peak, i)[k]))
            return false;
    return true;
}

/* Returns false if the start fails its trial. */
static bool continue_trial(struct system_work *w, size_t k, double elapsed)
{
    if (w->lane[k].first_regular_time == 0)
        note_products(w, k, elapsed);
    if (elapsed < TRIAL_GROWTH * w->lane[k].first_regular_time)
        return true;
    if (!have_products_grown(w, k, elapsed))
        return false;
    if (!have_errors_faded(w, k))
        return elapsed < FADING_SHARE * w->span[k];
    w->singular_start.on_trial &= ~lane_bit(k);
    return true;
}

/* A guard such as t > 0 may reveal the singularity only after a step of the length 0. */
uint32_t singular_start_check(struct system_work *w)
{
    struct singular_start *s = &w->singular_start;
    uint32_t invalid = 0;
    FOR_LANES (k, (w->at_start | s->on_trial) & w->live) {
        const double elapsed = fabs(w->program.time[k] - w->lane[k].initial_time);
        const bool is_regular = step_has_finite_rates(w, k);
        if (elapsed == 0 && !is_regular && w->span[k] > 0)
            *((s->barred & lane_bit(k)) != 0 ? &invalid : &s->on_trial) |= lane_bit(k);
        else if (elapsed > 0 && is_regular && (s->on_trial & lane_bit(k)) != 0)
            invalid |= continue_trial(w, k, elapsed) ? 0 : lane_bit(k);
    }
    return invalid;
}

bool singular_start_revoke(struct system_work *w, size_t k)
{
    if ((w->singular_start.on_trial & lane_bit(k)) == 0)
        return false;
    w->singular_start.barred |= lane_bit(k);
    point_restart(w, k);
    return true;
}
