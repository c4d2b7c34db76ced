/* See reliability.h. The thresholds here select only the cause, and never change a result. */
#include "common/solver/taylor/step/reliability.h"

#include <math.h>

#define GROWN_ERROR   1e-5 /* relative: smaller errors are no sign of an instability */
#define AMPLIFICATION 100  /* nor are errors below this multiple of the sum of the local ones */
#define ABRUPT_SHARE  1e-2 /* of the mean step: a shorter time scale is abrupt */
#define SCALE_SHARE   1e-3 /* of the largest peak: the scale of a state that is still near zero */

static bool has_error_above(const struct system_work *w, size_t k, double relative)
{
    const struct model_state *state = w->system->model->state;
    double largest = 0;
    for (size_t i = 0; i < w->state_count; i++)
        largest = fmax(largest, state[i].is_auxiliary ? 0 : row_of(w, w->peak, i)[k]);
    for (size_t i = 0; w->error_tangents > 0 && w->steps[k] > 0 && i < w->state_count; i++) {
        const double scale = row_of(w, w->peak, i)[k] + SCALE_SHARE * largest;
        if (!state[i].is_auxiliary && row_of(w, w->error, i)[k] > relative * scale)
            return true;
    }
    return false;
}

/* Whether the errors are large only because the time scale has collapsed (switches/passage.c). */
static bool is_abrupt(const struct system_work *w, size_t k)
{
    const double elapsed = fabs(w->program.time[k] - w->lane[k].initial_time);
    return w->lane[k].passage.is_current &&
           fabs(w->program.unit[k]) * w->steps[k] < ABRUPT_SHARE * elapsed;
}

/* In chaos, the growing errors sooner or later reach some threshold, which is not to blame. */
static bool is_due_to_chaos(const struct system_work *w, size_t k, cause_set cause)
{
    const double limit = fmax(GROWN_ERROR, AMPLIFICATION * (w->truncation[k] + w->rounding[k]));
    return (cause & (CAUSE_GRAZED_EVENT | CAUSE_GRAZED_JUMP | CAUSE_EVENT_ORDER)) != 0 &&
           !is_abrupt(w, k) && has_error_above(w, k, limit);
}

void reliability_lose(struct system_work *w, size_t k, cause_set cause)
{
    if ((w->unreliable & lane_bit(k)) != 0)
        return;
    w->unreliable |= lane_bit(k);
    observers_explain_lane(w->observers, k, is_due_to_chaos(w, k, cause) ? CAUSE_CHAOS : cause);
}

static bool is_reset(const struct model *m, size_t state)
{
    for (size_t e = 0; e < m->event_count; e++)
        if (model_find_reset(&m->event[e], state) != NODE_NONE)
            return true;
    return false;
}

/* Whether the error has grown in a state that has underflowed, and that nothing refills. During
 * the test of linearity, the unperturbed states are in `start`. */
static bool is_due_to_underflow(const struct system_work *w, size_t k)
{
    for (size_t i = 0; w->error_tangents > 0 && w->program.surface_count == 0 && i < w->state_count;
         i++) {
        const double peak = row_of(w, w->peak, i)[k];
        if (row_of(w, w->start, i)[k] == 0 && peak > 0 &&
            row_of(w, w->error, i)[k] > GROWN_ERROR * peak && !is_reset(w->system->model, i))
            return true;
    }
    return false;
}

void reliability_lose_linearity(struct system_work *w, size_t k)
{
    if (is_due_to_underflow(w, k))
        reliability_lose(w, k, CAUSE_UNDERFLOW);
    else if (is_abrupt(w, k))
        reliability_lose(w, k, CAUSE_FAST_PASSAGE);
    else if (has_error_above(w, k, GROWN_ERROR))
        reliability_lose(w, k, CAUSE_CHAOS);
    else
        reliability_lose(w, k, CAUSE_SINGULAR_EQUATIONS);
}

void reliability_doubt_step(struct system_work *w, uint32_t lanes, cause_set cause)
{
    FOR_LANES (k, lanes & ~w->grazed)
        w->lane[k].step_doubt = cause;
    w->grazed |= lanes;
}

void reliability_accept_steps(struct system_work *w, uint32_t accepted)
{
    FOR_LANES (k, w->grazed & accepted & ~w->unreliable) {
        w->lane[k].has_grazed = true;
        reliability_lose(w, k, w->lane[k].step_doubt);
    }
}
