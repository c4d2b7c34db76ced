/* See period_find.h. Everything is integrated over time, w and the like, too, so that all of it is
 * continuous and shares its steps: x(t). It has a period T when x(s + T) - x(s) is the same for all
 * s. What x gains in short intervals tells where to look: it is compared with itself some intervals
 * later. Each likely T is then made exact by Gauss and Newton's method, and tried. */
#include "common/solver/drive/period_find.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/solver/drive/formula_period.h"
#include "common/solver/drive/function.h"
#include "common/solver/drive/y_system.h"
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SEGMENTS_FEW  12   /* fewer do not hold two periods */
#define SEGMENTS_MOST 1024 /* of y: longer periods are not looked for */
#define SPAN_MOST     1e12 /* times: what moves, has moved by then */
#define INTERVALS     8    /* in a segment, on average */
#define TEMPLATE      8    /* intervals that are compared */
#define LIKELY        0.1  /* of what two that have nothing in common differ by */
#define DIVISORS      13   /* of a period that are always tried */
#define PLACES        32   /* at which a period is tried */
#define GOLDEN        0.61803398874989485
#define BACK          1e-10 /* of its range: so near a variable comes to itself */
#define STILL         1e-13 /* of a variable: nothing but rounding, */
#define NOISE         1e-14 /* what that leaves of it */
#define NEARLY_BACK   1e-3  /* such a return is tried again with the errors of the integration */

struct search {
    const struct sweep_spec *spec;
    struct gauss gauss;
    struct breaks breaks;
    struct y_solution x; /* the variables of y, and integrals over time */
    struct function rates[Y_VARIABLES_MAX];
    struct formula *own_rate[2]; /* y' and y'' where there is an f */
    double from, to, span_most;
    struct formula_period formulas;
    bool has_errors; /* x was integrated with error estimates */
    /* the nearest that it came to itself */
    double best, best_time;
    size_t best_variable;
    double near_return; /* the first time at which it nearly recurs, or 0 */
    int is_still;       /* nothing moves */
};

static int refuse_search(struct err *err, const char *text)
{
    err_set(err, ERR_JOB_REFUSED, "%s", text);
    if (err != NULL)
        snprintf(err->path, sizeof err->path, "w.period");
    return -1;
}

/* ---- what has to be back ---- */

static void create_linear_rates(const struct formula *f, struct formula *rate[2])
{
    struct expr_graph g = {.is_literal = true};
    node_id factor = node_neg(&g, formula_insert(&g, f));
    node_id product = node_mul(&g, factor, node_variable(&g, NODE_PARAMETER, VARIABLE_Y));
    rate[0] = formula_of_variable(VARIABLE_Y + 1);
    rate[1] = formula_take_graph(&g, product);
}

static void list_variables(struct search *s, const struct formula *rates[Y_VARIABLES_MAX])
{
    const struct sweep_spec *spec = s->spec;
    static const char *const names[] = {"w(t)",     "u(t)",     "v(t)",    "damping(t)",
                                        "force(t)", "force(t)", "force(t)"};
    const struct formula *const functions[] = {
        spec->w, spec->u, spec->v, spec->damping, spec->force[0], spec->force[1], spec->force[2]};
    struct y_solution *x = &s->x;
    if (spec->f != NULL) {
        create_linear_rates(spec->f, s->own_rate);
        x->names[0] = "y";
        x->names[1] = "dy";
        rates[0] = s->own_rate[0];
        rates[1] = s->own_rate[1];
        x->count = 2;
    }
    for (size_t i = 0; i < spec->y_count; i++) {
        x->names[x->count] = spec->y_names[i];
        rates[x->count++] = spec->y_rates[i];
    }
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (functions[i] != NULL && isnan(function_constant(functions[i], spec->bindings))) {
            x->names[x->count] = names[i];
            rates[x->count++] = functions[i];
        }
}

