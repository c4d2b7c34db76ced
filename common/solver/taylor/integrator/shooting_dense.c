/* Dense output of a block (shooting.h). */
#include "common/solver/taylor/integrator/shooting.h"

#include "common/base/extremes.h"
#include <math.h>
#include <string.h>

#define MIDDLE_ORDER    12     /* of the tangents over half a step, ... */
#define LOG_MIDDLE_TERM (-7.0) /* ... and log2 of the limit on their last term */

static bool reaches_observers(const struct shooting *s, const struct system_work *w, size_t k)
{
    return (s->node[k + 1].time - observers_next_time(w->observers)[0]) * s->node[k].unit >= 0;
}

/* The end of such a step may have to be found by rejections. */
static uint32_t find_undefined_signals(const struct system_work *wide)
{
    uint32_t lanes = 0;
    for (size_t i = 0; i < wide->system->observers.signal_count; i++)
        FOR_LANES (k, wide->program.signal[i].state == NO_INDEX ? wide->live : 0)
            lanes |= isfinite(wide->program.signal[i].series[k]) ? 0 : lane_bit(k);
    return lanes;
}

uint32_t shooting_prepare_dense(struct shooting *s, const struct system_work *w)
{
    struct system_work *wide = s->wide;
    s->observed = 0;
    FOR_LANES (k, wide->live)
        s->observed |= reaches_observers(s, w, k) ? lane_bit(k) : 0;
    if (s->observed == 0)
        return 0;
    FOR_LANES (k, wide->live) {
        wide->step[k] = 0.5 * s->node[k].step;
        wide->log_last_term[k] = LOG_MIDDLE_TERM;
    }
    const uint32_t shortened = shooting_propagate(s, MIDDLE_ORDER);
    memcpy(s->middle, wide->next_tangent, w->state_count * w->state_count * LANES * sizeof(double));
    FOR_LANES (k, wide->live) {
        wide->step[k] = s->node[k].step;
        wide->end_time[k] = s->node[k + 1].time;
    }
    return shortened | find_undefined_signals(wide);
}

/* Copies lane k of some rows to the first lane of narrow rows. */
static void copy_lane(double *narrow, const double *wide, size_t rows, size_t k)
{
    for (size_t i = 0; i < rows; i++)
        narrow[i * TAPE_NARROW_LANES] = wide[i * LANES + k];
}

static void raise_lane(double *narrow, const double *wide, size_t rows, size_t k)
{
    for (size_t i = 0; i < rows; i++, narrow += TAPE_NARROW_LANES)
        *narrow = find_greater(*narrow, wide[i * LANES + k]);
}

static void show_step(const struct shooting *s, struct system_work *w, size_t k)
{
    const struct system_work *wide = s->wide;
    const size_t signals = w->system->observers.signal_count;
    copy_lane(w->dense, wide->dense, signals * ((size_t)w->program.order + 1), k);
    copy_lane(w->dense_error, wide->dense_error, signals, k);
    copy_lane(w->signal_end, wide->signal_end, signals, k);
    copy_lane(w->signal_end_error, wide->signal_end_error, signals, k);
    raise_lane(w->observed_error, wide->step_error, w->state_count, k);
    raise_lane(w->signal_peak, wide->signal_peak, signals, k);
    w->start_time[0] = s->node[k].time;
    w->end_time[0] = s->node[k + 1].time;
    w->unreliable = wide->unreliable >> k & 1;
    dense_hand_over(w);
}

void shooting_show(struct shooting *s, struct system_work *w, size_t count)
{
    struct system_work *wide = s->wide;
    const uint32_t unreliable = w->unreliable;
    if (count == 0 || (s->observed & lane_bit(count - 1)) == 0)
        return;
    shooting_expand(s, count);
    tape_run_short(wide->program.tape, GRADIENT_TERMS - 1);
    wide->observed = s->observed & wide->live;
    memset(wide->signal_peak, 0, w->system->observers.signal_count * LANES * sizeof(double));
    wide->step_kernel->write_dense(wide);
    shooting_finish(s);
    wide->step_kernel->write_dense_errors(wide);
    w->observed = w->live;
    w->crosses = w->repeats_signal = w->coincides = 0;
    FOR_LANES (k, wide->observed)
        if (reaches_observers(s, w, k))
            show_step(s, w, k);
    w->unreliable = unreliable;
    wide->observed = 0;
}
