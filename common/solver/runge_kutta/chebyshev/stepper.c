/* See stepper.h. Every decision reads only the numbers of its own lane. */
#include "common/solver/runge_kutta/chebyshev/stepper.h"

#include "common/base/buf.h"
#include "common/base/extremes.h"
#include "common/solver/chebyshev/choice.h"
#include "common/solver/runge_kutta/integrator.h"
#include <float.h>
#include <string.h>

#define RADIUS_INTERVAL 25   /* steps */
#define LAYER_STEPS     100  /* within which the radius of an initial layer should have fallen */
#define PATIENT_SHARE   0.25 /* of what the order 8 would need for the whole span */

/* A growing mode sets no limit on the steps while its *seed* is below the tolerance, and long steps
 * of a low order would let it grow too slowly. The first two numbers are shares of the span. */
#define LONGEST_STEP    0x1p-5
#define SHORTEST_LIMIT  0x1p-11
#define GROWTH_MAX      0.3     /* the logarithm of the factor, in one step */
#define NOISE           0x1p-44 /* of the largest state */
#define SEED_FACTOR     1.1     /* a smaller one is ignored; see find_seed_factor */
#define SEED_SHARE      0.1
#define SEED_NOISE      0x1p-50
#define PROBE           0x1p-30 /* of the largest state */
#define LOCAL_WEIGHT    4       /* see check_amplification */
#define LOST_GROWTH_MAX 0.1

#define INTERPOLATION_SHARE 0.25
#define ONE_LANE_STATES                                                                            \
    1000 /* from this size on: one lane never waits for the stages of others                       \
          */

_Static_assert(RK_LANES_MAX == CHEBYSHEV_LANES_MAX && ROW_TIME == 0, "the rows must agree");

/* Of the present attempt. */
struct rk_chebyshev_lane {
    struct chebyshev_outlook outlook;
    double next_estimate; /* of the spectral radius; a number of steps */
    double stages;        /* of the coarse solution so far, and the iterations of those estimates */
    double decay_times;   /* that the accepted steps have covered */
    double longest_step;  /* see limit_for_growth */
    /* Of the last accepted step. The first two are maxima over the states. */
    double speed, difference, length;
    double lost_growth; /* see check_amplification */
};

struct rk_chebyshev {
    struct chebyshev_step step;
    struct chebyshev_radius radius;
    struct rk_chebyshev_lane lane[RK_LANES_MAX];
    double total_work; /* of all steps so far, in the units of chebyshev/choice.h */
};

static void *create_steps(const struct rk_integrator *w, enum isa isa)
{
    const struct rk_rows *r = &w->rows;
    struct rk_chebyshev *x = mem_alloc(1, sizeof *x);
    chebyshev_step_init(&x->step, r->program->states, r->lanes, isa);
    chebyshev_radius_init(&x->radius, r->program->states, r->lanes);
    return x;
}

static void destroy_steps(void *steps)
{
    struct rk_chebyshev *x = steps;
    chebyshev_step_fini(&x->step);
    chebyshev_radius_fini(&x->radius);
    mem_free(x);
}

/* ---- the rates ---- */

struct evaluation {
    const struct rk_integrator *w;
    size_t solution;
    double *ranges;
};

static void evaluate_rates(void *evaluation)
{
    const struct evaluation *e = evaluation;
    rk_step_run_code(e->w, PART_RATES, e->solution, e->w->rows.rate[STAGE_END_RATE], e->ranges);
}

/* Borrows the evaluation. */
static struct chebyshev_rates describe_rates(struct evaluation *e)
{
    const struct rk_rows *r = &e->w->rows;
    return (struct chebyshev_rates){.states = r->program->states,
                                    .lanes = r->lanes,
                                    .argument = e->w->code_rows[e->solution],
                                    .rate = r->rate[STAGE_END_RATE],
                                    .evaluate = evaluate_rates,
                                    .context = e};
}

/* ---- before a step ---- */

static void estimate_radii(struct rk_integrator *w, uint32_t lanes)
{
    struct rk_chebyshev *x = w->steps;
    struct evaluation e = {w, COARSE, NULL};
    const struct chebyshev_rates rates = describe_rates(&e);
    rk_row length = {0};
    const struct chebyshev_start start = {
        .state = w->rows.state[COARSE], .rate = w->probe[COARSE], .length = length};
    FOR_LANES (k, lanes)
        length[k] = w->lane[k].control.proposal;
    rk_step_evaluate_both(w, 0);
    chebyshev_radius_estimate(&x->radius, &rates, &start, lanes);
    FOR_LANES (k, lanes) {
        x->lane[k].stages += x->radius.iterations[k];
        x->lane[k].next_estimate = w->lane[k].control.steps + RADIUS_INTERVAL;
        if (isnan(x->radius.value[k])) {
            x->radius.value[k] = 0;
            w->lane[k].obstacle = RK_SINGULAR;
        }
    }
}

