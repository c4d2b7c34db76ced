/* The recorders (recorder.h) of values at given times: single values, time series, stroboscopic
 * sections, and the end of the integration. */
#include "common/solver/reference/model/recorder.h"
#include <float.h>

#define PERIODS_MAX 1e9

static void take_sample(struct recorder *r)
{
    const struct measurement time = r->now.next;
    struct measurement x = recorder_read(r, time.error + fabs(time.value - r->flow->now.t));
    const int exponent = r->flow->exponent;
    if (r->timing->kind != OBSERVE_LNABS) {
        x = (struct measurement){ldexp(x.value, exponent), ldexp(x.error, exponent)};
    } else if (x.value != 0 && fabs(x.value) * DBL_EPSILON < FLOW_UNDERFLOW) {
        point_table_fail(r->flow->points, r->flow->point, "the solution underflows in GSL");
        x = (struct measurement){NAN, NAN};
    } else {
        x = (struct measurement){log(fabs(x.value)) + exponent * M_LN2, x.error / fabs(x.value)};
    }
    if (triggers_is_order_open(r->events))
        x.error = INFINITY;
    recorder_append(r, x);
    r->now.index++;
}

/* ---- a single value ---- */

static bool start_value(struct recorder *r)
{
    struct recording *s = &r->now;
    s->next = recorder_evaluate_constant(r, r->time);
    s->next.value *= r->flow->direction;
    s->to = s->next;
    return s->next.value + s->next.error >= r->flow->start;
}

static void sample_value(struct recorder *r)
{
    if (recorder_has_reached(r, r->now.next.value))
        take_sample(r);
}

const struct recorder_kind value_recorder = {.start = start_value, .arrive = sample_value};

/* ---- a time series ---- */

static bool accept_any_window(struct recorder *r)
{
    (void)r;
    return true;
}

static void sample_series(struct recorder *r)
{
    struct recording *s = &r->now;
    while (s->count < r->timing->length) {
        s->next = (struct measurement){r->flow->direction * s->times.value[s->count],
                                       s->times.error != NULL ? s->times.error[s->count] : 0};
        if (!recorder_has_reached(r, s->next.value))
            return;
        take_sample(r);
    }
}

const struct recorder_kind series_recorder = {.start = accept_any_window, .arrive = sample_series};

/* ---- a stroboscopic section, which includes both bounds of its window ---- */

/* Returns the periods from the initial time to a bound: an integer if the errors allow that. */
static double count_periods(const struct recorder *r, struct measurement bound)
{
    const struct measurement period = r->now.period;
    const double count = (bound.value - r->flow->start) / period.value;
    const double rounding = 0x1p-49 * (fabs(bound.value) + fabs(r->flow->start));
    const double error = (bound.error + count * period.error + rounding) / period.value;
    return fabs(count - round(count)) <= error ? round(count) : count;
}

static bool start_strobe(struct recorder *r)
{
    struct recording *s = &r->now;
    s->period = recorder_evaluate_constant(r, r->time);
    s->index = ceil(count_periods(r, s->from));
    s->opens_late = false;
    const double last = floor(count_periods(r, s->to));
    const bool is_valid = s->from.value < s->to.value && s->period.value > 0 && last < PERIODS_MAX;
    s->to.value = r->flow->start + last * s->period.value;
    return is_valid;
}

static void sample_strobe(struct recorder *r)
{
    struct recording *s = &r->now;
    for (;;) {
        s->next = (struct measurement){r->flow->start + s->index * s->period.value,
                                       s->index * s->period.error + r->flow->now.t_error};
        if (!recorder_has_reached(r, s->next.value))
            return;
        take_sample(r);
    }
}

const struct recorder_kind strobe_recorder = {.start = start_strobe, .arrive = sample_strobe};

/* ---- the end ---- */

static void sample_end(struct recorder *r)
{
    const struct measurement end = r->now.to;
    const double time_error =
        r->events->stops ? r->events->time_error : end.error + fabs(end.value - r->flow->now.t);
    recorder_append(r, recorder_read(r, time_error));
}

const struct recorder_kind end_recorder = {.start = accept_any_window, .close = sample_end};
