#include "common/solver/plan/planner.h"

#include "common/solver/drive/exact_period.h"
#include "common/solver/drive/formula_period.h"
#include "common/solver/drive/period_find.h"
#include "common/solver/floquet/method.h"
#include "common/solver/hill/methods.h"
#include "common/solver/plan/tabulated.h"
#include "common/solver/smoothing/method.h"
#include "common/solver/taylor/system/method.h"
#include <assert.h>
#include <math.h>
#include <string.h>

/* A row is a method, under the interface that it has. */
static const struct {
    const struct model_method *model;
    const struct method *slice;
} methods[] = {
    /* Each observable of a model goes to the first method that computes it and accepts the model.
     * They run in this order, since a trajectory may start from the periodic state. The last one
     * accepts every model, and also integrates the models that the others derive. */
    {.model = &floquet_method},
    {.model = &smoothing_method},
    {.model = &system_method},
    /* For a slice, a later method replaces the best one so far if it is cheaper by its margin. */
    {.slice = &tabulated_method},
    {.slice = &propagator_method},
    {.slice = &phase_method},
    {.slice = &tile_method},
};
enum { METHODS = sizeof methods / sizeof *methods };
static_assert(sizeof methods / sizeof *methods <= PLANNER_METHODS_MAX, "room for every method");

/* An unstated period saves the setup of all later periods, but each point must raise its monodromy
 * matrix to a power. That never pays for fewer than PERIODS_FEW, and always from PERIODS_MANY on.
 */
#define PERIOD_SETUP_NS  250e3
#define POWER_NS         20
#define FORCED_POWER_NS  250
#define POWER_TOLERANCE  1e-11 /* below it, many points would have to be solved again */
#define PERIODS_FEW      4
#define PERIODS_MANY     32
#define PERIODS_SEARCHED 8 /* repay the search for the period of a nonlinear background */
#define PERIODS_MAX      1e9

/* The period of a nonlinear background is not used if the job starts too late. */
#define LATE_SPANS_MAX    64 /* beyond, times reduced to the first period lose more than it gains */
#define LEAD_IN_SHARE     0.25 /* of the work that may go into the background before z starts */
#define BACKGROUND_POINTS 1000 /* cost as much as the background over the same time */

#define PERIOD_ROUNDING     1e-15 /* relative, of a stated period such as 2*pi/Om */
#define REDUCED_PERIODS_MAX 256   /* for which hill/extrema surely has enough nodes */

/* A segment of the drive costs about as much as a Taylor step of 64 points. It also takes 168
 * bytes, so more than 44 MB are spent only where the model plan would take minutes. */
#define LONG_DRIVE_POINTS_MIN 64
#define SEGMENTS_PER_POINT    512
#define SEGMENTS_LEAST        262144
#define SEGMENTS_MOST         1048576

#define SMALL_GRID_TIME   0.2 /* see weigh_time */
#define LARGE_GRID_POINTS 2000

/* ---- models ---- */

const struct model_method *planner_integrator(void)
{
    const struct model_method *last = NULL;
    for (size_t k = 0; k < METHODS; k++)
        last = methods[k].model != NULL ? methods[k].model : last;
    return last;
}

static bool is_computed(const struct model_chain *chain, const struct observable *o)
{
    for (size_t k = 0; k < chain->count; k++)
        if (chain->method[k]->computes(o))
            return true;
    return false;
}

static int check_observables(const struct model *m, struct err *err)
{
    struct model_chain all = {.count = 0};
    for (size_t k = 0; k < METHODS; k++)
        if (methods[k].model != NULL)
            all.method[all.count++] = methods[k].model;
    for (size_t i = 0; i < m->observable_count; i++) {
        if (is_computed(&all, &m->observable[i]))
            continue;
        err_set(err, ERR_JOB_REFUSED,
                "the output nu requires a single real, linear second-order equation with at most "
                "one tabulated function, in a term such as q*W(t)*x; it cannot be combined with "
                "events, Poincaré sections, multiplier, lyapunov or diff");
        return err_hint(err, "request quasienergy[k] instead, or compute nu in a separate job");
    }
    return 0;
}

/* Adds the method if it accepts the model, and computes an observable that neither the chain nor
 * `later`, which may be NULL, computes. */