/* The first step is one decay time, which damps the roughness of the initial conditions. */
static void start_lanes(struct rk_integrator *w, uint32_t lanes)
{
    struct rk_chebyshev *x = w->steps;
    FOR_LANES (k, lanes) {
        x->lane[k] = (struct rk_chebyshev_lane){.longest_step = INFINITY};
        x->radius.value[k] = 0;
    }
    estimate_radii(w, lanes);
    FOR_LANES (k, lanes) {
        struct rk_lane *l = &w->lane[k];
        struct chebyshev_outlook *o = &x->lane[k].outlook;
        *o = chebyshev_choice_describe(w->program->model, w->choice->step_ratio);
        o->tolerance = l->attempt.tolerance;
        o->decay_times =
            chebyshev_choice_count_decay_times(&x->radius, k, l->horizon - l->initial_time);
        l->control.proposal = find_lesser(1 / x->radius.value[k], l->control.proposal);
        if (w->choice->chebyshev != RK_CHEBYSHEV_FORCED && !chebyshev_choice_expects_gain(o))
            l->obstacle = l->attempt.number == 1 ? RK_DECLINED : RK_COSTLY_STAGES;
    }
}

static void prepare_steps(struct rk_integrator *w)
{
    const struct rk_chebyshev *x = w->steps;
    uint32_t due = 0;
    FOR_LANES (k, w->live)
        due |= w->lane[k].control.steps >= x->lane[k].next_estimate ? rk_lane_bit(k) : 0;
    if (due != 0)
        estimate_radii(w, due);
    FOR_LANES (k, w->live) {
        const double stable = CHEBYSHEV_PRODUCT_MAX / x->radius.value[k];
        double *proposal = &w->lane[k].control.proposal;
        *proposal = find_lesser(find_lesser(stable, x->lane[k].longest_step), *proposal);
    }
}

/* ---- a step ---- */

/* The integrands are evaluated on the interpolant, at the nodes of tableau_lobatto. The error of
 * that quadrature is 0 for the states, so they get theirs as a further error. */
static void write_nodes(struct rk_integrator *w, const struct rk_substep *s, size_t parts)
{
    const struct rk_rows *r = &w->rows;
    double *rows = w->code_rows[s->solution], *time = rows + w->program->states * r->lanes;
    for (size_t stage = r->tableau->first_weighted; stage < STAGE_END_RATE; stage++) {
        const double u = r->tableau->node[stage], v = 1 - u;
        const struct stage_sum state = {
            3, {0, STAGE_MEAN_RATE, STAGE_END_RATE}, {u * v * v, u * u * (3 - 2 * u), -u * u * v}};
        const struct stage_sum slope = {
            3, {0, STAGE_MEAN_RATE, STAGE_END_RATE}, {v * (1 - 3 * u), 6 * u * v, u * (3 * u - 2)}};
        if (parts != PART_RATES) {
            w->kernel->combine(r, &state, s->length, r->state[s->solution], rows);
            for (size_t k = 0; k < r->lanes; k++)
                time[k] = s->start[k] + u * s->length[k];
            rk_step_run_code(w, parts, s->solution, r->rate[stage],
                             s->solution == COARSE ? r->range : NULL);
        }
        w->kernel->combine(r, &slope, NULL, NULL, r->rate[stage]);
    }
    if (s->solution == COARSE)
        w->kernel->combine(r, &tableau_hermite.error, NULL, NULL, r->further_error);
}

