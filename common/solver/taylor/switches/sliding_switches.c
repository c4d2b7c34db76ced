/* Finds the switches whose side is arbitrary because the solution slides along their level. For
 * example, v^3 - c^3 stays 0 while sign(v - c) holds the solution. Filippov's convention needs the
 * jumps of both switches, but sliding.c has only that of the latter. The side of a redundant
 * surface (redundancy.c) is arbitrary too. Whatever depends on such a side gets an infinite error.
 */
#include "common/solver/taylor/switches/normals.h"
#include "common/solver/taylor/switches/switches.h"

#include <math.h>

#define NEAR_LEVEL      0x1p-12 /* relative to the states; a more distant switch is not examined */
#define CANCELLATION    0x1p-46 /* a sum that is so much smaller than its terms is 0 */
#define PROBE_DISTANCE  0x1p-10 /* from a surface, relative to the states */
#define RESIDUAL_FACTOR 4       /* allows for the cube root of a surface's residual */
#define WEIGHT_NOISE    0x1p-30 /* a smaller distance of a weight from 0 or 1 is a rounding error */
#define STEP_SHARE      0.0625  /* of the natural step: the gradients hardly change within it */

static double read_noise(const struct function *f, size_t k)
{
    return f->noise != NULL ? f->noise[k] : 0;
}

/* ---- which switches rest on their levels ---- */

static bool is_near_level(const struct system_work *w, const struct function *g, size_t k)
{
    double size = 0;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        size += fabs(d->value[k]) * row_of(w, w->peak, d->state)[k];
    return !(fabs(g->series[k]) > NEAR_LEVEL * size);
}

static bool is_constrained(const struct system_work *w, const struct function *g, size_t k)
{
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++)
        if (surfaces_constrain(w, d->state, k))
            return true;
    return false;
}

static double bound_series(const struct system_work *w, const struct function *f, size_t k,
                           double step)
{
    double sum = 0;
    for (size_t order = (size_t)f->terms; order-- > 0;)
        sum = sum * step + fabs(f->series[order * w->lanes + k]);
    return sum;
}

/* Whether a function is a combination of the residuals of the surfaces that hold the lane. One
 * without a finite gradient may be. */
static bool rests_on_level(const struct system_work *w, const struct function *g, size_t k)
{
    struct normals n;
    double coefficient[SURFACES_MAX];
    normals_find(&n, &w->program, k, false);
    if (!normals_express(&n, g, coefficient))
        return false;
    const double step = STEP_SHARE * w->natural_step[k];
    double size = read_noise(g, k), residual = 0;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++) {
        const double *state = w->program.state[d->state] + k;
        size += fabs(d->value[k]) * (fabs(state[0]) + fabs(state[w->lanes]) * step);
    }
    for (size_t i = 0; i < n.count; i++) {
        const struct function *own = &n.surface[i]->argument;
        residual += fabs(coefficient[i]) *
                    (bound_series(w, own, k, step) + UNIT_ROUNDOFF * read_noise(own, k));
    }
    return !(bound_series(w, g, k, step) > RESIDUAL_FACTOR * residual + CANCELLATION * size);
}

static bool may_jump(const struct monitor *m)
{
    return m->kind == GRAPH_SIGN && m->event == NO_INDEX && m->argument.partial_count > 0;
}

static bool has_arbitrary_side(const struct system_work *w, const struct monitor *m, size_t k)
{
    const struct function *g = &m->argument;
    return !is_held(m, k) && is_near_level(w, g, k) && w->step[k] > 0 && is_constrained(w, g, k) &&
           rests_on_level(w, g, k);
}

void sliding_switches_find(struct system_work *w)
{
    const uint32_t lanes = w->live & ~(w->bridging | w->standing | w->unreliable | w->untracked);
    for (size_t i = 0; w->program.surface_count > 0 && i < w->program.monitor_count; i++) {
        const struct monitor *m = &w->program.monitor[i];
        const bool is_only_surface = m->held != NULL && w->program.surface_count == 1;
        w->arbitrary[i] = w->doubtful[i] = 0;
        FOR_LANES (k, may_jump(m) && !is_only_surface ? lanes : 0)
            w->arbitrary[i] |= has_arbitrary_side(w, m, k) ? lane_bit(k) : 0;
    }
}

/* ---- what depends on their sides ---- */

struct estimate {
    double value, error;
};

