/* The recorder (recorder.h) of first, last, count and section whose trigger is a peak. It follows
 * the whole span, because the window limits only the times of the peaks. */
#include "common/solver/reference/model/recorder.h"

static bool start_peaks(struct recorder *r)
{
    const struct flow *f = r->flow;
    struct recording *s = &r->now;
    const size_t last = f->hybrid->model->times.count - 1;
    const bool has_window = s->from.value < s->to.value;
    s->peak_window[0] = s->from;
    s->peak_window[1] = s->to;
    s->from = (struct measurement){f->start, 0};
    s->to.value = fmax(s->to.value, f->direction * s->times.value[last]);
    s->opens_late = s->closes_late = false;
    s->drop = recorder_evaluate_constant(r, r->drop);
    return has_window && s->drop.value >= 0;
}

static void record_peak(struct recorder *r, bool is_tie)
{
    struct recording *s = &r->now;
    const double time = s->best.value;
    for (int i = 0; i < 2; i++)
        s->is_undecided |= fabs(time - s->peak_window[i].value) <=
                           s->peak_window[i].error + flow_resolution(r->flow);
    if (time < s->peak_window[0].value || time > s->peak_window[1].value)
        return;
    if (r->timing->kind == OBSERVE_COUNT)
        s->result.value++;
    else if (r->timing->kind != OBSERVE_FIRST || s->count == 0)
        recorder_append(r, (struct measurement){s->top.value, is_tie ? INFINITY : s->top.error});
}

/* Steps end at all extrema. The time of the top is kept in `best`. */
static void follow_peaks(struct recorder *r)
{
    const struct flow *f = r->flow;
    struct recording *s = &r->now;
    const struct uncertain x = {f->guards.value[r->guard.index], f->guards.error[r->guard.index]};
    const unsigned news =
        zigzag_add(&s->zigzag, x, (struct uncertain){s->drop.value, s->drop.error},
                   x.error + s->zigzag.extreme.error);
    if (news & ZIGZAG_PEAK)
        record_peak(r, (news & ZIGZAG_TIE) != 0);
    if (news & ZIGZAG_TOP) {
        s->best.value = f->now.t;
        s->top = recorder_read(r, flow_instant(f));
    }
    s->is_undecided |= (news & ZIGZAG_DOUBT) != 0 && f->now.t >= s->peak_window[0].value;
    if (r->timing->kind == OBSERVE_FIRST && s->count > 0 && !s->zigzag.is_weak)
        recorder_finish(r);
}

static void close_peaks(struct recorder *r)
{
    r->now.is_undecided |= zigzag_is_undecided(&r->now.zigzag);
}

const struct recorder_kind peak_recorder = {
    .start = start_peaks, .arrive = follow_peaks, .depart = follow_peaks, .close = close_peaks};
