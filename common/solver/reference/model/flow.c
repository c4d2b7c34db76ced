/* See flow.h. */
#include "common/solver/reference/model/flow.h"

#include <float.h>
#include <gsl/gsl_interp.h>
#include <string.h>

void guard_values_init(struct guard_values *v, size_t count)
{
    double *all = mem_alloc(4 * count + 1, sizeof *all);
    *v = (struct guard_values){all, all + count, all + 2 * count, all + 3 * count};
}

void guard_values_fini(struct guard_values *v)
{
    mem_free(v->value);
}

static void compile_functions(struct flow *f)
{
    const struct hybrid *h = f->hybrid;
    const struct model *m = h->model;
    node_id *node AUTO_FREE = mem_alloc(m->state_count + 2 * h->guard_count + 1, sizeof *node);
    for (size_t i = 0; i < h->guard_count; i++) {
        node[i] = h->guard[i].node;
        node[h->guard_count + i] = h->guard[i].rate;
    }
    f->guard_code = evaluator_create(m, node, 2 * h->guard_count);
    for (size_t i = 0; i < m->state_count; i++)
        node[i] = m->state[i].initial;
    f->initial_code = evaluator_create(m, node, m->state_count);
    f->rate_code = evaluator_create(m, h->rate, h->dimension);
    f->lookup_code = evaluator_create(m, h->argument, 2 * h->lookup_count);
}

void flow_init(struct flow *f, const struct hybrid *h)
{
    const size_t n = h->dimension;
    const size_t width = n + h->model->observable_count + h->model->event_count +
                         2 * (h->guard_count + h->lookup_count) + 1;
    double *vectors = mem_alloc(4 * n + 1, sizeof *vectors);
    *f = (struct flow){.hybrid = h,
                       .now = {.y = vectors, .error = vectors + n},
                       .rate = vectors + 2 * n,
                       .amplitude = vectors + 3 * n,
                       .mode = mem_alloc(h->guard_count + 1, sizeof *f->mode),
                       .origin = mem_alloc(h->model->observable_count + 1, sizeof *f->origin),
                       .is_paused = mem_alloc(n + 1, sizeof *f->is_paused),
                       .input = mem_alloc(width, sizeof *f->input),
                       .value_at = mem_alloc(width, sizeof *f->value_at),
                       .error_at = mem_alloc(width, sizeof *f->error_at),
                       .scratch = mem_alloc(width, sizeof *f->scratch)};
    guard_values_init(&f->guards, h->guard_count);
    for (size_t i = 0; i < h->guard_count; i++) {
        f->input[hybrid_mode_variable(h, i, false)].value = &f->mode[i];
        f->input[hybrid_mode_variable(h, i, true)].value = &f->mode[i];
    }
    for (size_t j = 0; j < h->model->observable_count; j++)
        f->input[hybrid_origin_variable(h, j)].value = &f->origin[j];
    f->input[hybrid_shift_variable(h)].value = &f->shift;
    compile_functions(f);
}

void flow_fini(struct flow *f)
{
    evaluator_destroy(f->rate_code);
    evaluator_destroy(f->guard_code);
    evaluator_destroy(f->lookup_code);
    evaluator_destroy(f->initial_code);
    guard_values_fini(&f->guards);
    mem_free(f->now.y);
    mem_free(f->mode);
    mem_free(f->origin);
    mem_free(f->is_paused);
    mem_free(f->input);
    mem_free(f->value_at);
    mem_free(f->error_at);
    mem_free(f->scratch);
}

void flow_start(struct flow *f)
{
    const struct hybrid *h = f->hybrid;
    for (size_t i = 0; i < h->dimension; i++) {
        f->now.y[i] = f->now.error[i] = f->rate[i] = f->amplitude[i] = 0;
        f->is_paused[i] = i >= h->model->state_count;
    }
    memset(f->origin, 0, h->model->observable_count * sizeof *f->origin);
    memset(f->mode, 0, h->guard_count * sizeof *f->mode);
    f->now.t = f->knot = f->start;
    f->now.t_error = DBL_EPSILON * fabs(f->start);
    f->sliding = f->leaving = NO_GUARD;
    f->is_undecided = false;
    f->exponent = 0;
    flow_evaluate(f, f->initial_code, h->model->state_count, &f->now, f->now.y, f->now.error);
    flow_pass_knot(f);
}

void flow_rescale(struct flow *f)
{
    const bool *is_scaled = f->hybrid->is_scaled;
    const size_t n = is_scaled != NULL ? f->hybrid->model->state_count : 0;
    double size = 0, peak = 0;
    for (size_t i = 0; i < n; i++) {
        size = is_scaled[i] ? fmax(size, fabs(f->now.y[i])) : size;
        peak = is_scaled[i] ? fmax(peak, f->amplitude[i]) : peak;
    }
    if (!isnormal(size) || (size > 0x1p-20 * peak && size < 0x1p300))
        return;
    const int exponent = ilogb(size);
    const double decay = fmin(size / peak, 1); /* earlier errors decay with the solution */
    for (size_t i = 0; i < n; i++) {
        if (!is_scaled[i])
            continue;
        f->now.y[i] = ldexp(f->now.y[i], -exponent);
        f->amplitude[i] = fabs(f->now.y[i]);
        f->now.error[i] = ldexp(f->now.error[i], -exponent) * decay;
    }
    f->exponent += exponent;
}

/* ---- functions ---- */