static int add_model_method(const struct model_problem *problem, const struct model_method *method,
                            const struct model_method *later, struct model_chain *chain,
                            struct err *err)
{
    bool is_needed = false;
    for (size_t i = 0; i < problem->model->observable_count; i++) {
        const struct observable *o = &problem->model->observable[i];
        is_needed |=
            method->computes(o) && !is_computed(chain, o) && (later == NULL || !later->computes(o));
    }
    void *shared = NULL;
    if (is_needed && method->setup(problem, &shared, err) != 0)
        return -1;
    if (shared != NULL) {
        chain->method[chain->count] = method;
        chain->shared[chain->count++] = shared;
    }
    return 0;
}

int planner_add_model_methods(struct model_problem *problem, const struct method *reference,
                              struct model_chain *chain, struct err *err)
{
    const struct model_method *requested = reference != NULL ? reference->for_models : NULL;
    problem->integrator = requested != NULL ? requested : planner_integrator();
    if (check_observables(problem->model, err) != 0)
        return -1;
    for (size_t k = 0; k < METHODS; k++)
        if (methods[k].model != NULL &&
            add_model_method(problem, methods[k].model, requested, chain, err) != 0)
            return -1;
    return requested != NULL ? add_model_method(problem, requested, NULL, chain, err) : 0;
}

/* ---- slices ---- */

static double total_cost_ns(const struct estimate *e, const struct ivp *ivp)
{
    return ivp->grid.points * e->point_ns + e->setup_ns;
}

static bool is_better(const struct estimate *e, const struct estimate *best, const struct ivp *ivp)
{
    if (e->declined != NULL)
        return false;
    if (best == NULL || e->is_requested)
        return true;
    return total_cost_ns(e, ivp) < e->method->margin * total_cost_ns(best, ivp);
}

static void add_estimate(struct method_choice *choice, const struct method *method,
                         const struct ivp *ivp, const struct estimate **best)
{
    struct estimate *e = &choice->estimate[choice->count];
    *e = method->estimate(ivp, *best);
    e->method = method;
    if (is_better(e, *best, ivp)) {
        *best = e;
        choice->chosen = choice->count;
    }
    choice->count++;
}

struct method_choice planner_choose(const struct ivp *ivp, const struct method *reference)
{
    struct method_choice choice = {.count = 0};
    const struct estimate *best = NULL;
    if (reference != NULL)
        add_estimate(&choice, reference, ivp, &best);
    for (size_t k = 0; reference == NULL && k < METHODS; k++)
        if (methods[k].slice != NULL)
            add_estimate(&choice, methods[k].slice, ivp, &best);
    assert(best != NULL); /* either Taylor or the propagator applies */
    return choice;
}

bool planner_finds_extrema(const struct method *method, const void *shared)
{
    return method->setup == propagator_method.setup && hill_finds_extrema(shared);
}

struct output_survey {
    size_t times; /* at which the solution is needed, at most */
    bool has_reductions;
    bool needs_steps; /* a reduction that hill/extrema does not take */
    double last;      /* the latest time that an output may need */
};

static struct output_survey survey_outputs(const struct sweep_spec *spec)
{
    const struct outputs_spec outputs = cycle_outputs(spec);
    struct output_survey survey = {.last = spec->times[0]};
    struct outputs o;
    size_t count = outputs_init(&o, &outputs, NULL) == 0 ? o.count : 0;
    for (size_t k = 0; k < count; k++)
        for (size_t i = 0; i < expr_solution_count(o.output[k].expr); i++) {
            size_t solution;
            double t;
            expr_solution(o.output[k].expr, i, &solution, &t);
            const struct expr_reduction *reduction = expr_reduction(o.output[k].expr, i);
            survey.times += isfinite(t) ? 1 : spec->time_count;
            survey.has_reductions |= reduction != NULL;
            survey.needs_steps |= reduction != NULL && !hill_takes_reduction(reduction);
            const bool is_value = reduction == NULL && isfinite(t);
            survey.last = fmax(survey.last, is_value ? t : spec->times[spec->time_count - 1]);
        }
    outputs_fini(&o);
    return survey;
}

static bool suits_extrema(const struct sweep_spec *spec)
{
    return spec_not_hill(spec) == NULL && !spec_has_coefficients(spec) && !spec->finds_period &&
           spec->times[spec->time_count - 1] <= spec->w_to && !survey_outputs(spec).needs_steps;
}