static struct estimate make_estimate(const struct system_work *w, const struct function *f,
                                     double value, size_t k)
{
    double error = CANCELLATION * (fabs(value) + read_noise(f, k));
    for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++)
        error +=
            RESIDUAL_FACTOR * fabs(d->value[k]) *
            (row_of(w, w->error, d->state)[k] + CANCELLATION * row_of(w, w->peak, d->state)[k]);
    return (struct estimate){value, error};
}

/* The quantities are the rates, the signals, the arguments of the monitors, and their pushes. */
size_t sliding_switches_count_quantities(const struct system_work *w)
{
    const struct program *p = &w->program;
    return w->state_count + w->system->observers.signal_count + 2 * p->monitor_count;
}

static struct estimate read_quantity(const struct system_work *w, size_t index, size_t k)
{
    const struct program *p = &w->program;
    const size_t functions = w->state_count + w->system->observers.signal_count;
    if (index < functions) {
        const struct function *f = &p->rhs[index];
        return make_estimate(w, f, index < w->state_count ? rate_of(w, index, k) : f->series[k], k);
    }
    const struct monitor *m = &p->monitor[(index - functions) % p->monitor_count];
    if (index < functions + p->monitor_count)
        return m->side != NULL && !is_piecewise_constant(m)
                   ? make_estimate(w, &m->argument, m->argument.series[k], k)
                   : (struct estimate){0};
    return m->is_weight && is_held(m, k)
               ? (struct estimate){m->push[k], CANCELLATION * fabs(m->push[k])}
               : (struct estimate){0};
}

/* Whether the jump of `m` also pushes the solution toward a surface. This usual case is harmless,
 * and needs no test by sliding_range.c. `change` is the change of the surface's weight from the
 * lower side of `m` to a higher one. */
static bool assists(const struct system_work *w, const struct monitor *m,
                    const struct monitor *weight, double change, size_t k)
{
    struct normals n;
    double coefficient[SURFACES_MAX];
    normals_find(&n, &w->program, k, false);
    if (m->held == NULL || !normals_express(&n, &m->argument, coefficient))
        return false;
    for (size_t i = 0; i < n.count; i++)
        if (n.surface[i] == weight - 1)
            return coefficient[i] * change < 0;
    return false;
}

/* Marks what is affected if a quantity differs from that on the lower side of `m`. */
static void compare_quantity(struct system_work *w, const struct monitor *m, size_t index, size_t k)
{
    const struct estimate now = read_quantity(w, index, k);
    const double change = now.value - row_of(w, w->other_value, index)[k];
    if (!(fabs(change) > now.error + row_of(w, w->other_error, index)[k]))
        return;
    const struct program *p = &w->program;
    const size_t functions = w->state_count + w->system->observers.signal_count;
    if (index < w->state_count) {
        undecided_mark(w, index, k, CAUSE_SLIDING);
    } else if (index < functions) {
        row_of(w, w->dense_error, index - w->state_count)[k] = INFINITY;
        observers_explain_signals(w->observers, k, CAUSE_SLIDING);
    } else {
        const size_t other = (index - functions) % p->monitor_count;
        const bool is_push = index >= functions + p->monitor_count;
        if (!p->monitor[other].is_weight)
            reliability_doubt_step(w, lane_bit(k), CAUSE_SLIDING);
        else if (is_push || !assists(w, m, &p->monitor[other], change, k))
            w->doubtful[other - 1] |= lane_bit(k);
    }
}

/* Evaluates the tape with the surfaces that hold the lane on the sides of their arguments, or
 * else on their levels. */
static void evaluate_held(const struct system_work *w, size_t k, bool is_off_level)
{
    const struct program *p = &w->program;
    tape_run_start(p->tape);
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++)
        if (is_held(m, k) && !m->is_weight)
            m->side[k] = is_off_level ? sides_find(w, m, k) : 0;
    tape_run_start(p->tape);
}

/* Whether a function changes its sign across the surfaces that hold the lane. */
static bool changes_sign(const struct system_work *w, const struct function *g, size_t k)
{
    bool changes = false;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++) {
        double *state = &w->program.state[d->state][k], value[2] = {0, 0};
        const double old = *state, peak = row_of(w, w->peak, d->state)[k];
        for (int i = 0; i < 2 && surfaces_constrain(w, d->state, k); i++) {
            *state = old + (i == 0 ? -PROBE_DISTANCE : PROBE_DISTANCE) * (peak > 0 ? peak : 1);
            evaluate_held(w, k, true);
            value[i] = g->series[k];
        }
        *state = old;
        changes |= value[0] * value[1] < 0;
    }
    evaluate_held(w, k, false);
    return changes;
}

