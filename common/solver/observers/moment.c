/* See moment.h. */
#include "common/solver/observers/moment.h"

#include <string.h>

/* The square of a tiny signal underflows, and so does its error. */
constexpr double SQUARE_UNDERFLOW = 0x1p-1000;

struct moment_signal *moment_create(size_t lanes)
{
    const size_t alignment = _Alignof(struct moment_signal);
    const size_t rows = DENSE_ORDER_MAX + 1 + MEAN_ORDER_MAX + 1;
    const size_t bytes = sizeof(struct moment_signal) + rows * lanes * sizeof(double);
    return mem_alloc_aligned(alignment, (bytes / alignment + 1) * alignment);
}

struct signal_rows moment_transform(struct moment_signal *m, const struct observer *ob,
                                    const struct dense_step *step, const struct signal_rows *x)
{
    const size_t count = (x->order + 1) * x->lanes;
    double *deviation = m->rows, *square = m->rows + count;
    memcpy(deviation, x->coefficient, count * sizeof *deviation);
    memcpy(m->deviation_error, x->error, x->lanes * sizeof *x->error);
    for (size_t lane = 0; step->exponent != NULL && lane < x->lanes; lane++) {
        const int exponent = (step->active >> lane & 1) != 0 ? step_exponent(step, lane) : 0;
        m->deviation_error[lane] = ldexp(m->deviation_error[lane], exponent);
        for (size_t j = lane; exponent != 0 && j < count; j += x->lanes)
            deviation[j] = ldexp(deviation[j], exponent);
    }
    for (size_t lane = 0; lane < x->lanes; lane++)
        deviation[lane] -= m->origin[lane];
    const struct signal_rows first = {deviation, m->deviation_error, x->order, x->lanes};
    if (ob->what->moment == 1)
        return first;
    ob->owner->kernel->square(&first, square, m->square_error);
    for (size_t lane = 0; lane < x->lanes; lane++)
        m->square_error[lane] += x->error[lane] > 0 ? SQUARE_UNDERFLOW : 0;
    return (struct signal_rows){square, m->square_error, 2 * x->order, x->lanes};
}
