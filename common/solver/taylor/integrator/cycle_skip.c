/* Moves a lane past the repetitions of a limit cycle. See cycle.h. */
#include "common/solver/taylor/integrator/cycle.h"

#include "common/base/extremes.h"

#define MOVE_SHARE 0.0625 /* e in move_lane */

/* Adds turns to an angle. Returns the error of that. */
static double turn_state(struct system_work *w, size_t k, size_t i, double turns)
{
    const struct uncertain period = cycle_read_period(w, k, i);
    const double shift = turns * period.value, state = w->program.state[i][k] += shift;
    row_of(w, w->peak, i)[k] = find_greater(row_of(w, w->peak, i)[k], fabs(state));
    return turns != 0 ? fabs(turns) * period.error + UNIT_ROUNDOFF * (fabs(shift) + fabs(state))
                      : 0;
}

/* Moves the lane ahead by whole cycles, from the end of its trial. Returns the error of the time
 * that has been skipped.
 *
 * The errors of the move are added to the tangents by (a + b)^2 <= (1 + e) a^2 + (1 + 1 / e) b^2.
 * As ordinary local errors they would be multiplied by the root of the number of steps. */
static double move_lane(struct system_work *w, size_t k, double count, double error_factor)
{
    struct cycle_lane *c = &w->cycle[k];
    const struct uncertain length = cycle_find_length(c);
    c->index += count * cycle_count_periods(c);
    const double time = cycle_find_time(c, c->index);
    const double drift = fabs(time - w->program.time[k] - count * length.value) +
                         count * (length.error + 2 * UNIT_ROUNDOFF * fabs(length.value));
    const double old_weight = error_factor * sqrt(1 + MOVE_SHARE);
    const double new_weight = sqrt((1 + 1 / MOVE_SHARE) / w->steps[k]);
    w->time_error[k] = 0;
    w->crossing_kernel->fix_time(w, lane_bit(k));
    w->crossing_kernel->begin_jump(w, lane_bit(k)); /* so that the switches find their sides */
    for (size_t i = 0; i < w->state_count; i++) {
        const double error = turn_state(w, k, i, count * c->turns[i]);
        row_of(w, w->local, i)[k] = new_weight * (error + fabs(rate_of(w, i, k)) * drift);
        for (size_t m = 0; c->is_reliable && m < w->error_tangents; m++)
            tangent_of(w, m, i)[k] = old_weight * c->errors.start[m][i];
    }
    w->program.time[k] = time;
    return drift;
}

/* Makes the start of the trial the only sample, one cycle before the lane's new time. */
static void restart_samples(struct system_work *w, size_t k, const struct cycle_verdict *v)
{
    struct cycle_lane *c = &w->cycle[k];
    struct cycle_sample *s = &c->sample[0];
    *s = c->first;
    s->index = c->index - cycle_count_periods(c);
    s->time = cycle_find_time(c, s->index);
    s->growth_exponent += v->count * v->growth[0].value / M_LN2;
    if (count_growth_tangents(w) == 2)
        s->log_area += v->count * (v->growth[0].value + v->growth[1].value);
    for (size_t i = 0; i < w->state_count; i++)
        s->state[i] += v->count * c->turns[i] * cycle_read_period(w, k, i).value;
    c->sample_count = 1;
    c->stride = cycle_count_periods(c);
    c->patience = 0;
}

bool cycle_skip_repetitions(struct system_work *w, size_t k, const struct cycle_verdict *v)
{
    const double length = fabs(cycle_find_length(&w->cycle[k]).value);
    const double drift = move_lane(w, k, v->count, v->error_factor);
    struct cycle_skip skip = {.count = v->count,
                              .end = w->program.time[k],
                              .time_error = drift + v->count * v->time_error};
    for (size_t m = 0; m < count_growth_tangents(w); m++) {
        skip.exponent[m] =
            (struct uncertain){v->growth[m].value / length, v->growth[m].error / length};
        row_of(w, w->growth_exponent, m)[k] += v->count * v->growth[m].value / M_LN2;
    }
    restart_samples(w, k, v);
    return observers_skip_cycles(w->observers, k, &skip);
}