bool planner_expects_extrema(const struct sweep_spec *spec)
{
    struct sweep_spec whole;
    return suits_extrema(spec) || (planner_prefers_span(spec, &whole) && suits_extrema(&whole));
}

static bool has_exact_formulas(const struct sweep_spec *spec)
{
    return !spec->finds_period && spec->reference == NULL && spec_not_hill(spec) == NULL &&
           spec->w != NULL && spec->interpolation == SWEEP_EXACT && spec->break_count == 0;
}

static bool has_background(const struct sweep_spec *spec)
{
    return spec->f != NULL || spec->y_count > 0;
}

/* Returns the period that the formulas of Hill's form have at all times, or 0. */
static double find_formula_period(const struct sweep_spec *spec)
{
    return has_exact_formulas(spec) && !has_background(spec) ? formula_period_of_terms(spec) : 0;
}

/* What is known of a period that the job does not state, without integrating anything. */
static struct background_period analyse_period(const struct sweep_spec *spec)
{
    if (spec->period > 0 || !has_exact_formulas(spec))
        return (struct background_period){0};
    return has_background(spec) ? exact_period_of_background(spec)
                                : (struct background_period){.period = find_formula_period(spec)};
}

/* Whether the outputs span so many periods, and can be computed from one. */
static bool spans_periods(const struct sweep_spec *spec, const struct output_survey *survey,
                          double period, double periods_min)
{
    const double periods = (survey->last - spec->times[0]) / period;
    return !survey->has_reductions && periods >= periods_min && periods <= PERIODS_MAX;
}

/* Returns the period of the formulas if the job states none and spans so many periods, else 0. */
static double derive_period(const struct sweep_spec *spec, double periods_min)
{
    const double period = analyse_period(spec).period;
    if (period == 0 || spec->w_to - spec->times[0] < periods_min * period)
        return 0;
    const struct output_survey survey = survey_outputs(spec);
    return spans_periods(spec, &survey, period, periods_min) ? period : 0;
}

static struct sweep_spec periodic_form(const struct sweep_spec *spec, double period)
{
    struct sweep_spec periodic = *spec;
    periodic.period = period;
    periodic.period_is_unstated = true;
    periodic.w_from = spec->times[0];
    periodic.w_to = periodic.w_from + period;
    return periodic;
}

/* What an output time costs in the periodic form, in whole periods without it. On a small grid it
 * costs less than one, because the setup of a period outweighs its points. */
static double weigh_time(const struct sweep_spec *spec, size_t times, double tolerance)
{
    if (spec_is_forced(spec) || tolerance < POWER_TOLERANCE || times > PLANNER_SHORT_SERIES)
        return 1;
    return fmin(1, SMALL_GRID_TIME +
                       (double)spec->q_count * (double)spec->a_count / LARGE_GRID_POINTS);
}

static double count_periods_needed(const struct sweep_spec *spec,
                                   const struct output_survey *survey, double tolerance)
{
    const double points = (double)spec->q_count * (double)spec->a_count,
                 times = (double)survey->times;
    const double ns = points * fmax(times, 1) * (spec_is_forced(spec) ? FORCED_POWER_NS : POWER_NS);
    const double least = tolerance < POWER_TOLERANCE ? PERIODS_MANY : PERIODS_FEW;
    return fmax(fmin(fmax(1 + ns / PERIOD_SETUP_NS, least), PERIODS_MANY),
                times * weigh_time(spec, survey->times, tolerance));
}

/* The background's error at the initial time of z recurs in every period, so after a long lead-in
 * one period is neither much faster nor more accurate than the whole span. */
static bool starts_too_late(const struct sweep_spec *spec, double span)
{
    const double points = (double)spec->q_count * (double)spec->a_count;
    return fabs(spec->times[0]) > LATE_SPANS_MAX * span ||
           spec->times[0] - spec->y_from > LEAD_IN_SHARE * span * (1 + points / BACKGROUND_POINTS);
}

static bool find_periodic_form(const struct sweep_spec *spec, bool is_last_resort,
                               struct sweep_spec *out)
{
    const struct background_period known = analyse_period(spec);
    if (!known.is_conservative &&
        (known.period == 0 || spec->w_to - spec->times[0] < PERIODS_FEW * known.period))
        return false;
    const struct output_survey survey = survey_outputs(spec);
    const double needed = count_periods_needed(spec, &survey, spec->tolerance);
    const double span = survey.last - spec->times[0];
    const double longest = span / fmax(needed, PERIODS_SEARCHED);
    const bool searches = known.is_conservative && !survey.has_reductions && span > 0 &&
                          starts_too_late(spec, span) == is_last_resort;
    const double period = searches ? period_find_orbit(spec, longest, known.turn) : known.period;
    *out = periodic_form(spec, period);
    out->period_is_found = searches;
    return period > 0 && spans_periods(spec, &survey, period, needed);
}

