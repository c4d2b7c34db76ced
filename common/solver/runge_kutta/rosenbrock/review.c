/* See stepper.h. Every decision reads only the numbers of its own lane. */
#include "common/base/extremes.h"
#include "common/solver/runge_kutta/rosenbrock/stepper.h"

#define SHORTER_STEP 4 /* the excess that halves a step */

/* The modes are tested again after a discontinuity, after some steps, or after this share of the
 * span. */
#define TEST_SHARE    0x1p-4
#define FURTHER_TESTS 4 /* after a failure, so that the steps cannot grow back unnoticed */

#define DECLINE_REACH 1 /* see follow_pivots */
#define DECLINE_MAX   8 /* a steeper one shortens the step no further */

#define SEED_CURVATURE  0.1 /* see follow_seeds */
#define SEED_OWN_SHARE  0.5 /* of its rate; with a smaller share, a source feeds the state */
#define SEED_EXCESS_MAX 25

#define LAYER_STEPS      2
#define LAYER_STRICTNESS 8

#define HELD_RESOLUTIONS 4 /* see is_held_on_kink */

#define SUNK_SHARE   0.05     /* of a state's floor: see rises_by_itself */
#define SOURCE_SHARE 0.25     /* of the terms that sunk states contribute to a rate */
#define GROWTH_SHARE 0.25     /* of the growth of a state: a slower mode is not its cause */
#define LEAST_SHARE  0x1p-200 /* of the peak: a further decay would reach slow subnormal numbers */

/* Stiffness may begin only when a fast intermediate has formed, as in Robertson's reactions. A
 * point gets these steps, and this share of its span, to show it. */
#define PATIENT_STEPS 32
#define PATIENT_SHARE 0x1p-10

#define EXPLICIT_DECAY_TIMES 5.3 /* in one explicit step */
#define MULTISTEP_PATIENCE   2 /* explicit steps are shorter at the tight tolerances of BDF steps */
#define FORECAST_MAX     3   /* the remaining steps, over those so far; a transient suggests more */
#define DECAY_MEMORY     512 /* steps; a cell is far less stiff in its upstroke than at rest */
#define STEPS_PER_CHANGE 2   /* Radau steps, while a state changes by its own size */
#define STEPS_AT_TOLERANCE_1 2 /* for each Radau step; more by the fifth root of the tolerance */

/* The growth of a resolved mode in a step is wrong by 4e-5 if it is real, and otherwise by 2 %. */
static const struct rk_mode_limits mode_limits = {.real_reach = 1,
                                                  .complex_reach = 2,
                                                  .forgiven_reach = 6,

                                                  .test_interval = 16};

void rk_rosenbrock_start(struct rk_integrator *w, uint32_t lanes)
{
    struct rk_rosenbrock *x = w->steps;
    FOR_LANES (k, lanes)
        x->lane[k] = (struct rk_rosenbrock_lane){.tested_step = -INFINITY};
    for (size_t i = 0; i < w->program->states; i++)
        x->sunk[i] &= ~lanes;
}

/* After a discontinuity, the fast states relax to new values. A long step is accurate at its end,
 * but its dense output spreads this boundary layer over the whole step. */
static void check_layer(struct rk_integrator *w, size_t k)
{
    struct rk_rows *r = &w->rows;
    r->in_layer &= ~rk_lane_bit(k);
    if (rk_rosenbrock_get(w)->lane[k].smooth_steps >= LAYER_STEPS ||
        (r->checked & rk_lane_bit(k)) == 0)
        return;
    r->in_layer |= rk_lane_bit(k);
    r->measures.state_excess[k] *= LAYER_STRICTNESS;
}

/* ---- growing modes ---- */

static bool is_test_due(const struct rk_lane *l, const struct rk_rosenbrock_lane *own, double end,
                        double interval)
{
    return own->pending_tests > 0 || own->smooth_steps == 0 ||
           l->control.steps >= own->tested_step + interval ||
           fabs(end - own->tested_time) >= TEST_SHARE * fabs(l->horizon - l->initial_time) ||
           end == l->horizon;
}

/* An odd number of negative pivots proves that a real mode is unresolved. */
static bool has_fast_growth(const struct rk_integrator *w, size_t k, double reach)
{
    struct rosenbrock_step *step = rk_rosenbrock_get(w)->step;
    const double pivots = step->negative_pivots[k];
    return pivots > rk_rosenbrock_get(w)->lane[k].harmless_pivots &&
           (((int)pivots % 2 != 0 && step->least_pivot == 0) ||
            !rosenbrock_step_has_harmless_modes(step, k, reach, NULL));
}

