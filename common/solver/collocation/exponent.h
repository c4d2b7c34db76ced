#ifndef COMMON_SOLVER_COLLOCATION_EXPONENT_H
#define COMMON_SOLVER_COLLOCATION_EXPONENT_H

#include "common/solver/collocation/monodromy.h"

/* The largest real part of the exponents at one point, from ever finer discretisations. */

enum { EXPONENT_ELEMENTS = 4 };

struct exponent {
    double value, error;
    bool is_limited;
    const char *failure; /* a static text, or NULL */
};

/* One thread's workspace. */
struct exponent_work {
    struct element element[EXPONENT_ELEMENTS];
    struct partition partition;
    struct arnoldi arnoldi;
    double work; /* roughly the multiplications so far */
};

void exponent_work_init(struct exponent_work *w);
void exponent_work_fini(struct exponent_work *w);

/* The profile has found its cells. The tolerance applies to the growth over one span (partition.h).
 * Returns -1 if `progress` stopped it. */
int exponent_find(struct exponent_work *w, struct profile *s, const struct progress *progress,
                  struct exponent *out);

#endif
