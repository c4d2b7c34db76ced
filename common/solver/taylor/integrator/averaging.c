/* See averaging.h. */
#include "common/solver/taylor/integrator/averaging.h"

#include "common/base/buf.h"
#include "common/base/extremes.h"
#include <math.h>

#define CHECK_STEPS  16    /* between two checks of an angle, and ... */
#define CHECK_SHARE  0.125 /* ... this share of all steps so far */
#define SPEED_UP_MIN 1.02  /* of its mean rate, from one check to the next */
#define SEPARATION   30    /* of the rate from the frequency at which it and the force change */
#define STEP_GROWTH  3     /* of an amplitude within a step of one radian of that frequency */
#define LOCAL_SHARE  0.25  /* of the local tolerance, for the neglected terms */

struct rotation_lane {
    double angle, mean_rate; /* at the last check */
    /* While the rotation is averaged: */
    double first_rate, rate, peak_force;
    double amplitude[ROTATION_STATES_MAX];
};

struct rotation {
    bool is_described;
    struct evaluator *evaluator; /* NULL if the rotation cannot be averaged */
    uint32_t averaged;
    struct rotation_lane lane[LANES];
};

struct averaging {
    struct model *model; /* a copy with the nodes of the rotations; NULL until one is described */
    struct rotation rotation[ROTATIONS_MAX];
    tape_row next_check, checked_steps, checked_time;
    tape_row value[ROTATION_NODES]; /* of the lanes that were evaluated last, in their order */
    tape_row input[1 + ROTATION_STATES_MAX + MODEL_PARAMETERS_MAX];
};

struct averaging *averaging_create(const struct system_work *w)
{
    return w->program.angle_count > 0 ? mem_alloc(1, sizeof(struct averaging)) : NULL;
}

void averaging_destroy(struct averaging *a)
{
    if (a == NULL)
        return;
    for (size_t r = 0; r < ROTATIONS_MAX; r++)
        evaluator_destroy(a->rotation[r].evaluator);
    model_destroy(a->model);
    mem_free(a);
}

void averaging_start(struct system_work *w, size_t k)
{
    struct averaging *a = w->averaging;
    w->averaged &= ~lane_bit(k);
    a->next_check[k] = (w->bars_averaging & lane_bit(k)) != 0 ? INFINITY : CHECK_STEPS;
    for (size_t r = 0; r < w->program.angle_count; r++) {
        a->rotation[r].averaged &= ~lane_bit(k);
        a->rotation[r].lane[k] = (struct rotation_lane){.angle = NAN, .mean_rate = NAN};
        w->program.angle[r].mask[k] = 1;
    }
}

/* ---- the terms of the series ---- */

static struct evaluator *find_evaluator(const struct system_work *w, size_t r)
{
    struct averaging *a = w->averaging;
    node_id node[ROTATION_NODES];
    if (a->model == NULL)
        a->model = model_copy(w->system->model);
    if (!a->rotation[r].is_described && rotation_describe(a->model, w->system->wave[r], node))
        a->rotation[r].evaluator = evaluator_create(a->model, node, ROTATION_NODES);
    a->rotation[r].is_described = true;
    return a->rotation[r].evaluator;
}

static void evaluate_lanes(const struct system_work *w, struct evaluator *e, uint32_t lanes)
{
    struct averaging *a = w->averaging;
    const size_t n = w->state_count, inputs = 1 + n + a->model->parameter_count;
    struct variable_values input[sizeof a->input / sizeof *a->input] = {{0}};
    double *value[ROTATION_NODES];
    size_t count = 0;
    FOR_LANES (k, lanes) {
        a->input[0][count] = w->program.time[k];
        for (size_t i = 1; i < inputs; i++)
            a->input[i][count] = i <= n ? w->program.state[i - 1][k]
                                        : w->points->parameter[i - 1 - n][w->lane[k].point];
        count++;
    }
    for (size_t i = 0; i < inputs; i++)
        input[i] = (struct variable_values){.value = a->input[i], .stride = 1};
    for (size_t j = 0; j < ROTATION_NODES; j++)
        value[j] = a->value[j];
    evaluator_run(e, &(struct evaluator_inputs){input[0], input + 1, input + 1 + n, NULL}, count,
                  value, NULL);
}

/* The frequency at which a quantity of that size changes, from its derivatives x[1] and x[2]. */
static double estimate_frequency(const double *x, double size)
{
    return size > 0 ? find_greater(fabs(x[1]) / size, sqrt(fabs(x[2]) / size)) : 0;
}

/* The time within which the rate and the force hardly change; at most the rest of the span. */
static double find_slow_time(const struct system_work *w, size_t k, const double *x, double force)
{
    const double frequency = estimate_frequency(&x[ROTATION_RATE], fabs(x[ROTATION_RATE])) +
                             estimate_frequency(&x[ROTATION_FORCE], force);
    return find_lesser(1 / frequency, fabs(w->final_time[k] - w->program.time[k]));
}

/* Whether the errors of averaging are within `slack` times what the tolerance allows. */
static bool is_negligible(const struct system_work *w, size_t k, const double *x, double duration,
                          double slack)
{
    const double local_tolerance = ldexp(LOCAL_SHARE, (int)w->log_tolerance[k]);
    for (size_t i = 0; i < w->state_count; i++) {
        const double size = slack * (row_of(w, w->peak, i)[k] + w->floor[i]);
        if (!(x[ROTATION_REMAINDER + i] + duration * x[ROTATION_DRIFT + i] <=
              local_tolerance * size))
            return false;
        for (size_t s = 0; s < w->system->observers.signal_count; s++)
            if (w->program.signal[s].state == i && !(2 * STEP_GROWTH * x[ROTATION_AMPLITUDE + i] <=
                                                     w->system->model->tolerance * size))
                return false;
    }
    return true;
}