bool planner_prefers_period(const struct sweep_spec *spec, struct sweep_spec *out)
{
    return find_periodic_form(spec, false, out);
}

bool planner_has_late_orbit(const struct sweep_spec *spec, struct sweep_spec *out)
{
    return find_periodic_form(spec, true, out) && spec_has_orbit(out);
}

static bool has_output_of_period(const struct sweep_spec *spec)
{
    for (size_t k = 0; k < spec->output_count; k++)
        for (size_t variable = VARIABLE_FLOQUET; variable <= VARIABLE_PERIOD; variable++)
            if (formula_uses(spec->outputs[k].formula, variable))
                return true;
    return false;
}

/* A period that is only near that of the formulas defines another equation, or is refused. */
static bool has_period_of_formulas(const struct sweep_spec *spec)
{
    const double own = find_formula_period(spec);
    return own > 0 &&
           fabs(round(spec->period / own) * own - spec->period) <= PERIOD_ROUNDING * spec->period;
}

/* The tolerance does not count, because no point of a stated period is solved again. */
bool planner_prefers_span(const struct sweep_spec *spec, struct sweep_spec *out)
{
    if (!(spec->period > 0) || has_output_of_period(spec))
        return false;
    const struct output_survey survey = survey_outputs(spec);
    const double periods = (survey.last - spec->times[0]) / spec->period;
    *out = *spec;
    out->period = 0;
    out->w_to = fmax(spec->w_to, survey.last);
    const bool is_cheaper = survey.has_reductions
                                ? periods <= REDUCED_PERIODS_MAX && suits_extrema(out)
                                : periods < count_periods_needed(spec, &survey, POWER_TOLERANCE);
    return periods > 1 && is_cheaper && has_period_of_formulas(spec);
}

/* The equation as written has no period, and needs the parameters themselves: an axis that holds
 * the coefficients derived from them is of no use. */
static bool has_general_form(const struct sweep_spec *spec)
{
    bool has_coefficient_axis = (spec->q_label.is_range && spec->q_label.taken != NULL) ||
                                (spec->a_label.is_range && spec->a_label.taken != NULL);
    return spec->general != NULL && !(spec->period > 0) && !has_coefficient_axis;
}

static struct sweep_spec general_form(const struct sweep_spec *spec)
{
    struct sweep_spec general = *spec;
    general.ddz = spec->general;
    general.not_hill = "the problem exceeds the limits of the methods for Hill's equation";
    general.u = general.v = general.damping = NULL;
    memset(general.force, 0, sizeof general.force);
    general.q_label.taken = general.a_label.taken = NULL;
    return general;
}

/* A periodic drive needs only one period, and reductions or a general equation take steps for each
 * point in any case. */
size_t planner_limit_segments(const struct sweep_spec *spec)
{
    const double points = (double)spec->q_count * (double)spec->a_count;
    if (points < LONG_DRIVE_POINTS_MIN || spec_not_hill(spec) != NULL || spec->period > 0 ||
        spec->finds_period || survey_outputs(spec).has_reductions)
        return 0;
    const struct background_period known = analyse_period(spec);
    if (known.period > 0 || known.is_conservative)
        return 0;
    return (size_t)fmin(fmax(SEGMENTS_PER_POINT * points, SEGMENTS_LEAST), SEGMENTS_MOST);
}

/* Powers of the monodromy matrix amplify its errors, by up to the square of the number of periods
 * near a stability boundary. So here the periodic form serves only where the span is too long for
 * the preferred one. */
size_t planner_formulations(const struct sweep_spec *spec,
                            struct sweep_spec out[PLANNER_FORMULATIONS])
{
    const double period = derive_period(spec, PERIODS_MANY);
    size_t count = 0;
    out[count++] = *spec;
    if (period > 0)
        out[count++] = periodic_form(spec, period);
    if (spec->reference == NULL && has_general_form(spec))
        out[count++] = general_form(spec);
    return count;
}
