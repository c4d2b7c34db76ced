/* A switching function *grazes* its level if it turns back within its error of it. The exact
 * solution may then spend a moment on the other side. That moment gets a step of its own, whose
 * errors include the jumps of the rates and of the signals. At a kink, they include the difference
 * between its branches at the depth that the exact solution may reach. */
#include "common/base/extremes.h"
#include "common/solver/taylor/margin.h"
#include "common/solver/taylor/step/displacement.h"
#include "common/solver/taylor/switches/cutoff.h"
#include "common/solver/taylor/switches/switches.h"

#include <math.h>

#define WIDTH_MAX       0.25    /* of the natural step: a flatter function rests on its level */
#define SAME_SLOPE      0x1p-40 /* relative, for two functions that are proportional */
#define PUSH_SHARE_MIN  0x1p-10 /* of the error of a function: a weaker push decides nothing */
#define KINK_GROWTH_MAX 2 /* e-folds beyond a kink: with more, the solution may never return */

/* Whether the kink lies under a root on its present side, as in sqrt(max(x, 0)) for x > 0. The mark
 * of that root then decides how the level is reached. */
static bool is_under_root(const struct system_work *w, const struct margin *margin, size_t k)
{
    const struct program *p = &w->program;
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++) {
        const double *c = m->argument.series + k;
        if (m->kind == GRAPH_FALL && m->argument.terms > 2 && c[0] > 0 &&
            fabs(c[w->lanes] / c[0] * margin->c[0] - margin->c[1]) <
                SAME_SLOPE * fabs(margin->c[1]))
            return true;
    }
    return false;
}

/* A shallow crossing of a kink counts too, because it is too brief to show in the tangents. */
double grazing_find_end(struct system_work *w, size_t index, const struct margin *m, double error,
                        size_t k)
{
    const struct monitor *monitor = &w->program.monitor[index];
    const double turn =
        (w->in_passage & lane_bit(k)) == 0 ? margin_find_minimum(m, error, w->step[k]) : -1;
    if (turn < 0 || margin_value(m, turn) < -(monitor->is_continuous ? error : m->noise))
        return -1;
    if (monitor->is_continuous && is_under_root(w, m, k))
        return -1;
    const double width = sqrt(2 * error / margin_curvature(m, turn));
    if (!(width < WIDTH_MAX * find_greater(w->natural_step[k], 1)))
        return -1;
    if (turn > 2 * width)
        return turn - width;
    if (monitor->is_continuous &&
        fabs(margin_value(m, turn)) > 2 * displacement_find_error(w, &monitor->argument, k))
        return -1;
    w->grazing[index] |= lane_bit(k);
    return w->step[k] > turn + 2 * width ? turn + width : -1;
}

static double find_other_side(const struct monitor *m, size_t k)
{
    if (m->kind == GRAPH_SIGN)
        return m->side[k] != 0 ? -m->side[k] : -1;
    return m->side[k] + (m->argument.series[k] - m->side[k] > 0.5 ? 1 : -1);
}

/* Returns how far jumps of the rates would move g within the step, to second order. */
static double find_push(const struct system_work *w, const struct function *g, double *jump,
                        size_t k)
{
    const double h = w->end_time[k] - w->start_time[k];
    double sum = 0;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++) {
        const double second = function_differentiate(w, &w->program.rhs[d->state], jump, k);
        sum += d->value[k] * h * (row_of(w, jump, d->state)[k] + h / 2 * second);
    }
    return sum;
}

/* The values are the rates, the signals, and the sides of the events. */
static double read_value(const struct system_work *w, size_t i, size_t k)
{
    const size_t functions = w->state_count + w->system->observers.signal_count;
    if (i >= functions)
        return sides_find(w, &w->program.monitor[i - functions], k);
    return i < w->state_count ? rate_of(w, i, k) : w->program.rhs[i].series[k];
}

/* Sets other_value, with a switch on another side. The switches whose arguments jump then follow.
 */
static void read_other_side(struct system_work *w, size_t index, double side, size_t count,
                            size_t k)
{
    const struct program *p = &w->program;
    for (size_t i = index; i < p->monitor_count; i++) {
        row_of(w, w->saved_side, i)[k] = p->monitor[i].side != NULL ? p->monitor[i].side[k] : 0;
        row_of(w, w->old_argument, i)[k] = p->monitor[i].argument.series[k];
    }
    sides_evaluate(w, &p->monitor[index], lane_bit(k), side);
    for (size_t i = index + 1; i < p->monitor_count; i++) {
        const struct monitor *m = &p->monitor[i];
        if (m->side != NULL && m->held == NULL &&
            m->argument.series[k] != row_of(w, w->old_argument, i)[k] &&
            sides_update_switch(w, m, k))
            tape_run_start(p->tape);
    }
    for (size_t i = 0; i < count; i++)
        row_of(w, w->other_value, i)[k] = read_value(w, i, k);
    for (size_t i = index; i < p->monitor_count; i++)
        if (p->monitor[i].side != NULL)
            p->monitor[i].side[k] = row_of(w, w->saved_side, i)[k];
    tape_run_start(p->tape);
}

/* Whether the other branch of a surface leads back to the present side, just before and just
 * beyond its level. The exact solution can then at most slide along it for a moment. */
static bool leads_back(const struct system_work *w, const struct monitor *m, size_t k)
{
    const struct function *g = &m->argument;
    const double side = m->side[k], depth = displacement_find_resolution(w, g, k);
    bool returns = m->held != NULL;
    for (int sign = -1; returns && sign <= 1; sign += 2) {
        const struct displacement moved = displacement_apply(w, g, sign * depth, k);
        sides_evaluate(w, m, lane_bit(k), -side);
        tape_run_second(w->program.tape);
        returns = side * g->series[w->lanes + k] / fabs(w->program.unit[k]) * w->span[k] > depth;
        sides_evaluate(w, m, lane_bit(k), side);
        displacement_undo(w, moved);
        tape_run_second(w->program.tape);
    }
    return returns;
}

