/* The polynomials of the signals, and their errors; see stepper.h. */
#include "common/base/extremes.h"
#include "common/solver/runge_kutta/bdf/stepper.h"

/* The norm of e gets this further margin, up to a quarter of the tolerance. */
constexpr double NORM_MARGIN = 4;

/* A state is charged with the errors that others would feed into it within so many steps. */
constexpr double INFLOW_STEPS = 16;

/* The errors of the terms of a signal add up. If those terms are larger than their sum by more than
 * this factor, as in a flux, other steps meet the tolerance sooner. */
constexpr double CANCELLATION_MAX = 8;

/* ---- linear signals ---- */

static double *find_differences(const struct rk_integrator *w, size_t row, size_t k)
{
    const struct rk_bdf *b = w->steps;
    return b->signal_history + ((row - w->program->states) * w->rows.lanes + k) * BDF_TERMS;
}

void rk_bdf_restart_signals(const struct rk_integrator *w, size_t k)
{
    for (size_t row = w->program->states; row < w->program->results; row++) {
        double *difference = find_differences(w, row, k);
        for (size_t j = 0; j < BDF_TERMS; j++)
            difference[j] = j == 0 ? w->rows.rate[0][row * w->rows.lanes + k] : 0;
    }
}

void rk_bdf_advance_signals(const struct rk_integrator *w, size_t k)
{
    const struct rk_bdf *b = w->steps;
    const struct rk_rows *r = &w->rows;
    const bool has_moved = (b->moved & rk_lane_bit(k)) != 0;
    for (size_t row = w->program->states; row < w->program->results; row++) {
        const size_t place = row * r->lanes + k;
        double *difference = find_differences(w, row, k), next = r->rate[0][place];
        for (size_t substep = 0; substep < SUBSTEPS; substep++)
            r->average[substep][place] = next;
        for (size_t j = 0; has_moved && j <= BDF_ORDER_MAX; j++) {
            const double old = difference[j];
            difference[j] = next;
            next -= (j > 0 ? b->rescaling[j][k] : 1) * old;
        }
    }
}

bool rk_bdf_has_cancelling_signal(struct rk_integrator *w, size_t k)
{
    const struct rk_program *p = w->program;
    constexpr double SHARE = 0x1p-20;
    if (p->results == p->states)
        return false;
    rk_integrator_load_states(w, k, w->rows.state[FINE]);
    for (size_t i = 0; i < p->states; i++)
        w->argument_error[i] = SHARE * fabs(w->argument[i]);
    rk_integrator_evaluate(w, k, p->integrands, w->lane[k].time, true);
    for (size_t j = 0; j < p->results - p->states; j++)
        if (w->error[j] > CANCELLATION_MAX * SHARE * fabs(w->value[j]))
            return true;
    return false;
}

/* ---- polynomials ---- */

/* Returns the modified divided difference of the order j, for the fine solution. */
static double read_difference(const struct rk_integrator *w, const struct rk_signal *s, size_t j,
                              size_t k)
{
    const struct rk_bdf *b = w->steps;
    if (s->state == NO_ROW)
        return find_differences(w, s->integrand, k)[j];
    const size_t place = s->state * w->rows.lanes + k;
    return j == 0 ? w->rows.state[FINE][place] : b->difference[j][place] + b->error[j][place];
}

