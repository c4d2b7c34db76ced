#include "common/reference/point.h"

#include "common/base/arena.h"
#include "common/reference/floquet.h"
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

enum { YIELD_INTERVAL = 256 }; /* steps */

/* One integration from the initial time. */
struct pass {
    struct reference_point *point;
    const struct reference_state *initial;
    bool reduces;
    const struct reference_monodromy *monodromy; /* to skip periods with; NULL: none is skipped */
    double skipped;                              /* periods */
    double periods;                              /* of a repeated drive that have ended */
    double zeros;                                /* of z2 */
    double z2_sign;
};

/* A mean is an integral. For other reductions it makes the step size control resolve a function
 * that may vary faster than the solution. */
bool reference_needs_integral(const struct reduction *r)
{
    return r->what->kind == EXPR_MEAN || expr_uses(r->what->of, FUNCTION_T) ||
           expr_uses(r->what->of, FUNCTION_W);
}

static void put_quantity(struct reference_point *p, size_t quantity, double value, double error)
{
    p->value[quantity] = value;
    p->error[quantity] = error;
}

/* ---- stepping ---- */

static bool take_step(struct pass *pass)
{
    struct reference_point *p = pass->point;
    struct reference_stepper *s = &p->stepper;
    const char *failure = reference_stepper_step(s);
    if (failure != NULL) {
        snprintf(p->fault, sizeof p->fault, "the integration stopped at t = %.9g because %s",
                 s->state.t, failure);
        return false;
    }
    for (size_t i = 0; pass->reduces && i < p->problem->outputs->reduction_count; i++)
        reference_accumulate(&p->accumulators[i], s, &p->finders);
    size_t z2 = p->system.solution[VECTOR_TWO];
    if (z2 != NO_COMPONENT && s->state.y[z2] * pass->z2_sign < 0) {
        pass->zeros++;
        pass->z2_sign = -pass->z2_sign;
    }
    if (s->steps % YIELD_INTERVAL != 1)
        return true;
    cancel_poll();
    p->is_stopped =
        p->progress->yield != NULL && p->progress->yield(p->progress->arg, p->progress->done);
    return !p->is_stopped;
}

static double find_period_end(const struct pass *pass)
{
    const struct reference_problem *problem = pass->point->problem;
    return problem->from + (pass->periods + 1) * problem->equation.period;
}

/* Begins the next period of a repeated drive, if the state has reached it. */
static void repeat_drive(struct pass *pass)
{
    struct reference_point *p = pass->point;
    const struct reference_equation *e = &p->problem->equation;
    struct reference_state *state = &p->stepper.state;
    if (!e->repeats_drive || state->t < find_period_end(pass))
        return;
    state->shift = ++pass->periods * e->period;
    if (p->system.drive_y > 0)
        memcpy(state->y + p->system.drive_y, pass->initial->y, e->y_count * sizeof *state->y);
}

/* At the start of a period, applies the monodromy matrix for all whole periods before t. The state
 * keeps its time, whose rounding errors thus stay small. */
static void skip_periods(struct pass *pass, double t)
{
    struct reference_point *p = pass->point;
    struct reference_state *state = &p->stepper.state;
    double period = p->problem->equation.period;
    if (pass->monodromy == NULL || state->t != p->problem->from + state->shift)
        return;
    double count = floor((t - pass->skipped * period - state->t) / period);
    for (int v = 0; count > 0 && v < VECTOR_COUNT; v++)
        if (p->system.solution[v] != NO_COMPONENT)
            reference_monodromy_apply(pass->monodromy, (uint64_t)count,
                                      state->y + p->system.solution[v], &state->exponent[v]);
    pass->skipped += count;
    p->stepper.end = state->t + period; /* what its progress is measured against */
}

/* The first time after the state's at which a coefficient or an integrand may not be smooth. */
static double find_breakpoint(const struct pass *pass)
{
    const struct reference_point *p = pass->point;
    const struct reference_state *state = &p->stepper.state;
    const struct outputs *o = p->problem->outputs;
    double after = state->t - state->shift + 4 * DBL_EPSILON * fabs(state->t);
    double next = reference_table_next_break(&p->table, after) + state->shift;
    if (p->problem->equation.repeats_drive)
        next = fmin(next, find_period_end(pass));
    for (size_t i = 0; pass->reduces && i < o->reduction_count; i++) {
        double end = o->reduction[i].from > state->t ? o->reduction[i].from : o->reduction[i].to;
        next = end > state->t ? fmin(next, end) : next;
    }
    return next;
}

/* Ends the current interval early if the next step would pass a switch. */
static void stop_at_switch(struct reference_point *p)
{
    struct reference_state *state = &p->stepper.state;
    double margin = 4 * DBL_EPSILON * fmax(fabs(state->t), p->stepper.step_max);
    double end = fmin(state->t + fmin(p->stepper.step, p->stepper.step_max), state->to - margin);
    state->to = fmin(state->to, reference_switches_find(&p->problem->equation.switches, p->a, p->q,
                                                        state->shift,
                                                        fmax(state->t, state->from + margin), end));
}