/* ---- one lane; x holds the nodes of its rotation ---- */

/* Returns whether averaging is accurate enough to begin. */
static bool begin_averaging(struct system_work *w, size_t r, size_t k, const double *x)
{
    struct rotation *rotation = &w->averaging->rotation[r];
    const double rate = x[ROTATION_RATE], left = fabs(w->final_time[k] - w->program.time[k]);
    const double duration = find_lesser(fabs(rate / x[ROTATION_RATE + 1]), left);
    if (!(fabs(rate) * find_slow_time(w, k, x, x[ROTATION_FORCE]) > SEPARATION) ||
        !is_negligible(w, k, x, STEP_GROWTH * duration, 1))
        return false;
    for (size_t i = 0; i < w->state_count; i++) {
        w->program.state[i][k] -= x[ROTATION_OSCILLATION + i];
        row_of(w, w->local, i)[k] +=
            x[ROTATION_REMAINDER + i] + UNIT_ROUNDOFF * fabs(w->program.state[i][k]);
    }
    rotation->lane[k].first_rate = rate;
    rotation->averaged |= lane_bit(k);
    w->averaged |= lane_bit(k);
    w->program.angle[r].mask[k] = 0;
    return true;
}

/* Limits the next step, and adds its errors. Returns false if averaging is no longer valid. The
 * force may just be passing through zero, so an amplitude falls no faster than the rate grows. */
static bool continue_averaging(struct system_work *w, struct rotation_lane *l, size_t k,
                               const double *x)
{
    const double rate = x[ROTATION_RATE];
    l->peak_force = find_greater(x[ROTATION_FORCE], l->peak_force);
    const double slow_time = find_slow_time(w, k, x, l->peak_force);
    const double step = find_lesser(4 * fabs(w->program.unit[k]), slow_time);
    for (size_t i = 0; i < w->state_count; i++) {
        l->amplitude[i] = find_greater(x[ROTATION_AMPLITUDE + i], l->amplitude[i] * l->rate / rate);
        row_of(w, w->local, i)[k] +=
            step * (x[ROTATION_REMAINDER + i] / slow_time + x[ROTATION_DRIFT + i]);
    }
    l->rate = rate;
    w->step_limit[k] = find_lesser(1.125 * step, w->step_limit[k]); /* may reach the final time */
    return rate / l->first_rate > 0.5 && is_negligible(w, k, x, step, SEPARATION);
}

/* ---- all lanes ---- */

/* Returns those of the lanes whose angle limits their steps, and has gained speed. */
static uint32_t find_accelerating(const struct system_work *w, size_t r, uint32_t lanes)
{
    struct averaging *a = w->averaging;
    uint32_t found = 0;
    FOR_LANES (k, lanes) {
        struct rotation_lane *l = &a->rotation[r].lane[k];
        const double angle = w->program.angle[r].value[k], radians = fabs(angle - l->angle);
        const double rate = radians / fabs(w->program.time[k] - a->checked_time[k]);
        if (4 * radians > w->steps[k] - a->checked_steps[k] && rate > SPEED_UP_MIN * l->mean_rate)
            found |= lane_bit(k);
        l->angle = angle;
        l->mean_rate = rate;
    }
    return found;
}

/* Returns whether a state has changed. */
static bool update_rotation(struct system_work *w, size_t r, uint32_t due)
{
    struct rotation *rotation = &w->averaging->rotation[r];
    const uint32_t averaged = rotation->averaged & w->live;
    const uint32_t lanes = averaged | find_accelerating(w, r, due & ~averaged);
    bool has_changed = false;
    size_t place = 0;
    if (lanes == 0 || find_evaluator(w, r) == NULL)
        return false;
    evaluate_lanes(w, rotation->evaluator, lanes);
    FOR_LANES (k, lanes) {
        double x[ROTATION_NODES];
        for (size_t j = 0; j < ROTATION_NODES; j++)
            x[j] = w->averaging->value[j][place];
        place++;
        const bool is_new = (averaged & lane_bit(k)) == 0;
        if (is_new && !begin_averaging(w, r, k, x))
            continue;
        has_changed |= is_new;
        if (continue_averaging(w, &rotation->lane[k], k, x))
            continue;
        w->bars_averaging |= lane_bit(k);
        point_restart(w, k);
        has_changed = true;
    }
    return has_changed;
}

void averaging_update(struct system_work *w)
{
    struct averaging *a = w->averaging;
    uint32_t due = 0;
    bool has_changed = false;
    for (size_t k = 0; k < w->lanes; k++)
        due |= (uint32_t)(w->steps[k] >= a->next_check[k]) << k;
    due &= w->live & ~w->in_trial;
    for (size_t r = 0; r < w->program.angle_count; r++)
        has_changed |= update_rotation(w, r, due & ~w->bars_averaging);
    FOR_LANES (k, due & ~w->bars_averaging) {
        a->checked_steps[k] = w->steps[k];
        a->checked_time[k] = w->program.time[k];
        a->next_check[k] = (1 + CHECK_SHARE) * w->steps[k] + CHECK_STEPS;
    }
    if (has_changed)
        round_prepare(w);
}

void averaging_widen_errors(struct system_work *w)
{
    FOR_LANES (k, w->averaged & w->observed)
        for (size_t s = 0; s < w->system->observers.signal_count; s++) {
            const size_t i = w->program.signal[s].state;
            double *error = &row_of(w, w->dense_error, s)[k];
            for (size_t r = 0; r < w->program.angle_count; r++)
                *error += STEP_GROWTH * w->averaging->rotation[r].lane[k].amplitude[i];
            double *observed = &row_of(w, w->observed_error, i)[k];
            *observed = find_greater(*error, *observed);
        }
}
