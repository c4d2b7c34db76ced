/* See drift.h. The change of the state over a period is known at two times: at the start, and after
 * the length of the remainder. Its decay between them is extrapolated to the handover. */
#include "common/solver/search/drift.h"

#include <math.h>

/* A state has settled once its change over a period has decayed to this share. */
constexpr double SETTLED_SHARE = 0.01;

/* A smaller change, relative to the size of its state, may be an error of the integration. */
constexpr double CHANGE_MIN = 1e-9;

struct drift_samples drift_view_samples(const struct ball *handed, size_t state_count)
{
    const struct ball *start = handed - (3 * state_count);
    return (struct drift_samples){start[-1].value, start, start + state_count,
                                  start + (2 * state_count), handed};
}

bool drift_persists(struct drift_samples x, size_t state_count, double tolerance)
{
    double first = 0, later = 0;
    for (size_t i = 0; i < state_count; i++) {
        const double size = fmax(fmax(fabs(x.start[i].value), fabs(x.handed[i].value)),
                                 fmax(fabs(x.early[i].value), fabs(x.end[i].value)));
        if (size > 0) {
            first = fmax(first, fabs(x.handed[i].value - x.start[i].value) / size);
            later = fmax(later, fabs(x.end[i].value - x.early[i].value) / size);
        }
    }
    return x.ratio > 0 && later > fmax(CHANGE_MIN, tolerance) &&
           later > first * pow(SETTLED_SHARE, 1 / x.ratio);
}