static void run_stages(struct rk_integrator *w, const struct rk_substep *s, size_t first,
                       size_t end)
{
    (void)first, (void)end;
    const struct rk_rows *r = &w->rows;
    struct rk_chebyshev *x = w->steps;
    struct evaluation e = {w, s->solution, s->solution == COARSE ? r->range : NULL};
    const struct chebyshev_rates rates = describe_rates(&e);
    const struct chebyshev_start start = {r->state[s->solution], r->rate[0], s->start, s->length,
                                          x->radius.value};
    const size_t count = rates.states * r->lanes;
    const size_t later_parts = rk_step_count_parts(w, s, r->tableau->first_weighted);
    memcpy(rates.argument, start.state, count * sizeof(double));
    memcpy(rates.argument + count, s->start, r->lanes * sizeof(double));
    rk_step_run_code(w, rk_step_count_parts(w, s, 0), s->solution, r->rate[0], e.ranges);
    chebyshev_step_take(&x->step, &rates, &start, r->rate[STAGE_MEAN_RATE]);
    rk_step_run_code(w, later_parts, s->solution, r->rate[STAGE_END_RATE], e.ranges);
    if (r->tableau == &tableau_lobatto)
        write_nodes(w, s, later_parts);
}

/* ---- after a step ---- */

/* Returns the factor by which a seed in a state may have grown in the trial step. It shows in the
 * rate if the state has hardly moved otherwise, and else in a local error beyond all earlier
 * errors. */
static inline double find_seed_factor(const struct rk_rows *r, size_t place)
{
    const double state = r->state[COARSE][place], noise = SEED_NOISE * fabs(state) + DBL_MIN;
    const double range = r->high[place] - r->low[place];
    const double by_error = r->local_error[place] / (r->error[place] + noise);
    if (!(fabs(r->trial[place] - state) > SEED_SHARE * range + noise))
        return by_error;
    return find_greater(fabs(r->rate[STAGE_END_RATE][place] / r->rate[0][place]), by_error);
}

/* Returns the logarithm of the largest such factor. The tail of a front grows too, but is fed by
 * its larger neighbours. Its rate therefore does not respond to the probe, which moves all states
 * equally far. */
static double measure_seeds(const struct rk_integrator *w, size_t k, double probe)
{
    const struct rk_rows *r = &w->rows;
    double growth = 0;
    for (size_t i = k; i < w->program->states * r->lanes; i += r->lanes) {
        const double rate = r->rate[STAGE_END_RATE][i];
        const double response = r->length[k] * (w->probe[COARSE][i] - rate) / copysign(probe, rate);
        if (response > growth && find_seed_factor(r, i) > SEED_FACTOR)
            growth = find_greater(find_lesser(log(find_seed_factor(r, i)), response), growth);
    }
    return growth;
}

/* Raises the excess of the guards on the lanes whose steps are too long for a growing mode. */
static void check_seeds(struct rk_integrator *w)
{
    struct rk_rows *r = &w->rows;
    const size_t count = w->program->states * r->lanes;
    double *moved = ((struct rk_chebyshev *)w->steps)->step.change[0];
    rk_row probe = {0};
    uint32_t lanes = 0;
    FOR_LANES (k, w->live)
        for (size_t i = k; i < count && (lanes & rk_lane_bit(k)) == 0; i += r->lanes)
            lanes |= find_seed_factor(r, i) > SEED_FACTOR ? rk_lane_bit(k) : 0;
    if (lanes == 0)
        return;
    FOR_LANES (k, lanes) {
        for (size_t i = k; i < count; i += r->lanes)
            probe[k] = find_greater(PROBE * fabs(r->trial[i]), probe[k]);
        for (size_t i = k; i < count; i += r->lanes)
            moved[i] = r->trial[i] + copysign(probe[k], r->rate[STAGE_END_RATE][i]);
    }
    rk_step_evaluate_trial(w, moved);
    FOR_LANES (k, lanes) {
        const double excess = measure_seeds(w, k, probe[k]) / GROWTH_MAX;
        r->measures.guard_excess[k] = find_greater(excess * excess, r->measures.guard_excess[k]);
    }
}

/* A point is deferred once it has cost as much as Radau steps would. It is also deferred if it is
 * behind the order 8, and has used a good share of that price. The radius may even forbid the end,
 * as its estimate does if the units of the states differ by many orders of magnitude. */
