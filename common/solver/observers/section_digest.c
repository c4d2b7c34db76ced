/* See section_digest.h. */
#include "common/solver/observers/section_digest.h"

#include "common/base/arena.h"
#include <math.h>

/* Whether all entries p apart agree within the distance. `side` times their errors is added to
 * their differences: 1 asks whether they certainly agree, and -1 whether they possibly do. */
static bool agree(struct observed x, size_t count, size_t p, struct uncertain distance, int side)
{
    for (size_t k = p; k < count; k++) {
        const double error = side != 0 ? side * (x.error[k] + x.error[k - p] + distance.error) : 0;
        if (!(fabs(x.value[k] - x.value[k - p]) + error <= distance.value))
            return false;
    }
    return true;
}

static struct uncertain find_period(struct observed x, size_t count, struct uncertain distance)
{
    bool is_decided = true;
    for (size_t k = 0; k < count; k++) {
        if (!isfinite(x.value[k]))
            return (struct uncertain){NAN, x.error[k]};
        is_decided &= isfinite(x.error[k]) != 0;
    }
    for (size_t p = 1; 2 * p <= count; p++) {
        cancel_poll();
        if (agree(x, count, p, distance, 0))
            return (struct uncertain){(double)p,
                                      is_decided && agree(x, count, p, distance, 1) ? 0 : INFINITY};
        is_decided = is_decided && !agree(x, count, p, distance, -1);
    }
    return (struct uncertain){0, is_decided ? 0 : INFINITY};
}

struct uncertain section_digest_compute(const struct observable *o, struct observed entries,
                                        struct uncertain distance)
{
    if (o->distance == NODE_NONE)
        return (struct uncertain){*entries.value, *entries.error};
    return distance.value >= 0 ? find_period(entries, o->depth, distance)
                               : (struct uncertain){NAN, NAN};
}
