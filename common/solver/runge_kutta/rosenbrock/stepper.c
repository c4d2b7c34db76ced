/* See stepper.h. */
#include "common/solver/runge_kutta/rosenbrock/stepper.h"

#include "common/base/extremes.h"
#include "common/simd/lanes.h"
#include <string.h>

/* The error estimate belongs to a lower order than the result, so the true errors remain below
 * those of CVODE. Each decade of a floor costs ten steps for a state that rises from 0, and as many
 * whenever a gate opens or closes. */
#define TOLERANCE_SHARE 12   /* of the job's tolerance */
#define LOOSE_TOLERANCE 3e-3 /* but at most the geometric mean of that tolerance and this */
#define PEAK_SHARE      1e-3
#define FLOOR_SHARE     1e-9
#define CHECKED_MAX     1e-3 /* the largest local tolerance with global errors */

/* The steps are many, and their local estimates belong to a lower order than the result. With the
 * usual displacements, the solutions would differ by 100 to 1,000 true errors. */
#define DISPLACEMENT_SHARE  0.125
#define INTERPOLATION_SHARE 0.5 /* halving gains less, because stiffness reduces the order */

/* In the units of code_cost. */
#define STATE_COST   8 /* in the sums of a stage */
#define PRODUCT_COST 2 /* in a factorisation or a substitution */

static struct rk_rosenbrock_ranges create_ranges(size_t first, size_t end, size_t lanes)
{
    return (struct rk_rosenbrock_ranges){first, end - first,
                                         lanes_array((2 * (end - first) + 1) * lanes)};
}

static void *create_steps(const struct rk_integrator *w, enum isa isa)
{
    const struct rk_program *p = w->program;
    const size_t lanes = w->rows.lanes;
    struct rk_rosenbrock *x = mem_alloc(1, sizeof *x);
    const size_t rate_guards = p->prepared.guard_end[ROOTS_RATES];
    x->step = rosenbrock_step_create(p->rosenbrock, isa, lanes);
    x->of_rates = create_ranges(0, rate_guards, lanes);
    x->of_signals = create_ranges(rate_guards, p->prepared.guards.count, lanes);
    x->end_rate = lanes_array((p->results + p->margins) * lanes);
    const size_t places = (p->results - p->states + p->margins + p->passed.count + 1) * lanes;
    double *rows = lanes_array(4 * places);
    x->signals =
        (struct rk_rosenbrock_signals){rows, rows + places, rows + 2 * places, rows + 3 * places};
    x->sunk = mem_alloc(p->states, sizeof *x->sunk);
    return x;
}

static void destroy_steps(void *steps)
{
    struct rk_rosenbrock *x = steps;
    rosenbrock_step_destroy(x->step);
    void *const arrays[] = {
        x->of_rates.rows, x->of_signals.rows, x->end_rate, x->signals.plain, x->sunk, x};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}

static void start_lanes(struct rk_integrator *w, uint32_t lanes)
{
    rk_rosenbrock_start(w, lanes);
    FOR_LANES (k, lanes)
        rk_rosenbrock_start_signals(w, k);
}

double rk_rosenbrock_estimate_stage_cost(const struct rk_program *p)
{
    return code_cost(p->code) + STATE_COST * (double)p->states;
}

static double estimate_stages(const struct rk_program *p)
{
    const struct iteration_pattern *pattern = &p->rosenbrock->pattern;
    const double solutions = ROSENBROCK_STAGES + 1;
    const double products =
        2 * (double)pattern->product_count + solutions * (double)pattern->element_count;
    const double stage = rk_rosenbrock_estimate_stage_cost(p);
    return solutions + (code_cost(p->rosenbrock->code) + PRODUCT_COST * products) / stage;
}

static void report_ranges(const struct rk_rows *r, const struct rk_rosenbrock_ranges *own)
{
    const size_t length = own->count * r->lanes, guards = r->program->prepared.guards.count;
    for (size_t side = 0; side < 2; side++)
        memcpy(r->range + (side * guards + own->first) * r->lanes, own->rows + side * length,
               length * sizeof(double));
}

