/* See stepper.h. Every decision reads only the numbers of its own lane. */
#include "common/solver/runge_kutta/passing/stepper.h"

#include "common/base/extremes.h"
#include "common/model/table_value.h"
#include "common/solver/runge_kutta/integrator.h"
#include <string.h>

#define GAP          0.25 /* between two stages, as a share of the step */
#define TURN_RATIO   48   /* of the range to the overshoot; at most 17 for a parabola that turns */
#define SHORTER_STEP 4    /* the excess that halves a step */
#define GRAZE_REACH  0.5  /* of that of a step; see struct rk_argument */

/* Few steps have the full error of a kink, so the local tolerance may be larger. But those errors
 * have random signs, and could cancel in the difference of the two solutions. The coarse solution
 * is therefore displaced by the whole estimate. */
#define KINK_TOLERANCE 4
#define DISPLACEMENT   (1 / LOCAL_SHARE)

/* See settle_debt. */
#define DEBT_MAX    16 /* rejected steps, plus an advance of one knot for each argument */
#define FULL_CREDIT 48 /* arguments; with fewer, a knot costs the other methods little */

/* A step of order 8 errs by up to a quarter of these shares of a jump in the first or the third
 * derivative, times that power of the range. */
#define KINK_SHARE   0.6
#define SPLINE_SHARE 1e-4

/* Several kinks may form a bump that the stages of both solutions miss. It is then narrower than
 * GAP / 2, so its area is at most GAP^2 / 16 times the range of their arguments. A passed kink gets
 * this share of that range as its error. The offsets of a bump then add up to about half of that
 * bound. A larger share would double the steps of an ordinary network. */
constexpr double BUMP_SHARE = GAP / 64;

/* Across a kink, halving a step gains only a factor of 4 for a state, and 2 for an integrand. */
#define STATE_SHARE     1
#define INTEGRAND_SHARE 6

/* The stages at which the arguments are read, in the order of their times. */
enum { SAMPLES = 6 };
static const uint8_t samples_8[SAMPLES] = {0, 6, 5, 8, 10, 11};
static const uint8_t samples_5[SAMPLES] = {0, 7, 8, 9, 10, STAGE_ERROR};

/* What an argument does in a trial step. */
struct course {
    const struct rk_argument *argument;
    struct model_table axis;
    double low, high; /* at the stages */
    double overshoot; /* by which the true argument may exceed them */
    double other;     /* the other argument of its table, at the start */
};

static const double *find_arguments(const struct rk_rows *r, size_t stage)
{
    return r->rate[stage] + (r->program->results + r->program->margins) * r->lanes;
}

/* The argument may itself have a kink. It then exceeds the stages by up to half a gap times the
 * change of its slope. Where it turns, the true solution may also exceed them by its error. */
static struct course follow_argument(const struct rk_rows *r, size_t j, size_t k)
{
    const uint8_t *stage = r->tableau == &tableau_8 ? samples_8 : samples_5;
    const size_t place = j * r->lanes + k;
    double x = find_arguments(r, 0)[place], slope = 0, bend = 0, least_slope = INFINITY;
    struct course c = {.low = x, .high = x};
    for (size_t n = 1; n < SAMPLES; n++) {
        const double next = find_arguments(r, stage[n])[place], last_slope = slope;
        slope = (next - x) / (r->tableau->node[stage[n]] - r->tableau->node[stage[n - 1]]);
        bend = n > 1 ? find_greater(fabs(slope - last_slope), bend) : 0;
        least_slope = find_lesser(fabs(slope), least_slope);
        c.low = find_lesser(next, c.low);
        c.high = find_greater(next, c.high);
        x = next;
    }
    c.overshoot =
        GAP / 2 * bend + (least_slope < bend ? MARGIN_SAFETY * r->argument_error[place] : 0);
    return c;
}

/* Returns the number of knots up to x, beginning with a guess. */
static size_t find_interval(const struct model_table *t, double x, size_t k)
{
    while (k > 0 && x < t->breakpoint[k - 1])
        k--;
    while (k <= t->pieces && x >= t->breakpoint[k])
        k++;
    return k;
}

static double read_table(const struct course *c, unsigned order, double x)
{
    const struct model_table *t = c->argument->table;
    return c->argument->axis == 0 ? table_value_at(t, order, x, c->other)
                                  : table_value_at(t, order * TABLE_SECOND_ORDER, c->other, x);
}

/* Returns how far the table departs from its tangent around an extreme, or 0 where it has no value.
 * A stage may pass a knot that the dense output does not, so the knots on both sides count. Two odd
 * ones could cancel, and shorten the step. `outward` is the overshoot, with a sign. */