/* The step covers at least half of the moment. If the jump would carry the solution further across,
 * or decides an event, no small error describes its effect. */
static void add_jumps(struct system_work *w, size_t index, double other, size_t k)
{
    const struct monitor *m = &w->program.monitor[index];
    const size_t n = w->state_count, functions = n + w->system->observers.signal_count;
    const size_t count = functions + w->system->model->event_count;
    const double side = m->side[k];
    const bool returns = leads_back(w, m, k);
    read_other_side(w, index, other, count, k);
    w->lane[k].has_grazed |= (w->unreliable & lane_bit(k)) == 0;
    for (size_t i = 0; i < count; i++) {
        double *jump = &row_of(w, w->other_value, i)[k];
        const double own = read_value(w, i, k);
        *jump = isfinite(*jump) && !isnan(own) ? *jump - own : 0; /* a root ends at the level */
        if (returns && m->argument.partial_count == 1 && m->argument.partial->state == i)
            continue; /* it stays within its error of the level */
        if (i < n)
            row_of(w, w->local, i)[k] += 2 * fabs(*jump * (w->end_time[k] - w->start_time[k]));
        else if (i < functions)
            row_of(w, w->dense_error, i - n)[k] += 2 * fabs(*jump);
        else if (*jump != 0)
            reliability_doubt_step(w, lane_bit(k), CAUSE_GRAZED_JUMP);
    }
    const double level = m->kind == GRAPH_SIGN ? 0 : find_greater(side, other);
    const double push = find_push(w, &m->argument, w->other_value, k) * copysign(1, other - side);
    const double distance =
        find_greater(fabs(m->argument.series[k] - level),
                     PUSH_SHARE_MIN * displacement_find_error(w, &m->argument, k));
    if (push > distance && !returns && !cutoff_is_guard(w, m, k))
        reliability_doubt_step(w, lane_bit(k), CAUSE_GRAZED_JUMP);
}

/* Sets other_value to the differences between the branches of a kink, at a depth beyond it. The
 * least accurate state is moved there, because a branch such as g^1.5 has no value on this side. */
static void compare_branches(struct system_work *w, size_t index, double depth, size_t k)
{
    const struct monitor *m = &w->program.monitor[index];
    const struct function *g = &m->argument;
    const size_t count = w->state_count + w->system->observers.signal_count;
    const double other = find_other_side(m, k);
    const double level = m->kind == GRAPH_SIGN ? 0 : find_greater(m->side[k], other);
    const double target = level + copysign(depth, other - m->side[k]);
    const struct displacement moved = displacement_apply(w, g, target, k);
    read_other_side(w, index, other, count, k);
    for (size_t i = 0; i < count; i++) {
        const double difference = row_of(w, w->other_value, i)[k] - read_value(w, i, k);
        row_of(w, w->other_value, i)[k] = isfinite(difference) ? difference : 0;
    }
    displacement_undo(w, moved);
}

/* A stiff branch acts only until it has brought the solution back to the level. The states that it
 * pushes back share their errors rather than add them, as in a peak detector. */
static void add_kink(struct system_work *w, size_t index, size_t k)
{
    const struct monitor *m = &w->program.monitor[index];
    const struct function *g = &m->argument;
    const double depth = displacement_find_error(w, g, k),
                 moment = 2 * (w->end_time[k] - w->start_time[k]);
    const double outward = copysign(1, find_other_side(m, k) - m->side[k]);
    compare_branches(w, index, depth, k);
    const double growth =
        outward * moment * function_differentiate(w, g, w->other_value, k) / depth;
    const double duration = moment / find_greater(fabs(growth), 1);
    double own_growth = 0;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++) {
        const double *diagonal = w->program.rhs[d->state].diagonal;
        double *rate = &row_of(w, w->other_value, d->state)[k];
        own_growth += diagonal != NULL ? moment * diagonal[k] : 0;
        if (outward * d->value[k] * *rate * duration < 0)
            *rate =
                find_greater(fabs(*rate) - row_of(w, w->error, d->state)[k] / fabs(duration), 0);
    }
    for (size_t i = 0; i < w->state_count; i++)
        row_of(w, w->local, i)[k] += fabs(duration * row_of(w, w->other_value, i)[k]);
    for (size_t i = 0; i < w->system->observers.signal_count; i++)
        row_of(w, w->dense_error, i)[k] +=
            2 * fabs(row_of(w, w->other_value, w->state_count + i)[k]);
    if (growth > KINK_GROWTH_MAX * (1 + fabs(own_growth)))
        reliability_doubt_step(w, lane_bit(k), CAUSE_GRAZED_JUMP);
}

void grazing_add_errors(struct system_work *w, uint32_t accepted)
{
    for (size_t i = 0; i < w->program.monitor_count; i++) {
        FOR_LANES (k, w->grazing[i] & accepted) {
            const struct monitor *m = &w->program.monitor[i];
            if (m->is_continuous) {
                add_kink(w, i, k);
                continue;
            }
            cutoff_check_escape(w, m, k);
            add_jumps(w, i, find_other_side(m, k), k);
            if (m->kind == GRAPH_SIGN && m->side[k] == 0) /* it has settled exactly on the level */
                add_jumps(w, i, 1, k);
        }
        w->grazing[i] = 0;
    }
}