static void write_stage(struct rk_integrator *w, size_t stage, size_t parts)
{
    const struct rk_program *p = w->program;
    const struct rk_rows *r = &w->rows;
    const struct rk_rosenbrock *x = w->steps;
    const double node = r->tableau->node[stage];
    x->step->kernel->differentiate(x->step, node, r->rate[stage]);
    if (parts == PART_RATES || p->results + p->margins + p->passed.count == p->states)
        return;
    rosenbrock_step_load(x->step, node);
    w->run(p->signal_code, parts - PART_RATES, x->step->start.code_rows,
           r->rate[stage] + p->states * r->lanes, x->of_signals.rows);
}

/* Only the step of the coarse solution is judged. */
static void run_stages(struct rk_integrator *w, const struct rk_substep *s, size_t first,
                       size_t end)
{
    (void)first, (void)end;
    const struct rk_rows *r = &w->rows;
    const struct rk_rosenbrock *x = w->steps;
    const bool is_judged = s->solution == COARSE;
    const size_t later_parts = rk_step_count_parts(w, s, r->tableau->first_weighted);
    if (is_judged) {
        rk_step_clear_ranges(x->of_rates.rows, x->of_rates.count * r->lanes);
        rk_step_clear_ranges(x->of_signals.rows, x->of_signals.count * r->lanes);
    }
    rosenbrock_step_take(x->step, &(struct rosenbrock_start){r->state[s->solution], s->start,
                                                             s->length, w->code_rows[s->solution],
                                                             is_judged ? x->of_rates.rows : NULL,
                                                             is_judged});
    write_stage(w, 0, rk_step_count_parts(w, s, 0));
    for (size_t stage = r->tableau->first_weighted; stage < STAGE_ERROR; stage++)
        write_stage(w, stage, later_parts);
    if (!is_judged)
        return;
    rosenbrock_step_estimate_error(x->step, r->further_error);
    rk_rosenbrock_probe_signals(w, later_parts);
    rosenbrock_step_compare_pivots(x->step);
    report_ranges(r, &x->of_rates);
    report_ranges(r, &x->of_signals);
}

/* The rate of a fast state at the trial differs from the slope of its dense output. */
static const double *evaluate_end(struct rk_integrator *w)
{
    const size_t rows = w->program->results + w->program->margins;
    rk_step_evaluate_trial(w, w->rows.trial);
    return memcpy(rk_rosenbrock_get(w)->end_rate, w->probe[COARSE],
                  rows * w->rows.lanes * sizeof(double));
}

struct rk_stepper rk_rosenbrock_describe(const struct rk_program *p)
{
    const bool is_local = p->model->has_local_control;
    const double asked = p->model->tolerance;
    const double local = find_lesser(TOLERANCE_SHARE * asked, sqrt(LOOSE_TOLERANCE * asked));
    return (struct rk_stepper){.tableau = &tableau_lobatto,
                               .order = 5,
                               .stages = estimate_stages(p),
                               .lanes = RK_NEEDS_MANY_LANES,
                               .is_implicit = true,
                               .tolerance = is_local ? local : find_lesser(asked, CHECKED_MAX),
                               .peak_share = PEAK_SHARE,
                               .floor_share = FLOOR_SHARE,
                               .displacement_share = is_local ? 1 : DISPLACEMENT_SHARE,
                               .interpolation_share = INTERPOLATION_SHARE,
                               .run_stages = run_stages,
                               .check_trials = rk_rosenbrock_check_trials,
                               .review_step = rk_rosenbrock_review_step,
                               .create = create_steps,
                               .destroy = destroy_steps,
                               .start = start_lanes,
                               .check_attempt = rk_rosenbrock_check_signals,
                               .check_lag = rk_rosenbrock_check_lag,
                               .evaluate_end = evaluate_end};
}