/* A step divides its defect by the decay rates at its start. If one of them collapses within it, as
 * when friction breaks away or a titration passes its end point, the step follows a branch that no
 * longer exists, and its error does not show that. A pivot may therefore fall only to half
 * its value.
 *
 * The same excess makes the next step end soon after the zero of the pivot's secant. With a reach
 * below 2, it cannot pass the minimum of a parabola that has a zero, so a mode that is unstable
 * only briefly is seen too. */
static void follow_pivots(struct rk_integrator *w, size_t k)
{
    double *excess = &w->rows.measures.guard_excess[k];
    const double decline = find_lesser(rk_rosenbrock_get(w)->step->decline[k], DECLINE_MAX);
    const double ratio = (decline - 1) / DECLINE_REACH;
    *excess = find_greater(ratio * ratio, *excess);
}

/* A step knows only the Jacobian at its start, and loses its order if a rate of growth sets in
 * later. The error test misses that for a state that is small beside its atol. If such a state
 * multiplies by itself, even at a rate that is 0 or negative so far, it may therefore exceed its
 * linear extrapolation only by a small share. */
static void follow_seeds(struct rk_integrator *w, size_t k)
{
    struct rk_rows *r = &w->rows;
    const struct rosenbrock_step *step = rk_rosenbrock_get(w)->step;
    const struct iteration_pattern *p = &step->system->pattern;
    for (const struct iteration_row *row = p->row; row < p->row + w->program->states; row++) {
        const size_t place = row->state * r->lanes + k;
        const int entry = p->element[row->pivot].entry;
        const double size = fabs(r->state[COARSE][place]);
        if (size == 0 || size >= w->program->atol_scale[row->state] || entry == NO_ENTRY)
            continue;
        const double rate = step->initial_rate[place], change = fabs(r->length[k] * rate);
        const double own_rate =
            step->partial[(size_t)entry * r->lanes + k] * r->state[COARSE][place];
        const bool is_fed = fabs(rate - own_rate) > SEED_OWN_SHARE * fabs(rate);
        const double own = r->length[k] * step->partial[(size_t)entry * r->lanes + k] * size;
        if (is_fed && !(own > SEED_OWN_SHARE * change))
            continue;
        const double excess = (fabs(r->trial[place]) / (size + change) - 1) / SEED_CURVATURE;
        r->measures.guard_excess[k] =
            find_greater(find_lesser(excess, SEED_EXCESS_MAX), r->measures.guard_excess[k]);
    }
}

/* The pivots show real modes in every step. The full test finds oscillating modes too. It runs only
 * now and then, so the point is given up if earlier steps may have damped such a mode. */
bool rk_rosenbrock_check_modes(struct rk_integrator *w, size_t k,
                               const struct rk_mode_limits *limits)
{
    const struct rk_lane *l = &w->lane[k];
    struct rk_rosenbrock_lane *own = &rk_rosenbrock_get(w)->lane[k];
    struct rosenbrock_step *step = rk_rosenbrock_get(w)->step;
    if (has_fast_growth(w, k, limits->real_reach))
        return false;
    own->harmless_pivots = step->negative_pivots[k];
    if (!is_test_due(l, own, w->rows.end[k], limits->test_interval))
        return true;
    own->tested_step = l->control.steps;
    own->tested_time = w->rows.end[k];
    if (rosenbrock_step_has_harmless_modes(step, k, limits->complex_reach, NULL)) {
        own->pending_tests -= own->pending_tests > 0;
        return true;
    }
    own->pending_tests = FURTHER_TESTS;
    if (!rosenbrock_step_has_harmless_modes(step, k, limits->forgiven_reach, NULL))
        w->lane[k].obstacle = RK_UNRESOLVED_MODE;
    return false;
}

void rk_rosenbrock_check_trials(struct rk_integrator *w)
{
    struct rk_measures *m = &w->rows.measures;
    FOR_LANES (k, w->live) {
        check_layer(w, k);
        follow_pivots(w, k);
        if (!rk_has_local_control(w))
            follow_seeds(w, k);
        if (m->state_excess[k] <= 1 && m->guard_excess[k] <= 1 &&
            !rk_rosenbrock_check_modes(w, k, &mode_limits))
            m->guard_excess[k] = SHORTER_STEP;
    }
}

/* ---- relapses ---- */

/* Whether states that have not sunk supply the rate of this one. The Jacobian gives the rest. */
static bool has_source(const struct rk_integrator *w, size_t i, size_t k)
{
    const struct rk_rows *r = &w->rows;
    const struct rosenbrock_step *step = rk_rosenbrock_get(w)->step;
    const struct partials *jacobian = &step->system->jacobian;
    double source = step->initial_rate[i * r->lanes + k], size = 0;
    for (size_t e = jacobian->first[i]; e < jacobian->first[i + 1]; e++) {
        const size_t j = jacobian->entry[e].column;
        if ((rk_rosenbrock_get(w)->sunk[j] & rk_lane_bit(k)) == 0)
            continue;
        const double term = step->partial[e * r->lanes + k] * step->start.state[j * r->lanes + k];
        source -= term;
        size += fabs(term);
    }
    const double sign = copysign(1, r->trial[i * r->lanes + k]) * w->lane[k].direction;
    return sign * source >= SOURCE_SHARE * size;
}

