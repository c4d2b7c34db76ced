/* See frequent.h. */
#include "common/solver/noise/statistics/frequent.h"

#include <math.h>

#define SETTLED_SHARE 0.9 /* of the paths */

/* The limit in spans of the frequent values. More paths would have shown a longer tail. */
#define SPANS_MIN  4
#define MANY_PATHS 1024

enum { VOTERS = 64 }; /* paths */

static size_t count_equal(const double *value, size_t paths, double x)
{
    size_t count = 0;
    for (size_t k = 0; k < paths; k++)
        count += value[k] == x;
    return count;
}

/* A place that is left over gets NaN, which equals no value. */
static void choose_values(struct frequent_values *f, const double *value, size_t paths)
{
    size_t count[VOTERS] = {0};
    for (size_t k = 0; k < paths; k++)
        count[k] = count_equal(value + k, paths - k, value[k]);
    for (size_t i = 0; i < FREQUENT_VALUES; i++) {
        size_t best = 0;
        for (size_t k = 0; k < paths; k++)
            best = count[k] > count[best] ? k : best;
        f->value[i] = count[best] > 0 ? value[best] : NAN;
        for (size_t k = 0; k < paths; k++)
            count[k] = value[k] == f->value[i] ? 0 : count[k];
    }
}

void frequent_add(struct frequent_values *f, const double *value, size_t paths)
{
    if (f->paths == 0)
        choose_values(f, value, paths < VOTERS ? paths : VOTERS);
    f->paths += (double)paths;
    for (size_t i = 0; i < FREQUENT_VALUES; i++)
        f->count[i] += (double)count_equal(value, paths, f->value[i]);
}

double frequent_limit_reach(const struct frequent_values *f)
{
    const double spans = SPANS_MIN * sqrt(fmax(MANY_PATHS / fmax(f->paths, 1), 1));
    double count = 0, least = INFINITY, most = -INFINITY;
    for (size_t i = 0; i < FREQUENT_VALUES && f->paths > 0; i++) {
        count += f->count[i];
        least = fmin(f->value[i], least);
        most = fmax(f->value[i], most);
        if (count >= SETTLED_SHARE * f->paths)
            return i == 0 ? INFINITY : spans * (most - least);
    }
    return 0;
}