/* Returns false if the integration fails or is stopped. */
static bool advance(struct pass *pass, double t)
{
    struct reference_stepper *s = &pass->point->stepper;
    double period = pass->point->problem->equation.period;
    while (s->state.t < t - pass->skipped * period) {
        repeat_drive(pass);
        skip_periods(pass, t);
        s->state.from = s->state.t;
        s->state.to = fmin(t - pass->skipped * period, find_breakpoint(pass));
        reference_stepper_restart(s);
        while (s->state.t < s->state.to) {
            stop_at_switch(pass->point);
            if (!take_step(pass))
                return false;
        }
    }
    return true;
}

/* ---- passes ---- */

static void clear_system(struct reference_point *p)
{
    p->system = (struct reference_system){.equation = &p->problem->equation,
                                          .table = &p->table,
                                          .a = p->a,
                                          .q = p->q,
                                          .dimension = p->problem->equation.y_count,
                                          .solution = {NO_COMPONENT, NO_COMPONENT, NO_COMPONENT},
                                          .damping = NO_COMPONENT};
}

static size_t add_components(struct reference_system *system, size_t count)
{
    system->dimension += count;
    return system->dimension - count;
}

static void add_solution(struct reference_point *p, enum vector_kind v)
{
    if (p->system.solution[v] == NO_COMPONENT)
        p->system.solution[v] = add_components(&p->system, 2);
}

/* Starts the system that has been put together, from the background at the initial time. */
static void begin_pass(struct pass *pass, double end)
{
    struct reference_point *p = pass->point;
    const struct reference_system *system = &p->system;
    const double start[VECTOR_COUNT][2] = {{p->start[0], p->start[1]}, {1, 0}, {0, 1}};
    struct reference_state state = {.t = pass->initial->t, .from = pass->initial->t, .to = end};
    size_t y_bytes = system->equation->y_count * sizeof *state.y;
    memcpy(state.y, pass->initial->y, y_bytes);
    memcpy(state.y + system->drive_y, pass->initial->y, y_bytes);
    for (int v = 0; v < VECTOR_COUNT; v++)
        if (system->solution[v] != NO_COMPONENT)
            memcpy(state.y + system->solution[v], start[v], sizeof start[v]);
    pass->z2_sign = 1;
    reference_stepper_open(&p->stepper, system, &state, end, p->problem->tolerance);
    if (system->equation->repeats_drive) /* a pulse may come every period */
        p->stepper.step_max *= fmin(1, system->equation->period / (end - state.t));
}

static bool solve_background(struct reference_point *p, struct reference_state *initial)
{
    const struct reference_equation *e = &p->problem->equation;
    struct pass pass = {.point = p, .initial = initial};
    *initial = (struct reference_state){.t = e->y_count > 0 ? e->spec->y_from : p->problem->from};
    memcpy(initial->y, e->spec->y_start, e->y_count * sizeof *initial->y);
    clear_system(p);
    begin_pass(&pass, p->problem->from);
    bool is_solved = advance(&pass, p->problem->from);
    *initial = p->stepper.state;
    return is_solved;
}

static struct reference_monodromy read_monodromy(const struct pass *pass)
{
    const struct reference_point *p = pass->point;
    const struct reference_state *state = &p->stepper.state;
    const double *exponent = state->exponent + VECTOR_ONE;
    struct reference_monodromy m = {.exponent = exponent[exponent[1] > exponent[0]],
                                    .period = p->problem->equation.period,
                                    .damping = state->y[p->system.damping],
                                    .zeros = pass->zeros};
    for (size_t row = 0; row < 2; row++)
        for (size_t column = 0; column < 2; column++)
            m.matrix[2 * row + column] =
                reference_scale(state->y[p->system.solution[VECTOR_ONE + column] + row],
                                exponent[column] - m.exponent);
    return m;
}

/* Returns whether the monodromy matrix was needed and has been found. */
static bool solve_period(struct reference_point *p, const struct reference_state *initial,
                         struct reference_monodromy *m)
{
    const struct outputs *o = p->problem->outputs;
    struct pass pass = {.point = p, .initial = initial};
    double end = find_period_end(&pass), value[DERIVED_LATE], error[DERIVED_LATE];
    bool is_wanted = o->has_monodromy && p->problem->equation.is_periodic;
    for (size_t i = 0; i < o->derived_count; i++)
        is_wanted |= o->derived[i].kind != DERIVED_LATE;
    if (!is_wanted)
        return false;
    clear_system(p);
    add_solution(p, VECTOR_ONE);
    add_solution(p, VECTOR_TWO);
    p->system.damping = add_components(&p->system, 1);
    begin_pass(&pass, end);
    if (!advance(&pass, end))
        return false;
    *m = read_monodromy(&pass);
    if (reference_floquet(m, p->problem->tolerance, value, error) != 0) {
        snprintf(p->fault, sizeof p->fault,
                 "GSL could not compute the eigenvalues of the monodromy matrix");
        return false;
    }
    for (size_t i = 0; i < o->derived_count; i++)
        if (o->derived[i].kind != DERIVED_LATE)
            put_quantity(p, o->derived[i].quantity, value[o->derived[i].kind],
                         error[o->derived[i].kind]);
    return true;
}