/* An argument that is exactly 0 has a definite side if it only touches 0, as in abs(v) > 0 (see
 * settle_on_level in crossing.c). A signal also takes a product with a free state literally, as in
 * x v > 0. */
static bool has_definite_side(const struct system_work *w, const struct monitor *m, size_t k)
{
    const struct function *g = &m->argument;
    bool has_gradient = false, has_free_state = false;
    if (g->series[k] != 0)
        return false;
    for (const struct partial *d = g->partial; d < g->partial + g->partial_count; d++) {
        has_gradient |= fabs(d->value[k]) > 0;
        has_free_state |= !surfaces_constrain(w, d->state, k);
    }
    if (m->is_in_signal && m->side[k] == 0 && has_free_state && read_noise(g, k) == 0)
        return true;
    return !has_gradient && !changes_sign(w, g, k);
}

/* Compares the quantities on the lower side of a switch with those on its level, where an equality
 * holds, and on its upper side. */
static void compare_sides(struct system_work *w, const struct monitor *m, uint32_t lanes)
{
    const size_t count = sliding_switches_count_quantities(w);
    tape_row old_side;
    uint32_t exact = 0; /* an equality in a signal evidently holds */
    FOR_LANES (k, lanes) {
        old_side[k] = m->side[k];
        exact |= m->is_in_signal && m->side[k] == 0 && m->argument.series[k] == 0 ? lane_bit(k) : 0;
    }
    sides_evaluate(w, m, lanes, -1);
    for (size_t i = 0; i < count; i++)
        FOR_LANES (k, lanes) {
            const struct estimate lower = read_quantity(w, i, k);
            row_of(w, w->other_value, i)[k] = lower.value;
            row_of(w, w->other_error, i)[k] = lower.error;
        }
    for (int side = 0; side <= 1; side++) {
        sides_evaluate(w, m, lanes, side);
        for (size_t i = 0; i < count; i++)
            FOR_LANES (k, side == 0 ? lanes & ~exact : lanes)
                compare_quantity(w, m, i, k);
    }
    FOR_LANES (k, lanes)
        m->side[k] = old_side[k];
    sides_follow_change(w, lanes);
}

/* Gives one side to all surfaces that hold the lanes, and evaluates the tape. */
static void set_held_sides(const struct system_work *w, uint32_t lanes, double side)
{
    const struct program *p = &w->program;
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++)
        FOR_LANES (k, m->is_weight ? 0 : lanes)
            if (is_held(m, k))
                m->side[k] = side;
    tape_run_start(p->tape);
}

/* Returns the lanes that slide along several surfaces at once. */
static uint32_t find_intersections(const struct system_work *w)
{
    const struct program *p = &w->program;
    uint32_t once = 0, twice = 0;
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++)
        FOR_LANES (k, m->is_weight ? w->live & ~(w->bridging | w->standing | w->unreliable) : 0)
            if (is_held(m, k) && w->step[k] > 0) {
                twice |= once & lane_bit(k);
                once |= lane_bit(k);
            }
    return twice;
}

/* The rates, and then the arguments of the monitors that are weights. */
static struct estimate read_motion(const struct system_work *w, size_t index, size_t k)
{
    if (index < w->state_count)
        return read_quantity(w, index, k);
    const struct monitor *m = &w->program.monitor[index - w->state_count];
    return m->is_weight ? make_estimate(w, &m->argument, m->argument.series[k], k)
                        : (struct estimate){0};
}

/* Filippov's motion on several surfaces is unique only if their jumps are additive. It then does
 * not depend on their sides, as it does for sign(x) sign(y). */
static void check_additivity(struct system_work *w, uint32_t lanes)
{
    for (int side = -1; side <= 1; side++) {
        set_held_sides(w, lanes, side);
        for (size_t i = 0; i < w->state_count + w->program.monitor_count; i++)
            FOR_LANES (k, lanes) {
                const struct estimate now = read_motion(w, i, k);
                double *value = &row_of(w, w->other_value, i)[k],
                       *error = &row_of(w, w->other_error, i)[k];
                const bool differs = side >= 0 && fabs(now.value - *value) > now.error + *error;
                if (differs && i < w->state_count)
                    undecided_mark(w, i, k, CAUSE_SLIDING);
                else if (differs)
                    reliability_doubt_step(w, lane_bit(k), CAUSE_SLIDING);
                *value = now.value;
                *error = now.error;
            }
    }
    set_held_sides(w, lanes, 0);
}

