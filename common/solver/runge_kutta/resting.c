/* See resting.h. */
#include "common/solver/runge_kutta/resting.h"

#include "common/base/extremes.h"
#include "common/solver/method/cutoff_rule.h"

#define EXACT_SHARE 0x1p-44 /* of a resting state: a larger error is more than rounding */

/* A margin such as x/a - 1 is rounded differently here than in an output or in a user's script. Its
 * state therefore rests several numbers beyond the level. */
enum { ROUNDED_PLACES = 3, PLACES_MAX = 4 };

static struct margin_sets *find_sets(const struct rk_integrator *w, const struct rk_cutoff *c)
{
    return &w->margins.sets[c->margin];
}

static double read_level(const struct rk_integrator *w, const struct rk_cutoff *c, size_t k)
{
    return w->margins.level[c->margin * w->rows.lanes + k];
}

static void place_state(struct rk_integrator *w, const struct rk_cutoff *c, size_t k, double value)
{
    const size_t state = c->state * w->rows.lanes + k;
    w->rows.state[COARSE][state] = w->rows.state[FINE][state] = value;
    w->margins.rest[c->margin * w->rows.lanes + k] = value;
}

static bool may_pass(struct rk_integrator *w, const struct rk_cutoff *c, size_t k)
{
    return c->jumps && read_level(w, c, k) != 0 && cutoff_rule_may_pass(w->resting.rule, c->state);
}

/* A margin that moves again leaves its level as it would at the initial time. */
static void hold_margin(struct rk_integrator *w, size_t margin, uint32_t lanes)
{
    w->margins.sets[margin].at_zero |= lanes;
    w->margins.sets[margin].is_leaving |= lanes;
}

static void begin_rest(struct rk_integrator *w, const struct rk_cutoff *c, size_t k)
{
    find_sets(w, c)->is_resting |= rk_lane_bit(k);
    find_sets(w, c)->is_stopped |= rk_lane_bit(k);
    w->resting.lanes |= rk_lane_bit(k);
    w->margins.range[c->margin * w->rows.lanes + k] = 0;
    hold_margin(w, c->margin, rk_lane_bit(k));
    for (size_t i = c->first_twin; i < c->end_twin; i++) {
        const size_t twin = w->program->cutoffs.twin[i];
        rk_crossing_set_side(w, twin, k, rk_read_best_margin(w, twin, k) >= 0);
        hold_margin(w, twin, rk_lane_bit(k));
    }
}

/* ---- the initial time ---- */

static bool starts_beside_level(struct rk_integrator *w, const struct rk_cutoff *c, size_t k)
{
    const double x = w->rows.state[FINE][c->state * w->rows.lanes + k];
    const double distance = fabs(x - read_level(w, c, k));
    return distance > 0 && distance <= PLACES_MAX * 0x1p-52 * fabs(x) && may_pass(w, c, k);
}

/* The coarse solution starts with a displacement, which could reach across the level. */
void rk_resting_prepare_start(struct rk_integrator *w, size_t k)
{
    w->resting.lanes &= ~rk_lane_bit(k);
    w->resting.arrival[k] = w->lane[k].time;
    FOR_CUTOFFS (c, w->program->cutoffs) {
        find_sets(w, c)->is_resting &= ~rk_lane_bit(k);
        if (starts_beside_level(w, c, k))
            place_state(w, c, k, w->rows.state[FINE][c->state * w->rows.lanes + k]);
    }
}

void rk_resting_note_starts(struct rk_integrator *w, uint32_t lanes)
{
    FOR_CUTOFFS (c, w->program->cutoffs)
        FOR_LANES (k, lanes)
            if (starts_beside_level(w, c, k) && rk_read_best_margin(w, c->margin, k) < 0 &&
                w->probe[COARSE][c->state * w->rows.lanes + k] == 0)
                begin_rest(w, c, k);
}

/* ---- a step ---- */

static bool stands_still(const struct rk_integrator *w, size_t margin, size_t k)
{
    return w->margins.range[margin * w->rows.lanes + k] == 0;
}

void rk_resting_screen(struct rk_integrator *w, uint32_t lanes)
{
    FOR_CUTOFFS (c, w->program->cutoffs) {
        struct margin_sets *sets = find_sets(w, c);
        sets->is_resting &= sets->is_stopped;
        FOR_LANES (k, sets->is_resting & lanes)
            for (size_t i = c->first_twin; stands_still(w, c->margin, k) && i < c->end_twin; i++)
                w->margins.sets[w->program->cutoffs.twin[i]].is_near &= ~rk_lane_bit(k);
    }
}

/* Each step displaces the coarse solution by a rounding error, which a resting state does not have.
 * A larger displacement comes from an uncertain switch that might release the state. */
static void continue_rest(struct rk_integrator *w, const struct rk_cutoff *c, size_t k)
{
    const struct rk_rows *r = &w->rows;
    const double rest = w->margins.rest[c->margin * r->lanes + k];
    const double drift = fabs(r->state[COARSE][c->state * r->lanes + k] - rest);
    if (!stands_still(w, c->margin, k) || !(drift <= EXACT_SHARE * fabs(rest))) {
        find_sets(w, c)->is_resting &= ~rk_lane_bit(k);
        return;
    }
    place_state(w, c, k, rest);
    for (size_t i = c->first_twin; i < c->end_twin; i++)
        hold_margin(w, w->program->cutoffs.twin[i], rk_lane_bit(k));
}