static double measure_graze(const struct course *c, double extreme, double outward, size_t interval,
                            double *excess)
{
    const double from = extreme - outward, to = extreme + outward, *place = c->argument->place;
    const double distance = fabs(place[find_interval(&c->axis, to, interval)] -
                                 place[find_interval(&c->axis, from, interval)]);
    if (distance == 0)
        return 0;
    *excess = find_greater(distance > GRAZE_REACH ? SHORTER_STEP : 0, *excess);
    const double tangent = read_table(c, 0, from) + read_table(c, 1, from) * (to - from);
    return find_greater(fabs(read_table(c, 0, to) - tangent), 0);
}

/* The estimate of the order 8 is blind to a knot at some places, so it gets an offset. */
static double measure_knots(const struct course *c, bool has_end)
{
    const unsigned order = has_end ? 1 : 3;
    const double range = c->high - c->low;
    const double jump =
        find_greater(fabs(read_table(c, order, c->high) - read_table(c, order, c->low)), 0);
    return jump * range * (has_end ? KINK_SHARE : SPLINE_SHARE * range * range);
}

/* Returns the error that the stages may miss in a lookup, and adds its passed knots to `knots`. */
static double check_lookup(struct rk_rows *r, size_t j, size_t k, double *knots)
{
    const struct rk_argument *a = &r->program->passed.argument[j];
    const size_t other = j + (a->table->second_pieces > 0) - 2 * a->axis;
    struct course c = follow_argument(r, j, k);
    c.argument = a;
    c.axis = table_axis(a->table, a->axis);
    c.other = find_arguments(r, 0)[other * r->lanes + k];
    const double *knot = c.axis.breakpoint, *place = c.argument->place;
    const double share = (c.low - knot[0]) / (knot[c.axis.pieces] - knot[0]);
    const size_t guess =
        share > 0 ? (size_t)(find_lesser(share, 1) * (double)c.axis.pieces) + 1 : 0;
    const size_t first = find_interval(&c.axis, c.low, guess);
    const size_t last = find_interval(&c.axis, c.high, first);
    double *excess = &r->measures.guard_excess[k], size = 0;
    *excess = find_greater(place[last] - place[first], *excess);
    *knots += (double)last - (double)first;
    if (r->tableau == &tableau_8 && first < last)
        size = measure_knots(&c, first == 0 || last > c.axis.pieces);
    if (c.high - c.low <= TURN_RATIO * c.overshoot)
        size += measure_graze(&c, c.low, -c.overshoot, first, excess) +
                measure_graze(&c, c.high, c.overshoot, last, excess);
    return size;
}

/* Returns how far a kink departs from its tangent around an extreme of its argument. */
static double measure_kink_graze(double extreme, double outward)
{
    return fabs(extreme) < fabs(outward) ? fabs(extreme + outward) : 0;
}

/* The same as check_lookup for a kink. */
static double check_kink(const struct rk_rows *r, size_t j, size_t k, double *knots)
{
    const struct course c = follow_argument(r, j, k);
    const bool is_passed = c.low < 0 && c.high > 0;
    const double size = is_passed ? BUMP_SHARE * (c.high - c.low) : 0;
    *knots += is_passed;
    if (c.high - c.low > TURN_RATIO * c.overshoot)
        return size;
    return size + measure_kink_graze(c.low, -c.overshoot) + measure_kink_graze(c.high, c.overshoot);
}

/* Returns the offset of an argument. */
static double check_argument(struct rk_rows *r, size_t j, size_t k, double *knots)
{
    const double size = r->program->passed.argument[j].table != nullptr
                            ? check_lookup(r, j, k, knots)
                            : check_kink(r, j, k, knots);
    return size * GAP * (0.5 + rk_scatter(j) / 4); /* equal offsets could cancel */
}

/* Whether the offsets, whose results are in the fine probe, could hide a crossing of a margin. */
static bool may_hide_crossing(const struct rk_integrator *w, size_t k)
{
    const struct rk_program *p = w->program;
    const struct rk_rows *r = &w->rows;
    for (size_t row = p->results; row < p->results + p->margins; row++) {
        const size_t place = row * r->lanes + k;
        const double change = fabs(w->probe[FINE][place] - r->end_rate[place]) / GAP;
        if (change > find_lesser(fabs(r->rate[0][place]), fabs(r->end_rate[place])))
            return true;
    }
    return false;
}

/* Adds the effect of the offsets to the local errors, and clears them. Returns the lanes on which
 * it is too large. */