/* While a condition is held on its threshold, its signal is Filippov's weight. Unless that equals
 * its literal truth value, the time for which it holds is ambiguous. */
static void check_condition(struct system_work *w, size_t s)
{
    const struct function *f = &w->program.signal[s];
    const size_t terms = (size_t)w->program.order + 1;
    FOR_LANES (k, f->literal != NULL ? w->observed & ~(w->bridging | w->standing) : 0) {
        const double start = row_of(w, w->dense, s * terms)[k];
        double difference = fabs(start - f->literal[k]);
        for (size_t order = 1; order < terms; order++)
            difference += fabs(row_of(w, w->dense, s * terms + order)[k]);
        if (w->step[k] > 0 && difference > WEIGHT_NOISE) {
            row_of(w, w->dense_error, s)[k] = INFINITY;
            observers_explain_signals(w->observers, k, CAUSE_SLIDING);
        }
    }
}

/* Whether a weight stays at 0 or 1, so that the surface stops the solution without pushing back. */
static bool is_one_sided(const struct system_work *w, const struct function *weight, size_t k)
{
    const double value = weight->series[k];
    return fabs(value - (value > 0.5)) + bound_series(w, weight, k, w->step[k]) - fabs(value) <
           CANCELLATION;
}

/* The solution of x' = where(x < 1, 1, 0) rests at 1, yet Filippov's weight makes x > 1 true. If
 * the equations hold literally on the level, this marks the signals whose literal values differ. */
static void check_literal_rest(struct system_work *w, const struct monitor *m, size_t k)
{
    const size_t n = w->state_count, count = n + w->system->observers.signal_count;
    m->held[k] = 0;
    tape_run_start(w->program.tape);
    for (size_t i = 0; i < count; i++)
        row_of(w, w->other_value, i)[k] = read_quantity(w, i, k).value;
    m->held[k] = 1;
    tape_run_start(w->program.tape);
    for (size_t i = 0; i < count; i++) {
        const struct estimate now = read_quantity(w, i, k);
        if (!(fabs(now.value - row_of(w, w->other_value, i)[k]) > now.error))
            continue;
        if (i < n)
            return;
        row_of(w, w->dense_error, i - n)[k] = INFINITY;
        observers_explain_signals(w->observers, k, CAUSE_SLIDING);
    }
}

void sliding_switches_check(struct system_work *w)
{
    for (size_t s = 0; w->program.surface_count > 0 && s < w->system->observers.signal_count; s++)
        check_condition(w, s);
    const size_t count = w->program.surface_count > 0 ? w->program.monitor_count : 0;
    for (const struct monitor *m = w->program.monitor; m < w->program.monitor + count; m++)
        FOR_LANES (k,
                   m->is_shared && !m->is_weight ? w->observed & ~(w->bridging | w->standing) : 0)
            if (is_held(m, k) && w->step[k] > 0 && is_one_sided(w, &m[1].argument, k))
                check_literal_rest(w, m, k);
    for (size_t i = 0; i < count; i++)
        FOR_LANES (k, w->arbitrary[i])
            w->arbitrary[i] ^= has_definite_side(w, &w->program.monitor[i], k) ? lane_bit(k) : 0;
    for (size_t i = 0; i < count; i++)
        if (w->arbitrary[i] != 0)
            compare_sides(w, &w->program.monitor[i], w->arbitrary[i]);
    for (size_t i = 0; i < count; i++)
        if (w->doubtful[i] != 0)
            reliability_doubt_step(w, sliding_range_find_invalid(w, i, w->doubtful[i]),
                                   CAUSE_SLIDING);
    const uint32_t checked = w->live & ~(w->bridging | w->standing | w->unreliable | w->untracked);
    for (size_t i = 0; i < count; i++)
        FOR_LANES (k, w->program.monitor[i].is_weight ? checked : 0)
            surfaces_check_inflow(w, i, k);
    const uint32_t intersections = w->program.surface_count > 1 ? find_intersections(w) : 0;
    if (intersections != 0)
        check_additivity(w, intersections);
}