static void clear_supplied_states(struct rk_integrator *w, size_t k)
{
    uint32_t *sunk = rk_rosenbrock_get(w)->sunk;
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (size_t i = 0; i < w->program->states; i++)
            if ((sunk[i] & rk_lane_bit(k)) != 0 && has_source(w, i, k)) {
                sunk[i] &= ~rk_lane_bit(k);
                has_changed = true;
            }
    }
}

/* Whether a sunk state is large enough to be examined. While the modes are tested anyway, that is
 * so as soon as it exceeds the tolerance of its peak. */
static bool has_emerged(const struct rk_integrator *w, size_t i, size_t k)
{
    const struct rk_rows *r = &w->rows;
    if ((rk_rosenbrock_get(w)->sunk[i] & rk_lane_bit(k)) == 0)
        return false;
    const bool is_tested = rk_rosenbrock_get(w)->lane[k].tested_time == r->end[k];
    const double share =
        find_lesser(is_tested ? r->scales.tolerance[k] : 1, r->scales.peak_share[k]);
    return fabs(r->trial[i * r->lanes + k]) > share * rk_find_peak(r, i, k) + r->scales.floor[k];
}

/* A state far below its floor has *sunk*, and may have no correct digits. That is harmless if a
 * source refills it, as for a gate that opens. If it multiplies by itself, alone or with other sunk
 * states, its error grows with it. Returns whether a state has emerged in that way. */
static bool rises_by_itself(struct rk_integrator *w, size_t k)
{
    const struct rk_rows *r = &w->rows;
    const struct rk_rosenbrock *x = w->steps;
    clear_supplied_states(w, k); /* this mostly spares the test of the modes */
    for (size_t i = 0, place = k; i < w->program->states; i++, place += r->lanes) {
        if (!has_emerged(w, i, k))
            continue;
        const double first = fabs(r->state[COARSE][place]), last = fabs(r->trial[place]);
        const double growth = 2 * (last - first) / (last + first) / r->cut[k] *
                              (x->step->start.length[k] / r->length[k]);
        if (growth > 0 &&
            !rosenbrock_step_has_harmless_modes(x->step, k, GROWTH_SHARE * growth, x->sunk))
            return true;
        x->sunk[i] &= ~rk_lane_bit(k);
    }
    return false;
}

/* Updates the sunk states, and the estimate of the Radau steps. Returns whether one has emerged. */
static bool follow_states(struct rk_integrator *w, size_t k, double steps)
{
    const struct rk_rows *r = &w->rows;
    double change = 0;
    bool is_any_emerged = false;
    for (size_t i = 0, place = k; i < w->program->states; i++, place += r->lanes) {
        const double x = r->state[COARSE][place], next = r->trial[place];
        const double peak = rk_find_peak(r, i, k), size = fabs(x) + w->program->atol_scale[i];
        const double floor = r->scales.peak_share[k] * peak + r->scales.floor[k];
        change = find_greater(fabs(next - x) / (find_greater(fabs(next), size) + floor), change);
        is_any_emerged |= has_emerged(w, i, k);
        rk_rosenbrock_get(w)->sunk[i] |= size < SUNK_SHARE * floor ? rk_lane_bit(k) : 0;
        if (fabs(next) < LEAST_SHARE * peak && next != 0)
            r->trial[place] = copysign(LEAST_SHARE * peak, next);
    }
    w->lane[k].control.taylor_steps += STEPS_PER_CHANGE * steps * change;
    return is_any_emerged;
}

/* ---- crossings ---- */

static double find_fastest_decay(const struct rk_integrator *w, size_t k)
{
    const struct rosenbrock_step *step = rk_rosenbrock_get(w)->step;
    const struct iteration_pattern *p = &step->system->pattern;
    double decay = 0;
    for (const struct iteration_row *r = p->row; r < p->row + w->program->states; r++) {
        const int entry = p->element[r->pivot].entry;
        if (entry != NO_ENTRY)
            decay = find_greater(
                -w->lane[k].direction * step->partial[(size_t)entry * step->lanes + k], decay);
    }
    return decay;
}

/* Two Euler steps take the fine solution to its own crossing and back (instant.c). If they were
 * unstable or inaccurate, that solution would be the worse one. Their errors add up over the
 * crossings, and must stay below the lag, which is the estimate of the error in time. */
