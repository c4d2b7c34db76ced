/* See initial_limit.h. */
#include "common/solver/taylor/integrator/initial_limit.h"

#include "common/solver/taylor/switches/switches.h"
#include <math.h>

#define LENGTH_MIN  0x1p-64  /* of the span; the step must still reach the window t > 0 */
#define STATE_MIN   0x1p-300 /* the derivatives of a quotient of smaller states may overflow */
#define MOTION_MIN  0x1p-42  /* relative; a difference such as 1 - x soon rounds to 0 */
#define RATIO_MAX   0.9      /* of consecutive changes that converge */
#define TAIL_FACTOR 10 /* 1 / (1 - RATIO_MAX): the sum of all further changes over the last one */

enum { VALUE, CHANGE, NOISE, RATIO }; /* rows of `approach`, for the last attempt */

static bool is_undefined_switch(const struct system_work *w, size_t index, size_t k)
{
    const struct monitor *m = &w->program.monitor[index];
    return m->is_in_signal && m->side != NULL && (w->undefined[index] & lane_bit(k)) != 0;
}

static bool has_undefined_signal(const struct program *p, size_t k)
{
    for (const struct function *f = p->signal; f < p->reset; f++)
        if (isnan(f->series[k]))
            return true;
    return false;
}

/* A divisor such as sqrt(t) has a value but no series. Its mark would demand a bridging step, which
 * cannot be shortened. Without a value, it does not limit the step. */
static void suspend_singular_marks(const struct system_work *w, size_t k)
{
    const struct program *p = &w->program;
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++) {
        double *series = m->argument.series + k;
        if (m->is_in_signal && graph_marks_zero(m->kind) && m->argument.terms == p->order &&
            *series == 0 && !isfinite(series[(size_t)(p->order - 1) * w->lanes]))
            *series = NAN;
    }
}

void initial_limit_prepare(struct system_work *w)
{
    FOR_LANES (k, w->at_start & w->live) {
        if (w->program.time[k] != w->lane[k].initial_time)
            w->at_start &= ~lane_bit(k);
        else if (has_undefined_signal(&w->program, k))
            suspend_singular_marks(w, k);
    }
}

void initial_limit_select(struct system_work *w)
{
    const struct program *p = &w->program;
    w->seeks_limit = 0;
    FOR_LANES (k, w->at_start & w->observed) {
        if (w->step[k] == 0)
            continue;
        w->seeks_limit |= has_undefined_signal(p, k) ? lane_bit(k) : 0;
        for (size_t i = 0; i < p->monitor_count; i++)
            w->seeks_limit |= is_undefined_switch(w, i, k) ? lane_bit(k) : 0;
    }
    /* The seeds of a long attempt would swamp the states of a short one. */
    w->exact &= ~w->seeks_limit;
}

static double *find_entry(const struct system_work *w, size_t function, size_t row, size_t k)
{
    return &row_of(w, w->approach, INITIAL_LIMIT_ROWS * function + row)[k];
}

/* Records the value of a function. Returns whether a shorter step would only lose digits, by
 * cancellation as in (1 - x)/t, or by underflow. */
static bool record_value(const struct system_work *w, size_t index, const struct function *f,
                         size_t k)
{
    double *value = find_entry(w, index, VALUE, k), *change = find_entry(w, index, CHANGE, k);
    double *noise = find_entry(w, index, NOISE, k), *ratio = find_entry(w, index, RATIO, k);
    if ((w->repeating & lane_bit(k)) == 0) {
        *value = *change = *noise = INFINITY;
        *ratio = 0;
    }
    const double old_change = *change, old_noise = *noise;
    *noise = 8 * UNIT_ROUNDOFF * (fabs(f->series[k]) + (f->noise != NULL ? f->noise[k] : 0));
    *change = fabs(f->series[k] - *value);
    *value = f->series[k];
    if (isfinite(*change) && *change > *noise + old_noise)
        *ratio = *change / old_change;
    bool is_exhausted = *noise > 2 * old_noise && *noise > *change;
    for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++) {
        const double state = fabs(w->program.state[d->state][k]);
        const double start = fabs(row_of(w, w->start, d->state)[k]);
        is_exhausted |= state > 0 && state < STATE_MIN && start == 0;
        /* A numerator that rests at 0 hides the noise of its divisor. */
        is_exhausted |= *value == 0 && state != start && fabs(state - start) < MOTION_MIN * start;
    }
    return is_exhausted && isfinite(old_change);
}

static bool has_gained_value(const struct system_work *w, size_t s, size_t k)
{
    const double start = row_of(w, w->dense, s * ((size_t)w->program.order + 1))[k];
    return isnan(start) && isfinite(w->program.signal[s].series[k]);
}

/* Records all functions that have gained a value. Returns whether the step must be shorter. */
static bool approach_limits(struct system_work *w, size_t k)
{
    const size_t signals = w->system->observers.signal_count;
    const double length = fabs(w->end_time[k] - w->start_time[k]);
    bool has_any = false, is_last = (w->bridging & lane_bit(k)) != 0 ||
                                    length <= LENGTH_MIN * w->span[k] ||
                                    length <= INSTANT_STEPS * step_min_length(w, k);
    for (size_t i = 0; i < w->program.monitor_count; i++) {
        const struct monitor *m = &w->program.monitor[i];
        if (!is_undefined_switch(w, i, k) || !isfinite(m->argument.series[k]))
            continue;
        has_any = true;
        is_last |= record_value(w, signals + i, &m->argument, k);
        if (sides_update_switch(w, m, k))
            sides_follow_change(w, lane_bit(k));
    }
    for (size_t s = 0; s < signals; s++)
        if (has_gained_value(w, s, k)) {
            has_any = true;
            is_last |= record_value(w, s, &w->program.signal[s], k);
        }
    return has_any && !is_last;
}

static void store_limit(struct system_work *w, size_t s, size_t k)
{
    const double tail = TAIL_FACTOR * (*find_entry(w, s, CHANGE, k) + *find_entry(w, s, NOISE, k));
    row_of(w, w->signal_end, s)[k] = *find_entry(w, s, VALUE, k);
    row_of(w, w->signal_end_error, s)[k] =
        *find_entry(w, s, RATIO, k) < RATIO_MAX ? tail : INFINITY;
    w->repeats_signal |= lane_bit(k);
}

uint32_t initial_limit_check(struct system_work *w)
{
    uint32_t too_long = 0;
    FOR_LANES (k, w->seeks_limit & w->observed)
        too_long |= approach_limits(w, k) ? lane_bit(k) : 0;
    FOR_LANES (k, w->seeks_limit & w->observed & ~too_long)
        for (size_t s = 0; s < w->system->observers.signal_count; s++)
            if (has_gained_value(w, s, k))
                store_limit(w, s, k);
    return too_long;
}
