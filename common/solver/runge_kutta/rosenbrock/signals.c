/* Finds the signals that Rosenbrock steps cannot resolve; see stepper.h.
 *
 * The flux of a fast reaction is a small difference of large terms. It multiplies the error of the
 * dense output by the fast rate, and shorter steps hardly help. In each step, the signals are
 * therefore evaluated with and without the estimated error of the states. The change is compared
 * with the signal itself, both integrated over time, so that an initial transient cannot hide it.
 * The margins of events and of the switches in signals are treated alike. */
#include "common/solver/runge_kutta/rosenbrock/stepper.h"

#define AMPLIFICATION_MAX 4 /* local tolerances */

static size_t count_rows(const struct rk_program *p)
{
    return p->results - p->states + p->margins;
}

static bool has_signals(const struct rk_program *p)
{
    return p->results > p->states || p->thresholds > 0;
}

static bool is_watched(const struct rk_integrator *w, size_t row, size_t k)
{
    const struct rk_program *p = w->program;
    const size_t integrands = p->results - p->states;
    const bool is_tracked = (w->rows.tracked & rk_lane_bit(k)) != 0;
    if (row < integrands)
        return is_tracked && p->is_controlled[p->states + row];
    return row - integrands < p->thresholds ||
           (is_tracked && row - integrands >= p->signal_margins);
}

void rk_rosenbrock_start_signals(struct rk_integrator *w, size_t k)
{
    const struct rk_rosenbrock_signals *s = &rk_rosenbrock_get(w)->signals;
    for (size_t row = 0, place = k; row < count_rows(w->program); row++, place += w->rows.lanes)
        s->size[place] = s->error[place] = 0;
}

void rk_rosenbrock_probe_signals(struct rk_integrator *w, size_t parts)
{
    const struct rk_rosenbrock *x = w->steps;
    const struct code *code = w->program->signal_code;
    if (parts == PART_RATES || !has_signals(w->program))
        return;
    w->run(code, parts - PART_RATES, w->code_rows[COARSE], x->signals.plain, NULL);
    rosenbrock_step_correct_middle(x->step);
    w->run(code, parts - PART_RATES, w->code_rows[COARSE], x->signals.corrected, NULL);
}

void rk_rosenbrock_add_signals(struct rk_integrator *w, size_t k)
{
    const struct rk_rosenbrock_signals *s = &rk_rosenbrock_get(w)->signals;
    const double length = fabs(w->rows.end[k] - w->rows.start[k]);
    const size_t rows = has_signals(w->program) ? count_rows(w->program) : 0;
    for (size_t row = 0, place = k; row < rows; row++, place += w->rows.lanes) {
        const double change = fabs(s->plain[place] - s->corrected[place]);
        if (!is_watched(w, row, k) || !isfinite(change))
            continue;
        s->size[place] += length * fabs(s->corrected[place]);
        s->error[place] += length * change;
    }
}

void rk_rosenbrock_check_signals(struct rk_integrator *w, size_t k)
{
    const struct rk_rosenbrock_signals *s = &rk_rosenbrock_get(w)->signals;
    const double limit = AMPLIFICATION_MAX * w->rows.scales.tolerance[k];
    for (size_t row = 0, place = k; row < count_rows(w->program); row++, place += w->rows.lanes)
        if (s->error[place] > limit * s->size[place])
            w->lane[k].obstacle = RK_FAST_SIGNAL;
}