static void review_step(struct rk_integrator *w, size_t k, bool is_accepted)
{
    struct rk_chebyshev *x = w->steps;
    struct rk_chebyshev_lane *own = &x->lane[k];
    struct rk_lane *l = &w->lane[k];
    const double radius = x->radius.value[k] / CHEBYSHEV_RADIUS_MARGIN;
    const bool is_forced = w->choice->chebyshev == RK_CHEBYSHEV_FORCED;
    own->stages += x->step.stages[k];
    x->total_work += chebyshev_choice_price_work(&own->outlook, 1, x->step.stages[k]);
    if (is_accepted)
        own->decay_times += radius * fabs(w->rows.length[k]);
    else
        own->next_estimate = 0;
    const double spent = chebyshev_choice_price_work(&own->outlook, l->control.steps, own->stages);
    const double implicit_price = chebyshev_choice_price_implicit(&own->outlook, l->control.steps);
    const double explicit_price = chebyshev_choice_price_explicit(find_greater(
        PATIENT_SHARE * radius * fabs(l->horizon - l->initial_time), own->decay_times));
    if (is_forced ? spent > RK_FORCED_PATIENCE * implicit_price
                  : spent > find_lesser(implicit_price, explicit_price))
        l->obstacle = RK_COSTLY_STAGES;
    if (l->control.steps > LAYER_STEPS &&
        radius * fabs(l->horizon - l->time) > CHEBYSHEV_PRODUCT_MAX * l->attempt.steps_max)
        l->obstacle = RK_COSTLY_STAGES;
}

/* The probe can miss a mode whose states have unequal signs or sizes. So the steps also resolve the
 * growth of the largest rate. */
static void limit_for_growth(struct rk_chebyshev_lane *own, double speed, double length,
                             double span)
{
    const double growth = own->speed > 0 ? log(speed / own->speed) / (length + own->length) * 2 : 0;
    const double resolved = growth > 0 ? GROWTH_MAX / growth : INFINITY;
    own->longest_step =
        find_lesser(find_greater(resolved, SHORTEST_LIMIT * span), LONGEST_STEP * span);
}

/* Other rates may hide such a mode, but it also amplifies the difference of the two solutions. If a
 * step does so by e^z, apart from its own error, the fine solution loses up to z^3/24 of the
 * logarithm of that mode. The difference covers only a small loss. */
static bool check_amplification(struct rk_chebyshev_lane *own, double difference, double added)
{
    const double z =
        difference > 0 ? find_greater(log(difference / (own->difference + added)), 0) : 0;
    own->lost_growth += z * z * z / 24;
    return own->lost_growth <= LOST_GROWTH_MAX;
}

static void follow_growth(struct rk_integrator *w, size_t k)
{
    struct rk_chebyshev_lane *own = &((struct rk_chebyshev *)w->steps)->lane[k];
    const struct rk_rows *r = &w->rows;
    struct rk_lane *l = &w->lane[k];
    const double length = fabs(r->length[k]), noise = NOISE * r->scales.largest[k];
    const bool is_checked = (r->checked & rk_lane_bit(k)) != 0;
    double speed = 0, difference = 0, local = 0;
    if (length == 0)
        return;
    for (size_t i = k; i < w->program->states * r->lanes; i += r->lanes) {
        speed = find_greater(fabs(r->rate[STAGE_MEAN_RATE][i]), speed);
        difference = find_greater(fabs(r->state[COARSE][i] - r->state[FINE][i]), difference);
        local = find_greater(r->local_error[i], local);
    }
    speed = speed * length > noise ? speed : 0;
    limit_for_growth(own, speed, length, fabs(l->horizon - l->initial_time));
    if (is_checked && !check_amplification(own, difference, LOCAL_WEIGHT * local + noise))
        l->obstacle = RK_UNRESOLVED_MODE;
    own->speed = speed;
    own->difference = difference;
    own->length = length;
}

struct rk_stepper rk_chebyshev_describe(const struct rk_program *p, const struct rk_choice *choice)
{
    return (struct rk_stepper){
        .name = RK_CHEBYSHEV_NAME,
        .tableau = p->results == p->states ? &tableau_hermite : &tableau_lobatto,
        .order = 2,
        .lanes = p->states >= ONE_LANE_STATES ? RK_PREFERS_ONE_LANE : RK_ANY_LANES,
        .is_tentative = true,
        .is_undamped = true,
        .tolerance = chebyshev_choice_describe(p->model, choice->step_ratio).tolerance,
        .displacement_share = 1,
        .interpolation_share = INTERPOLATION_SHARE,
        .run_stages = run_stages,
        .check_trials = check_seeds,
        .review_step = review_step,
        .create = create_steps,
        .destroy = destroy_steps,
        .start = start_lanes,
        .prepare_steps = prepare_steps,
        .follow_step = follow_growth};
}

double rk_chebyshev_predict_work(const struct rk_integrator *w)
{
    const struct rk_chebyshev *x = w->steps;
    double work = x->total_work;
    FOR_LANES (k, w->live)
        work += (1 - rk_find_covered_share(&w->lane[k])) *
                chebyshev_choice_forecast_work(&x->lane[k].outlook);
    return work;
}