static int compile_rates(struct search *s, struct err *err)
{
    const struct formula *rates[Y_VARIABLES_MAX];
    list_variables(s, rates);
    for (size_t i = 0; i < s->x.count; i++) {
        s->rates[i].solution = &s->x;
        if (function_compile(&s->rates[i], rates[i], s->spec->bindings, "w.period", err) != 0)
            return -1;
    }
    return 0;
}

/* Integrates all of it, up to `span` after the first time or as many segments. */
static int integrate_background(struct search *s, double span, size_t segments, struct err *err)
{
    const struct sweep_spec *spec = s->spec;
    int has_y = spec->f != NULL || spec->y_count > 0;
    struct y_system system = {.gauss = &s->gauss,
                              .from = has_y ? fmin(spec->y_from, s->from) : s->from,
                              .to = s->from + span,
                              .breaks = &s->breaks,
                              .segments_most = segments,
                              .counts_from = s->from};
    y_solution_fini(&s->x);
    breaks_fini(&s->breaks);
    breaks_init(&s->breaks, NULL, 0);
    memcpy(system.start, spec->y_start, sizeof system.start);
    for (size_t i = spec->f != NULL ? 2 : spec->y_count; i < s->x.count; i++)
        system.start[i] = 0;
    for (size_t i = 0; i < s->x.count; i++) {
        system.rates[i] = s->rates[i].expr;
        if (breaks_find(&s->breaks, &s->rates[i], &s->gauss, system.from, system.to, err) != 0)
            return -1;
    }
    if ((s->has_errors ? y_system_build : y_system_draft)(&s->x, &system, err) != 0)
        return -1;
    const struct curve *c = &s->x.curves[0];
    if (c->count == 0) { /* from + span has rounded to from */
        refuse_search(err, "the initial time is too large to search for a period");
        return err_hint(err, "state the period, or start the times z.t closer to 0");
    }
    s->to = c->segments[c->count - 1].t1;
    return 0;
}

static double value_at(const struct search *s, size_t variable, double t)
{
    const struct curve *c = &s->x.curves[variable];
    return curve_eval(c, curve_find(c, t, 0), t);
}

/* ---- where to look ---- */

/* What each variable gains in intervals of equal length, less the mean and over its deviation: [k *
 * count + i]. Returns NULL where nothing moves. */
static double *list_gains(const struct search *s, size_t count)
{
    double *gain = mem_alloc(s->x.count * count, sizeof *gain),
           step = (s->to - s->from) / (double)count;
    int moves = 0;
    for (size_t k = 0; k < s->x.count; k++) {
        const struct curve *c = &s->x.curves[k];
        double *g = gain + k * count, last = value_at(s, k, s->from), sum = 0, squares = 0,
               most = 0;
        size_t hint = 0;
        for (size_t i = 0; i < count; i++) {
            double t = s->from + step * (double)(i + 1);
            hint = curve_find(c, t, hint);
            double x = curve_eval(c, hint, t);
            g[i] = x - last;
            last = x;
            sum += g[i];
            most = fmax(most, fabs(x));
        }
        for (size_t i = 0; i < count; i++) {
            g[i] -= sum / (double)count;
            squares += g[i] * g[i];
        }
        double deviation = sqrt(squares / (double)count);
        int is_still = !(deviation > STILL * most);
        moves |= !is_still;
        for (size_t i = 0; i < count; i++)
            g[i] = is_still ? 0 : g[i] / deviation;
    }
    if (moves)
        return gain;
    mem_free(gain);
    return NULL;
}

/* By how much the template differs from what is `later` intervals after it. */
static double compare_gains(const struct search *s, const double *gain, size_t count, size_t at,
                            size_t later)
{
    double sum = 0;
    for (size_t k = 0; k < s->x.count; k++)
        for (size_t i = at; i < at + TEMPLATE; i++) {
            double d = gain[k * count + i + later] - gain[k * count + i];
            sum += d * d;
        }
    return sum / TEMPLATE;
}

