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

/* A state is lifted to the value that it reaches in about this many of the shortest steps. */
#define LIFT_STEPS 256
#define LIFT_FADING                                                                                \
    0x1p20 /* times that time: the error of the lift is then a small share of the state */
enum { LIFT_EXPONENT_MAX = 300 }; /* of that value, and of its reciprocal */

/* ---- a pole in a state ---- */

/* Returns the only state of the system whose rate is not finite, if it is 0; otherwise NO_INDEX. A
 * switch may guard the pole, an event may test that 0, and the integral of an infinite signal may
 * diverge, so none of these is allowed. */
static size_t find_pole(const struct system_work *w, size_t k)
{
    const struct program *p = &w->program;
    size_t state = NO_INDEX, count = 0;
    for (size_t i = 0; i < w->state_count; i++)
        if (!isfinite(rate_of(w, i, k)) && !w->system->model->state[i].is_auxiliary) {
            state = i;
            count++;
        }
    for (const struct monitor *m = p->monitor; count == 1 && m < p->monitor + p->monitor_count; m++)
        count += m->side != NULL && (m->event == NO_INDEX || m->argument.series[k] == 0);
    for (size_t s = 0; count == 1 && s < w->system->observers.signal_count; s++)
        count += !isfinite(p->signal[s].series[k]);
    return count == 1 && p->state[state][k] == 0 ? state : NO_INDEX;
}

/* Sets a state, and returns its rate in the direction of integration. */
static double try_value(struct system_work *w, size_t state, size_t k, double value)
{
    w->program.state[state][k] = value;
    tape_run_start(w->program.tape);
    return copysign(1, w->program.unit[k]) * rate_of(w, state, k);
}

/* The solution reaches the new value within the time value / rate, since the rate falls. */
static void lift_state(struct system_work *w, size_t state, size_t k)
{
    const double time = LIFT_STEPS * step_min_length(w, k);
    int low = -LIFT_EXPONENT_MAX, high = LIFT_EXPONENT_MAX;
    while (high - low > 1) {
        const int middle = low + (high - low) / 2;
        const double value = ldexp(1, middle);
        *(value >= time * fabs(try_value(w, state, k, value)) ? &high : &low) = middle;
    }
    const double value = ldexp(1, high), earlier = try_value(w, state, k, value / 2);
    const double rate = try_value(w, state, k, value);
    if (!(rate > 0 && earlier > rate && value <= 64 * time * rate && step_has_finite_rates(w, k))) {
        try_value(w, state, k, 0);
        return;
    }
    row_of(w, w->peak, state)[k] = value;
    w->lane[k].lift_duration = LIFT_FADING * time;
    for (size_t i = 0; i < w->state_count; i++)
        row_of(w, w->local, i)[k] += fabs(rate_of(w, i, k)) * (value / rate);
}

void singular_start_leave_poles(struct system_work *w)
{
    FOR_LANES (k, w->fresh & w->live) {
        const size_t state = find_pole(w, k);
        if (state != NO_INDEX && w->span[k] > 0)
            lift_state(w, state, k);
    }
}

/* ---- a pole in the time ---- */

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