/* The scale of a value that is near a zero is what it changes by in a few steps. */
static void read_demand(struct reference_point *p, const struct reference_demand *d)
{
    const struct reference_state *state = &p->stepper.state;
    size_t i = p->system.solution[d->what.vector] + (size_t)d->what.row;
    double exponent = state->exponent[d->what.vector];
    double rate[COMPONENTS_MAX], x = state->y[i];
    reference_system_rate(&p->system, state, state->t, state->y, rate);
    double error = p->problem->tolerance * (fabs(x) + 16 * p->stepper.step * fabs(rate[i]));
    if (!d->what.is_log) {
        put_quantity(p, d->quantity, reference_scale(x, exponent),
                     reference_scale(error, exponent));
        return;
    }
    double logarithm = log(fabs(x)) + exponent * M_LN2;
    put_quantity(p, d->quantity, logarithm,
                 error / fabs(x) + p->problem->tolerance * fabs(logarithm));
}

static void read_reductions(struct reference_point *p)
{
    const struct outputs *o = p->problem->outputs;
    size_t integral = p->system.integral;
    for (size_t i = 0; i < o->reduction_count; i++) {
        const struct reduction *r = &o->reduction[i];
        const struct reference_accumulator *a = &p->accumulators[i];
        double scale, value = reference_accumulator_value(a, &scale);
        if (r->what->kind == EXPR_MEAN)
            value = p->stepper.state.y[integral] / (r->to - r->from);
        integral += reference_needs_integral(r);
        if (r->what->kind == EXPR_MEAN && reference_accumulator_has_pole(a))
            snprintf(p->fault, sizeof p->fault,
                     "a time average diverges, because the averaged expression has a pole");
        else if (p->stepper.state.t >= r->to && a->sample_count > 0 && !a->is_undefined)
            put_quantity(p, r->quantity, value, p->problem->tolerance * scale);
    }
}

/* Returns the time at which the pass ends. */
static double assemble_span_system(struct reference_point *p)
{
    const struct reference_problem *problem = p->problem;
    const struct outputs *o = problem->outputs;
    struct reference_system *system = &p->system;
    double end = problem->from;
    clear_system(p);
    if (problem->equation.repeats_drive && problem->equation.y_count > 0)
        system->drive_y = add_components(system, problem->equation.y_count);
    for (size_t i = 0; i < problem->demand_count; i++) {
        add_solution(p, problem->demands[i].what.vector);
        end = problem->demands[i].t;
    }
    if (o->reduction_count > 0)
        add_solution(p, VECTOR_START);
    system->integral = system->dimension;
    for (size_t i = 0; i < o->reduction_count; i++) {
        p->accumulators[i] = (struct reference_accumulator){.reduction = &o->reduction[i]};
        end = fmax(end, o->reduction[i].to);
        if (reference_needs_integral(&o->reduction[i]))
            system->integrand[system->integral_count++] = &o->reduction[i];
    }
    add_components(system, system->integral_count);
    return end;
}

static void solve_span(struct reference_point *p, const struct reference_state *initial,
                       const struct reference_monodromy *monodromy)
{
    const struct reference_problem *problem = p->problem;
    struct pass pass = {.point = p, .initial = initial, .reduces = true, .monodromy = monodromy};
    double end = assemble_span_system(p);
    size_t read = 0;
    begin_pass(&pass, end);
    for (; read < problem->demand_count && advance(&pass, problem->demands[read].t); read++)
        read_demand(p, &problem->demands[read]);
    if (read == problem->demand_count)
        advance(&pass, end);
    read_reductions(p);
}

void reference_point_fail(struct reference_point *p, const char *reason)
{
    snprintf(p->fault, sizeof p->fault, "%s", reason);
    for (size_t i = 0; i < p->problem->outputs->quantity_count; i++)
        put_quantity(p, i, (double)NAN, (double)NAN);
}

int reference_point_solve(struct reference_point *p)
{
    struct reference_state initial;
    struct reference_monodromy m;
    reference_point_fail(p, "");
    p->is_stopped = false;
    if (solve_background(p, &initial)) {
        bool can_skip = solve_period(p, &initial, &m) && p->problem->equation.is_periodic &&
                        p->problem->outputs->reduction_count == 0;
        if (!p->is_stopped && isfinite(p->start[0]) && isfinite(p->start[1]))
            solve_span(p, &initial, can_skip ? &m : NULL);
    }
    return p->is_stopped ? -1 : 0;
}