/* Where the most happens, early on. */
static size_t find_template(const struct search *s, const double *gain, size_t count)
{
    size_t best = 0;
    double most = -1;
    for (size_t i = 0; i < count / 4; i++) {
        double size = 0;
        for (size_t k = 0; k < s->x.count; k++)
            size = fmax(size, fabs(gain[k * count + i + TEMPLATE / 2]));
        if (size > most) {
            most = size;
            best = i;
        }
    }
    return best;
}

/* ---- a period that is tried ---- */

struct trial {
    double shift[PLACES], slope[PLACES]; /* x(s + T) - x(s), and its derivative by T, less means */
    double range;                        /* of x, less what it gains in all */
};

static double subtract_mean(double v[PLACES])
{
    double sum = 0;
    for (int i = 0; i < PLACES; i++)
        sum += v[i];
    for (int i = 0; i < PLACES; i++)
        v[i] -= sum / PLACES;
    return sum / PLACES;
}

/* Compares times in [from, from + span] with those a period later. */
static struct trial try_period(const struct search *s, size_t variable, double period, double span)
{
    struct trial out;
    double x[PLACES], at[PLACES], low = INFINITY, high = -INFINITY, near = 1e-6 * period;
    for (int i = 0; i < PLACES; i++) {
        at[i] = i == 0 ? 0 : fmod((i + 0.5) * GOLDEN, 1); /* what settles, differs at first */
        at[i] *= span / period;
        double t = s->from + at[i] * period;
        x[i] = value_at(s, variable, t);
        out.shift[i] = value_at(s, variable, t + period) - x[i];
        out.slope[i] =
            (value_at(s, variable, t + period + near) - value_at(s, variable, t + period - near)) /
            (2 * near);
    }
    double gain = subtract_mean(out.shift);
    subtract_mean(out.slope);
    for (int i = 0; i < PLACES; i++) {
        low = fmin(low, x[i] - gain * at[i]);
        high = fmax(high, x[i] - gain * at[i]);
    }
    out.range = high - low;
    return out;
}

/* How far the variables are from being back, over their range; *by is what would make it less. */
static double judge_period(struct search *s, double period, double span, double *by)
{
    double worst = -INFINITY, above = 0, below = 0;
    size_t variable = 0;
    for (size_t k = 0; k < s->x.count; k++) {
        struct trial t = try_period(s, k, period, span);
        const struct curve *c = &s->x.curves[k];
        double most = 0, size = fabs(value_at(s, k, s->from + span + period)) + t.range;
        if (!(t.range > STILL * size))
            continue;
        double error = 0;
        for (size_t i = 0; s->has_errors && i < c->count; i++)
            error = fmax(error, c->segments[i].error);
        for (int i = 0; i < PLACES; i++) {
            most = fmax(most, fabs(t.shift[i]));
            above -= t.shift[i] * t.slope[i] / (size * size); /* its noise goes with its size */
            below += t.slope[i] * t.slope[i] / (size * size);
        }
        most = (most - NOISE * size - 4 * error) / t.range;
        variable = most > worst ? k : variable;
        worst = fmax(most, worst);
    }
    *by = below > 0 ? above / below : 0;
    if (isinf(worst)) /* nothing moves, which fits the period of the formulas and no other */
        return s->formulas.kind == FORMULA_PERIODIC ? 0 : (double)INFINITY;
    if (worst < s->best) {
        s->best = worst;
        s->best_time = period;
        s->best_variable = variable;
    }
    return worst;
}

/* Makes it exact; 0 where it is none. */
static double refine_period(struct search *s, double period, double reach)
{
    cancel_poll();
    double guess = period, by = 0, off = INFINITY;
    for (int i = 0; i < 12; i++) {
        if (!(fabs(period - guess) <= reach) || s->from + 2 * period > s->to)
            return 0;
        off = judge_period(s, period, period, &by);
        period += by;
        if (fabs(by) <= 2 * DBL_EPSILON * period)
            break;
    }
    if (off > BACK && off <= NEARLY_BACK && (s->near_return == 0 || period < s->near_return))
        s->near_return = period;
    return off <= BACK ? period : 0;
}

