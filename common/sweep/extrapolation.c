/* See extrapolation.h. */
#include "common/sweep/extrapolation.h"

#include <string.h>

#define INTERVAL_NS 1.5e8
#define GROWTH_MAX  1.5 /* of the rate, from one interval to the next */

static double find_rate(const struct extrapolation_mark *begin,
                        const struct extrapolation_mark *end)
{
    return (end->fraction - begin->fraction) / (end->ns - begin->ns);
}

/* Drops the oldest interval if the rate has grown quickly, so that another one is measured. */
static void await_steady_rate(struct extrapolation *e)
{
    const struct extrapolation_mark *m = e->mark;
    if (find_rate(&m[2], &m[3]) > GROWTH_MAX * find_rate(&m[1], &m[2]))
        memmove(e->mark, e->mark + 1, --e->count * sizeof *m);
}

bool extrapolation_note(struct extrapolation *e, double ns, double fraction)
{
    const struct extrapolation_mark last =
        e->count > 0 ? e->mark[e->count - 1] : (struct extrapolation_mark){-INTERVAL_NS, 0};
    if (e->count < EXTRAPOLATION_MARKS && ns >= last.ns + INTERVAL_NS && fraction > last.fraction)
        e->mark[e->count++] = (struct extrapolation_mark){ns, fraction};
    if (e->count == EXTRAPOLATION_MARKS)
        await_steady_rate(e);
    return e->count == EXTRAPOLATION_MARKS;
}

double extrapolation_predict_ns(const struct extrapolation *e)
{
    if (e->count < EXTRAPOLATION_MARKS)
        return 0;
    const struct extrapolation_mark *begin = &e->mark[1], *end = &e->mark[3];
    return end->ns + (1 - end->fraction) / find_rate(begin, end);
}