void flow_evaluate(struct flow *f, struct evaluator *code, size_t count,
                   const struct flow_state *at, double *value, double *error)
{
    struct evaluator_inputs in = point_table_inputs(f->points, f->point);
    const double t = f->direction * at->t;
    for (size_t i = 0; i < f->hybrid->model->state_count; i++)
        f->input[i] = (struct variable_values){&at->y[i], error != NULL ? &at->error[i] : NULL, 0};
    for (size_t i = 0; i < count; i++) {
        f->value_at[i] = &value[i];
        f->error_at[i] = error != NULL ? &error[i] : NULL;
    }
    in.time = (struct variable_values){&t, &at->t_error, 0};
    in.state = f->input;
    evaluator_run(code, &in, 1, f->value_at, error != NULL ? f->error_at : NULL);
}

/* In sliding motion, a function is the convex combination of its two sides for which the rate of
 * the surface vanishes (Filippov's rule). The scratch array then holds the lower side. */
static void evaluate_locked(struct flow *f, struct evaluator *code, size_t count,
                            struct flow_state at, double *value, double *error)
{
    f->shift = f->direction * (fmin(fmax(at.t, f->earliest), f->latest) - at.t);
    if (f->sliding == NO_GUARD) {
        flow_evaluate(f, code, count, &at, value, error);
        return;
    }
    const struct guard *surface = &f->hybrid->guard[f->sliding];
    flow_evaluate(f, f->guard_code, 2 * f->hybrid->guard_count, &at, f->scratch, NULL);
    const double below = f->scratch[surface->rate_below], above = f->scratch[surface->rate_above];
    const double weight = below != above ? above / (above - below) : 0;
    static const double sides[] = {-1, 1};
    struct variable_values *side = &f->input[hybrid_mode_variable(f->hybrid, f->sliding, true)];
    side->value = &sides[0];
    flow_evaluate(f, code, count, &at, f->scratch, NULL);
    side->value = &sides[1];
    flow_evaluate(f, code, count, &at, value, error);
    side->value = &f->mode[f->sliding];
    for (size_t i = 0; i < count; i++) {
        const double jump = f->scratch[i] - value[i];
        value[i] += weight * jump;
        if (error != NULL)
            error[i] += 4 * DBL_EPSILON * fabs(jump);
    }
}

/* The integrand of a mean such as that of v == 0 is equal on both sides of a sliding surface, but
 * not on it. Follows evaluate_locked. */
static void average_on_surface(struct flow *f, const struct flow_state *at, double *rate)
{
    const struct hybrid *h = f->hybrid;
    const size_t first = h->model->state_count;
    for (size_t i = first; i < h->dimension; i++)
        rate[i] = rate[i] == f->scratch[i] ? NAN : rate[i];
    flow_evaluate(f, f->rate_code, h->dimension, at, f->scratch, NULL);
    for (size_t i = first; i < h->dimension; i++)
        rate[i] = isnan(rate[i]) ? f->scratch[i] : rate[i];
}

bool flow_evaluate_rates(struct flow *f, const struct flow_state *at, double *rate, double *error)
{
    bool is_finite = true;
    evaluate_locked(f, f->rate_code, f->hybrid->dimension, *at, rate, error);
    if (f->sliding != NO_GUARD)
        average_on_surface(f, at, rate);
    for (size_t i = 0; i < f->hybrid->dimension; i++) {
        rate[i] = f->is_paused[i] ? 0 : f->direction * rate[i];
        is_finite &= isfinite(rate[i]) != 0;
    }
    return is_finite;
}

void flow_evaluate_guards(struct flow *f, const struct flow_state *at, double *value, double *error)
{
    const size_t count = f->hybrid->guard_count;
    evaluate_locked(f, f->guard_code, 2 * count, *at, value, error);
    for (size_t i = 0; i < count; i++) {
        value[count + i] *= f->direction;
        if (error != NULL && f->sliding != NO_GUARD) /* the rule applies only to rates */
            error[i] += fabs(value[i] - f->scratch[i]);
    }
}

/* ---- tables ---- */

/* Returns the nearest breakpoint above or below x, which is infinite if there is none. */
static double find_breakpoint(const struct model_table *table, double x, bool is_above)
{
    const double *at = table->breakpoint;
    if (x < at[0])
        return is_above ? at[0] : -INFINITY;
    if (x >= at[table->pieces])
        return is_above ? INFINITY : at[table->pieces];
    return at[gsl_interp_bsearch(at, x, 0, table->pieces) + is_above];
}

bool flow_pass_knot(struct flow *f)
{
    const struct hybrid *h = f->hybrid;
    const double t = f->now.t, instant = flow_instant(f);
    if (f->knot > t + instant)
        return false;
    f->knot = f->latest = INFINITY;
    f->earliest = -INFINITY;
    flow_evaluate(f, f->lookup_code, 2 * h->lookup_count, &f->now, f->scratch, NULL);
    for (size_t i = 0; i < h->lookup_count; i++) {
        const double x = f->scratch[2 * i], rate = f->direction * f->scratch[2 * i + 1];
        if (!isfinite(x / rate))
            continue;
        const double margin = 2 * instant + 4 * DBL_EPSILON * fabs(x / rate);
        const double next =
            find_breakpoint(&h->model->table[h->table[i]], x + margin * rate, rate > 0);
        const double knot = t + fmax((next - x) / rate, margin);
        f->earliest = fmax(f->earliest, t + margin);
        f->knot = fmin(f->knot, knot);
        if (isfinite(knot))
            f->latest = fmin(f->latest, knot - margin - 8 * DBL_EPSILON * (knot - t));
    }
    return true;
}