void rk_rosenbrock_check_lag(struct rk_integrator *w, size_t k, double lag)
{
    struct rk_rosenbrock_lane *own = &rk_rosenbrock_get(w)->lane[k];
    const double share = lag > 0 ? lag / fabs(w->rows.length[k]) : 0;
    own->longest_lag = find_greater(lag, own->longest_lag);
    own->lag_error += share * lag;
    if (!(share <= sqrt(w->rows.scales.tolerance[k]) && own->lag_error <= own->longest_lag &&
          lag * find_fastest_decay(w, k) <= 1))
        w->lane[k].obstacle = RK_LONG_LAG;
}

/* A fast rate such as k max(u - x, 0) holds its own margin closer to 0 than the dense output
 * resolves. Both solutions would then leave the kink at a wrong time. A margin that is a state, as
 * in max(x, 0), has the accuracy of that state. */
static bool is_held_on_kink(const struct rk_integrator *w, size_t k)
{
    const struct rk_program *p = w->program;
    const struct rk_margins *m = &w->margins;
    for (size_t j = p->thresholds, n = 0; j < p->signal_margins; j++, n++) {
        const size_t place = j * w->rows.lanes + k;
        if ((m->sets[j].is_near & rk_lane_bit(k)) != 0 && !p->switches.jumps[n] &&
            p->model->graph.node[p->switches.margins.node[n]].op != NODE_STATE &&
            find_greater(m->upper[place], -m->lower[place]) <
                HELD_RESOLUTIONS * m->resolution[place])
            return true;
    }
    return false;
}

/* ---- costs ---- */

double rk_rosenbrock_count_decay_times(const struct rk_integrator *w, size_t k)
{
    const struct rk_rosenbrock_lane *own = &rk_rosenbrock_get(w)->lane[k];
    return own->decay_times + own->decay * fabs(w->lane[k].horizon - w->lane[k].time);
}

/* A point is given up if its remaining steps would cost more than the explicit steps that stability
 * demands for the whole span. It is also given up if its steps are far shorter than the changes of
 * its states explain, as when the rounding errors of fast reactions limit them. */
static void review_cost(struct rk_integrator *w, size_t k)
{
    struct rk_lane *l = &w->lane[k];
    const double decay_times =
        (w->choice->is_multistep ? MULTISTEP_PATIENCE : 1) * rk_rosenbrock_count_decay_times(w, k);
    const bool is_under_way = l->attempt.number == 1 && l->control.steps > PATIENT_STEPS &&
                              rk_find_covered_share(l) > PATIENT_SHARE;
    const double root = sqrt(sqrt(sqrt(w->rows.scales.tolerance[k]))); /* 3/16 stands for 1/5 */
    const double radau_steps = l->control.steps * root * sqrt(root) / STEPS_AT_TOLERANCE_1;
    const double forecast = find_lesser(1 / rk_find_covered_share(l) - 1, FORECAST_MAX);
    const double explicit_steps = forecast * l->control.steps * (w->stepper->stages / STAGE_RESULT);
    if (!w->choice->is_patient && is_under_way &&
        explicit_steps * EXPLICIT_DECAY_TIMES > decay_times)
        l->obstacle = RK_NOT_STIFF;
    else if (radau_steps >
             (w->choice->is_patient ? RK_FORCED_PATIENCE : 1) * l->control.taylor_steps)
        l->obstacle = RK_SHORT_STEPS;
}

void rk_rosenbrock_review_states(struct rk_integrator *w, size_t k, double steps)
{
    struct rk_rosenbrock_lane *own = &rk_rosenbrock_get(w)->lane[k];
    const double decay = find_fastest_decay(w, k);
    own->decay = find_greater(decay, own->decay * (1 - steps / DECAY_MEMORY));
    review_cost(w, k);
    if (follow_states(w, k, steps) && rises_by_itself(w, k))
        w->lane[k].obstacle = RK_RELAPSE;
    own->last_decay_times = decay * fabs(w->rows.end[k] - w->rows.start[k]);
    own->decay_times += steps * own->last_decay_times;
}

void rk_rosenbrock_review_step(struct rk_integrator *w, size_t k, bool is_accepted)
{
    const struct rk_rows *r = &w->rows;
    struct rk_rosenbrock_lane *own = &rk_rosenbrock_get(w)->lane[k];
    if (!is_accepted)
        return;
    rk_rosenbrock_review_states(w, k, 1);
    if ((r->checked & rk_lane_bit(k)) != 0 && own->last_decay_times > r->cut[k] &&
        is_held_on_kink(w, k))
        w->lane[k].obstacle = RK_LONG_LAG;
    rk_rosenbrock_add_signals(w, k);
    const bool is_cut = r->cut[k] < 1 || r->end[k] == w->lane[k].segment.end;
    own->smooth_steps = is_cut ? 0 : own->smooth_steps + 1;
}