/* Expands Newton's form of the fine solution in powers of the share of the step. */
void rk_bdf_interpolate(const struct rk_integrator *w, size_t k)
{
    const struct rk_bdf *b = w->steps;
    const struct rk_program *p = w->program;
    const struct rk_rows *r = &w->rows;
    const size_t order = r->length[k] != 0 ? (size_t)b->lane[k].order : 0;
    double basis[BDF_TERMS][BDF_TERMS] = {{1}};
    for (size_t j = 1; j <= order; j++) {
        const double slope = r->length[k] / b->gap[j][k];
        const double offset = b->gap[j - 1][k] / b->gap[j][k] - slope;
        for (size_t m = 0; m <= j; m++)
            basis[j][m] = offset * basis[j - 1][m] + (m > 0 ? slope * basis[j - 1][m - 1] : 0);
    }
    for (size_t s = 0; s < p->observers->signal_count; s++) {
        double c[INTERPOLANT_ORDER + 1] = {read_difference(w, &p->signal[s], 0, k)};
        for (size_t j = 1; p->interpolates && j <= order; j++) {
            const double difference = read_difference(w, &p->signal[s], j, k);
            for (size_t m = 0; m <= j; m++)
                c[m] += difference * basis[j][m];
        }
        for (size_t m = 0; m <= p->order; m++)
            r->polynomial[SECOND_HALF][(s * (p->order + 1) + m) * r->lanes + k] = c[m];
    }
}

/* ---- errors ---- */

double rk_bdf_compute_least_error(const struct rk_integrator *w, double norm)
{
    const double tolerance = w->program->model->tolerance;
    return find_greater(norm, find_lesser(NORM_MARGIN * norm, tolerance / (4 * ERROR_MARGIN)));
}

/* Returns the error that the other states would feed into a state within some steps. */
static double compute_inflow(const struct rk_integrator *w, size_t i, size_t k)
{
    const struct rk_rows *r = &w->rows;
    const struct rosenbrock_step *step = rk_rosenbrock_get(w)->step;
    const struct partials *jacobian = &step->system->jacobian;
    double inflow = 0, decay = 0;
    for (size_t e = jacobian->first[i]; e < jacobian->first[i + 1]; e++) {
        const size_t j = jacobian->entry[e].column, place = j * r->lanes + k;
        const double x = INFLOW_STEPS * r->length[k] * step->partial[e * r->lanes + k];
        if (j == i)
            decay = find_greater(-x, 0);
        else
            inflow =
                find_greater(fabs(x * (r->state[FINE][place] - r->state[COARSE][place])), inflow);
    }
    return inflow / (1 + decay);
}

/* Under growth, the fine solution may be only twice as accurate as the coarse one, and its error
 * may have another direction than e. A state therefore gets at least the norm of e, and the error
 * of its neighbours. Otherwise its error could vanish by accident, as in a turning seed. */
static double estimate_state_error(const struct rk_integrator *w, size_t i, size_t k)
{
    const struct rk_bdf *b = w->steps;
    const double own = w->rows.error[i * w->rows.lanes + k];
    const double scale = rk_find_peak(&w->rows, i, k) + w->program->atol_scale[i];
    return w->program->is_constant[i]
               ? own
               : find_greater(find_greater(b->least_error[k] * scale, compute_inflow(w, i, k)),
                              own);
}

/* The errors of the terms of a linear signal add up. */
static void estimate_linear_errors(struct rk_integrator *w, size_t k)
{
    const struct rk_program *p = w->program;
    const struct rk_bdf *b = w->steps;
    rk_integrator_load_states(w, k, w->rows.state[FINE]);
    for (size_t i = 0; i < p->states; i++)
        w->argument_error[i] = b->is_in_signal[i] ? estimate_state_error(w, i, k) : 0;
    rk_integrator_evaluate(w, k, p->integrands, w->lane[k].time, true);
    for (size_t row = p->states; row < p->results; row++)
        w->rows.error[row * w->rows.lanes + k] = w->error[row - p->states];
}

void rk_bdf_estimate_errors(struct rk_integrator *w, size_t k)
{
    const struct rk_program *p = w->program;
    if (p->results > p->states)
        estimate_linear_errors(w, k);
    for (const struct rk_signal *s = p->signal; s < p->signal + p->observers->signal_count; s++)
        if (s->state != NO_ROW)
            w->rows.error[s->state * w->rows.lanes + k] = estimate_state_error(w, s->state, k);
}
