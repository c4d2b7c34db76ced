#include "common/reference/system.h"

#include <float.h>
#include <math.h>
#include <string.h>

/* Fills all inputs but z and dz, and writes the rates of both backgrounds unless rate is NULL. */
static void load_inputs(const struct reference_system *s, const struct reference_state *state,
                        double t, const double *y, double *input, double *rate)
{
    const struct reference_equation *e = s->equation;
    double margin = fmin(2 * DBL_EPSILON * fabs(t), 0.5 * (state->to - state->from));
    t = fmin(fmax(t, state->from + margin), state->to - margin);
    input[INPUT_A] = s->a;
    input[INPUT_Q] = s->q;
    input[INPUT_T] = t - state->shift;
    memcpy(input + INPUT_Y, y + s->drive_y, e->y_count * sizeof *y);
    input[INPUT_W] =
        e->w != NULL ? expr_eval(e->w, input) : reference_table_value(s->table, input[INPUT_T]);
    if (rate != NULL && s->drive_y > 0)
        reference_equation_background(e, input, rate + s->drive_y);
    input[INPUT_T] = t;
    memcpy(input + INPUT_Y, y, e->y_count * sizeof *y);
    if (rate != NULL)
        reference_equation_background(e, input, rate);
}

static double evaluate_function(const struct reference_system *s,
                                const struct reference_state *state, const double *y,
                                const double *input, const struct reduction *r)
{
    const double *z = y + s->solution[VECTOR_START];
    const double arguments[FUNCTION_COUNT] = {
        [FUNCTION_T] = input[INPUT_T],
        [FUNCTION_Z] = reference_scale(z[0], state->exponent[VECTOR_START]),
        [FUNCTION_DZ] = reference_scale(z[1], state->exponent[VECTOR_START]),
        [FUNCTION_A] = s->a,
        [FUNCTION_Q] = s->q,
        [FUNCTION_W] = input[INPUT_W]};
    return expr_eval(r->what->of, arguments);
}

static void write_linear_rates(const struct reference_system *s,
                               const struct reference_state *state, const double *y, double *input,
                               double *rate)
{
    const struct linear_terms terms = reference_equation_terms(s->equation, input);
    for (int v = 0; v < VECTOR_COUNT; v++) {
        size_t i = s->solution[v];
        if (i == NO_COMPONENT)
            continue;
        rate[i] = y[i + 1];
        rate[i + 1] = terms.by_z * y[i] + terms.by_dz * y[i + 1];
        if (v == VECTOR_START && terms.force != 0)
            rate[i + 1] += reference_scale(terms.force, -state->exponent[v]);
    }
    if (s->damping != NO_COMPONENT)
        rate[s->damping] = -terms.by_dz;
}

void reference_system_rate(const struct reference_system *s, const struct reference_state *state,
                           double t, const double *y, double *rate)
{
    double input[INPUTS_MAX] = {0};
    size_t z = s->solution[VECTOR_START];
    load_inputs(s, state, t, y, input, rate);
    if (s->dimension == s->equation->y_count)
        return;
    if (s->equation->is_linear) {
        write_linear_rates(s, state, y, input, rate);
    } else {
        input[INPUT_Z] = y[z];
        input[INPUT_DZ] = rate[z] = y[z + 1];
        rate[z + 1] = expr_eval(s->equation->ddz, input);
    }
    for (size_t i = 0; i < s->integral_count; i++) {
        const struct reduction *r = s->integrand[i];
        bool is_inside = state->from >= r->from && state->to <= r->to;
        rate[s->integral + i] = is_inside ? evaluate_function(s, state, y, input, r) : 0;
    }
}

double reference_system_observe(const struct reference_system *s,
                                const struct reference_state *state, const struct reduction *r)
{
    double input[INPUTS_MAX] = {0};
    load_inputs(s, state, state->t, state->y, input, NULL);
    return evaluate_function(s, state, state->y, input, r);
}
