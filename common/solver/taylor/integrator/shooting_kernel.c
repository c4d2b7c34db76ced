/* The sequential parts of a block (shooting.h). Compiled once per instruction set. They write whole
 * vectors, because the next kernel would have to wait for a store to a single lane. */
#include "common/solver/taylor/integrator/shooting.h"

#include "common/base/extremes.h"
#include "common/solver/taylor/step/lanes.h"

/* A step spans about half of the radius of convergence at most, so the right-hand side is nearly
 * linear over a fraction of the change of each state. */
#define NONLINEARITY  4.0     /* the relative error of M d, over d relative to that change */
#define DEVIATION_MAX 0x1p-18 /* relative to that change */
#define STATE_MAX     1e150   /* round_run deals with overflow */

#define LOG_MATRIX_ERROR    10.0 /* the limit on that of M, over the predictor's local tolerance */
#define LOG_MATRIX_ROUNDING (-45.0)

#define CHAINS 4

/* ---- the predictor ---- */

/* The next step waits for this sum. Interleaved chains have a third of the latency of Horner's
 * rule. */
static inline vector sum_change(const double *series, size_t order, vector step)
{
    const vector square = step * step, fourth = square * square;
    size_t k = order - (order - 1) % CHAINS;
    vector sum[CHAINS];
    FOR_EACH (j, (size_t)CHAINS)
        sum[j] = k + j <= order ? load(series, (k + j) * TAPE_NARROW_LANES) : all(0);
    for (; k > 1; k -= CHAINS)
        FOR_EACH (j, (size_t)CHAINS)
            sum[j] = sum[j] * fourth + load(series, (k - CHAINS + j) * TAPE_NARROW_LANES);
    return (sum[0] + sum[1] * step) * step + (sum[2] + sum[3] * step) * (step * square);
}

static void advance(struct system_work *w)
{
    const struct program *p = &w->program;
    const vector step = load(w->step, 0);
    for (size_t i = 0; i < w->state_count; i++)
        store(p->state[i], 0,
              load(p->state[i], 0) + sum_change(p->state[i], (size_t)p->order, step));
    store(w->steps, 0, load(w->steps, 0) + 1);
    begin_next_step(w, 0);
}

/* ---- the transition matrices ---- */

static void limit_matrix_errors(struct system_work *wide)
{
    FOR_VECTORS (at, wide->live) {
        const vector limit = rough_log2(load(wide->local_tolerance, at)) + LOG_MATRIX_ERROR;
        store(wide->log_last_term, at, smaller(limit, load(wide->log_last_term, at)));
    }
}

/* The last term of the tangents would reach its limit in a step of tangent_limit. The 2 makes up
 * for the rough logarithm. */
static void find_matrix_errors(struct shooting *s)
{
    const struct system_work *wide = s->wide;
    FOR_VECTORS (at, wide->live) {
        const vector excess = rough_log2(load(wide->step, at)) - load(wide->tangent_limit, at);
        const vector last = load(wide->log_last_term, at) + excess * wide->tangent_order_max + 2;
        store(s->matrix_error, at, invert_rough_log2(larger(last, all(LOG_MATRIX_ROUNDING))));
    }
}

/* ---- the corrected trajectory ---- */

/* Returns the deviation relative to the change of the states in step k, or NaN. */
SPECIALISED double measure_deviation(const struct shooting *s, size_t k, size_t n)
{
    double sum = 0;
    for (size_t i = 0; i < n; i++) {
        const double end = s->node[k + 1].state[i], slope = s->wide->slope[i * LANES + k];
        const double change = find_greater(fabs(end - s->node[k].state[i]), 0.125 * fabs(slope));
        sum += fabs(end) < STATE_MAX ? fabs(s->deviation[i]) / (change + STATE_NEGLIGIBLE) : NAN;
    }
    return sum;
}

/* Writes state i of the next tangents and its local error, and returns its next deviation. */
SPECIALISED double multiply_row(const struct shooting *s, struct system_work *w, size_t k, size_t i,
                                size_t n, double relative_error)
{
    const struct system_work *wide = s->wide;
    const size_t place = i * LANES + k;
    double row[SHOOTING_STATES_MAX];
    double size = fabs(s->deviation[i]); /* the error of M does not decay with M */
    double next = (wide->program.state[i][k] - s->node[k + 1].state[i]) + wide->correction[place];
    for (size_t j = 0; j < n; j++) {
        row[j] = wide->next_tangent[j * n * LANES + place] * s->shrink[j];
        next += row[j] * s->deviation[j];
        size += fabs(row[j] * s->deviation[j]);
    }
    for (size_t m = 0; m < w->error_tangents; m++) {
        vector sum = all(0);
        for (size_t j = 0; j < n; j++)
            sum += row[j] * load(w->tangent, (m * n + j) * TAPE_NARROW_LANES);
        store(w->next_tangent, (m * n + i) * TAPE_NARROW_LANES, sum);
    }
    store(w->local, i * TAPE_NARROW_LANES, all(wide->local[place] + relative_error * size));
    return next;
}

/* As find_step_errors of the variational kernel, for state i. */
SPECIALISED double find_step_error(const struct shooting *s, const struct system_work *w, size_t k,
                                   size_t i, size_t n)
{
    double middle = 0, last = 0;
    for (size_t m = 0; m < w->error_tangents; m++) {
        double sum = 0;
        for (size_t j = 0; j < n; j++)
            sum += s->middle[(j * n + i) * LANES + k] * s->shrink[j] * tangent_of(w, m, j)[0];
        middle += fabs(sum);
        last += fabs(row_of(w, w->next_tangent, m * n + i)[0]);
    }
    const double later = error_scale(w, 0)[0] * find_greater(middle, last);
    return BETWEEN_SAMPLES * find_greater(row_of(w, w->error, i)[0], later);
}

SPECIALISED bool accept_step(struct shooting *s, struct system_work *w, size_t k, size_t n)
{
    const double relative = measure_deviation(s, k, n);
    double next[SHOOTING_STATES_MAX];
    if (!(relative <= DEVIATION_MAX))
        return false;
    for (size_t i = 0; i < n; i++)
        next[i] = multiply_row(s, w, k, i, n, s->matrix_error[k] + NONLINEARITY * relative);
    for (size_t i = 0; i < n; i++) {
        const double slope = s->wide->slope[i * LANES + k];
        const vector reach = all(find_greater(fabs(s->node[k + 1].state[i]), 0.125 * fabs(slope)));
        store(w->peak, i * TAPE_NARROW_LANES, larger(reach, load(w->peak, i * TAPE_NARROW_LANES)));
        if ((s->observed & lane_bit(k)) != 0)
            s->wide->step_error[i * LANES + k] = find_step_error(s, w, k, i, n);
        s->node[k].state[i] += s->deviation[i];
        s->deviation[i] = next[i];
    }
    store(w->steps, 0, load(w->steps, 0) + 1);
    return true;
}

static bool accept(struct shooting *s, struct system_work *w, size_t k)
{
    return w->state_count == 2 ? accept_step(s, w, k, 2) : accept_step(s, w, k, w->state_count);
}

ISA_DEFINE(shooting_kernel) = {.advance = advance,
                               .limit_matrix_errors = limit_matrix_errors,
                               .find_matrix_errors = find_matrix_errors,
                               .accept = accept};