void rk_resting_commit(struct rk_integrator *w)
{
    FOR_CUTOFFS (c, w->program->cutoffs)
        FOR_LANES (k, find_sets(w, c)->is_resting & w->rows.accepted)
            continue_rest(w, c, k);
}

const uint32_t *rk_resting_find_signals(struct rk_integrator *w, uint32_t lanes)
{
    const struct rk_program *p = w->program;
    const struct rk_rows *r = &w->rows;
    lanes &= w->resting.lanes & ~w->unreliable;
    if (lanes == 0)
        return NULL;
    FOR_CUTOFFS (c, p->cutoffs)
        w->resting.of_state[c->state] = 0;
    FOR_CUTOFFS (c, p->cutoffs)
        FOR_LANES (k, find_sets(w, c)->is_resting & lanes)
            if (r->state[COARSE][c->state * r->lanes + k] ==
                w->margins.rest[c->margin * r->lanes + k]) /* a reset may have moved it */
                w->resting.of_state[c->state] |= rk_lane_bit(k);
    for (size_t j = 0; j < p->observers->signal_count; j++)
        w->resting.of_signal[j] =
            p->signal[j].state != NO_ROW ? w->resting.of_state[p->signal[j].state] : 0;
    return w->resting.of_signal;
}

/* ---- an arrival ---- */

bool rk_resting_applies(struct rk_integrator *w, const struct rk_cutoff *c, size_t k)
{
    return w->margins.side[c->margin * w->rows.lanes + k] < 0 && may_pass(w, c, k);
}

/* The state stays on its level. That leaves the side of a shared switch open. */
static void cancel_arrival(struct rk_integrator *w, const struct rk_cutoff *c, size_t k)
{
    struct margin_sets *sets = find_sets(w, c);
    place_state(w, c, k, read_level(w, c, k));
    sets->is_arriving &= ~rk_lane_bit(k);
    sets->is_stopped &= c->is_shared ? ~rk_lane_bit(k) : UINT32_MAX;
    sets->at_zero &= c->is_shared ? ~rk_lane_bit(k) : UINT32_MAX;
}

/* Another comparison with the same level may have stopped the state, and need not be strict. */
static void check_strictness(struct rk_integrator *w, uint32_t lanes)
{
    FOR_CUTOFFS (c, w->program->cutoffs)
        FOR_LANES (k, find_sets(w, c)->is_arriving)
            rk_crossing_set_side(w, c->margin, k, true);
    rk_step_evaluate_both(w, lanes);
    FOR_CUTOFFS (c, w->program->cutoffs)
        FOR_LANES (k, find_sets(w, c)->is_arriving) {
            rk_crossing_set_side(w, c->margin, k, false);
            if (w->probe[COARSE][c->state * w->rows.lanes + k] == 0)
                cancel_arrival(w, c, k);
        }
}

/* Returns the number that lies so many places above x, or below it. */
static double advance_number(double x, int places)
{
    for (int i = 0; i < (places > 0 ? places : -places); i++)
        x = nextafter(x, places > 0 ? INFINITY : -INFINITY);
    return x;
}

/* Tries the numbers on both sides of each level in turn, until its margin is negative. Leaves the
 * present margins in the probes. */
static void search_places(struct rk_integrator *w, uint32_t lanes)
{
    for (int trial = 0; lanes != 0; trial++) {
        lanes = 0;
        FOR_CUTOFFS (c, w->program->cutoffs)
            FOR_LANES (k, find_sets(w, c)->is_arriving) {
                const int places = trial / 2 + (c->is_difference ? 1 : ROUNDED_PLACES);
                if (trial > 0 && rk_read_best_margin(w, c->margin, k) < 0)
                    continue;
                lanes |= rk_lane_bit(k);
                if (places <= PLACES_MAX)
                    place_state(
                        w, c, k,
                        advance_number(read_level(w, c, k), trial % 2 == 0 ? -places : places));
                else
                    cancel_arrival(w, c, k);
            }
        if (lanes != 0)
            rk_step_evaluate_both(w, w->live);
    }
}

static size_t count_undefined(struct rk_integrator *w, size_t k)
{
    const struct state_rows states = {.first = w->rows.state[COARSE], .stride = w->rows.lanes};
    return cutoff_rule_count_undefined(w->resting.rule,
                                       point_table_inputs(w->points, w->lane[k].point),
                                       w->lane[k].time, states, k);
}

void rk_resting_move_states(struct rk_integrator *w, uint32_t lanes)
{
    size_t undefined[RK_LANES_MAX];
    uint32_t defined = 0;
    FOR_LANES (k, lanes)
        undefined[k] = count_undefined(w, k);
    check_strictness(w, lanes);
    search_places(w, lanes);
    FOR_LANES (k, lanes) {
        const struct rk_lane *l = &w->lane[k];
        defined |= count_undefined(w, k) <= undefined[k] ? rk_lane_bit(k) : 0;
        const double latest = l->direction * l->time + w->rows.end_error[k];
        w->resting.arrival[k] =
            l->direction * find_greater(latest, l->direction * w->resting.arrival[k]);
    }
    FOR_CUTOFFS (c, w->program->cutoffs) {
        FOR_LANES (k, find_sets(w, c)->is_arriving & ~defined)
            cancel_arrival(w, c, k);
        FOR_LANES (k, find_sets(w, c)->is_arriving)
            begin_rest(w, c, k);
        find_sets(w, c)->is_arriving = 0;
    }
}