/* The first period in what has been integrated, or 0. */
static double search_periods(struct search *s, const double *gain, size_t count)
{
    if (count < 4 * (TEMPLATE + 1)) /* the template and its shifted copies must fit */
        return 0;
    size_t at = find_template(s, gain, count);
    double step = (s->to - s->from) / (double)count;
    double before = compare_gains(s, gain, count, at, 1),
           now = compare_gains(s, gain, count, at, 2);
    for (size_t later = 2; later <= count / 2; later++) {
        double after = compare_gains(s, gain, count, at, later + 1);
        if (now <= before && now < after && now < LIKELY * (double)s->x.count) {
            double vertex = (before - after) / (2 * (before - 2 * now + after));
            double period = refine_period(s, step * ((double)later + vertex), 2 * step);
            if (period > 0)
                return period;
        }
        before = now;
        now = after;
    }
    return 0;
}

/* The first multiple of the formulas' period after which the background recurs, or 0. */
static double search_multiples(struct search *s)
{
    double unit = s->formulas.period, unused;
    for (size_t n = 1; n <= SEGMENTS_MOST && s->from + 2 * (double)n * unit <= s->to; n++)
        if (judge_period(s, (double)n * unit, (double)n * unit, &unused) <= BACK)
            return (double)n * unit;
    return 0;
}

/* A quick necessary condition, at two times. */
static bool may_return(const struct search *s, double period)
{
    double t = s->from + GOLDEN * period;
    for (size_t k = 0; k < s->x.count; k++) {
        double early = value_at(s, k, s->from + period) - value_at(s, k, s->from);
        double start = value_at(s, k, t), late = value_at(s, k, t + period) - start;
        if (fabs(early - late) > NEARLY_BACK * (fabs(start) + fabs(early) + period))
            return false;
    }
    return true;
}

/* Returns the period near `part`, a fraction of the period `whole`, or 0 if there is none. Unless
 * the formulas fix it, it is refined: near a fast motion, the rounding errors of many cycles spoil
 * the fraction itself. */
static double try_fraction(struct search *s, double part, double whole)
{
    double unused;
    if (!may_return(s, part))
        return 0;
    if (s->formulas.kind == FORMULA_PERIODIC)
        return judge_period(s, part, whole, &unused) <= STILL ? part : 0;
    return refine_period(s, part, NEARLY_BACK * part);
}

/* The search may pass over the first return, and formulas may give a multiple of their period. */
static double divide_period(struct search *s, double period)
{
    const struct curve *c = &s->x.curves[0];
    const size_t segments = curve_find(c, s->from + period, 0) - curve_find(c, s->from, 0);
    double shortest = period;
    if (s->formulas.has_zero_amplitude && s->formulas.kind == FORMULA_PERIODIC)
        return period;
    for (size_t n = 2; (n <= DIVISORS || n <= segments / 4) && shortest * SEGMENTS_MOST > period;) {
        const double part = try_fraction(s, shortest / (double)n, period);
        shortest = part > 0 ? part : shortest;
        n += part == 0;
    }
    return shortest * SEGMENTS_MOST > period ? shortest : period;
}

/* Next to a separatrix, rounding errors change the period from one cycle to the next. */
static double confirm_with_errors(struct search *s)
{
    double guess = s->near_return, period = 0, searched_to = s->to;
    if (guess == 0 || s->formulas.kind != FORMULA_CONSTANT)
        return 0;
    s->has_errors = true;
    if (integrate_background(s, (2 + 4 * NEARLY_BACK) * guess, 0, NULL) == 0)
        period = refine_period(s, guess, NEARLY_BACK * guess);
    period = period > 0 ? divide_period(s, period) : 0;
    s->to = searched_to;
    return period;
}

