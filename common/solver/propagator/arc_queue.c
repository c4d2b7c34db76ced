/* See arc_queue.h. */
#include "common/solver/propagator/arc_queue.h"

#include "common/base/extremes.h"
#include "common/numeric/polynomial.h"
#include "common/solver/majorant/spread.h"

void arc_queue_start(struct arc_queue *q, const struct propagator_kernel *kernel, bool is_modulus)
{
    q->kernel = kernel, q->is_modulus = is_modulus, q->count = q->terms = 0;
    for (size_t lane = 0; lane < ROW_LANES; lane++)
        q->value.lane[lane] = q->low.lane[lane] = q->high.lane[lane] = -INFINITY;
}

void arc_queue_add(struct arc_queue *q, size_t owner, const double *c, size_t terms, double error)
{
    for (; q->terms < terms; q->terms++)
        q->coefficient[q->terms] = (struct row){};
    for (size_t l = 0; l < terms; l++)
        q->coefficient[l].lane[q->count] = c[l];
    q->error.lane[q->count] = error, q->owner[q->count] = (uint8_t)owner;
    if (++q->count == ROW_LANES)
        arc_queue_flush(q);
}

/* Finds the maximum from all roots of the slope. */
static double maximise_slowly(const struct arc_queue *q, size_t lane)
{
    double c[SIGNAL_SAMPLES_MAX] = {}, slope[SIGNAL_SAMPLES_MAX],
           place[SIGNAL_SAMPLES_MAX + 2] = {0, 1};
    double most = -INFINITY;
    int degree = 0, count = 2;
    for (size_t l = 0; l < q->terms; l++) {
        c[l] = q->coefficient[l].lane[lane];
        degree = c[l] != 0 ? (int)l : degree;
    }
    if (degree >= 2) {
        polynomial_differentiate(c, degree, slope);
        polynomial_restrict(slope, degree - 1, -1, 1);
        count += polynomial_roots(slope, degree - 1, place + 2);
    }
    for (int k = 0; k < count; k++) {
        const double value = polynomial_value(c, degree, 2 * place[k] - 1);
        most = find_greater(most, q->is_modulus ? fabs(value) : value);
    }
    return most;
}

void arc_queue_flush(struct arc_queue *q)
{
    struct row top;
    const uint32_t proved =
        q->count > 0 ? q->kernel->maximise(q->coefficient, q->terms, q->count, q->is_modulus, &top)
                     : 0;
    for (size_t lane = 0; lane < q->count; lane++) {
        const double peak = (proved >> lane & 1) != 0 ? top.lane[lane] : maximise_slowly(q, lane);
        const double error = q->error.lane[lane];
        const size_t k = q->owner[lane];
        q->value.lane[k] = find_greater(peak, q->value.lane[k]);
        q->low.lane[k] = find_greater(peak - error, q->low.lane[k]);
        q->high.lane[k] = find_greater(spread_limit(peak + error, INFINITY), q->high.lane[k]);
    }
    q->count = q->terms = 0;
}
