/* The recorders (recorder.h) of maxima, minima and means. */
#include "common/solver/reference/model/recorder.h"

/* An unresolved step with a larger share of an integral indicates a pole. */
#define POLE_SHARE 1e-4

static bool is_step_resolved(const struct recorder *r)
{
    return r->flow->now.t - r->now.step_start > flow_resolution(r->flow);
}

/* ---- extrema ----
 *
 * A minimum is the maximum of the negated function. A value that lasts no time, such as one between
 * two resets, does not count, but the error covers it. */

static bool wants_signal(const struct recorder *r)
{
    return r->flow->hybrid->model->observable[r->index].kind == OBSERVE_VALUE_AT;
}

static struct measurement read_height(const struct recorder *r)
{
    const struct guard_values *g = &r->flow->guards;
    return (struct measurement){r->guard.sign * g->value[r->guard.index], g->error[r->guard.index]};
}

static struct measurement read_signal(struct recorder *r)
{
    return wants_signal(r) ? recorder_read(r, flow_instant(r->flow)) : (struct measurement){0, 0};
}

/* If two heights agree within their errors, the error of the signal covers both times. */
static void add_candidate(struct recording *s, struct measurement height, struct measurement signal)
{
    const bool is_tie = fabs(height.value - s->best.value) <= height.error + s->best.error;
    const double spread =
        fabs(signal.value - s->result.value) + fmax(signal.error, s->result.error);
    if (height.value > s->best.value || isnan(height.value)) {
        s->best = height;
        s->result = signal;
    }
    if (is_tie)
        s->result.error = spread;
}

static void raise_bound(struct recorder *r)
{
    const struct measurement height = read_height(r);
    r->now.bound = fmax(r->now.bound, height.value + height.error);
}

/* At a bound of the window, the function as it was written may be on either side of a jump. */
static void cover_window_bound(struct recorder *r, double time_error)
{
    if (wants_signal(r))
        return;
    const struct measurement x = recorder_read(r, time_error);
    r->now.bound = fmax(r->now.bound, r->guard.sign * x.value + x.error);
}

static bool start_extremum(struct recorder *r)
{
    r->now.best.value = r->now.bound = -INFINITY;
    return r->now.from.value < r->now.to.value;
}

static void arrive_extremum(struct recorder *r)
{
    raise_bound(r);
    if (r->flow->now.t == r->flow->start)
        cover_window_bound(r, r->flow->now.t_error);
    if (!is_step_resolved(r))
        return;
    add_candidate(&r->now, r->now.departure, r->now.departure_signal);
    add_candidate(&r->now, read_height(r), read_signal(r));
}

static void note_extremum_events(struct recorder *r)
{
    raise_bound(r);
    if (r->events->fired == 0 ? r->flow->now.t == r->flow->start : r->events->stops) {
        /* The initial state before a reset, or the final state after one. */
        add_candidate(&r->now, read_height(r), read_signal(r));
    }
}

static void depart_extremum(struct recorder *r)
{
    raise_bound(r);
    r->now.departure = read_height(r);
    r->now.departure_signal = read_signal(r);
}

static void close_extremum(struct recorder *r)
{
    const struct recording *s = &r->now;
    cover_window_bound(r, r->events->stops ? r->events->time_error
                                           : s->to.error + flow_instant(r->flow));
    const struct measurement extremum = {r->guard.sign * s->best.value, s->bound - s->best.value};
    recorder_append(r, wants_signal(r) ? s->result : extremum);
}

const struct recorder_kind extremum_recorder = {
    start_extremum, arrive_extremum, note_extremum_events, depart_extremum, close_extremum};

/* ---- means, whose integrals are components of the flow ---- */

static void arrive_mean(struct recorder *r)
{
    const double integral = r->flow->now.y[r->flow->hybrid->integral[r->index]];
    if (!is_step_resolved(r) && r->now.step_start != r->flow->start) /* v == 0 may hold there */
        r->now.bound = fmax(r->now.bound, fabs(integral - r->now.departure.value));
}

static void depart_mean(struct recorder *r)
{
    const size_t i = r->flow->hybrid->integral[r->index];
    if (r->flow->is_paused[i] && r->timing->moment > 0) {
        const double first = recorder_read(r, 0).value;
        r->flow->origin[r->index] = isfinite(first) ? first : 0;
    }
    r->flow->is_paused[i] = false;
    r->now.departure.value = r->flow->now.y[i];
}

static void close_mean(struct recorder *r)
{
    struct flow *f = r->flow;
    const struct recording *s = &r->now;
    const size_t i = f->hybrid->integral[r->index];
    const double length = f->now.t - s->from.value;
    const double time_error = r->events->stops ? r->events->time_error : s->to.error;
    f->is_paused[i] = true;
    if (s->bound > POLE_SHARE * f->amplitude[i]) {
        point_table_fail(f->points, f->point,
                         "a time average diverges, because the averaged expression has a pole");
        recorder_abandon(r);
    } else if (length > flow_resolution(f)) {
        const double mean = f->direction * f->now.y[i] / length;
        const double shift = (fabs(mean) + fabs(f->rate[i])) * (s->from.error + time_error);
        recorder_append(r, (struct measurement){mean, (f->now.error[i] + shift) / length});
    } else {
        recorder_append(r, (struct measurement){
                               r->timing->moment > 0 ? 0 : recorder_read(r, 0).value, INFINITY});
    }
}

const struct recorder_kind mean_recorder = {
    .arrive = arrive_mean, .depart = depart_mean, .close = close_mean};