static uint32_t add_effects(struct rk_integrator *w, double *offset, uint32_t lanes)
{
    const struct rk_program *p = w->program;
    struct rk_rows *r = &w->rows;
    struct branch_effect effect;
    uint32_t rejected = 0;
    rk_step_evaluate_trial(w, r->trial);
    memcpy(w->probe[FINE], w->probe[COARSE], (p->results + p->margins) * r->lanes * sizeof *offset);
    memset(offset, 0, p->passed.count * r->lanes * sizeof *offset);
    rk_step_evaluate_trial(w, r->trial);
    r->end_rate = w->probe[COARSE];
    w->margin_kernel->add_effect(r, &w->margins, w->probe[FINE], r->cut, lanes, &effect);
    FOR_LANES (k, lanes) {
        const double own = find_greater(effect.on_states[k], effect.on_signals[k]);
        const double excess = find_greater(may_hide_crossing(w, k) ? SHORTER_STEP : 0, own);
        r->measures.guard_excess[k] = find_greater(excess, r->measures.guard_excess[k]);
        rejected |= excess > 1 ? rk_lane_bit(k) : 0;
    }
    return rejected;
}

/* A knot that is passed saves a step, but a strong one causes many rejections. The point is given
 * up once these have cost more than all knots have saved. */
static void settle_debt(struct rk_integrator *w, size_t k, double knots, bool is_grazing)
{
    struct rk_measures *m = &w->rows.measures;
    struct rk_lane *l = &w->lane[k];
    const bool is_rejected =
        !(m->state_excess[k] <= 1 && m->integrand_excess[k] <= 1 && m->guard_excess[k] <= 1);
    const double arguments = (double)w->program->passed.count;
    const double credit = find_lesser(arguments / FULL_CREDIT, 1); /* of a knot */
    l->control.knots += is_rejected ? 0 : knots;
    l->control.debt += is_rejected ? knots > 0 || is_grazing : -credit * knots;
    if (l->control.debt > DEBT_MAX + credit * arguments)
        l->obstacle = RK_STRONG_KINKS;
    if (!w->choice->has_rosenbrock) /* Radau steps end at the knots; see examine_stiffness */
        m->activity[k] =
            find_greater(-l->control.debt / credit / (l->control.steps + 1), m->activity[k]);
}

static void check_trials(struct rk_integrator *w)
{
    const struct rk_program *p = w->program;
    struct rk_rows *r = &w->rows;
    double *offset = w->code_rows[COARSE] + (p->states + ROW_DELAYED_TERMS) * r->lanes;
    rk_row knots = {0};
    uint32_t lanes = 0;
    w->stepper->inner->check_trials(w);
    memcpy(r->argument, find_arguments(r, 0), p->passed.count * r->lanes * sizeof *offset);
    for (size_t j = 0; j < p->passed.count; j++)
        FOR_LANES (k, w->live) {
            offset[j * r->lanes + k] = check_argument(r, j, k, &knots[k]);
            lanes |= offset[j * r->lanes + k] != 0 ? rk_lane_bit(k) : 0;
        }
    const uint32_t grazing = lanes != 0 ? add_effects(w, offset, lanes) : 0;
    FOR_LANES (k, w->live)
        settle_debt(w, k, knots[k], (grazing & rk_lane_bit(k)) != 0);
}

/* The first stage of the fine solution gives the errors of the arguments. */
static void run_stages(struct rk_integrator *w, const struct rk_substep *s, size_t first,
                       size_t end)
{
    const struct rk_rows *r = &w->rows;
    w->stepper->inner->run_stages(w, s, first, end);
    FOR_LANES (k, s->number == FIRST_HALF && first == 0 ? r->accepted & r->checked : 0)
        for (size_t i = k; i < w->program->passed.count * r->lanes; i += r->lanes)
            r->argument_error[i] =
                find_greater(fabs(find_arguments(r, 0)[i] - r->argument[i]), r->argument_error[i]);
}

struct rk_stepper rk_passing_describe(const struct rk_program *p, const struct rk_stepper *inner)
{
    struct rk_stepper s = *inner;
    const bool is_kinked = s.tableau != &tableau_8 && !p->model->has_local_control;
    s.inner = inner;
    s.is_tentative = true;
    s.tolerance *= is_kinked && s.is_explicit ? KINK_TOLERANCE : 1;
    s.displacement_share = is_kinked ? DISPLACEMENT : 1;
    s.interpolation_share = STATE_SHARE;
    s.integrand_share = INTEGRAND_SHARE;
    s.run_stages = run_stages;
    s.check_trials = check_trials;
    return s;
}