static int refuse_none(const struct search *s, struct err *err)
{
    char text[300];
    size_t n = (size_t)snprintf(text, sizeof text, "no period was found up to t = %.6g", s->to);
    if (s->best < 1)
        snprintf(text + n, sizeof text - n,
                 ": the best candidate is %.6g, but shifting t by that amount changes %s by a "
                 "fraction %.2g of its range",
                 s->best_time, s->x.names[s->best_variable], s->best);
    refuse_search(err, s->is_still ? "no period was found, because the coefficients are constant"
                                   : text);
    return err_hint(
        err,
        "state the period; or, if there is a transient, start the times z.t after it has decayed");
}

static int find_period(struct search *s, double *period, struct err *err)
{
    bool has_unit = s->formulas.kind == FORMULA_PERIODIC;
    double span = has_unit ? 2 * s->formulas.period : fmin(1, s->span_most);
    s->is_still = s->x.count == 0;
    if (s->is_still)
        return refuse_none(s, err);
    s->is_still = !has_unit;
    for (size_t segments = has_unit ? SEGMENTS_MOST : 4 * SEGMENTS_FEW;;) {
        if (integrate_background(s, span, segments, err) != 0)
            return -1;
        size_t there = s->x.curves[0].count - curve_find(&s->x.curves[0], s->from, 0);
        int is_short = !has_unit && there < SEGMENTS_FEW && span < s->span_most;
        size_t count = INTERVALS * there;
        double *gain = is_short || has_unit ? NULL : list_gains(s, count);
        *period = has_unit ? search_multiples(s) : gain ? search_periods(s, gain, count) : 0;
        s->is_still &= gain == NULL;
        mem_free(gain);
        bool is_last = there >= SEGMENTS_MOST || span >= s->span_most;
        if (*period > 0)
            *period = divide_period(s, *period);
        if (*period > 0 ? s->near_return < *period : is_last) {
            double confirmed = confirm_with_errors(s);
            *period = confirmed > 0 ? confirmed : *period;
        }
        if (*period == 0 && has_unit && s->spec->f == NULL && s->spec->y_count == 0)
            *period = s->formulas.period; /* too long to integrate, but proven */
        if (*period > 0)
            return 0;
        if (is_last)
            return refuse_none(s, err);
        span = is_short ? (there > SEGMENTS_FEW / 3 ? 2 : 8) * span : 2 * (s->to - s->from);
        span = has_unit ? span : fmin(span, s->span_most);
        segments = is_short ? segments : 4 * there;
    }
}

static int find_linear(const struct search *s, double *period, struct err *err);

/* end_search must follow, even after a failure. */
static int begin_search(struct search *s, const struct sweep_spec *spec, struct err *err)
{
    *s = (struct search){.spec = spec, .from = spec->times[0], .span_most = SPAN_MOST, .best = 1};
    s->formulas = formula_period_find(spec, true);
    gauss_init(&s->gauss, GAUSS_MAX);
    return compile_rates(s, err);
}

static void end_search(struct search *s)
{
    for (size_t i = 0; i < s->x.count; i++)
        function_fini(&s->rates[i]);
    y_solution_fini(&s->x);
    breaks_fini(&s->breaks);
    formula_destroy(s->own_rate[0]);
    formula_destroy(s->own_rate[1]);
}

static int find_any(const struct sweep_spec *spec, int is_linear, double *period, struct err *err)
{
    struct search s;
    int rc = begin_search(&s, spec, err);
    if (rc == 0)
        rc = find_period(&s, period, err);
    if (rc != 0 && s.is_still && spec->y_count > 0 && !is_linear)
        rc = find_linear(&s, period, err);
    end_search(&s);
    return rc;
}

/* Whether a variable is back after the period, up to a multiple of `turn`, which may be 0. */
static bool is_back(const struct search *s, size_t variable, double period, double turn)
{
    const double start = value_at(s, variable, s->from);
    const double gain = value_at(s, variable, s->from + period) - start;
    const double turns = turn > 0 ? turn * round(gain / turn) : 0;
    return fabs(gain - turns) <=
           BACK * fmax(fabs(turns), try_period(s, variable, period, period).range);
}

