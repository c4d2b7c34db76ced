/* Checks that the switches and thresholds of the states stay idle; see stepper.h. Compiled once per
 * instruction set.
 *
 * The branches are frozen, so the steps solve smooth equations. Those are the true ones as long as
 * each margin keeps its side. A jump or a threshold must stay outside its band (margins.h).
 *
 * A kink may rest within its band, as max(x, 0) does while x is negligible. The coarse solution
 * then gets the offset that the other branch could have, so the errors include its effect. */
#include "common/solver/runge_kutta/bdf/stepper.h"
#include "common/solver/runge_kutta/stage_sums.h"

/* The difference of the two solutions may vanish by accident, so it fades only by this factor in a
 * step. */
constexpr double DIFFERENCE_MEMORY = 0.9;

static inline bool is_kink(const struct rk_program *p, size_t margin)
{
    return margin >= p->thresholds && !p->switches.jumps[margin - p->thresholds];
}

static inline vector get_margin(const struct rk_integrator *w, const double *results,
                                struct place at)
{
    return get(results + w->program->results * w->rows.lanes, at.offset);
}

static void restart(struct rk_integrator *w, uint32_t lanes, const double *lead)
{
    const struct rk_bdf_switches *s = &((const struct rk_bdf *)w->steps)->switches;
    FOR_ROWS (at, &w->rows, 0, w->program->margins) {
        const bits is_new = is_in_set(lanes, at);
        const vector value = get_margin(w, w->rows.rate[0], at);
        const vector change = get_margin(w, w->probe[COARSE], at) - value;
        put_if(is_new, s->value, at, value);
        put_if(is_new, s->slope, at, change / get_by_lane(lead, at));
        put_if(is_new, s->difference, at, get(w->margins.error, at.offset) / ERROR_MARGIN);
        put_if(is_new, s->offset, at, all(0));
    }
}

static void set_offsets(struct rk_integrator *w, bool is_on)
{
    const struct rk_program *p = w->program;
    const struct rk_bdf_switches *s = &((const struct rk_bdf *)w->steps)->switches;
    FOR_ROWS (at, &w->rows, p->thresholds, p->margins) {
        const size_t row = state_switches_find_selector(&p->switches, at.row - p->thresholds) + 1;
        store(w->code_rows[COARSE], row * w->rows.lanes + at.lane,
              is_on ? get(s->offset, at.offset) : all(0));
    }
}

static void perturb(const struct rk_integrator *w)
{
    const struct rk_bdf *b = w->steps;
    const struct rk_rows *r = &w->rows;
    FOR_ROWS (at, r, 0, w->program->states) {
        const vector scale = find_peak(r, at.offset) + get_by_row(w->program->atol_scale, at) +
                             get_by_lane(r->scales.floor, at);
        const vector error =
            larger(get(r->error, at.offset), get_by_lane(b->least_error, at) * scale);
        put(w->code_rows[FINE], at,
            get(r->state[FINE], at.offset) +
                ERROR_MARGIN * get_by_row(w->program->perturbation, at) * error);
    }
}

/* Returns four times the depth to which a parabola with these slopes can sink below both ends of
 * the step. */
static inline vector bound_dip(vector slope, vector last_slope, vector length)
{
    return larger(absolute(slope - last_slope) - absolute(slope), all(0)) * absolute(length) / 2;
}

/* The offsets of two kinks must not cancel. With a factor above 1, an offset would amplify the
 * difference from which it comes. */
static inline double find_offset_share(size_t margin)
{
    return 0.5 + rk_scatter(margin) / 20;
}

static uint32_t follow(struct rk_integrator *w)
{
    const struct rk_program *p = w->program;
    const struct rk_bdf *b = w->steps;
    const struct rk_bdf_switches *s = &b->switches;
    uint32_t reached = 0;
    FOR_ROWS (at, &w->rows, 0, p->margins) {
        if (p->is_discrete[at.row])
            continue;
        const bits moves = is_in_set(b->moved, at);
        const vector side = get(w->margins.side, at.offset), h = get_by_lane(w->rows.length, at);
        const vector last = get(s->value, at.offset), value = get_margin(w, w->rows.rate[0], at);
        const vector slope = (value - last) / h;
        const vector dip = bound_dip(slope, get(s->slope, at.offset), h);
        const vector difference = larger(absolute(get_margin(w, w->probe[COARSE], at) - value),
                                         DIFFERENCE_MEMORY * get(s->difference, at.offset));
        const vector band =
            larger(ERROR_MARGIN * difference, absolute(get_margin(w, w->probe[FINE], at) - value));
        const vector distance = smaller(side * last, side * value) - dip + 0 * (value + last);
        bits is_idle = distance > band;
        if (is_kink(p, at.row)) {
            const vector approach = larger(side * (last - value), all(0));
            const bits rests = larger(absolute(last), absolute(value)) + dip <= band;
            const vector depth = larger(difference + dip + approach - side * value, all(0));
            is_idle = rests | (distance >= 0);
            put_if(moves, s->offset, at,
                   choose(absolute(value) <= band, find_offset_share(at.row) * depth, all(0)));
        }
        reached |= list_lanes(moves & ~is_idle, at);
        put_if(moves, s->value, at, value);
        put_if(moves, s->slope, at, slope);
        put_if(moves, s->difference, at, difference);
        put_if(moves, w->margins.error, at, band / MARGIN_SAFETY);
    }
    return reached;
}

ISA_DEFINE(rk_bdf_switch_kernel) = {restart, set_offsets, perturb, follow};