double period_find_orbit(const struct sweep_spec *spec, double longest, double turn)
{
    static const double origin = 0;
    struct sweep_spec shifted = *spec;
    shifted.times = &origin;
    shifted.time_count = 1;
    shifted.y_from = origin;
    struct search s;
    double period = 0;
    bool is_found = begin_search(&s, &shifted, NULL) == 0;
    s.span_most = fmin(2.2 * longest, SPAN_MOST); /* the search compares two periods */
    is_found = is_found && find_period(&s, &period, NULL) == 0 && !s.has_errors;
    for (size_t k = 0; is_found && k < spec->y_count; k++)
        is_found = is_back(&s, k, period, k == 0 ? turn : 0);
    end_search(&s);
    return is_found ? period : 0;
}

/* Returns the owned formula of a rate's linearisation at the initial state. */
static struct formula *linearise_rate(const struct search *s, size_t state)
{
    const double *in[1 + Y_VARIABLES_MAX] = {&s->from};
    double slope[Y_VARIABLES_MAX], *grad[1 + Y_VARIABLES_MAX] = {NULL}, unused;
    struct expr_graph g = {.is_literal = true};
    node_id sum = NODE_NONE;
    for (size_t i = 0; i < s->spec->y_count; i++) {
        in[1 + i] = &s->spec->y_start[i];
        grad[1 + i] = &slope[i];
    }
    expr_eval_grad(s->rates[state].expr, 1, in, &unused, grad, NULL);
    for (size_t i = 0; i < s->spec->y_count; i++) {
        node_id factor = node_constant(&g, isfinite(slope[i]) ? slope[i] : 0);
        node_id term = node_mul(&g, factor, node_variable(&g, NODE_PARAMETER, VARIABLE_Y + i));
        sum = i > 0 ? node_add(&g, sum, term) : term;
    }
    return formula_take_graph(&g, sum);
}

/* Of a y at rest: small oscillations about it are those of the equations' derivatives there. */
static int find_linear(const struct search *s, double *period, struct err *err)
{
    struct formula *rates[Y_VARIABLES_MAX];
    struct sweep_spec linear = {.times = s->spec->times,
                                .y_names = s->spec->y_names,
                                .y_rates = (const struct formula *const *)rates,
                                .y_count = s->spec->y_count,
                                .y_from = s->from};
    for (size_t k = 0; k < linear.y_count; k++) {
        rates[k] = linearise_rate(s, k);
        linear.y_start[k] = 1;
    }
    int rc = find_any(&linear, 1, period, NULL);
    for (size_t k = 0; k < linear.y_count; k++)
        formula_destroy(rates[k]);
    if (rc == 0)
        return 0;
    refuse_search(
        err,
        "no period was found, because y starts at an equilibrium about which it cannot oscillate");
    return err_hint(err, "change the initial conditions of y, or state the period");
}

int period_find(const struct sweep_spec *spec, double *period, struct err *err)
{
    int rc = find_any(spec, 0, period, err);
    if (rc != 0 && err != NULL)
        snprintf(err->path, sizeof err->path, "w.period");
    return rc;
}

int period_settle(struct sweep_spec *spec, struct err *err)
{
    if (!spec->finds_period)
        return 0;
    struct sweep_spec unforced = *spec; /* for outputs that do not depend on the forcing term */
    memset(unforced.force, 0, sizeof unforced.force);
    if (period_find(spec, &spec->period, err) != 0 &&
        (!spec_is_forced(spec) || period_find(&unforced, &spec->period, NULL) != 0))
        return -1;
    spec->period_is_found = true;
    spec->w_from = spec->times[0];
    spec->w_to = spec->w_from + spec->period;
    spec->y_to = fmax(spec->y_to, spec->w_to);
    spec->finds_period = 0;
    return 0;
}
